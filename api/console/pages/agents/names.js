// The values of agents' stock and settings, in words.

import { t } from '../../../browser/lib/i18n.js';

/** @returns {Record<string, string>} */
export const movementNames = () => ({
  RESTOCKED: t('Restock received'),
  RETURNED: t('Returned to the shop'),
  RETURN_CANCELLED: t('Return called off'),
  REFUNDED: t('Refunded'),
  RESERVED: t('Agent’s delivery reserved'),
  RELEASED: t('Agent’s delivery cancelled'),
  SHIPPED: t('Agent’s delivery shipped'),
  COUNTED: t('Stock count'),
});

/** @returns {import('../../lib/payments.js').Statuses} */
export const deliveryStatuses = () => ({
  RESERVED: [t('Reserved'), 'info', 'wait'],
  SHIPPED: [t('Shipped'), 'good', 'full'],
  CANCELLED: [t('Cancelled'), '', 'stop'],
});

/** @returns {Record<string, string>} */
export const selfPurchases = () => ({
  AGENT_PRICE: t('Agents pay their tier’s price'),
  CREDIT: t('Agents earn the difference'),
});
