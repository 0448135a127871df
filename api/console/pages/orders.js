import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { IN_PRESALE, isToShip, isUnpaid, NOT_CANCELLED, UNPAID } from '../../browser/lib/orders.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon, Money, OrderNo, states, Time } from '../../browser/components/basic.js';
import { Export } from '../components/export.js';
import { Page } from '../components/page.js';
import { OnlyPastOrders, PastOrdersCard, usePastOrders } from '../components/past-orders.js';
import { NoteMark, PrintButtons } from '../components/shipping.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { WithProposals } from './order/ship.js';
import { ListedBadge } from './order/status.js';
import { BatchDialog } from './shipments/batch.js';

/** @typedef {import('../../browser/types').Order} Order */

const STATES = [...NOT_CANCELLED.split(','), 'REFUNDING', 'REFUNDED', 'CANCELLED'];

export default function Orders() {
  const { data: tasks } = useResource('/reports/tasks');
  const { q } = route.value.query;
  const hasPastOrders = !!usePastOrders({});
  const hasPastMatches = !!usePastOrders(q ? { q } : {}) && !!q;
  return html`
    <${Page}
      title=${t('Orders')}
      call=${{ path: '/orders', query: filters(route.value.query) }}
      actions=${
        html`
          ${hasPastOrders && html`
            <a class="btn" href=${href('/orders/past')}>
              ${t('Past orders')}
            </a>
          `}
          <${Export} table="orders" query=${exported} />
          ${may('shipments:write') && html`
            <a class="btn" href=${href('/import', { mode: 'tracking' })}>
              <${Icon} name="upload" size="s" />
              ${t('Import tracking numbers')}
            </a>
          `}
          ${may('orders:write') && html`
            <a class="btn" data-kind="main" href=${href('/orders/new')}>
              <${Icon} name="plus" size="s" />
              ${t('New order')}
            </a>
          `}
        `
      }>
      <${DataTable}
        id="orders"
        label=${t('Orders')}
        path="/orders"
        sort="-created_at"
        fixed=${{ expand: 'customer' }}
        search=${t('Order number, customer or product')}
        link=${(/** @type {Order} */ order) => href(`/orders/${order.order_no}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Unpaid'), query: { status_in: UNPAID }, count: tasks?.unpaid },
          { label: t('Cash to collect'), query: { uncollected: '1' }, count: tasks?.uncollected },
          { label: t('Shipped'), query: { status_in: 'SHIPPED,DELIVERED' } },
          { label: t('Presale'), query: { status_in: IN_PRESALE } },
          { label: t('On hold'), query: { status_in: 'ON_HOLD' }, count: tasks?.on_hold },
        ]}
        filters=${[
          { id: 'status', label: t('Status'), options: STATES.map(state => [state, html`<${Badge} of=${state} bare />`]) },
          { id: 'total', label: t('Total'), type: 'money' },
          { id: 'created', label: t('Date'), type: 'date' },
          { id: 'user_id', label: t('One customer'), type: 'exact' },
          { id: 'tag', label: route.value.query.tag, type: 'exact' },
          { id: 'sku_id', label: t('One product'), type: 'exact' },
        ]}
        columns=${columns()}
        actions=${
          may('shipments:write') &&
          ((/** @type {Order[]} */ rows, /** @type {() => void} */ clear) => html`<${Bulk} rows=${rows} clear=${clear} />`)
        }
        noMatch=${hasPastMatches && html`<${OnlyPastOrders} />`}
        empty=${
          html`<${Empty} icon="shopping-bag" title=${hasPastOrders ? t('No new orders yet') : t('No orders yet')}>
            ${t('New orders appear here right away.')}
          <//>`
        }
      />
      ${hasPastOrders && q && html`<${PastOrdersCard} query=${{ q }} />`}
    <//>
  `;
}

/** The parameters of a list that select rows. @param {Record<string, string>} query */
const filters = ({ cursor, from, ...rest }) => rest;

/** The filters of the page, for the export. */
const exported = () => {
  const { sort, ...query } = filters(route.value.query);
  return { ...query, details: '1', refunds: '1', reductions: '1' };
};

const columns = () => [
  {
    id: 'no',
    label: t('Order'),
    cell: (/** @type {Order} */ order) => html`
      <${OrderNo} of=${order.order_no} />${' '}
      <span class="only-phone">
        <${NoteMark} of=${order} />
      </span>
    `,
    tight: true,
    phone: 'title',
  },
  {
    id: 'at',
    label: t('Placed'),
    sort: ['-created_at', 'created_at'],
    cell: (/** @type {Order} */ order) => html`<${Time} at=${order.created_at} />`,
    tight: true,
  },
  {
    id: 'customer',
    label: t('Customer'),
    cell: (/** @type {Order} */ order) => order.customer?.name,
    cut: true,
    width: '19%',
    phone: 'sub',
  },
  {
    id: 'items',
    label: t('Items'),
    cut: true,
    width: '37%',
    cell: (/** @type {Order} */ { lines, tags = [], refund_status, replaces, status, amount_due, note }) => html`
      <${NoteMark} of=${{ note }} />
      ${amount_due && ['SHIPPED', 'DELIVERED'].includes(status) && html`
        <span class="tag">${t('{amount} to collect', { amount: money(amount_due) })}</span>${' '}
      `}
      ${replaces && html`
        <span class="tag">${t('Replacement')}</span>${' '}
      `}
      ${refund_status === 'PARTIAL' && html`
        <span class="tag">${t('Partly refunded')}</span>${' '}
      `}
      ${tags.slice(0, 2).map(tag => html`
        <span class="tag">${tag}</span>${' '}
      `)}
      ${lines[0].quantity > 1 ? `${lines[0].quantity} × ` : ''}
      ${lines[0].name}
      ${lines.length > 1 ? html`
        ${' '}
        <span class="faint">+${lines.length - 1}</span>
      ` : (
        ''
      )}
    `,
  },
  {
    id: 'status',
    label: t('Status'),
    cell: (/** @type {Order} */ order) => html`<${ListedBadge} order=${order} />`,
    tight: true,
    phone: 'state',
  },
  {
    id: 'next',
    label: t('Expires'),
    tight: true,
    cell: (/** @type {Order} */ order) =>
      isUnpaid(order) && !order.replaces ? html`
        <span class="dim">
          <${Time} at=${order.expire_time} />
        </span>
      ` : html`
        <span class="faint">–</span>
      `,
  },
  {
    id: 'total',
    label: t('Total'),
    end: true,
    tight: true,
    cell: (/** @type {Order} */ order) => html`
      <span class="strong">
        <${Money} of=${order.totals.grand_total} />
      </span>
    `,
    phone: 'end',
  },
];

/** @param {{ rows: Order[], clear: () => void }} props */
function Bulk({ rows, clear }) {
  const [orders, setOrders] = useState(/** @type {string[] | null} */ (null));
  const ready = rows.filter(isToShip).map(order => order.order_no);
  const others = rows
    .filter(order => !isToShip(order))
    .map(order => (order.replaces ? t('Replacement') : t(states[order.status][0])));
  const reasons = [...new Set(others)].map(name => `${name} (${others.filter(one => one === name).length})`).join(comma());
  return html`
    ${ready.length > 0 && html`<${PrintButtons} unshipped size="s" ids=${ready} />`}
    <button type="button" class="btn" data-size="s" disabled=${!ready.length} onClick=${() => setOrders(ready)}>
      <${Icon} name="truck" size="s" />
      ${t('Ship {n}', { n: ready.length })}
    </button>
    ${reasons && html`<span class="small dim">${t('Left out: {reasons}', { reasons })}</span>`}
    ${orders && html`
      <${WithProposals} orders=${orders} title=${t('Ship orders')} onClose=${clear}>
        ${(/** @type {import('./order/ship.js').Pending[]} */ pending) => html`<${BatchDialog} pending=${pending} onClose=${clear} />`}
      <//>
    `}
  `;
}
