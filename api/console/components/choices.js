// The options that settings offer to other pages. They are empty for people who may not read settings.

import { get, useList, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may, session } from '../lib/session.js';
import { signal } from '../../browser/lib/ui.js';

/** @typedef {[value: string, label: string][]} Options */

/** @param {string} path */
export const useSetting = path => useResource(may('settings:read') && path).data;

/** @returns {Options} */
export const useLevels = () => useSetting('/config/levels')?.levels.map((/** @type {any} */ one) => [one.code, one.name]) ?? [];

/** @returns {Options} */
export const useShippingMethods = () =>
  useList(may('settings:read') && '/shipping-methods', { status_in: 'ACTIVE' }).data?.data.map((/** @type {any} */ one) => [
    one.id,
    one.name,
  ]) ?? [];

/** @param {string} current is offered even if it has no rates @returns {Options} */
export function useTaxClasses(current) {
  /** @type {{ code: string, rates: any[] }[]} */
  const classes = useSetting('/config/tax')?.classes ?? [];
  const country = session.value?.shop?.country;

  return [...new Set(['standard', current, ...classes.map(one => one.code)])].map(code => {
    const [rate, another] = classes.find(one => one.code === code)?.rates.filter(one => one.country === country) ?? [];
    const percent = rate?.rate_ppm && !another && number(rate.rate_ppm / 1e6, { style: 'percent', maximumFractionDigits: 4 });
    return [code, percent ? `${taxClassName(code)} · ${percent}` : taxClassName(code)];
  });
}

/** Names the classes of the country files. Others have only their code. @param {string} code */
export const taxClassName = code =>
  new Map([
    ['standard', t('Standard rate')],
    ['reduced', t('Reduced rate')],
    ['reduced-2', t('Second reduced rate')],
    ['super-reduced', t('Super-reduced rate')],
    ['zero', t('Zero rate')],
    ['digital', t('Digital content')],
    ['books', t('Printed books')],
    ['ebook', t('E-books')],
    ['food', t('Food')],
  ]).get(code) ?? code;

/** @param {Options} options @param {string} value */
export const labelOf = (options, value) => options.find(([one]) => one === value)?.[1] ?? value;

/** Time after which the shop's own payment methods are read again. */
const OWN_METHODS_MS = 60_000;
const ownMethods = signal(/** @type {import('../../browser/types').OwnPaymentMethod[]} */ ([]));
let ownMethodsAt = 0;

/** Pages show the codes of own methods if this fails. */
export async function readOwnMethods() {
  ownMethodsAt = Date.now();
  const reply = await get('/payment-methods', { limit: 100 }).catch(() => null);
  if (reply) ownMethods.value = reply.body.data;
}

/** @typedef {Record<string, { name: string, icon: string, help: string }>} PaymentMethods */

/** A component that calls it is rendered again when the shop's own methods have arrived. @returns {PaymentMethods} */
export function paymentMethods() {
  if (Date.now() - ownMethodsAt > OWN_METHODS_MS && may('settings:read')) readOwnMethods();

  const all = builtInMethods();
  for (const { code, label: name, app_id } of ownMethods.value)
    all[code] = app_id
      ? { name, icon: 'credit-card', help: t('An app collects the money.') }
      : { ...all.bank_transfer, name, icon: 'banknote' };
  return all;
}

/** @returns {PaymentMethods} */
const builtInMethods = () => ({
  wechat: { name: t('WeChat Pay'), icon: 'qr-code', help: t('Buyers scan a QR code, or continue in WeChat. Only in CNY.') },
  alipay: { name: t('Alipay'), icon: 'smartphone', help: t('Buyers pay on Alipay’s page or in its app. Only in CNY.') },
  stripe: { name: 'Stripe', icon: 'credit-card', help: t('Buyers pay by card on Stripe’s page.') },
  unionpay: { name: t('UnionPay'), icon: 'credit-card', help: t('Buyers pay by bank card on UnionPay’s page. Only in CNY.') },
  paypal: { name: 'PayPal', icon: 'wallet', help: t('Buyers pay on PayPal’s page.') },
  balance: { name: t('Wallet'), icon: 'wallet', help: t('Paid from the customer’s balance in your shop.') },
  gift_card: { name: t('Gift card'), icon: 'gift', help: '' },
  bank_transfer: {
    name: t('Bank transfer'),
    icon: 'landmark',
    help: t('The order waits until you confirm that the money has arrived.'),
  },
  cash_on_delivery: { name: t('Cash on delivery'), icon: 'banknote', help: t('You ship first, and confirm the payment later.') },
  mock: {
    name: t('Demo payment'),
    icon: 'credit-card',
    help: t('Marks orders as paid although no money arrives. Turn it off before you open the shop.'),
  },
});
