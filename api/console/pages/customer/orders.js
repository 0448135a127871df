// The columns of a list of one account's orders.

import { comma, t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Money, OrderNo, Time } from '../../../browser/components/basic.js';
import { ListedBadge } from '../order/status.js';

/** @typedef {import('../../../browser/types').Order} Order */

export const orderColumns = () => [
  {
    id: 'no',
    label: t('Order'),
    tight: true,
    phone: 'title',
    cell: (/** @type {Order} */ order) => html`<${OrderNo} of=${order.order_no} />`,
  },
  {
    id: 'at',
    label: t('Placed'),
    sort: ['-created_at', 'created_at'],
    tight: true,
    phone: 'sub',
    cell: (/** @type {Order} */ order) => html`<${Time} at=${order.created_at} />`,
  },
  {
    id: 'items',
    label: t('Items'),
    cut: true,
    width: '60%',
    cell: (/** @type {Order} */ { lines }) => lines.map(line => `${line.quantity} × ${line.name}`).join(comma()),
  },
  {
    id: 'status',
    label: t('Status'),
    tight: true,
    phone: 'state',
    cell: (/** @type {Order} */ order) => html`<${ListedBadge} order=${order} />`,
  },
  {
    id: 'total',
    label: t('Total'),
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {Order} */ order) => html`
      <span class="strong">
        <${Money} of=${order.totals.grand_total} />
      </span>
    `,
  },
];
