// Payment methods as buyers see them.

import { home, money } from '../../console/lib/format.js';
import { t } from '../../console/lib/i18n.js';
import { customer } from './api.js';
import { huabeiPlans, isBlockedByWechat } from './scenes.js';

/** Returns the money that the customer can spend. */
export const walletBalance = (currency = home.value) =>
  customer.value?.wallets.find((/** @type {any} */ one) => one.available.currency === currency)?.available ?? {
    amount: 0,
    currency,
  };

/** Describes a method, and whether the wallet is short of the first payment. @param {string} id @param {any} bill */
export function paymentMethod(id, bill, isShipped = true) {
  const deposit = bill?.payments?.[0]?.amount;
  const due = deposit ?? bill?.totals.grand_total;
  const balance = walletBalance(due?.currency);
  const [icon, title, note] = {
    balance: ['wallet', t('Wallet'), t('balance {amount}', { amount: money(balance) })],
    cash_on_delivery: ['banknote', t('Cash on delivery'), t('pay when your parcel arrives')],
    bank_transfer: ['landmark', t('Bank transfer'), isShipped ? t('we ship when the money has arrived') : ''],
    wechat: ['qr-code', t('WeChat Pay'), t('confirm in WeChat')],
    alipay: [
      'smartphone',
      t('Alipay'),
      huabeiPlans(id, due).length ? t('in full, or in Huabei instalments') : t('continue to Alipay'),
    ],
    stripe: ['credit-card', t('Card'), t('on a secure page of Stripe')],
    mock: ['credit-card', t('Demo payment'), t('nothing is charged')],
  }[id] ?? ['credit-card', id, ''];
  return {
    id,
    icon,
    title,
    note: isBlockedByWechat(id) ? t('only outside WeChat; we’ll show you how') : note,
    isShort: id === 'balance' && balance.amount < due?.amount,
  };
}
