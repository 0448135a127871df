// The texts of the buyer's language, from the area `mini-program` of `api/texts`. The English text is the key.

import { filledText } from '@/generated/text-forms';
import { CHINESE } from '@/generated/texts';
import { stored } from './stored';

export type Catalogue = {
  tag: string;
  formats: Record<'decimal' | 'symbol' | 'time' | 'colon' | 'comma', string> & Record<string, unknown>;
  plurals: Record<string, number[]>;
  /** A text, or its forms by plural category. */
  texts: Record<string, string | Record<string, string>>;
};

/** The last one that the shop has sent. The package itself has only Chinese. */
export const loaded = stored<Catalogue | null>('texts', null);
const catalogue = (): Catalogue => loaded.value ?? CHINESE;

export const languageTag = (): string => catalogue().tag;
export const isChinese = (): boolean => languageTag().startsWith('zh');
export const formats = (): Catalogue['formats'] => catalogue().formats;

/** Follows the language only where it is called again: in a template, a `computed` or a function. */
export function t(key: string, values: Record<string, unknown> = {}): string {
  // A package can be older than the shop, which may have reworded a key.
  const text = catalogue().texts[key] ?? (isChinese() ? CHINESE.texts[key] : undefined);
  return filledText(key, text, values, catalogue().plurals, value => String(value ?? ''));
}

/** Returns a label with its value. */
export const labelled = (label: string, value: unknown): string => `${label}${formats().colon}${value}`;

/** Chinese has one mark between the items of a list, and another between the clauses of a sentence. */
export const listed = (items: unknown[]): string => items.join(isChinese() ? '、' : formats().comma);
export const withCommas = (clauses: unknown[]): string => clauses.join(formats().comma);
export const withSemicolons = (clauses: unknown[]): string => clauses.join(isChinese() ? '；' : '; ');

/** Chooses among the merchant's own texts, which are by language. */
export const translated = (texts?: Record<string, string> | null): string | undefined => texts?.[languageTag()] ?? texts?.default;
