// The frame of all pages of settings.

import { send, useResource } from '../../lib/api.js';
import { requests } from '../../lib/declarations.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useRef } from '../../../browser/lib/ui.js';
import { withInputs } from '../../components/declared.js';
import { tidy, useEditor } from '../../components/edit.js';
import { Card, Page, UnloadedCard } from '../../components/page.js';
import { allSections } from './sections.js';

/** @typedef {import('../../components/declared.js').Editor} Editor */

/** @param {{ path: string, editNeeds?: string, children: any }} props `path` is that of the API. */
export function SettingsPage({ path, editNeeds = 'settings:write', children }) {
  const title = allSections().find(one => one.path === route.value.path)?.label ?? t('Settings');
  return html`
    <${Page} editNeeds=${editNeeds} width="narrow" title=${title} call=${{ path }}>
      ${children}
    <//>
  `;
}

/**
 * Edits several documents in one form, so that a page can follow a task. A field belongs to the first that declares it.
 * @param {string[]} paths the same in each call
 */
export function useSettings(...paths) {
  const pathOf = (/** @type {string} */ name) => paths.find(path => name in requests[path].fields) ?? paths[0];
  const documents = paths.map(path => useResource(path));
  const all = documents.map(one => one.data);
  const data = all.every(Boolean)
    ? Object.assign({}, ...all.toReversed(), { version: all.map(one => one.version).join() })
    : undefined;
  // If a later document is rejected, the next attempt builds on those that were saved. It sends their fields again,
  // because one that is back at its first value no longer counts as changed.
  const partial = useRef(/** @type {{ base: unknown, versions: number[], names: Set<string> } | null} */ (null));
  /** @type {ReturnType<typeof useEditor>} */
  const editor = useEditor(data, {
    path: paths[0],
    send: async (changes, base) => {
      if (partial.current?.base !== base)
        partial.current = { base, versions: String(base).split(',').map(Number), names: new Set() };
      const { versions, names } = partial.current;
      const due = Object.entries(tidy(editor.values)).filter(([name]) => name in changes || names.has(name));
      for (const [n, path] of paths.entries()) {
        const own = due.filter(([name]) => pathOf(name) === path);
        if (!own.length) continue;
        const { method } = requests[path];
        const kept = method === 'PUT' ? all[n] : {};
        versions[n] = (await send(method, path, { ...kept, ...Object.fromEntries(own) }, { version: versions[n] })).version;
        for (const [name] of own) names.add(name);
      }
      partial.current = null;
    },
  });
  return { data, error: documents.find(one => one.error)?.error, editor: withInputs(editor, ...paths) };
}

/** The documents that need more than `settings:write`. @type {Record<string, string>} */
const EDIT_NEEDS = { '/config/css': 'themes:write', '/config/front-end': 'staff:write' };

/** Returns a page that edits some documents. @param {(editor: Editor) => any} Form @param {string[]} paths */
export const editorPage =
  (Form, ...paths) =>
  () => {
    const { data, error, editor } = useSettings(...paths);
    const needs = EDIT_NEEDS[paths[0]] ?? 'settings:write';
    return html`
      <${SettingsPage} path=${paths[0]} editNeeds=${needs}>
        ${data ? html`
          <fieldset class="beside bare" disabled=${!may(needs)}>
            <${Form} ...${editor} />
          </fieldset>
        ` : html`
          <${UnloadedCard} error=${error} />
        `}
        ${editor.view}
      <//>
    `;
  };

/** A card with one field below the other. @param {Parameters<typeof Card>[0]} props */
export const FieldCard = ({ children, ...more }) => html`
  <${Card} ...${more}>
    <div class="stack">${children}</div>
  <//>
`;
