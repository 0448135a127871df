// All money that orders have received, in any way.

import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { actorName } from '../components/actor.js';
import { OrderNo, Time } from '../../browser/components/basic.js';
import { methodFilter, methodName, pageOfDocument } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { PaymentsPage } from './payments/frame.js';

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'order', label: t('Order'), tight: true, phone: 'title', cell: one => html`<${OrderNo} of=${one.order_no} />` },
  { id: 'at', label: t('Date'), tight: true, phone: 'state', cell: one => html`<${Time} at=${one.time} exact />` },
  { id: 'customer', label: t('Customer'), cut: true, width: '22%', cell: one => one.customer_name },
  {
    id: 'method',
    label: t('Payment method'),
    tight: true,
    phone: 'sub',
    cell: one => html`
      ${`${methodName(one.provider)} `}
      ${one.test && html`<span class="tag">${t('Test')}</span>`}
    `,
  },
  {
    id: 'reference',
    label: t('Reference'),
    cut: true,
    width: '28%',
    cell: ({ reference, payment_id: id }) => (id ? html`<a href=${pageOfDocument(id)}>${reference || id}</a>` : reference),
  },
  { id: 'by', label: t('Who'), tight: true, off: true, cell: actorName },
  {
    id: 'amount',
    label: t('Amount'),
    end: true,
    tight: true,
    phone: 'end',
    cell: one => html`<b class="strong">${money(one.amount)}</b>`,
  },
];

export default function Payments() {
  return html`
    <${PaymentsPage} path="/payments/receipts" table="receipts" filters=${['provider_in']}>
      <${DataTable}
        id="receipts"
        label=${t('Money received')}
        path="/payments/receipts"
        count=${false}
        rowKey=${(/** @type {any} */ one) => [one.order_no, one.time, one.reference].join()}
        link=${(/** @type {any} */ one) => href(`/orders/${one.order_no}`)}
        filters=${[
          { ...methodFilter(), type: undefined },
          { id: 'created', label: t('Date'), type: 'date' },
        ]}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="credit-card" title=${t('No payments yet')}>
            ${t('Transfers, cash, wallet and online payments appear here when the money has arrived.')}
          <//>`
        }
      />
    <//>
  `;
}
