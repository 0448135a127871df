// The withdrawals of all agents. Its queues show the oldest first.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Money, Time } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { useAgentFilter } from './agents/agent-filter.js';
import { payoutChannel, withdrawalBadge } from './agents/money-words.js';
import { PayoutGuard, WithdrawalTabs } from './withdrawals/frame.js';

/** @typedef {import('../../browser/types').Withdrawal} Withdrawal */

const CHANNELS = ['wallet', 'bank_transfer', 'alipay', 'wechat'];

/** @param {Withdrawal} withdrawal */
function destination({ channel, status, payee_check, agent_owed }) {
  const warnings = [
    ['REQUESTED', 'APPROVED'].includes(status) && payee_check === 'CHANGED' && t('Account changed'),
    status === 'REQUESTED' && !!agent_owed?.amount && t('Owes money'),
  ];
  return html`
    <span class="line" data-wrap>
      ${payoutChannel(channel).name}
      ${warnings.filter(Boolean).map(text => html`
        <${Badge} tone="bad" glyph="alert">
          ${text}
        <//>
      `)}
    </span>
  `;
}

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'agent', label: t('Agent'), cut: true, width: '28%', phone: 'title', cell: one => one.agent_name },
  {
    id: 'at',
    label: t('Date'),
    tight: true,
    sort: ['-created_at', 'created_at'],
    cell: one => html`<${Time} at=${one.created_at} exact />`,
  },
  { id: 'channel', label: t('Payout to'), phone: 'sub', cell: destination },
  { id: 'reference', label: t('Reference'), cut: true, off: true, cell: one => one.reference },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: withdrawalBadge },
  { id: 'fee', label: t('Withdrawal fee'), end: true, tight: true, cell: one => html`<${Money} of=${one.fee} quiet />` },
  {
    id: 'payout',
    label: t('The agent gets'),
    end: true,
    tight: true,
    phone: 'end',
    cell: one => html`<b class="strong">${money(one.payout)}</b>`,
  },
];

export default function Withdrawals() {
  const { status_in, stuck, agent_id, channel } = route.value.query;
  const { data: tasks } = useResource('/reports/tasks');
  const agentFilter = useAgentFilter();
  const isQueue = !!stuck || ['REQUESTED', 'APPROVED'].includes(status_in);
  return html`
    <${Page} title=${t('Withdrawals')} call=${{ path: '/withdrawals', query: { status_in, stuck, agent_id, channel } }}>
      <${PayoutGuard} />
      <${WithdrawalTabs} />
      <${DataTable}
        id="withdrawals"
        label=${t('Withdrawals')}
        path="/withdrawals"
        count=${false}
        sort=${isQueue ? 'created_at' : '-created_at'}
        link=${(/** @type {Withdrawal} */ one) => href(`/withdrawals/${one.id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To approve'), query: { status_in: 'REQUESTED' }, count: tasks?.withdrawals_to_approve },
          { label: t('To pay by hand'), query: { status_in: 'APPROVED' }, count: tasks?.withdrawals_to_pay },
          { label: t('Being paid out'), query: { status_in: 'PAYING' } },
          { label: t('Stuck'), query: { stuck: '1' }, count: tasks?.withdrawals_stuck },
          { label: t('Failed'), query: { status_in: 'FAILED' } },
          { label: t('Paid out'), query: { status_in: 'PAID' } },
        ]}
        filters=${[
          { id: 'channel', label: t('Payout to'), type: 'one', options: CHANNELS.map(one => [one, payoutChannel(one).name]) },
          agentFilter,
        ]}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="banknote" title=${t('No withdrawals yet')}>
            ${t('Agents request them in the shop, from the commissions that have been released.')}
          <//>`
        }
        noMatch=${isQueue && !agent_id && !channel && html`<${Empty} icon="circle-check" title=${t('No withdrawal is waiting')} />`}
      />
    <//>
  `;
}
