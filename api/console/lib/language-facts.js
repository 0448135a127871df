// Derives the name, plural table and formats of a language from `Intl`, which the server lacks.

/** Larger numbers have the category of 100 + n mod 100. */
const PLURAL_NUMBERS = 200;
/** @type {Record<string, string>} */
const STRFTIME = { year: '%Y', month: '%m', day: '%d', hour: '%H', minute: '%M' };

/** For a tag that it does not know, `Intl` would use the language of the computer. @param {string} tag */
const orEnglish = tag => [tag, 'en'];

/** Returns the numbers of each plural category except `other`. @param {string} tag */
function pluralsOf(tag) {
  const rules = new Intl.PluralRules(orEnglish(tag));
  /** @type {Record<string, number[]>} */
  const plurals = {};
  for (let n = 0; n < PLURAL_NUMBERS; n += 1) (plurals[rules.select(n)] ??= []).push(n);

  delete plurals.other;
  return plurals;
}

/** @param {string} tag */
function formatsOf(tag) {
  const money = new Intl.NumberFormat(orEnglish(tag), { style: 'currency', currency: 'EUR', numberingSystem: 'latn' });
  const parts = money.formatToParts(1_234_567);
  const at = (/** @type {string} */ type) => parts.findIndex(part => part.type === type);
  const gap = at('integer') - at('currency');

  const time = new Intl.DateTimeFormat(orEnglish(tag), {
    calendar: 'gregory',
    hourCycle: 'h23',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
  });
  const pattern = time.formatToParts(0).map(({ type, value }) => STRFTIME[type] ?? value);

  return {
    group: parts[at('group')]?.value ?? ',',
    grouped_digits_min: money.format(1_234).includes('1234') ? 5 : 4,
    decimal: parts[at('decimal')].value,
    symbol: gap < 0 ? 'AFTER' : gap === 1 ? 'BEFORE' : 'BEFORE_WITH_SPACE',
    time: pattern.join(''),
    colon: ': ',
    comma: ', ',
  };
}

/** Returns a tag as BCP 47 spells it, such as `pt-BR` for `pt_br`, if it is one. @param {unknown} text */
export function canonicalTag(text) {
  try {
    const { baseName, language } = new Intl.Locale(
      String(text ?? '')
        .trim()
        .replaceAll('_', '-'),
    );
    // The syntax alone also allows a word such as "Polish".
    return language.length <= 3 ? baseName : undefined;
  } catch {
    return undefined;
  }
}

/** @param {string} tag */
export function factsOf(tag) {
  const name = new Intl.DisplayNames(orEnglish(tag), { type: 'language' }).of(tag) ?? tag;
  return { name, parent: null, formats: formatsOf(tag), plurals: pluralsOf(tag) };
}
