// What has been paid and refunded for an order, and what is still due.

import { t } from '../../../browser/lib/i18n.js';
import { isUnpaid } from '../../../browser/lib/orders.js';
import { paymentStatuses } from '../../lib/payments.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { ownReceiptAdvice, useIsOwnReceipt } from '../../components/approval.js';
import { Badge, Time } from '../../../browser/components/basic.js';
import { negative } from '../../components/bill.js';
import { paymentMethods } from '../../components/choices.js';
import { Card } from '../../components/page.js';
import { MoneyRow, pageOfDocument, paymentBadge, refundRow, useOfOrder } from '../../components/payments.js';
import { step } from './history.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** Returns the next payment. Release 0.8 does not state that of a plain order. @param {Order} order */
export const amountDue = order => order.amount_due ?? (isUnpaid(order) ? order.totals.grand_total : undefined);

/** @param {{ order: Order }} props */
export function Payment({ order }) {
  const [methods, due, paid, total] = [paymentMethods(), amountDue(order), step(order, 'PAID'), order.totals.grand_total];
  const receipts = order.receipts ?? (paid ? [{ provider: 'balance', amount: total, time: paid.time }] : []);
  const received = { ...total, amount: receipts.reduce((sum, one) => sum + one.amount.amount, 0) };
  // Attempts and refunds can only be read as they are now.
  const no = order.as_of_time ? undefined : order.order_no;
  /** @type {import('../../../browser/types').PaymentAttempt[]} */
  const attempts = useOfOrder('/payments', no) ?? [];
  const refunds = useOfOrder('/refunds', no) ?? [];
  const isOwnReceipt = useIsOwnReceipt(order);
  const refunded = order.refunded ?? (order.refund_status === 'FULL' && received);
  const deposit = order.status === 'CANCELLED' ? t('Deposit kept') : t('Deposit paid');
  const isOwed = refunds.some(one => one.status === 'FAILED');
  const [label, tone, glyph] = {
    UNPAID: [t('Unpaid'), '', 'wait'],
    PARTIALLY_PAID: [order.payments?.length && !['CREATED', 'PAYING'].includes(order.status) ? deposit : t('Partly paid'), 'info', 'half'],
    PAID: order.refund_status === 'PARTIAL' ? paymentStatuses().PARTIALLY_REFUNDED : [t('Paid'), 'good', 'full'],
    REFUNDED: [t('Refunded'), '', 'stop'],
    OWED: [t('Refund owed'), 'bad', 'alert'],
  }[isOwed ? 'OWED' : order.payment_status];
  return html`
    <${Card}
      title=${t('Payment')}
      end=${
        html`<${Badge} tone=${tone} glyph=${glyph}>
          ${label}
        <//>`
      }
      flush>
      ${attempts.map(one => html`
        <${MoneyRow}
          key=${one.id}
          ...${methods[one.provider]}
          to=${pageOfDocument(one.id)}
          note=${one.surplus ? t('Surplus payment') : html`<${Time} at=${one.paid_at ?? one.created_at} exact />`}
          badge=${!one.paid_at && paymentBadge(one)}
          amount=${one.amount}
        />
      `)}
      ${receipts
        .filter(receipt => !attempts.some(one => one.id === receipt.payment_id))
        .map(({ provider, amount, time }) => html`
          <${MoneyRow} ...${methods[provider]} note=${html`<${Time} at=${time} exact />`} amount=${amount} />
        `)}
      ${due && html`<${MoneyRow} icon="clock" name=${t('To be paid')} note=${methods[order.payment_provider ?? '']?.name} amount=${due} />`}
      ${due && no && !may('wallets:write') && html`
        <p class="card-part dim small">
          ${t('Only the roles Owner and Finance can confirm that a transfer or cash has arrived.')}
        </p>
      `}
      ${refunds.map(refundRow)}
      ${order.has_gift_cards && may('customers:read') && html`
        <p class="card-part small">
          <a href=${href('/gift-cards', { order_no: order.order_no })}>${t('Show gift cards')}</a>
        </p>
      `}
      ${order.refund_due && !order.refunds && html`
        <${MoneyRow}
          icon="undo-2"
          name=${t('To refund')}
          note=${isOwnReceipt ? ownReceiptAdvice() : t('Pay it back, then confirm the refund.')}
          amount=${order.refund_due}
        />
      `}
      ${refunded && !(order.refunds && refunds.length) && html`
        <${MoneyRow} icon="undo-2" name=${t('Refunded')} amount=${negative(refunded)} />
      `}
      ${!due && !receipts.length && !attempts.length && html`<p class="card-part dim small">${t('No payment was made.')}</p>`}
    <//>
  `;
}
