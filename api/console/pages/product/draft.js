// The variants of the form, and the requests that save them.

import { get, Problem, send } from '../../lib/api.js';
import { uuid } from '../../../browser/lib/browser.js';
import { home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { kept } from './matrix.js';

/** @typedef {import('./matrix.js').Variant} Variant */
/** @typedef {import('../../../browser/types').StockLevel} StockLevel */
/** @typedef {Record<string, StockLevel>} Skus */

/** Number of SKUs that are written at the same time. */
const WRITES_AT_ONCE = 6;
/** The fields that a new variant takes from the most similar one. */
const INHERITED = ['price_minor', 'currency', 'weight_g', 'counts_stock', 'needs_shipping', 'can_backorder', 'gift_card'];

/** Returns the value of each field, whether it has been edited or not. @param {Variant} variant @param {Skus} skus @returns {any} */
export function shown(variant, skus) {
  const { sale } = variant;
  const sku = skus[variant.sku_id ?? ''];
  return {
    code: sku?.sku_code,
    currency: sku?.price.currency ?? home.value,
    price_minor: sku?.price.amount,
    sale_minor: sale?.price.amount ?? null,
    starts_at: sale?.starts_at ?? null,
    ends_at: sale?.ends_at ?? null,
    units: sku?.on_hand,
    counts_stock: true,
    needs_shipping: true,
    ...variant,
    ...(variant.gift_card && { counts_stock: false, needs_shipping: false }),
  };
}

/** Returns the locations that have units of a SKU. @param {StockLevel} sku */
export const locationsOf = sku => sku.locations?.filter(one => one.on_hand > 0).map(one => one.location_id) ?? [];

/** A count remembers the units that it replaces. @param {Variant} variant @param {Partial<Variant>} some @param {Skus} skus @returns {Variant} */
export const edited = (variant, some, skus) => ({
  ...('units' in some && { unitsBefore: skus[variant.sku_id ?? '']?.on_hand }),
  ...variant,
  ...some,
});

/** Its price is empty, so that nobody sells for nothing by mistake. @returns {Variant} */
export const newVariant = () => ({ key: uuid(), options: [], price_minor: null, units: 0 });

/** @param {Skus} skus @returns {import('./matrix.js').Maker} */
export const maker = skus => (like, options) => {
  const values = Object.entries(shown(like, skus)).filter(([name, value]) => INHERITED.includes(name) && value !== undefined);
  return { ...newVariant(), ...Object.fromEntries(values), options };
};

/** @param {Variant} variant */
export const nameOf = variant => variant.options.filter(Boolean).join(' / ');

/**
 * Makes a code from the beginning of the title and the random key of a new variant. It is the same in each attempt to save,
 * because another request would get another idempotency key.
 * @param {string} title
 */
function newCode(title, key = '') {
  const name = title.normalize('NFKD').replace(/[^a-z0-9]/gi, '');
  return `${name.slice(0, 4).toUpperCase() || 'SKU'}-${key.slice(0, 6).toUpperCase()}`;
}

/** A content such as 1.500 g, which the server would read as 1.5 g. */
const THOUSANDS = /^\s*[1-9]\d{0,2}[.,]\d\d0\s*(m?g|[mc]l|[mc]?m|item)\s*$/i;

/** Throws for all that is empty or no number. The server would name only the first. @param {import('./matrix.js').Matrix} matrix */
export function check({ options, variants }) {
  const wrong = kept(variants).flatMap((/** @type {any} */ one, n) =>
    ['price_minor', 'sale_minor', 'compare_at_minor', 'units', 'weight_g']
      .filter(name => typeof one[name] === 'string' || (name === 'price_minor' && one[name] === null))
      .map(name => [`/variants/${n}/${name}`, one[name] === null ? t('Fill this in') : t('Enter a number')]),
  );
  for (const [n, one] of kept(variants).entries()) {
    if (THOUSANDS.test(one.content ?? ''))
      wrong.push([`/variants/${n}/content`, t('Write 1500 g or 1.5 g, without a separator of thousands')]);
  }
  for (const at of options.keys())
    if (kept(variants).every(one => one.options[at] === null))
      wrong.push([`/options/${at}/values`, t('Add a value, or remove this option')]);
  if (wrong.length)
    throw new Problem(400, {
      errors: wrong.map(([pointer, message]) => ({ pointer, message, key: message, values: {}, code: 'INVALID' })),
    });
}

/** Accepts a decimal comma. The server rejects 1,000 g, which could mean one gram. @param {string | null} [text] */
const measure = text => (typeof text === 'string' ? text.trim().replace(/(^0),|,(?!\d{3})/, '$1.') || null : text);

/**
 * Prices and sales change without a new version of the product, so only edited ones are sent.
 * @param {Variant[]} variants @param {Skus} skus @param {string} title
 */
export const requested = (variants, skus, title) =>
  kept(variants).map(variant => {
    const { sku_id, code, currency, sale_minor, starts_at, ends_at, units, ...all } = shown(variant, skus);
    const { barcode, weight_g, picture, counts_stock, needs_shipping, can_backorder } = /** @type {Variant} */ (variant);
    const sale = sale_minor === null ? null : { price: { amount: sale_minor, currency }, starts_at, ends_at };
    return {
      ...(sku_id ? { sku_id } : { code: code || newCode(title, variant.key), on_hand: units ?? 0 }),
      options: variant.options.map(value => value ?? ''),
      price: 'price_minor' in variant ? { amount: all.price_minor, currency } : undefined,
      sale: ['sale_minor', 'starts_at', 'ends_at'].some(name => name in variant) ? sale : undefined,
      barcode: barcode || null,
      ...{ weight_g, picture },
      compare_at_minor: variant.compare_at_minor,
      compare_at_kind: variant.compare_at_kind,
      content: measure(variant.content),
      content_base: measure(variant.content_base),
      fields: variant.fields,
      gift_card: variant.gift_card,
      // Until an upgrade is finished, only their defaults are possible, which reads omit.
      ...(sku_id
        ? { counts_stock, needs_shipping, can_backorder }
        : {
            counts_stock: counts_stock && undefined,
            needs_shipping: needs_shipping && undefined,
            can_backorder: can_backorder || undefined,
          }),
    };
  });

/** Returns what the server has found wrong with a variant, by field. @param {any} problem @param {number} at @param {string} [code] */
export function faultsOf(problem, at, code) {
  /** @type {Record<string, string>} */
  const faults = {};
  for (const { pointer } of problem?.body?.errors ?? []) {
    const [, list, row, name = 'code', part] = pointer.split('/');
    const field =
      name === 'sale' && part?.endsWith('_at')
        ? part
        : ({ price: 'price_minor', sale: 'sale_minor', on_hand: 'units' }[String(name)] ?? name);
    const path = name === 'fields' && part ? `fields/${part}` : field;
    if (list === 'variants' && row === String(at)) faults[path] = problem.at(pointer);
  }
  const { sku_code, reason } = problem?.body?.details ?? {};
  if (code && sku_code === code.trim()) faults[reason?.startsWith('SALE') ? 'sale_minor' : 'code'] = problem.words;
  return faults;
}

/**
 * Writes what is not part of the saved product: counts, and the end of removed variants. Returns the writes that failed.
 * @param {Variant[]} variants @param {Skus} skus @returns {Promise<{ sku: string, name: string, problem: any }[]>}
 */
export async function saveSkus(variants, skus) {
  /** @param {Variant} variant */
  const write = async ({ sku_id, isRemoved, units: quantity, unitsBefore: expected_quantity }) => {
    if (!isRemoved) {
      const [location_id] = locationsOf(skus[String(sku_id)]);
      return send('POST', '/stock/set', { sku_id, location_id, quantity, expected_quantity, reason: t('Stocktake') });
    }
    // The server has unlisted it for visitors. This stops the orders of programs too.
    const { version } = (await get(`/skus/${sku_id}`)).body;
    return send('PATCH', `/skus/${sku_id}`, { sellable: false }, { version });
  };
  const isCounted = (/** @type {Variant} */ one) =>
    one.counts_stock !== false && typeof one.units === 'number' && one.units !== one.unitsBefore;
  const due = variants.filter(one => one.sku_id && (one.isRemoved || isCounted(one)));
  /** @type {{ sku: string, name: string, problem: any }[]} */
  const failed = [];
  const work = async () => {
    for (let one; (one = due.shift());) {
      const [sku, name] = [String(one.sku_id), nameOf(one) || shown(one, skus).code];
      await write(one).catch(problem => failed.push({ sku, name, problem }));
    }
  };
  await Promise.all(Array.from({ length: WRITES_AT_ONCE }, work));
  return failed;
}
