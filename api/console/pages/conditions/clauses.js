// The conditions that can be clicked together. Only the expression is stored, and the rows are read from it.

import { t } from '../../../browser/lib/i18n.js';

/**
 * In a pattern, `$` stands for the value as JSON. `input` names its field, or lists its options.
 * @typedef {[pattern: string, label: string, input?: string | string[]]} Clause
 * @typedef {{ pattern: string, value: any }} Row
 * @typedef {import('../../../browser/types').ConditionVariable} Variable
 */

/** A promotion has minimums of its own, for which the cart tells buyers how much is missing. */
const MINIMUMS = ['cart.subtotal_minor >= $', 'cart.quantity >= $'];

/** @returns {Clause[]} */
const builtIn = () => [
  ['order.awaits_shipment', t('The order waits to be shipped')],
  ['order.status == "ON_HOLD"', t('The order is on hold')],
  ['order.is_paid', t('The order is paid')],
  ['order.status in ["CREATED", "PAYING"]', t('The order waits for its payment')],
  ['order.payment_method == $', t('The payment method is'), 'method'],
  ['order.payment_method != $', t('The payment method is not'), 'method'],
  ['$ in order.tags', t('The order has the tag'), 'text'],
  ['$ not in order.tags', t('The order lacks the tag'), 'text'],
  ['customer.is_new', t('It is the buyer’s first order')],
  ['not customer.is_new', t('The buyer has ordered before')],
  ['customer.is_guest', t('The buyer is a guest')],
  ['not customer.is_guest', t('The buyer is signed in')],
  ["customer.verified_email != ''", t('The buyer’s e-mail address is verified')],
  ['$ in customer.tags', t('The customer has the tag'), 'text'],
  ['$ not in customer.tags', t('The customer lacks the tag'), 'text'],
  ['address.country in $', t('The country is one of'), 'countries'],
  ['address.country not in $', t('The country is none of'), 'countries'],
  ['address.postal_code is startingwith($)', t('The postal code begins with'), 'text'],
  ['address.postal_code is not startingwith($)', t('The postal code does not begin with'), 'text'],
  ['cart.subtotal_minor >= $', t('The items cost at least'), 'amount'],
  ['cart.subtotal_minor < $', t('The items cost less than'), 'amount'],
  ['cart.discounted_minor >= $', t('After discounts, at least'), 'amount'],
  ['cart.discounted_minor < $', t('After discounts, less than'), 'amount'],
  ['cart.total_minor >= $', t('The total is at least'), 'amount'],
  ['cart.total_minor < $', t('The total is less than'), 'amount'],
  ['cart.currency == $', t('The currency is'), 'text'],
  ['cart.currency != $', t('The currency is not'), 'text'],
  ['cart.quantity >= $', t('The number of units is at least'), 'count'],
  ['cart.quantity <= $', t('The number of units is at most'), 'count'],
  ['cart.weight_g > $', t('The weight in grams is above'), 'count'],
  ['cart.weight_g <= $', t('The weight in grams is at most'), 'count'],
  ['$ in line.product.tags', t('The product has the tag'), 'text'],
  ['$ not in line.product.tags', t('The product lacks the tag'), 'text'],
  ['$ in line.product.category_ids', t('The product is in the category'), 'category'],
  ['$ not in line.product.category_ids', t('The product is not in the category'), 'category'],
  ['$ in line.product.title', t('The title contains'), 'text'],
  ['$ not in line.product.title', t('The title does not contain'), 'text'],
  ['$ in line.variant.properties', t('It has a property such as Colour:Red'), 'text'],
  ['line.variant.price_minor >= $', t('The price is at least'), 'amount'],
  ['line.variant.price_minor < $', t('The price is below'), 'amount'],
  ['line.variant.is_reduced', t('The price is reduced')],
  ['not line.variant.is_reduced', t('The price is not reduced')],
  ['line.product.age_days < $', t('The product’s age in days is below'), 'count'],
];

/** @param {Variable} variable @returns {Clause[]} */
function ofField({ name, type, description, choices }) {
  const input = choices.length ? choices : 'text';
  /** @type {Record<string, Clause[]>} */
  const byType = {
    boolean: [
      [name, `= ${t('yes')}`],
      [`not ${name}`, `= ${t('no')}`],
    ],
    integer: [
      [`${name} > $`, '>', 'count'],
      [`${name} <= $`, '≤', 'count'],
    ],
    text: [
      [`${name} == $`, '=', input],
      [`${name} != $`, '≠', input],
    ],
    list: [
      [`$ in ${name}`, '=', input],
      [`$ not in ${name}`, '≠', input],
    ],
  };
  return byType[type].map(([pattern, sign, kind]) => [pattern, `${description} ${sign}`, kind]);
}

/** @param {string} place @param {Variable[]} variables those that the place can read */
export const clausesFor = (place, variables) => [
  ...builtIn()
    .filter(([pattern]) => variables.some(({ name }) => pattern.includes(name)))
    .filter(([pattern]) => place !== 'PROMOTION' || !MINIMUMS.includes(pattern)),
  ...variables.filter(({ name }) => name.includes('.fields.')).flatMap(ofField),
];

/** An empty value is written as `null`, which the API rejects. @param {Row[]} rows @param {string} joiner */
export const expressionOf = (rows, joiner) =>
  rows
    .map(({ pattern, value }) => pattern.replace('$', () => JSON.stringify(value?.length === 0 ? null : value)))
    .join(` ${joiner} `) || null;

/** @param {string} part @param {Clause} clause @returns {Row[]} */
function matched(part, [pattern, , input]) {
  const [start, end] = pattern.split('$');
  if (!input) return part === pattern ? [{ pattern, value: null }] : [];
  if (!part.startsWith(start) || !part.endsWith(end)) return [];

  try {
    const value = JSON.parse(part.slice(start.length, part.length - end.length).replace(/^'([^'"]*)'$/, '"$1"'));
    return value === null || Array.isArray(value) === (input === 'countries') ? [{ pattern, value }] : [];
  } catch {
    return [];
  }
}

/** Returns null if the expression cannot be shown as rows. @param {string} expression @param {Clause[]} clauses */
export function rowsOf(expression, clauses) {
  const joiners = new Set();
  const lines = expression.replace(/"(?:\\.|[^"\\])*"| (and|or) /g, (text, joiner) => {
    if (joiner) joiners.add(joiner);
    return joiner ? '\n' : text;
  });

  const rows = (lines ? lines.split('\n') : []).map(part => clauses.flatMap(clause => matched(part, clause))[0]);
  return rows.every(Boolean) && joiners.size < 2 ? { rows, joiner: joiners.has('or') ? 'or' : 'and' } : null;
}

/**
 * Says what to enter in the first unfinished row. The API's error would point into an expression that rows hide.
 * @param {string | null | undefined} expression @param {Clause[]} clauses
 */
export function rowFault(expression, clauses) {
  for (const { pattern, value } of rowsOf(expression ?? '', clauses)?.rows ?? []) {
    const input = clauses.find(([one]) => one === pattern)?.[2];
    if (input && value === null) return t('Enter a value for each condition.');

    const isMistyped = (input === 'amount' || input === 'count') && typeof value === 'string';
    if (isMistyped) return t('Replace “{text}” with a number such as 1000, without thousands separators.', { text: value });
  }
  return undefined;
}
