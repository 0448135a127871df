// The values of own fields as people read them. The storefront uses it too.

import { time } from './format.js';
import { colon } from './i18n.js';

/** A masked or erased date stays as it is. @param {string} type @param {string} text */
export function fieldText(type, text) {
  const isDay = type === 'date' && /^\d{4}-\d\d-\d\d$/.test(text);
  return isDay ? time(text, { dateStyle: 'medium', timeZone: 'UTC' }) : text;
}

/** @param {import('../types').FieldEntry} entry */
export const entryText = ({ label, type, text }) => label + colon() + fieldText(type, text);
