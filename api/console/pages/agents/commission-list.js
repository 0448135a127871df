// The latest commissions of an agent, or all of an order.

import { useResource } from '../../lib/api.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { OrderNo } from '../../../browser/components/basic.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { MoneyRow } from '../../components/payments.js';
import { Empty } from '../../components/state.js';
import { commissionBadge, levelAndRate } from './money-words.js';

const ROWS_MAX = 10;

/** An order without commissions gets no card. @param {{ agentId?: string, orderNo?: string }} props */
export function CommissionList({ agentId, orderNo }) {
  const query = { agent_id: agentId, order_no: orderNo };
  const { data, error } = useResource(may('agents:read') && '/commissions', { ...query, limit: ROWS_MAX });
  /** @type {import('../../../browser/types').Commission[]} */
  const rows = data?.data ?? [];
  if (orderNo && !rows.length && !error) return null;
  if (!data) return html`<${UnloadedCard} error=${error} />`;
  return html`
    <${Card}
      flush
      title=${t('Commissions')}
      end=${
        !orderNo &&
        rows.length > 0 && html`
          <a class="small" href=${href('/commissions', query)}>
            ${t('Show all')}
          </a>
        `
      }>
      ${rows.map(one => html`
        <${MoneyRow}
          key=${one.id}
          icon="percent"
          name=${orderNo ? one.agent_name : html`<${OrderNo} of=${one.order_no} short />`}
          to=${href(`/commissions/${one.id}`)}
          note=${[!orderNo && time(one.created_at), levelAndRate(one)].filter(Boolean).join(' · ')}
          badge=${commissionBadge(one)}
          amount=${one.amount}
        />
      `)}
      ${!rows.length && html`<${NoCommissions} />`}
    <//>
  `;
}

export const NoCommissions = () => html`
  <${Empty} icon="percent" title=${t('No commissions yet')}>
    ${t('A commission appears when a buyer of an agent has paid an order in full.')}
  <//>
`;
