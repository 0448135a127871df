// The orders that another shop has taken.

import { comma, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Export, pageFilters } from '../components/export.js';
import { Page } from '../components/page.js';
import { pastAmount, pastDate, PastStatus, recipientOf } from '../components/past-orders.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').PastOrder} PastOrder */

const filters = pageFilters(['q', 'customer_id']);

export default function PastOrders() {
  return html`
    <${Page}
      title=${t('Past orders')}
      back=${['/orders', t('Orders')]}
      note=${t('Taken by another shop. They count in reports, but in no stock or ledger.')}
      call=${{ path: '/past-orders', query: filters() }}
      actions=${html`<${Export} table="past-orders" query=${filters} />`}>
      <${DataTable}
        id="past-orders"
        label=${t('Past orders')}
        path="/past-orders"
        count=${false}
        search=${t('Whole number, name or e-mail')}
        link=${(/** @type {PastOrder} */ order) => href(`/orders/past/${order.id}`)}
        filters=${[{ id: 'customer_id', label: t('One customer'), type: 'exact' }]}
        columns=${columns()}
      />
    <//>
  `;
}

const columns = () => [
  { id: 'no', label: t('Order'), tight: true, phone: 'title', cell: (/** @type {PastOrder} */ order) => order.number },
  { id: 'at', label: t('Placed'), tight: true, cell: (/** @type {PastOrder} */ order) => pastDate(order.placed_at) },
  { id: 'customer', label: t('Customer'), cut: true, width: '22%', phone: 'sub', cell: recipientOf },
  {
    id: 'items',
    label: t('Items'),
    cut: true,
    width: '40%',
    cell: (/** @type {PastOrder} */ { lines }) => lines.map(line => `${line.quantity} × ${line.name}`).join(comma()),
  },
  { id: 'source', label: t('Former shop'), tight: true, off: true, cell: (/** @type {PastOrder} */ order) => order.source },
  {
    id: 'status',
    label: t('Status'),
    tight: true,
    phone: 'state',
    cell: (/** @type {PastOrder} */ order) => html`<${PastStatus} of=${order} />`,
  },
  {
    id: 'total',
    label: t('Total'),
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {PastOrder} */ order) => html`<span class="strong nowrap">${pastAmount(order, order.total_minor)}</span>`,
  },
];
