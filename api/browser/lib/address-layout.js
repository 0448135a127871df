// Writes an address in the order of its country. The mini program runs this file too.

/** @typedef {{ layout: string, latin_layout?: string, abbreviates?: boolean, regions?: string[][] }} AddressFormat */

/** The format of a territory that only the shop's rules know. @type {any} */
const OTHER_FORMAT = { fields: 'Z', layout: '%1\n%2\n%D\n%Z %C %S' };
/** The blocks of scripts other than Latin. An engine without `Intl` has no `\p{Script}`. */
const OTHER_SCRIPT = /[\u0370-\u1cff\u1f00-\u1fff\u2d00-\u2dff\u3040-\ud7ff\uf900-\ufaff\ufb13-\ufdff\ufe70-\ufefc\uff66-\uffdc]/;

/**
 * The fields are described in `actors/domain/src/country.rs`.
 * @template Format @param {Record<string, Format>} formats @param {string} country @returns {Format}
 */
export const formatIn = (formats, country) => formats[{ UK: 'GB', EL: 'GR' }[country] ?? country] ?? OTHER_FORMAT;

/** Returns a region's name, or its code if the format lacks it. @param {AddressFormat} format @param {string} code @param {boolean} isLocal */
export function regionIn(format, code, isLocal) {
  const [, latin = code, local = latin] = format.regions?.find(([one]) => one === code.slice(3)) ?? [];
  return isLocal ? local : latin;
}

/**
 * Returns an address on one line, without its recipient.
 * @param {Partial<import('../types').Address>} address
 * @param {{ format: AddressFormat, countryName: string, regionName: (code: string, isLocal: boolean) => string, isChinese: boolean }} place
 * `isChinese`: from the largest part to the smallest, as Chinese readers write an address in China.
 */
export function laidOut(address, { format, countryName, regionName, isChinese }) {
  const { company = '', region, city = '', district, line1 = '', line2, postal_code } = address;
  const isLocal = isChinese || OTHER_SCRIPT.test(city + line1);
  const name = region && regionName(region, isLocal);
  if (isChinese) {
    // A municipality is both province and city, and is named once.
    const parts = new Set([countryName, name, city, district, line1, line2, company, postal_code]);
    return Array.from(parts).filter(Boolean).join(' ');
  }

  const layout = (!isLocal && format.latin_layout) || format.layout;
  const area = format.abbreviates ? region?.slice(3) : name;
  // Shanghai is a region too, and the layouts of city states contain the city.
  const isRepeated = city === area || (city.length > 2 && layout.includes(city.toUpperCase()));
  /** @type {Record<string, string | null | undefined>} */
  const values = { 1: line1, 2: line2, D: district, C: isRepeated ? '' : city, S: area, Z: postal_code };
  const lines = layout.split('\n').map(line => {
    const [start, ...parts] = line.split('%');
    const given = parts.filter(part => values[part[0]]);
    return start + given.map((part, at) => values[part[0]] + (at < given.length - 1 ? part.slice(1) : '')).join('');
  });
  return [company, ...lines, countryName]
    .map(line => line.trim())
    .filter(Boolean)
    .join(', ');
}
