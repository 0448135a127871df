// The ways in which an agent is paid, and their limits.

import type { Money, PayeeDetails, Withdrawal, WithdrawalTerms } from '@sdk';
import { t } from '@/lib/texts';

export type Channel = Withdrawal['channel'];
export type PayeeField = { key: keyof PayeeDetails; label: string; hint: string };

export const realName = (): PayeeField => ({ key: 'name', label: t('Legal name'), hint: t('Enter your legal name') });

/** In the order in which they are offered. */
export const payoutChannels = (): Record<Channel, { label: string; icon: string; fields: PayeeField[] }> => ({
  wechat: { label: t('WeChat balance'), icon: 'i-message-circle', fields: [] },
  alipay: {
    label: t('Alipay'),
    icon: 'i-smartphone',
    fields: [realName(), { key: 'number', label: t('Alipay account'), hint: t('Enter your Alipay account') }],
  },
  bank_transfer: {
    label: t('Bank account'),
    icon: 'i-credit-card',
    fields: [
      realName(),
      { key: 'number', label: t('Bank card number'), hint: t('Enter the card number') },
      { key: 'bank', label: t('Bank'), hint: t('Enter your bank') },
    ],
  },
  wallet: { label: t('Shop wallet'), icon: 'i-wallet', fields: [] },
  mock: { label: t('Test payout'), icon: 'i-flask-conical', fields: [] },
});

/** Returns the stricter of the shop's limits and the channel's. */
export function limitsOf(terms: WithdrawalTerms, channel: Channel): { min: Money; max: Money } {
  const { currency, withdrawable } = terms;
  const own = channel === 'wechat' ? terms.wechat : null;
  return {
    min: { currency, amount: Math.max(terms.min?.amount ?? 1, own?.min.amount ?? 1) },
    max: { currency, amount: Math.min(withdrawable.amount, own?.max?.amount ?? Infinity, own?.left_today?.amount ?? Infinity) },
  };
}
