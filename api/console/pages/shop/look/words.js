// The names of the look's fields and choices.

import { t, textIn } from '../../../../browser/lib/i18n.js';

/** @returns {Record<string, string>} */
export const labels = () => ({
  logo: t('Logo'),
  icon: t('Icon'),
  share_picture: t('Image for shared links'),
  description: t('Description for search engines'),
  colours: t('Colours'),
  typeface: t('Typeface'),
  corners: t('Corners'),
  tiles: t('Product images'),
  header_layout: t('Header'),
  announcement: t('Announcement'),
  sections: t('Home page'),
  header_menu: t('Header menu'),
  footer_menu: t('Footer menu'),
  footer_text: t('Text in the footer'),
  contact: t('Contact details'),
  price_note: t('Note on tax and shipping'),
  tax_note: t('Your own words about tax'),
  icp_number: t('ICP number'),
  public_security_number: t('Public security number'),
});

/**
 * Returns a text in the shop's language, without translations: they would outlast the merchant's own words.
 * @param {{ language: string } | undefined} shop @param {string} key a text of the storefront
 */
export const firstText = (shop, key) => String(textIn('storefront', key, shop?.language) ?? key);

/** The options of each field. @returns {Record<string, Record<string, string>>} */
export const choices = () => ({
  typeface: {
    FIGTREE: t('Modern'),
    NEUTRAL: t('Neutral'),
    BOOK: t('Classic'),
    ELEGANT: t('Elegant'),
    ROUNDED: t('Playful'),
    INDUSTRIAL: t('Industrial'),
  },
  corners: { SHARP: t('Sharp'), SOFT: t('Soft'), ROUND: t('Round') },
  tiles: { SQUARE: t('Square'), PORTRAIT: t('Tall'), LANDSCAPE: t('Wide') },
  header_layout: { ROW: t('Logo on the left'), CENTRED: t('Logo in the centre') },
  kind: { PICTURE: t('Image with text'), TEXT: t('Text'), CATEGORIES: t('Categories'), PRODUCTS: t('Products') },
  layout: { LEFT: t('On the left'), RIGHT: t('On the right'), COVER: t('Full width'), BELOW: t('Below') },
});

/** Returns a part of the look as text. @param {any} value @param {Record<string, { name: string | null }>} targets @returns {string} */
export function describe(value, targets) {
  if (typeof value === 'boolean') return value ? t('yes') : t('no');
  if (value && typeof value === 'object') {
    const parts = Object.values(value).map(part => describe(part, targets));
    return parts.filter(Boolean).join(Array.isArray(value) ? '\n' : ' · ');
  }
  if (/^[\da-f]{64}$/.test(value)) return t('Image {n}', { n: value.slice(0, 6) });
  const choice = Object.values(choices()).find(options => Object.hasOwn(options, value));
  return choice?.[value] ?? (Object.hasOwn(targets, value) ? (targets[value].name ?? '') : String(value ?? ''));
}
