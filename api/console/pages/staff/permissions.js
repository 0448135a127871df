// Permissions in words.

import { t } from '../../../browser/lib/i18n.js';

/** @returns {Record<string, string>} */
const subjects = () => ({
  aftersales: t('After-sales'),
  agents: t('Agents'),
  api_keys: t('API keys'),
  audit: t('Audit trail'),
  catalog: t('Catalogue'),
  changes: t('Change feed'),
  cluster: t('Cluster'),
  customers: t('Customers'),
  notifications: t('Messages'),
  orders: t('Orders'),
  payments: t('Payments'),
  promotions: t('Promotions'),
  providers: t('Provider account'),
  refunds: t('Refunds'),
  reports: t('Reports'),
  settings: t('Settings'),
  shipments: t('Shipments'),
  staff: t('Staff'),
  stock: t('Stock'),
  themes: t('Themes and scripts'),
  wallets: t('Wallet'),
  webhooks: t('Webhooks'),
  withdrawals: t('Withdrawals'),
});

/** @param {string} permission such as agents:read */
export function permissionName(permission) {
  const [subject, verb] = permission.split(':');
  const what = subjects()[subject];
  const names = {
    read: t('{what}: see', { what }),
    write: t('{what}: change', { what }),
    confirm: t('{what}: confirm', { what }),
    approve: t('{what}: approve', { what }),
  };
  return (what && /** @type {Record<string, string>} */ (names)[verb]) || permission;
}
