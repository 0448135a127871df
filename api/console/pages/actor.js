// One SKU, order or account as an actor: its state, what waits for it, and its last decisions.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { money, number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { actorName } from '../components/actor.js';
import { Badge, Time } from '../../browser/components/basic.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { Fault } from '../components/state.js';
import { decision, kinds, POLL_MS, waitText } from './actors/words.js';

const PAGES = { sku: 'stock', order: 'orders', account: 'customers' };
/** @type {Intl.DateTimeFormatOptions} */
const TO_THE_SECOND = { dateStyle: 'medium', timeStyle: 'medium' };

/** @param {string} title @param {import('../../browser/types').ActorCommand[]} commands */
const commandCard = (title, commands) => html`
  <${Card} title=${title}>
    <div class="stack">
      ${commands.map(one => html`
        <div>
          ${decision(one)}
          <p class="dim small">
            ${[time(one.at, TO_THE_SECOND), one.actor === 'customer' ? t('Customer') : actorName(one), waitText(one.wait_us)].join(
              ' · ',
            )}
          </p>
        </div>
      `)}
      ${!commands.length && html`<p class="dim">${t('No recent decisions on this leader')}</p>`}
    </div>
  <//>
`;

/** @param {{ id: string }} props */
export default function ActorPage({ id }) {
  const path = `/cluster/actors/${id}`;
  /** @type {{ data?: import('../../browser/types').ActorActivity, error?: unknown }} */
  const { data, error } = useResource(path);
  useRefreshEvery(POLL_MS);
  const back = ['/actors', t('Actors')];
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const { name, on_hand, available, status, timer_at, total, balances = [] } = data.state ?? {};
  const own = data.state ? href(`/${PAGES[data.kind]}/${data.id.replace('ord_', '')}`) : undefined;
  return html`
    <${Page} width="narrow" title=${name || kinds()[data.kind]} back=${back} badge=${status && html`<${Badge} of=${status} />`} call=${{ path }}>
      ${error && html`<${Fault} error=${error} />`}
      <${Card}>
        <${Pairs}
          of=${[
            [kinds()[data.kind], html`<a href=${own}>${data.id}</a>`],
            on_hand !== undefined && [t('On hand'), number(on_hand)],
            available !== undefined && [t('Available'), number(available)],
            total && [t('Total'), money(total)],
            balances.length > 0 && [t('Balance'), balances.map(one => money(one)).join(' · ')],
            timer_at && [t('Next automatic step'), html`<${Time} at=${timer_at} exact />`],
            [t('Commands per minute'), number(data.commands_per_minute)],
            [t('Refused'), number(data.refusals_per_minute)],
            [t('Granted, not yet saved'), number(data.in_flight)],
            [t('Waiting'), number(data.waiting)],
            [t('Wait (p99)'), waitText(data.wait_p99_us)],
          ]}
        />
      <//>
      ${data.queue.length > 0 && commandCard(t('Waiting'), data.queue)}
      ${commandCard(t('Last decisions'), data.decisions)}
    <//>
  `;
}
