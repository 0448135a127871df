// Payment methods as buyers see them.

import { home, money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { customer } from './api.js';
import { hasWayToPay, huabeiPlans, isBlockedByWechat, isLikeTransfer, ownMethod } from './scenes.js';

/** Returns the money that the customer can spend. */
export const walletBalance = (currency = home.value) =>
  customer.value?.wallets.find((/** @type {any} */ one) => one.available.currency === currency)?.available ?? {
    amount: 0,
    currency,
  };

/** Returns the ids of the flash sales in a quote or an order. @param {any} bill @returns {string[]} */
export const flashSalesIn = bill => bill?.promotions?.flatMap((/** @type {any} */ one) => one.flash_sale_id ?? []) ?? [];

export const lateTransferText = () =>
  t(
    'If your transfer arrives late, we’ll accept it if we can still supply the order at this price. Otherwise we’ll send the money back.',
  );

/** @param {boolean} isRefundable */
export const depositTerms = isRefundable =>
  isRefundable
    ? t('If you don’t pay the balance in time, we refund your deposit.')
    : t('If you cancel or don’t pay the balance in time, you lose your deposit.');

export const slowTransferText = () => `${t('A transfer usually takes longer than a flash sale allows.')} ${lateTransferText()}`;

/**
 * Returns the methods that a checkout offers, and those that it explains as unavailable. A transfer in a flash sale and cash
 * on delivery without a parcel are offered only if no other method works.
 * @param {any} cart
 */
export function paymentChoice({ quote, payment_methods, unavailable_payment_methods, has_goods_to_ship }) {
  const lacksParcel = (/** @type {string} */ id) => id === 'cash_on_delivery' && !has_goods_to_ship;
  const isSlow = (/** @type {string} */ id) => isLikeTransfer(id) && flashSalesIn(quote).length > 0;
  /** @type {ReturnType<typeof paymentMethod>[]} */
  const all = payment_methods.filter(hasWayToPay).map((/** @type {string} */ id) => paymentMethod(id, quote, has_goods_to_ship));
  const fitting = all.filter(({ id }) => !lacksParcel(id) && !isSlow(id));
  /** @type {{ provider: string, reason: string }[]} */
  const refused = unavailable_payment_methods.filter((/** @type {any} */ one) => !lacksParcel(one.provider));
  if (fitting.every(one => one.isShort)) return { payments: all, refused };
  const slow = all.filter(({ id }) => isSlow(id)).map(({ id }) => ({ provider: id, reason: 'FLASH_SALE' }));
  return { payments: fitting, refused: [...refused, ...slow] };
}

/** Describes a method, and whether the wallet is short of the next payment. @param {string} id @param {any} bill */
export function paymentMethod(id, bill, isShipped = true) {
  const deposit = bill?.payments?.[0]?.amount;
  const due = bill?.amount_due ?? deposit ?? bill?.totals.grand_total;
  const balance = walletBalance(due?.currency);
  const { label = id, instructions = '' } = ownMethod(id);
  const [icon, title, note] = {
    balance: ['wallet', t('Wallet'), t('balance {amount}', { amount: money(balance) })],
    cash_on_delivery: isShipped
      ? ['banknote', t('Cash on delivery'), t('pay when your parcel arrives')]
      : ['banknote', t('Pay later'), t('pay when we fulfil your order')],
    bank_transfer: ['landmark', t('Bank transfer'), isShipped ? t('we ship when the money has arrived') : ''],
    wechat: ['qr-code', t('WeChat Pay'), t('confirm in WeChat')],
    alipay: [
      'smartphone',
      t('Alipay'),
      huabeiPlans(id, due).length ? t('in full, or in Huabei instalments') : t('continue to Alipay'),
    ],
    stripe: ['credit-card', t('Card'), t('on a secure page of Stripe')],
    unionpay: ['credit-card', t('UnionPay'), t('continue to UnionPay')],
    paypal: ['wallet', 'PayPal', t('continue to PayPal')],
    gift_card: ['gift', t('Gift card'), ''],
    mock: ['credit-card', t('Demo payment'), t('nothing is charged')],
  }[id] ?? [isLikeTransfer(id) ? 'banknote' : 'credit-card', label, instructions.split('\n')[0]];
  return {
    id,
    icon,
    title,
    note: isBlockedByWechat(id) ? t('only outside WeChat; we’ll show you how') : note,
    isShort: id === 'balance' && balance.amount < due?.amount,
  };
}
