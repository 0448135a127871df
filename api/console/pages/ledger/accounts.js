// The names of ledger accounts.

import { t } from '../../../browser/lib/i18n.js';
import { methodName } from '../../components/payments.js';

/** @param {string} account such as provider_clearing:wechat */
export function accountName(account) {
  const [kind, provider] = account.split(':');
  const names = {
    agent_receivable: t('Owed by agents'),
    bank: t('Bank'),
    cash: t('Cash'),
    chargebacks: t('Chargebacks'),
    commission_available: t('Commissions available to agents'),
    commission_expense: t('Commission expense'),
    commission_frozen: t('Commissions awaiting release'),
    commission_pending: t('Commissions of open orders'),
    customer_deposits: t('Presale deposits'),
    customer_wallets: t('Customers’ wallets'),
    disputed_funds: t('Disputed funds'),
    forfeited_deposits: t('Forfeited deposits'),
    mock_payments: t('Demo payments without a provider'),
    provider_clearing: t('Clearing: {name}', { name: methodName(provider) }),
    provider_fee: t('Provider fees'),
    rounding_differences: t('Rounding differences'),
    refund_clearing: t('Refunds in progress'),
    refunds_payable: t('Refunds for staff to pay'),
    sales_revenue: t('Sales revenue'),
    shipping_income: t('Shipping income'),
    gift_cards: t('Gift cards'),
    gift_card_funding: t('Issued and imported gift cards'),
    tax_payable: t('Tax payable'),
    wallet_funding: t('Wallet funding'),
    withdrawal_fee: t('Fees of withdrawals'),
    withdrawal_in_progress: t('Withdrawals in progress'),
  };
  return names[/** @type {keyof typeof names} */ (kind)] ?? account;
}
