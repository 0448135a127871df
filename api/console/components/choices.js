// The options that settings offer to other pages. They are empty for people who may not read settings.

import { useList, useResource } from '../lib/api.js';
import { t } from '../lib/i18n.js';
import { may } from '../lib/session.js';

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
  const codes = useSetting('/config/tax')?.classes.map((/** @type {any} */ one) => one.code) ?? [];
  return [...new Set(['standard', current, ...codes])].map(code => [code, code === 'standard' ? t('Standard rate') : code]);
}

/** @param {Options} options @param {string} value */
export const labelOf = (options, value) => options.find(([one]) => one === value)?.[1] ?? value;

/** @returns {Record<string, { name: string, icon: string, help: string }>} */
export const paymentMethods = () => ({
  wechat: { name: t('WeChat Pay'), icon: 'qr-code', help: t('Buyers scan a QR code, or continue in WeChat. Only in CNY.') },
  alipay: { name: t('Alipay'), icon: 'smartphone', help: t('Buyers pay on Alipay’s page or in its app. Only in CNY.') },
  stripe: { name: 'Stripe', icon: 'credit-card', help: t('Buyers pay by card on Stripe’s page.') },
  balance: { name: t('Wallet'), icon: 'wallet', help: t('Paid from the customer’s balance in your shop.') },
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
