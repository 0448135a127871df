// The name of a line in a cart or an order: the product, and below it the options with their names.

import { entryText } from '../../browser/lib/field-text.js';
import { colon, comma } from '../../browser/lib/i18n.js';
import { html, signal, useEffect } from '../../browser/lib/ui.js';
import { get } from './api.js';
import { shopRules } from './shop-rules.js';

/**
 * @typedef {{ sku_id: string, name: string, title: string, options: { name: string, value: string }[], measure?: any,
 *   withdrawal_exception?: string, unannounced_promotions?: string[] }} VariantName
 */

const variants = signal(/** @type {VariantName[]} */ ([]));
const requested = new Set();
const hasDuties = shopRules.consumer.unit_prices || shopRules.consumer.withdrawal || shopRules.consumer.prior_price_days;

/** Returns what `useLineNames` has loaded about a line. @param {{ sku_id: string }} line */
export const variantOf = line => variants.value.find(one => one.sku_id === line.sku_id);

/** Loads the lines about which nothing is known yet. @param {{ sku_id: string }[]} lines */
export async function loadVariants(lines) {
  const missing = lines.filter(line => !variantOf(line)).map(line => line.sku_id);
  if (!missing.length) return;

  const { data } = await get(`/storefront/variants?sku_ids=${missing}`);
  variants.value = [...variants.value, ...data];
}

/** Returns a function that names a line. One whose product has changed, or cannot be read, keeps its own name. @param {any[]} lines */
export function useLineNames(lines) {
  // Options follow the title after a comma.
  const missing = lines.filter(line => (hasDuties || line.name.includes(', ')) && !requested.has(line.sku_id));
  useEffect(() => {
    for (const line of missing) requested.add(line.sku_id);
    loadVariants(missing).catch(() => {});
  });
  const known = variants.value;
  return (/** @type {{ sku_id: string, name: string }} */ line) => {
    const variant = known.find(one => one.sku_id === line.sku_id && one.name === line.name);
    const options = variant?.options.map(({ name, value }) => name + colon() + value).join(comma());
    return {
      title: variant?.title ?? line.name,
      options: options && html`
        <small class="dim" dir="auto">
          ${options}
        </small>
      `,
    };
  };
}

/** The values of the own fields of a line or an order. @param {{ of?: { field_entries?: any[] } }} props */
export const Entries = ({ of }) =>
  of?.field_entries?.map(entry => html`
    <small key=${entry.key} class="dim entered" dir="auto">
      ${entryText(entry)}
    </small>
  `);
