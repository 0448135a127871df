// The price per unit of a line, after its discounts.

import { money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';

/** @param {string} measure such as 0.75 l */
function measureText(measure) {
  const [quantity, unit] = measure.split(' ');
  const symbol = { item: t('pc.'), m2: 'm²', m3: 'm³', ft2: 'ft²', floz: 'fl oz' }[unit] ?? unit;
  return `${number(Number(quantity), { maximumFractionDigits: 4, useGrouping: false })}\u00a0${symbol}`;
}

/**
 * Returns a text such as 250 g · €19.96/kg, or an empty one.
 * @param {{ content: string, base: string, ratio: number } | undefined} measure
 * @param {{ amount: number, currency: string }} total @param {number} quantity
 */
export function perUnitText(measure, total, quantity) {
  if (!measure || !quantity || !total.amount) return '';

  // The last binary digits must not decide how half a cent is rounded.
  const amount = Math.round(Number(((total.amount * measure.ratio) / quantity).toPrecision(14)));
  const base = measureText(measure.base).replace(/^1\s/, '');
  return `${measureText(measure.content)} · ${money({ ...total, amount })}/${base}`;
}
