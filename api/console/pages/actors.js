// The busiest SKUs, orders and accounts, and the totals of each kind of entity.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Card, Page } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { decision, kinds, POLL_MS, waitText } from './actors/words.js';
import { UnitsTable } from './stock/levels.js';

const PATH = '/cluster/actors';
const LIMIT = 20;

/** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
function inspect(event) {
  event.preventDefault();
  const name = String(new FormData(event.currentTarget).get('actor')).trim();
  if (name) go(`/actors/${encodeURIComponent(name)}`);
}

export default function Actors() {
  /** @type {{ data?: import('../../browser/types').BusyActors }} */
  const { data } = useResource(PATH, { limit: LIMIT });
  useRefreshEvery(POLL_MS);
  /** @param {string} id @param {string} label @returns {import('../components/table.js').Column} */
  const figure = (id, label) => ({ id, label, end: true, tight: true, cell: one => number(one[id]) });
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    { id: 'name', label: t('Name'), cut: true, width: '25%', phone: 'title', cell: one => one.state?.name || one.id },
    { id: 'kind', label: t('Type'), tight: true, phone: 'state', cell: one => kinds()[one.kind] },
    { ...figure('commands_per_minute', t('Per minute')), phone: 'end' },
    figure('refusals_per_minute', t('Refused')),
    figure('waiting', t('Waiting')),
    { id: 'p99', label: t('Wait (p99)'), end: true, tight: true, cell: one => waitText(one.wait_p99_us) },
    { id: 'last', label: t('Last decision'), phone: 'sub', cell: one => one.decisions[0] && decision(one.decisions[0]) },
  ];
  const hint = t('SKU code, order number or id');
  return html`
    <${Page}
      title=${t('Actors')}
      note=${t('Each SKU, order and account decides one command at a time. The busiest come first.')}
      call=${{ path: PATH }}>
      <form class="line" onSubmit=${inspect}>
        <input class="input" name="actor" required aria-label=${hint} placeholder=${hint} />
        <button class="btn">${t('Decisions')}</button>
      </form>
      <${DataTable}
        id="actors"
        label=${t('Actors')}
        path=${PATH}
        limit=${LIMIT}
        count=${false}
        columns=${columns}
        filters=${[{ id: 'kind', label: t('Type'), type: 'one', options: Object.entries(kinds()).slice(0, 3) }]}
        link=${(/** @type {{ id: string }} */ one) => href(`/actors/${one.id}`)}
        empty=${html`<${Empty} icon="zap" title=${t('No recent decisions on this leader')} />`}
      />
      ${data && html`
        <${Card} flush title=${t('All actors on node {node}', { node: data.leader })}>
          <${UnitsTable}
            heads=${[t('Type'), t('In memory'), t('Waiting'), t('Commands decided')]}
            rows=${data.kinds.map(one => [kinds()[one.kind], one.in_memory, one.undecided, one.decided])}
          />
        <//>
      `}
    <//>
  `;
}
