// The frame of the storefront's words, translations and languages, and the editor that they share.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { useEditor } from '../../components/edit.js';
import { Page, Tabs } from '../../components/page.js';

const tabs = () => [
  ['/shop/words', t('Buttons and labels')],
  ['/shop/translations', t('Translations')],
  ['/shop/words/names', t('Translated names')],
  ['/shop/words/languages', t('Languages')],
];

/** @param {Omit<Parameters<typeof Page>[0], 'title'>} props */
export const WordsPage = ({ children, ...more }) => html`
  <${Page} editNeeds="catalog:write" width="narrow" title=${t('Words')} ...${more}>
    <${Tabs} of=${tabs()} label=${t('Words')} />
    ${children}
  <//>
`;

/** A key may contain a slash, and the name of a field may not. */
export const nameOf = encodeURIComponent;

/**
 * Edits the texts that a document has by key, in its field `map`. An empty text is removed.
 * @param {string} path @param {string} map @param {any} stored @param {string[]} keys
 */
export function useTextsEditor(path, map, stored, keys) {
  const saved = stored?.[map] ?? {};
  const loaded = { ...Object.fromEntries(keys.map(key => [nameOf(key), saved[key] ?? ''])), version: stored?.version };
  return useEditor(loaded, {
    path,
    fieldAt: pointer => nameOf(pointer.replace(`/${map}/`, '').replaceAll('~1', '/').replaceAll('~0', '~')),
    send: (changes, version) => {
      const next = keys.map(key => [key, changes[nameOf(key)] ?? saved[key]]).filter(([, text]) => text);
      return send('PUT', path, { [map]: Object.fromEntries(next) }, { version });
    },
  });
}
