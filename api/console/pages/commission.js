// One commission: what it is for, when it is released, and its review.

import { useResource } from '../lib/api.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { lineOf } from '../../browser/lib/orders.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { Text } from '../../browser/components/fields.js';
import { ItemLine } from '../components/item-line.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { Principal, RecordCard } from '../components/payments.js';
import { Banner } from '../components/state.js';
import { agentLink, commissionBadge, levelAndRate } from './agents/money-words.js';

/** @typedef {import('../../browser/types').Commission} Commission */

/** @param {Commission} commission */
const suspicions = ({ flags = [] }) =>
  flags
    .map(
      flag =>
        ({
          OWN_PHONE: t('The order has the agent’s phone number.'),
          OWN_ADDRESS: t('The order goes to an address of the agent.'),
          OWN_EMAIL: t('The buyer uses the agent’s mailbox.'),
          OWN_PAYER: t('The order was paid from the agent’s WeChat account.'),
          DISPUTED_CARD: t('The order was paid with a gift card whose money is disputed or lost.'),
        })[flag],
    )
    .join(' ');

/** @param {Commission} commission @returns {import('../components/actions.js').Action[]} */
function actions({ flagged, voided, released_at, amount }) {
  const form = (/** @type {import('../components/form.js').Binder} */ field) => html`<${Text} autofocus ...${field('note', t('Note'))} />`;
  return [
    {
      path: 'void',
      when: !voided,
      plain: flagged,
      danger: true,
      icon: 'ban',
      label: t('Void commission'),
      note: released_at
        ? t('It is deducted from the balance, and the agent owes what that does not cover. This cannot be undone.')
        : t('The agent gets nothing for this order. The order and other agents’ commissions stay. This cannot be undone.'),
      verb: t('Void {amount}', { amount: money(amount) }),
      done: t('Voided'),
      form,
    },
    {
      path: 'accept',
      when: flagged,
      main: true,
      icon: 'check',
      label: t('Accept commission'),
      note: t('The agent gets it when it is due, or at once if that time has passed.'),
      done: t('Commission accepted'),
      form,
    },
  ];
}

/** @param {{ of: Commission }} props */
function NextStep({ of: commission }) {
  const { flagged, status, release_at } = commission;
  if (flagged)
    return html`
      <${Banner}
        tone="warn"
        text=${
          commission.flags?.every(flag => flag === 'DISPUTED_CARD')
            ? t('It is not released until you accept it.')
            : t('This may be the agent’s own purchase. It is not released until you accept it.')
        }
        detail=${suspicions(commission)}
      />
    `;
  if (status === 'PENDING') return html`<${Banner} text=${t('The waiting period begins when the order is completed.')} />`;
  return (
    status === 'FROZEN' &&
    release_at && html`
      <${Banner}
        text=${t('It is released on {time}, unless a case, a refund or a dispute is open then.', { time: time(release_at) })}
      />
    `
  );
}

/** @param {{ id: string }} props */
export default function CommissionPage({ id }) {
  const [path, back] = [`/commissions/${id}`, ['/commissions', t('Commissions')]];
  const { data, error } = useResource(path);
  const { data: order } = useResource(data && may('orders:read') && `/orders/${data.order_no}`);
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {Commission} */
  const commission = data;
  const { amount, earned, clawback, released_at, review, forfeited = [] } = commission;
  const lost = forfeited.reduce((sum, line) => sum + line.amount.amount, 0);
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      object=${id}
      title=${t('Commission of {amount}', { amount: money(amount.amount ? amount : earned) })}
      badge=${commissionBadge(commission)}
      note=${`${time(commission.created_at)} · ${levelAndRate(commission)}`}
      actions=${html`<${ActionButtons} of=${actions(commission)} path=${path} needs="agents:write" />`}>
      <${NextStep} of=${commission} />
      <div class="beside">
        <div class="stack">
          <${Card} title=${t('Details')}>
            <div class="stack">
              ${order &&
                commission.lines.map(line => html`
                  <${ItemLine} key=${line.line_id} of=${lineOf(order, line.line_id)}>
                    ${money(line.amount)}
                  <//>
                `)}
              <${Pairs}
                end
                of=${[
                  earned.amount !== amount.amount && [t('Earned at the payment'), money(earned)],
                  lost > 0 && [t('Lost through exchanges'), money({ ...amount, amount: lost })],
                  [t('The agent gets'), html`<b class="strong">${money(amount)}</b>`],
                  clawback.amount > 0 && [t('Not covered by the balance when taken back'), money(clawback)],
                ]}
              />
            </div>
          <//>
          ${review && html`
            <${Card} title=${commission.voided ? t('Voided') : t('Commission accepted')} note=${html`<${Principal} id=${review.by} />`}>
              <p class="dim">${suspicions(commission)}</p>
              <p class="pre">${review.note}</p>
            <//>
          `}
        </div>
        <${RecordCard}
          of=${commission}
          more=${[
            [t('Agent'), agentLink(commission)],
            [t('Customer'), html`<a href=${href(`/customers/${commission.customer_id}`)}>${commission.customer_name}</a>`],
            released_at && [t('Release date'), time(released_at)],
          ]}
        />
      </div>
    <//>
  `;
}
