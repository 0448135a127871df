// Countries (ISO 3166-1) and their regions (ISO 3166-2). Browsers know the names of countries, but not of regions.

import data from '../vendor/countries.js';
import { formatIn, laidOut, regionIn } from './address-layout.js';
import { isAtHome, lang } from './i18n.js';

const COUNTRIES = data.countries;
export const EU = 'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ');
/** Regions of China that are listed as countries. */
const LISTED_APART = ['CN-71', 'CN-91', 'CN-92'];
/** The letters that ISO 3166-2 has given China's regions, each before the number under which it is listed here. */
const CHINESE_CODES =
  'BJ11 TJ12 HE13 SX14 NM15 LN21 JL22 HL23 SH31 JS32 ZJ33 AH34 FJ35 JX36 SD37 HA41 HB42 ' +
  'HN43 GD44 GX45 HI46 CQ50 SC51 GZ52 YN53 XZ54 SN61 GS62 QH63 NX64 XJ65 TW71 HK91 MO92';

/** @param {string} country */
export const formatOf = country => formatIn(COUNTRIES, country);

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
  return regionIn(formatOf(code.slice(0, 2)), listedCode(code), isLocal);
}

/** Returns the name of a country or region, or its code if the name is unknown. @param {string} code */
export const placeName = code =>
  code.includes('-') ? regionName(code) : (countries().find(([one]) => one === code)?.[1] ?? code);

/**
 * Returns an address on one line and in the order of its country, without its recipient.
 * @param {Partial<import('../types').Address>} address
 */
export function addressText(address) {
  const { country = '' } = address;
  const isChinese = country === 'CN' && isAtHome(country);
  return laidOut(address, { format: formatOf(country), countryName: placeName(country), regionName, isChinese });
}
