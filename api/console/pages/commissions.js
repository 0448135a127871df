// The commissions of all agents, and those that wait for a review.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Time } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { orderLink } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { useAgentFilter } from './agents/agent-filter.js';
import { NoCommissions } from './agents/commission-list.js';
import { commissionBadge, commissionStatuses, levelAndRate } from './agents/money-words.js';

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'agent', label: t('Agent'), cut: true, width: '22%', phone: 'title', cell: one => one.agent_name },
  { id: 'at', label: t('Date'), tight: true, cell: one => html`<${Time} at=${one.created_at} exact />` },
  { id: 'order', label: t('Order'), tight: true, cell: one => orderLink(one.order_no) },
  { id: 'buyer', label: t('Customer'), cut: true, width: '18%', cell: one => one.customer_name },
  { id: 'rate', label: t('Level and rate'), tight: true, phone: 'sub', cell: levelAndRate },
  {
    id: 'release',
    label: t('Release date'),
    tight: true,
    off: true,
    cell: one => one.release_at && html`<${Time} at=${one.released_at ?? one.release_at} exact />`,
  },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: commissionBadge },
  {
    id: 'amount',
    label: t('Amount'),
    end: true,
    tight: true,
    phone: 'end',
    cell: one => html`<b class="strong">${money(one.amount)}</b>`,
  },
];

export default function Commissions() {
  const { agent_id, order_no, status, flagged } = route.value.query;
  const { data: tasks } = useResource('/reports/tasks');
  const agentFilter = useAgentFilter();
  const statuses = Object.entries(commissionStatuses()).map(([value, [label]]) => [value, label]);
  return html`
    <${Page} title=${t('Commissions')} call=${{ path: '/commissions', query: { agent_id, order_no, status, flagged } }}>
      <${DataTable}
        id="commissions"
        label=${t('Commissions')}
        path="/commissions"
        count=${false}
        link=${(/** @type {{ id: string }} */ one) => href(`/commissions/${one.id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To review'), query: { flagged: '1' }, count: tasks?.commissions_to_review },
        ]}
        filters=${[
          { id: 'status', label: t('Status'), type: 'one', options: statuses },
          agentFilter,
          { id: 'order_no', label: t('One order'), type: 'exact' },
        ]}
        columns=${columns()}
        empty=${html`<${NoCommissions} />`}
        noMatch=${
          flagged &&
          !agent_id &&
          !status && html`
            <${Empty} icon="circle-check" title=${t('Nothing to review')}>
              ${t('A commission waits here if its order has the agent’s own phone number, address or e-mail address.')}
            <//>
          `
        }
      />
    <//>
  `;
}
