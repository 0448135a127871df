// Countries (ISO 3166-1) and their regions (ISO 3166-2). Browsers know the names of countries, but not of regions.

import data from '../vendor/countries.js';
import { lang } from './i18n.js';

const COUNTRIES = data.countries;
/** Regions of China that are listed as countries. */
const LISTED_APART = ['CN-71', 'CN-91', 'CN-92'];
/** The format of a territory that only the shop's rules know. @type {(typeof COUNTRIES)[string]} */
const OTHER_FORMAT = { fields: 'Z', layout: '%1\n%2\n%D\n%Z %C %S' };

/** The fields are described in `actors/domain/src/country.rs`. @param {string} country */
export const formatOf = country => COUNTRIES[{ UK: 'GB', EL: 'GR' }[country] ?? country] ?? OTHER_FORMAT;

/** @typedef {[code: string, name: string]} NamedPlace */

/** @param {NamedPlace[]} places */
const byName = places => places.sort(([, a], [, b]) => a.localeCompare(b, lang.value));

/** Cached by language. @type {Record<string, NamedPlace[]>} */
const named = {};

export function countries() {
  const names = new Intl.DisplayNames(lang.value, { type: 'region' });
  return (named[lang.value] ??= byName(Object.keys(COUNTRIES).map(code => [code, names.of(code) ?? code])));
}

/** Whether the page is in the language of a country that has a script of its own. @param {string} country */
const isAtHome = country => new Intl.Locale(lang.value).maximize().region === country;

/** Returns the regions of a country. If there are none, their codes have to be typed. @param {string} country */
export function regionsOf(country, isLocal = isAtHome(country)) {
  /** @type {NamedPlace[]} */
  const all = (COUNTRIES[country]?.regions ?? []).map(([code, latin, local = latin]) => [
    `${country}-${code}`,
    isLocal ? local : latin,
  ]);
  return byName(all.filter(([code]) => !LISTED_APART.includes(code)));
}

/** Returns the name of a country or region, or its code if the name is unknown. @param {string} code */
export const placeName = code =>
  (code.includes('-') ? regionsOf(code.slice(0, 2)) : countries()).find(([one]) => one === code)?.[1] ?? code;

/**
 * Returns an address on one line and in the order of its country, without its recipient.
 * @param {Partial<import('../types').Address>} address
 */
export function addressText({ country = '', region, city = '', district, line1 = '', line2, postal_code }) {
  const isChinese = country === 'CN' && isAtHome(country);
  const isLocal = isChinese || /(?!\p{Script=Latin})\p{L}/u.test(city + line1);
  const format = formatOf(country);
  const layout = (!isLocal && format.latin_layout) || format.layout;
  const name = regionsOf(country, isLocal).find(([code]) => code === region)?.[1] ?? region;
  const area = format.abbreviates ? region?.slice(3) : name;
  // Shanghai is a region too, and the layouts of city states contain the city.
  const isRepeated = city === area || (city.length > 2 && layout.includes(city.toUpperCase()));
  /** @type {Record<string, string | null | undefined>} */
  const values = { 1: line1, 2: line2, D: district, C: isRepeated ? '' : city, S: area, Z: postal_code };
  if (isChinese) return [placeName(country), area, values.C, district, line1, line2, postal_code].filter(Boolean).join(' ');
  const lines = layout.split('\n').map(line => {
    const [start, ...parts] = line.split('%');
    const given = parts.filter(part => values[part[0]]);
    return start + given.map((part, at) => values[part[0]] + (at < given.length - 1 ? part.slice(1) : '')).join('');
  });
  return [...lines, placeName(country)]
    .map(line => line.trim())
    .filter(Boolean)
    .join(', ');
}
