// Chooses the plural form of a text, and fills in its placeholders. The mini program runs this file too.

/**
 * @param {string} key the English text, with `|` between singular and plural
 * @param {string | Record<string, string> | undefined} text its translation, or the forms of that by plural category
 * @param {Record<string, unknown>} values `n` chooses the form
 * @param {Record<string, number[]>} plurals the numbers below 200 of each category, from `language.json`
 * @param {(value: unknown) => string} shown
 */
export function filledText(key, text, values, plurals, shown) {
  const n = Number(values.n);
  // An English text follows the English rule in every language.
  const category = text && 'n' in values ? categoryOf(n, plurals) : 'other';

  let form = text || key;
  if (typeof form !== 'string') form = form[category] ?? form.other ?? form.many ?? Object.values(form)[0];
  else if ('n' in values && form.includes('|')) form = form.split('|')[n === 1 || category === 'one' ? 0 : 1];

  return form.replace(/\{(\w+)\}/g, (whole, name) => (Object.keys(values).includes(name) ? shown(values[name]) : whole));
}

/** @param {number} n @param {Record<string, number[]>} plurals */
function categoryOf(n, plurals) {
  const listed = n < 200 ? n : 100 + (n % 100);
  return Object.keys(plurals).find(category => plurals[category].includes(listed)) ?? 'other';
}
