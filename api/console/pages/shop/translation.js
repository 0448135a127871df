// The translation of a product or a category into one language, beside its original.

import { send, useResource } from '../../lib/api.js';
import { colon, shopLanguages, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { useEditor } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { asMarkdown, Formatted, MarkdownField } from '../../components/markdown.js';
import { Card, Page, UnloadedPage } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { translationBadge } from '../../components/translations.js';

/** @typedef {{ option: string, value?: string | null }} Word the name of an option, or one of its values */

/** The plain texts that only some products have, with their labels and lines. */
const furtherTexts = () =>
  /** @type {const} */ ([
    ['safety_warnings', t('Safety warnings'), 3],
    ['seo_title', t('Title in search results'), undefined],
    ['seo_description', t('Text in search results'), 2],
  ]);

/** Returns the name of a word's field. @param {Word} word */
const nameOf = ({ option, value }) => encodeURIComponent(JSON.stringify([option, value ?? null]));

/** @param {{ id: string, language: string }} props */
export default function Translation({ id, language }) {
  const path = `/translations/${id}/${language}`;
  const { data, error } = useResource(path);
  const object = id.startsWith('cat_') ? 'category' : 'product';
  /** @type {[string, string]} */
  const back = [`/shop/translations?lang=${language}&object=${object}`, t('Translations')];
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const source = href(`/${object === 'category' ? 'categories' : 'products'}/${id}`);
  return html`
    <${Page}
      editNeeds="catalog:write"
      width="narrow"
      title=${data.original.name}
      note=${t('What you leave empty is shown in the original.')}
      badge=${translationBadge(data.status)}
      actions=${
        html`<a class="btn" href=${source}>
          ${t('Open the original')}
        </a>`
      }
      call=${{ path }}
      back=${back}>
      <${Editor} path=${path} language=${language} stored=${data} />
    <//>
  `;
}

/** @param {{ path: string, language: string, stored: any }} props */
function Editor({ path, language, stored }) {
  /** @type {import('../../../browser/types').OriginalTexts} */
  const original = stored.original;
  const words = original.options.flatMap(({ name, values }) => [null, ...values].map(value => ({ option: name, value })));
  const further = furtherTexts().filter(([name]) => original[name] || stored[name]);
  const loaded = {
    version: stored.version,
    digest: original.digest,
    name: stored.name ?? '',
    description: stored.description ?? '',
    ...Object.fromEntries(further.map(([name]) => [name, stored[name] ?? ''])),
    ...Object.fromEntries(words.map(word => [nameOf(word), ''])),
    ...Object.fromEntries((stored.options ?? []).map((/** @type {any} */ word) => [nameOf(word), word.text])),
  };
  /** @param {any} values */
  const optionsIn = values => words.map(word => ({ ...word, text: values[nameOf(word)] })).filter(word => word.text);
  /** @type {ReturnType<typeof useEditor>} */
  const editor = useEditor(loaded, {
    path,
    fieldAt: pointer => {
      const word = optionsIn(editor.values)[Number(pointer.split('/')[2])];
      return word ? nameOf(word) : pointer.slice(1);
    },
    send: (changes, version) => {
      const all = { ...loaded, ...changes };
      const [name, description, options] = [all.name || null, all.description || null, optionsIn(all)];
      const texts = Object.fromEntries(further.map(([key]) => [key, all[key] || null]));
      if (!name && !description && !Object.values(texts).some(Boolean) && !options.length && version)
        return send('DELETE', path, undefined, { version });
      return send('PUT', path, { name, description, options, ...texts, original_digest: editor.values.digest }, { version });
    },
  });
  const { field } = editor;
  const isFormatted = original.description_format === 'MARKDOWN';
  const row = (/** @type {string} */ name, /** @type {string} */ text) => html`
    <div class="card-part word-row" key=${name}>
      <${Text} lang=${language} ...${field(name, text)} />
    </div>
  `;
  return html`
    ${stored.status === 'OUTDATED' && html`
      <${Banner} tone="warn" text=${t('The original has changed since this was translated. Buyers still see this translation.')}>
        ${may('catalog:write') && html`
          <button type="button" onClick=${() => editor.save()}>
            ${t('It’s still right')}
          </button>
        `}
      <//>
    `}
    ${!editor.changed.length && html`<${Reason} of=${editor.problem} />`}
    <fieldset class="stack bare" disabled=${!may('catalog:write')}>
      <${Card} title=${shopLanguages[language]}>
        <div class="stack">
          <div class="grid-2" data-wide>
            <${Original}>
              <p>${original.name}</p>
            <//>
            <${Text} lang=${language} ...${field('name', t('Name'))} />
          </div>
          <div class="grid-2" data-wide>
            <${Original}>
              ${isFormatted && original.description ? html`
                <${Formatted} text=${original.description} />
              ` : html`
                <p class="pre">${original.description || '–'}</p>
              `}
              ${original.description && !editor.values.description && html`
                <button
                  type="button"
                  class="btn"
                  data-size="s"
                  onClick=${() =>
                    editor.set({ description: isFormatted ? original.description : asMarkdown(original.description) })
                  }>
                  ${t('Begin with a copy')}
                </button>
              `}
            <//>
            <${MarkdownField} lang=${language} lines=${10} ...${field('description', t('Description'))} />
          </div>
          ${further.map(([name, label, lines]) => html`
            <div class="grid-2" data-wide key=${name}>
              <${Original}>
                <p class="pre">${original[name] || '–'}</p>
              <//>
              <${Text} lang=${language} lines=${lines} ...${field(name, label)} />
            </div>
          `)}
        </div>
      <//>
      ${words.length > 0 && html`
        <${Card} flush title=${t('Options')}>
          ${words.map(word => row(nameOf(word), word.value ? `${word.option}${colon()}${word.value}` : word.option))}
        <//>
      `}
    </fieldset>
    ${editor.view}
  `;
}

/** @param {{ children: any }} props */
const Original = ({ children }) => html`
  <div class="field">
    <span class="label dim">${t('Original')}</span>
    <div class="original">${children}</div>
  </div>
`;
