import type { Money } from '@sdk';
import { minorDigits } from '@/generated/money';
import { formats } from './texts';

/** Reads a typed amount, also with the full-width signs of a Chinese keyboard. Returns `undefined` unless it is positive. */
export function typedMoney(typed: string, currency: string): Money | undefined {
  const places = minorDigits(currency);
  const plain = typed
    .trim()
    .replace(/[。．]/, '.')
    .replace(formats().decimal, '.')
    .replace(/[０-９]/g, digit => String(digit.charCodeAt(0) - 0xff10));
  const [, whole, fraction = ''] = /^(\d{0,12})(?:\.(\d*))?$/.exec(plain) ?? [];

  const amount = Number(whole + fraction.padEnd(places, '0'));
  return amount > 0 && fraction.length <= places ? { amount, currency } : undefined;
}
