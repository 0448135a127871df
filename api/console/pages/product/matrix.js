// The variants of a product as combinations of the values of its options. The values are stored only in the variants.

import { VARIANTS_MAX } from '../../lib/declarations.js';

/**
 * A variant in the form. A value is `null` until its option has one. `key` stands for the id of a new one. `isRemoved`
 * marks a saved one that will leave the product. The fields from `price_minor` on are missing until they are edited.
 * @typedef {Partial<Omit<import('../../../browser/types').ProductVariant, 'options'>> & { options: (string | null)[], key?: string, isRemoved?: boolean,
 *   code?: string, price_minor?: any, sale_minor?: any, starts_at?: string | null, ends_at?: string | null, units?: any, unitsBefore?: number }} Variant
 * @typedef {{ options: string[], variants: Variant[] }} Matrix
 * @typedef {(like: Variant, options: Variant['options']) => Variant} Maker makes a new variant
 */

/** @param {Variant[]} variants */
export const kept = variants => variants.filter(one => !one.isRemoved);

/** Returns the values of an option, in the order in which buyers see them. @param {Variant[]} variants @param {number} at */
export const valuesOf = (variants, at) => [...new Set(variants.flatMap(one => one.options[at] || []))];

/** @param {Matrix} matrix */
const axesOf = ({ options, variants }) => options.map((_, at) => valuesOf(variants, at));

/** @param {Variant['options']} values */
const idOf = values => JSON.stringify(values);

/** @param {Variant[]} variants @param {string[][]} axes */
function sorted(variants, axes) {
  const ranks = (/** @type {Variant} */ one) => axes.map((values, at) => values.indexOf(one.options[at] ?? ''));
  return variants
    .map(one => ({ one, rank: ranks(one) }))
    .sort((a, b) => a.rank.map((place, at) => place - b.rank[at]).find(Boolean) ?? 0)
    .map(({ one }) => one);
}

/** @template T @param {T[]} list @param {number} from @param {number} to */
const moved = (list, from, to) => list.toSpliced(from, 1).toSpliced(to, 0, list[from]);

/** @param {Variant[]} variants @param {(values: Variant['options']) => Variant['options']} change */
const withValues = (variants, change) => variants.map(one => ({ ...one, options: change(one.options) }));

/** Marks saved variants as removed, and drops new ones. @param {Variant[]} variants @param {(one: Variant) => boolean} leaves */
export const without = (variants, leaves) =>
  variants.flatMap(one => (!leaves(one) ? one : one.sku_id ? { ...one, isRemoved: true } : []));

/** Adds combinations. A removed variant returns with its SKU. @param {Matrix} matrix @param {Variant['options'][]} wanted @param {Maker} make */
function withCombinations({ options, variants }, wanted, make) {
  const [all, present] = [[...variants], kept(variants)];
  const known = new Set(present.map(one => idOf(one.options)));
  for (const values of wanted.filter(one => !known.has(idOf(one)))) {
    known.add(idOf(values));
    const at = all.findIndex(one => idOf(one.options) === idOf(values));
    const likeness = (/** @type {Variant} */ one) => one.options.filter((value, n) => value === values[n]).length;
    const nearest = present.reduce((best, one) => (likeness(one) > likeness(best) ? one : best));
    if (at < 0) all.push(make(nearest, values));
    else all[at] = { ...all[at], isRemoved: undefined };
  }
  return { options, variants: sorted(all, axesOf({ options, variants: [...variants, ...all] })) };
}

/** The first value of an option goes to the variants that exist. @param {Matrix} matrix @param {number} at @param {string} value @param {Maker} make @returns {Matrix} */
export function addValue({ options, variants }, at, value, make) {
  if (valuesOf(kept(variants), at).includes(value)) return { options, variants };
  const wanted = new Map(kept(variants).map(one => [idOf(one.options.with(at, value)), one.options.with(at, value)]));
  // Of variants that nothing tells apart yet, each gets a value of its own.
  const taken = new Set();
  const filled = variants.map(one => {
    const next = one.options.with(at, value);
    if (one.options[at] !== null || (!one.isRemoved && taken.has(idOf(next)))) return one;
    if (!one.isRemoved) taken.add(idOf(next));
    return { ...one, options: next };
  });
  return withCombinations({ options, variants: filled }, [...wanted.values()], make);
}

/** @param {Matrix} matrix @param {number} at @param {string} from @param {string} to @returns {Matrix} */
export const renameValue = ({ options, variants }, at, from, to) => ({
  options,
  variants: withValues(variants, values => (values[at] === from ? values.with(at, to) : values)),
});

/** The variants of an option's only value stay. @param {Matrix} matrix @param {number} at @param {string} value @returns {Matrix} */
export const removeValue = ({ options, variants }, at, value) => ({
  options,
  variants: kept(variants).every(one => one.options[at] === value)
    ? withValues(variants, values => (values[at] === value ? values.with(at, null) : values))
    : without(variants, one => one.options[at] === value),
});

/** @param {Matrix} matrix @param {number} at @param {string} value @param {string} other whose place it takes @returns {Matrix} */
export function moveValue(matrix, at, value, other) {
  const axes = axesOf(matrix);
  const order = moved(axes[at], axes[at].indexOf(value), axes[at].indexOf(other));
  return { ...matrix, variants: sorted(matrix.variants, axes.with(at, order)) };
}

/** @param {Matrix} matrix @returns {Matrix} */
export const addOption = ({ options, variants }) => ({
  options: [...options, ''],
  variants: withValues(variants, values => [...values, null]),
});

/** @param {Matrix} matrix @param {number} from @param {number} to @returns {Matrix} */
export const moveOption = (matrix, from, to) => ({
  options: moved(matrix.options, from, to),
  variants: sorted(
    withValues(matrix.variants, values => moved(values, from, to)),
    moved(axesOf(matrix), from, to),
  ),
});

/** Of variants that only this option tells apart, the first saved one stays. @param {Matrix} matrix @param {number} at @returns {Matrix} */
export function removeOption({ options, variants }, at) {
  const rest = withValues(variants, values => values.toSpliced(at, 1));
  const best = kept(rest).toSorted((a, b) => Number(!a.sku_id) - Number(!b.sku_id));
  const stays = (/** @type {Variant} */ one) => one === best.find(other => idOf(other.options) === idOf(one.options));
  const isEmpty = !valuesOf(variants, at).length;
  return { options: options.toSpliced(at, 1), variants: isEmpty ? rest : without(rest, one => !stays(one)) };
}

/** Returns all combinations, or none if they are more than a product can have. @param {Matrix} matrix */
function combinations({ options, variants }) {
  const axes = axesOf({ options, variants: kept(variants) });
  if (axes.reduce((count, values) => count * values.length, 1) > VARIANTS_MAX) return [];
  return axes.reduce(
    (all, values) => all.flatMap(start => values.map(value => [...start, value])),
    /** @type {string[][]} */ ([[]]),
  );
}

/** Returns the combinations that have no variant. @param {Matrix} matrix */
export function missing(matrix) {
  const known = new Set(kept(matrix.variants).map(one => idOf(one.options)));
  return known.size ? combinations(matrix).filter(values => !known.has(idOf(values))) : [];
}

/** @param {Matrix} matrix @param {Maker} make @returns {Matrix} */
export const addMissing = (matrix, make) => withCombinations(matrix, missing(matrix), make);

/** Whether a removed variant can return: no other has its values. @param {Variant[]} variants @param {Variant} variant */
export const canReturn = (variants, variant) =>
  kept(variants).length < VARIANTS_MAX && !kept(variants).some(one => idOf(one.options) === idOf(variant.options));
