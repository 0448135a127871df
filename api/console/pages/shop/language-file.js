// The file in which a merchant translates a language.

import { allLanguages, t, writingOf } from '../../../browser/lib/i18n.js';
import { canonicalTag, factsOf } from '../../lib/language-facts.js';

/** Maximum size of a file, in MiB. */
const FILE_MIB_MAX = 2;

/** @param {unknown} value */
const isObject = value => !!value && typeof value === 'object' && !Array.isArray(value);

/** Completes the server's template: with the facts of a new language, and a blank for each plural form. @param {any} template */
export function templateFile({ tag, texts, ...known }) {
  const parent = allLanguages.find(one => one.tag !== tag && writingOf(one.tag) === writingOf(tag))?.tag ?? null;
  const file = { tag, ...factsOf(tag), parent, ...known, texts };

  const categories = [...Object.keys(file.plurals), 'other'];
  const blanks = Object.fromEntries(categories.map(category => [category, '']));
  for (const area of Object.values(texts)) {
    for (const key of Object.keys(area)) if (key.includes('|')) area[key] ||= blanks;
  }

  return new Blob([JSON.stringify(file, null, 2)], { type: 'application/json' });
}

/** Returns the body of an upload, or throws what to tell the person. The server checks the texts. @param {File} file */
export async function readLanguage(file) {
  if (file.size > FILE_MIB_MAX * 2 ** 20) throw new Error(t('A language file has at most {n} MiB.', { n: FILE_MIB_MAX }));

  const bytes = await file.arrayBuffer();
  let content;
  try {
    content = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new Error(t('This is not valid JSON: {reason}', { reason: error.message }), { cause: error });
    throw new Error(t('Save the file with the encoding UTF-8.'), { cause: error });
  }

  const tag = canonicalTag(content?.tag);
  if (!tag || !isObject(content.texts)) throw new Error(t('The file needs a valid “tag” and “texts”. Begin with a template.'));

  return { ...factsOf(tag), ...content, tag };
}
