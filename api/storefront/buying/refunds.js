// The refunds of an order, as its buyer sees them.

import { Badge } from '../../browser/components/basic.js';
import { money, time } from '../../browser/lib/format.js';
import { isToNewCard } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { lineOf } from '../../browser/lib/orders.js';
import { html } from '../../browser/lib/ui.js';
import { isChargeback } from './order-status.js';
import { Notice } from './page.js';
import { paymentMethod } from './payment.js';

/** @typedef {import('../../browser/types').Refund} Refund */

/** @param {Refund} refund @param {import('../../browser/types').Order} order */
function subject(refund, order) {
  const { cause, lines, reason, amount, payouts } = refund;
  if (isChargeback(refund)) return t('Your bank or payment provider has returned this money to you.');
  if (cause === 'SURPLUS') return t('This money was not due, so it is returned to you.');
  const items = lines.filter(line => line.quantity).map(line => `${line.quantity} × ${lineOf(order, line.line_id)?.name}`);
  const debt = { ...amount, amount: payouts.reduce((sum, one) => sum + (one.debt_minor ?? 0), 0) };
  const kept = debt.amount > 0 && t('We kept {amount} of this for commission that you owed.', { amount: money(debt) });
  return [...items, reason, kept].filter(Boolean).join(' · ');
}

/** Returns the amount and where it goes, with each part if there are several. @param {Refund} refund @param {any} order */
function destinations(refund, order) {
  const parts = refund.payouts.map(payout => {
    const name = isToNewCard(payout, refund, order) ? t('A new gift card') : paymentMethod(payout.provider, order).title;
    return refund.payouts.length > 1 ? `${name} (${money(payout.amount)})` : name;
  });
  return [money(refund.amount), ...parts].join(' · ');
}

/** @param {{ order: Omit<import('../../browser/types').Order, 'refunds'> & { refunds: Refund[] } }} props */
export function AccountRequest({ order }) {
  const open = order.refunds.flatMap(refund => refund.payouts).filter(payout => payout.status !== 'SUCCEEDED');
  const methods = order.refund_due && !open.length ? [order.payment_provider] : open.map(payout => payout.provider);
  const isByHand = methods.some(method => method === 'bank_transfer' || method === 'cash_on_delivery');
  return isByHand && html`<${Notice} text=${t('For your refund, please send us your bank account and the name of its holder.')} />`;
}

/** A failed refund is shown as in progress: the shop still owes it. @param {{ of: Refund[], order: any }} props */
export const Refunds = ({ of, order }) =>
  of.length > 0 && html`
    <section class="stack refunds" aria-label=${t('Refunds')} aria-live="polite">
      <h2>${t('Refunds')}</h2>
      <ul class="records">
        ${of.map(refund => html`
          <li key=${refund.id}>
            <span class="two-lines">
              <b>${destinations(refund, order)}</b>
              <small class="dim">${subject(refund, order)}</small>
            </span>
            <span class="line">
              <small class="faint">${time(refund.created_at)}</small>
              ${refund.status === 'SUCCEEDED' ? html`
                <${Badge} tone="good">${isChargeback(refund) ? t('Charged back') : t('Refunded')}<//>
              ` : html`
                <${Badge} tone="info">${t('Refund pending')}<//>
              `}
            </span>
          </li>
        `)}
      </ul>
      ${order.totals.discount?.amount > 0 && html`
        <p class="small faint">${t('Items are refunded at the price that you paid, after discounts.')}</p>
      `}
    </section>
  `;
