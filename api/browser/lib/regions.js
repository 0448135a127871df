// Countries (ISO 3166-1) and their regions (ISO 3166-2). Browsers know the names of countries, but not of regions.

import data from '../vendor/countries.js';
import { isAtHome, lang } from './i18n.js';

const COUNTRIES = data.countries;
export const EU = 'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ');
/** Regions of China that are listed as countries. */
const LISTED_APART = ['CN-71', 'CN-91', 'CN-92'];
/** The letters that ISO 3166-2 has given China's regions, each before the number under which it is listed here. */
const CHINESE_CODES =
  'BJ11 TJ12 HE13 SX14 NM15 LN21 JL22 HL23 SH31 JS32 ZJ33 AH34 FJ35 JX36 SD37 HA41 HB42 ' +
  'HN43 GD44 GX45 HI46 CQ50 SC51 GZ52 YN53 XZ54 SN61 GS62 QH63 NX64 XJ65 TW71 HK91 MO92';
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

/** Returns the regions of a country. If there are none, their codes have to be typed. @param {string} country */
export function regionsOf(country, isLocal = isAtHome(country)) {
  /** @type {NamedPlace[]} */
  const all = (COUNTRIES[country]?.regions ?? []).map(([code, latin, local = latin]) => [
    `${country}-${code}`,
    isLocal ? local : latin,
  ]);
  // Japanese lists run from north to south, as the codes do.
  if (country === 'JP' && isLocal) return all;
  return byName(all.filter(([code]) => !LISTED_APART.includes(code)));
}

/** Returns a region's code as `regionsOf` has it, such as CN-33 for CN-ZJ. The server accepts both. @param {string} code */
export function listedCode(code) {
  const pair = CHINESE_CODES.split(' ').find(one => `CN-${one.slice(0, 2)}` === code);
  return pair ? `CN-${pair.slice(2)}` : code;
}

/** @param {string} code */
function regionName(code, isLocal = isAtHome(code.slice(0, 2))) {
  const listed = listedCode(code).slice(3);
  const [, latin = code, local = latin] = COUNTRIES[code.slice(0, 2)]?.regions?.find(([one]) => one === listed) ?? [];
  return isLocal ? local : latin;
}

/** Returns the name of a country or region, or its code if the name is unknown. @param {string} code */
export const placeName = code =>
  code.includes('-') ? regionName(code) : (countries().find(([one]) => one === code)?.[1] ?? code);

/**
 * Returns an address on one line and in the order of its country, without its recipient.
 * @param {Partial<import('../types').Address>} address
 */
export function addressText({ company = '', country = '', region, city = '', district, line1 = '', line2, postal_code }) {
  const isChinese = country === 'CN' && isAtHome(country);
  const isLocal = isChinese || /(?!\p{Script=Latin})\p{L}/u.test(city + line1);
  const format = formatOf(country);
  const layout = (!isLocal && format.latin_layout) || format.layout;
  const name = region && regionName(region, isLocal);
  const area = format.abbreviates ? region?.slice(3) : name;
  // Shanghai is a region too, and the layouts of city states contain the city.
  const isRepeated = city === area || (city.length > 2 && layout.includes(city.toUpperCase()));
  /** @type {Record<string, string | null | undefined>} */
  const values = { 1: line1, 2: line2, D: district, C: isRepeated ? '' : city, S: area, Z: postal_code };
  if (isChinese)
    return [placeName(country), area, values.C, district, line1, line2, company, postal_code].filter(Boolean).join(' ');
  const lines = layout.split('\n').map(line => {
    const [start, ...parts] = line.split('%');
    const given = parts.filter(part => values[part[0]]);
    return start + given.map((part, at) => values[part[0]] + (at < given.length - 1 ? part.slice(1) : '')).join('');
  });
  return [company, ...lines, placeName(country)]
    .map(line => line.trim())
    .filter(Boolean)
    .join(', ');
}
