// The frame of all pages of settings.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useRef } from '../../lib/ui.js';
import { tidy, useEditor } from '../../components/edit.js';
import { Page, Tabs, UnloadedCard } from '../../components/page.js';
import { sections } from './sections.js';

/** @typedef {ReturnType<typeof useEditor>} Editor */

/** @param {{ path: string, editNeeds?: string, children: any }} props `path` is that of the API. */
export function SettingsPage({ path, editNeeds = 'settings:write', children }) {
  return html`
    <${Page} editNeeds=${editNeeds} width="narrow" title=${t('Settings')} call=${{ path }}>
      <${Tabs} of=${sections()} label=${t('Settings')} />
      ${children}
    <//>
  `;
}

/** The API replaces these documents as a whole. */
const WHOLE = ['/config/tax', '/config/invoices', '/config/visits', '/config/staff', '/config/privacy', '/config/root-files'];

/**
 * Edits a document, and some fields of others in the same form, so that a page can follow a task.
 * @param {string} main @param {Record<string, string[]>} others the fields by the path of their document; the same in each call
 */
export function useSettings(main, others = {}) {
  const paths = [main, ...Object.keys(others)];
  const pathOf = (/** @type {string} */ name) => paths.find(path => others[path]?.includes(name)) ?? main;
  const documents = paths.map(path => useResource(path));
  const all = documents.map(one => one.data);
  const data = all.every(Boolean)
    ? Object.assign({}, ...all.toReversed(), { version: all.map(one => one.version).join() })
    : undefined;
  // If a later document is rejected, the next attempt builds on those that were saved. It sends their fields again,
  // because one that is back at its first value no longer counts as changed.
  const partial = useRef(/** @type {{ base: unknown, versions: number[], names: Set<string> } | null} */ (null));
  /** @type {Editor} */
  const editor = useEditor(data, {
    path: main,
    send: async (changes, base) => {
      if (partial.current?.base !== base)
        partial.current = { base, versions: String(base).split(',').map(Number), names: new Set() };
      const { versions, names } = partial.current;
      const due = Object.entries(tidy(editor.values)).filter(([name]) => name in changes || names.has(name));
      for (const [n, path] of paths.entries()) {
        const own = due.filter(([name]) => pathOf(name) === path);
        if (!own.length) continue;
        const [method, kept] = WHOLE.includes(path) ? ['PUT', all[n]] : ['PATCH', {}];
        versions[n] = (await send(method, path, { ...kept, ...Object.fromEntries(own) }, { version: versions[n] })).version;
        for (const [name] of own) names.add(name);
      }
      partial.current = null;
    },
  });
  return { data, error: documents.find(one => one.error)?.error, editor };
}

/** A page that edits a document. @param {{ path: string, others?: Record<string, string[]>, form: (editor: Editor) => any }} props */
export function SettingsEditor({ path, others, form: Form }) {
  const { data, error, editor } = useSettings(path, others);
  return html`
    <${SettingsPage} path=${path}>
      ${data ? html`
        <fieldset class="beside bare" disabled=${!may('settings:write')}>
          <${Form} ...${editor} />
        </fieldset>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${editor.view}
    <//>
  `;
}
