// The invoices of a period beside its sales, with the orders that are in only one of them.

import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Card } from '../../components/page.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/types').InvoiceGap} InvoiceGap */

const reasons = () => ({
  UNPAID: t('Unpaid'),
  TEST: t('Test payment'),
  NO_INVOICE: t('No invoice yet'),
  DISPUTE: t('Dispute'),
  OTHER_PERIOD: t('Paid or invoiced in another period'),
});

/** @param {unknown} label @param {Pick<InvoiceGap, 'total' | 'tax'>} amounts @param {string} [tone] */
const row = (label, { total, tax }, tone) => html`
  <tr class=${tone}>
    <td class="wrap">${label}</td>
    <td class="end">${money(total)}</td>
    <td class="end">${money(tax)}</td>
  </tr>
`;

/** @param {import('../../../browser/types').InvoiceGapOrder} order */
function orderRow(order) {
  const number = may('orders:read') ? html`<a href=${href(`/orders/${order.order_no}`)}>${order.number}</a>` : order.number;
  const label = html`
    <div>${number}</div>
    <div class="small">${reasons()[order.reason]}</div>
  `;
  return row(label, order, 'dim');
}

/** @param {string} name @param {InvoiceGap} gap */
function gapRows(name, gap) {
  const more = gap.count > gap.orders.length && t('The first {n} are shown.', { n: gap.orders.length });
  return [
    row(
      html`
        <strong>${name}</strong> ${more}
      `,
      gap,
    ),
    ...gap.orders.map(orderRow),
  ];
}

/** @param {{ of: import('../../../browser/types').InvoiceComparison, currency: string }} props */
export function InvoiceComparison({ of, currency }) {
  if (!of.complete)
    return html`<${Banner} text=${t('This period has too many orders to compare them with invoices. Choose a shorter one.')} />`;
  const invoiced = of.totals.find(one => one.currency === currency);
  if (!invoiced) return null;

  return html`
    <${Card}
      flush
      title=${t('Compared with invoices')}
      foot=${t('Sales count when they are paid, and invoices when they are issued. Imported orders are left out.')}>
      <table class="table">
        <thead>
          <tr>
            <th>${t('Orders')}</th>
            <th class="end">${t('Total')}</th>
            <th class="end">${t('Tax')}</th>
          </tr>
        </thead>
        <tbody>
          ${row(html`<strong>${t('Invoices less credit notes')}</strong>`, invoiced)}
          ${gapRows(t('Invoiced, not paid'), invoiced.invoiced_unpaid)}
          ${gapRows(t('Paid, not invoiced'), invoiced.paid_uninvoiced)}
        </tbody>
      </table>
    <//>
  `;
}
