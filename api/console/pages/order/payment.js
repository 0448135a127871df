// What has been paid and refunded for an order, and what is still due.

import { t } from '../../lib/i18n.js';
import { html } from '../../lib/ui.js';
import { Badge, Icon, Money, Time } from '../../components/basic.js';
import { negative } from '../../components/bill.js';
import { paymentMethods } from '../../components/choices.js';
import { Card } from '../../components/page.js';
import { step } from './history.js';

/** @typedef {import('../../types').Order} Order */

/** Returns the next payment. A plain order does not state it: it is paid at once. @param {Order} order */
export const amountDue = order => order.amount_due ?? (order.status === 'CREATED' ? order.totals.grand_total : undefined);

/** @param {{ icon: string, name: string, note?: any, amount: import('../../types').Money }} props */
const Row = ({ icon, name, note, amount }) => html`
  <div class="card-part line" data-gap="l">
    <${Icon} name=${icon} />
    <span class="two-lines">
      <b class="strong">${name}</b>
      <small class="faint">${note}</small>
    </span>
    <b class="end strong">
      <${Money} of=${amount} />
    </b>
  </div>
`;

/** @param {{ order: Order }} props */
export function Payment({ order }) {
  const [methods, due, paid, total] = [paymentMethods(), amountDue(order), step(order, 'PAID'), order.totals.grand_total];
  const receipts = order.receipts ?? (paid ? [{ provider: 'balance', amount: total, time: paid.time }] : []);
  const received = { ...total, amount: receipts.reduce((sum, one) => sum + one.amount.amount, 0) };
  const [label, tone, glyph] = {
    UNPAID: [t('Unpaid'), '', 'wait'],
    PARTIALLY_PAID: [order.status === 'CANCELLED' ? t('Deposit kept') : t('Deposit paid'), 'info', 'half'],
    PAID: [t('Paid'), 'good', 'full'],
    REFUNDED: [t('Refunded'), '', 'stop'],
  }[order.payment_status];
  return html`
    <${Card}
      title=${t('Payment')}
      end=${
        html`<${Badge} tone=${tone} glyph=${glyph}>
          ${label}
        <//>`
      }
      flush>
      ${receipts.map(({ provider, amount, time }) => html`
        <${Row} ...${methods[provider]} note=${html`<${Time} at=${time} exact />`} amount=${amount} />
      `)}
      ${due && html`<${Row} icon="clock" name=${t('To be paid')} note=${methods[order.payment_provider ?? '']?.name} amount=${due} />`}
      ${order.refund_due && html`
        <${Row} icon="undo-2" name=${t('To refund')} note=${t('Pay it back, then confirm the refund.')} amount=${order.refund_due} />
      `}
      ${order.refund_status === 'FULL' && html`<${Row} icon="undo-2" name=${t('Refunded')} amount=${negative(received)} />`}
      ${!due && !receipts.length && html`<p class="card-part dim small">${t('No payment was made.')}</p>`}
    <//>
  `;
}
