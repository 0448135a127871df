// The values of the merchant's own fields.

import type { StorefrontField } from '@sdk';
import { listed, t } from './texts';

export type FieldValues = Record<string, string | string[] | number | boolean | null>;

/** Returns the values that are set, as labelled texts. */
export function shownFields(fields: StorefrontField[], values: FieldValues = {}): { name: string; value: string }[] {
  const given = fields.filter(({ key, type }) => (values[key] ?? null) !== null && type !== 'picture');
  return given.map(({ key, type, label, choice_labels }) => {
    if (type === 'boolean') return { name: label, value: values[key] ? t('Yes') : t('No') };

    const texts = [values[key]].flat().map(one => (type.startsWith('choice') && choice_labels[String(one)]) || one);
    return { name: label, value: listed(texts) };
  });
}

/** Returns the values of these fields, or throws an error that names the field to correct. */
export function checkedValues(fields: StorefrontField[], values: FieldValues): FieldValues {
  const checked: FieldValues = {};
  for (const { key, type, label, required, min, max } of fields) {
    const value = values[key] ?? '';
    const text = String(value).trim();
    if (!text && required) throw new Error(t('Please fill in “{label}”.', { label }));
    if (!text) continue;

    const isWithin = (size: number) => size >= (min ?? size) && size <= (max ?? size);
    if (type === 'integer' && typeof value !== 'number') throw new Error(t('“{label}” must be a whole number.', { label }));
    if (typeof value === 'number' && !isWithin(value))
      throw new Error(t('“{label}” must be between {min} and {max}.', { label, min, max }));
    if (type === 'text' && !isWithin(Array.from(text).length))
      throw new Error(t('“{label}” must have {min} to {max} characters.', { label, min: min || 1, max }));
    checked[key] = value;
  }
  return checked;
}
