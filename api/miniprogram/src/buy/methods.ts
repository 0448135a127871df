// The ways to pay that work inside a mini program. Neither platform opens the other's, or a provider's web page.

import type { Money, PaymentMethod, ShownPaymentMethod } from '@sdk';
import { money } from '@/lib/format';
import { customer } from '@/lib/session';
import { t } from '@/lib/texts';
import { platform } from '@/platform';

export type Method = { id: PaymentMethod; label: string; icon: string; colour?: string; note?: string; isShort?: boolean };

const builtInMethods = (): Method[] => [
  { id: 'wechat', label: t('WeChat Pay'), icon: 'i-message-circle', colour: '#07a855' },
  { id: 'alipay', label: t('Alipay'), icon: 'i-shield-check', colour: '#1677ff' },
  { id: 'mock', label: t('Demo payment'), icon: 'i-credit-card', note: t('Nothing is charged') },
  { id: 'cash_on_delivery', label: t('Cash on delivery'), icon: 'i-banknote' },
  { id: 'bank_transfer', label: t('Bank transfer'), icon: 'i-landmark', note: t('Ships once paid') },
];

export const isTransfer = (id = ''): boolean => id === 'bank_transfer' || id.startsWith('manual_');

/** An order that `isHeld` has reserved its money in the wallet, where it is no longer available. */
export function usableMethods(offered: string[], due?: Money, own: ShownPaymentMethod[] = [], isHeld = false): Method[] {
  const methods = builtInMethods().filter(({ id }) => id === platform?.name || !['wechat', 'alipay'].includes(id));
  for (const { code, label } of own.filter(one => isTransfer(one.code)))
    methods.push({ id: code as PaymentMethod, label, icon: 'i-banknote' });

  const balance = customer.value?.wallets.find(wallet => wallet.currency === due?.currency)?.[isHeld ? 'balance' : 'available'];
  if (due && balance?.amount) {
    methods.push({
      id: 'balance',
      label: t('Pay from wallet'),
      icon: 'i-wallet',
      note: t('{amount} available', { amount: money(balance) }),
      isShort: balance.amount < due.amount,
    });
  }
  return methods.filter(({ id }) => offered.includes(id));
}

export function chosenMethod(methods: Method[], wanted?: string): PaymentMethod | undefined {
  const ids = methods.filter(one => !one.isShort).map(one => one.id);
  return ids.find(id => id === wanted) ?? ids[0];
}
