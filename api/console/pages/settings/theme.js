// One theme: the settings and sections that its theme.json declares, and its files.

import { get, send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useEffect, useMemo, useState } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { DropFile } from '../../components/drop-file.js';
import { useEditor } from '../../components/edit.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { AddButton, Rows } from '../../components/inputs.js';
import { OwnFieldInput } from '../../../browser/components/own-field.js';
import { Page, UnloadedPage } from '../../components/page.js';
import { PictureField } from '../../components/picture-field.js';
import { Banner } from '../../components/state.js';
import { FieldCard } from './frame.js';
import { HostNote, ThemeSteps } from './themes.js';

/** @typedef {ReturnType<typeof useEditor>} Editor */
/** @typedef {{ key: string, type: string, label: string, default?: any }} Setting */
/** @typedef {Record<string, { label: string, settings?: Setting[] }>} Sections */

const BINARY = /\.(woff2|png|jpg|webp)$/;
const SECTIONS_MAX = 12;
/** Each file is a field of the form, under its path. No other field has a dot. @param {string} name */
const isFile = name => name.includes('.');

/** Omits the values of settings that theme.json no longer has. @param {object} values @param {Setting[]} [declared] */
const declaredOnly = (values, declared = []) =>
  Object.fromEntries(Object.entries(values).filter(([key]) => declared.some(setting => setting.key === key)));

/** Returns a reader of a theme as the form's values. It loads the files once for each version. */
function themeReader() {
  /** @type {any} */
  let stored;
  /** @type {typeof get} */
  const read = async (path, query, signal) => {
    const answer = await get(path, query, signal);
    const theme = answer.body;
    if (stored?.version !== theme.version) stored = (await get(`${path}/files`, query, signal)).body;

    const manifest = { settings: [], sections: {}, ...JSON.parse(stored.files['theme.json']?.trim() ?? '{}') };
    const settings = declaredOnly(theme.settings, manifest.settings);
    const sections = theme.sections.flatMap((/** @type {any} */ one) => {
      const declared = manifest.sections[one.template];
      return declared ? { ...one, settings: declaredOnly(one.settings, declared.settings) } : [];
    });
    return { ...answer, body: { ...stored.default_files, ...stored.files, ...theme, settings, sections, manifest, stored } };
  };
  return read;
}

/** @param {{ id: string }} props */
export default function ThemePage({ id }) {
  const path = `/themes/${id}`;
  const { data, error } = useResource(path, {}, useMemo(themeReader, [id]));
  const isLive = useResource('/config/theme').data?.theme_id === id;
  const host = useResource('/config/console').data;
  /** @type {Editor} */
  const editor = useEditor(data, {
    path,
    send: ({ name, settings, sections }, version) => {
      // The given changes are trimmed.
      const files = editor.changed.filter(isFile).map(file => [file, editor.values[file]]);
      return send(
        'PATCH',
        path,
        { name, settings, sections, files: files.length ? Object.fromEntries(files) : undefined },
        { version },
      );
    },
  });
  const back = ['/settings/themes', t('Themes')];
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  const { settings, sections } = data.manifest;
  return html`
    <${Page}
      title=${data.name}
      back=${back}
      badge=${isLive && html`<${Badge} tone="good">${t('Published')}<//>`}
      call=${{ path }}
      editNeeds="themes:write">
      <div class="stack">
        <${HostNote} host=${host} />
        <${ThemeSteps} theme=${data} isLive=${isLive} host=${host} isUnsaved=${editor.changed.length > 0} />
        <fieldset class="stack bare" disabled=${!may('themes:write')}>
          <${FieldCard} title=${t('Settings')}>
            <${Text} ...${editor.field('name', t('Name'))} />
            ${settingInputs(editor, 'settings', settings)}
            ${Object.keys(sections).length > 0 && html`<${OwnSections} editor=${editor} declared=${sections} />`}
          <//>
        </fieldset>
        <${Files} editor=${editor} isLive=${isLive} />
      </div>
      ${editor.view}
    <//>
  `;
}

/** @param {Editor} editor @param {string} at @param {Setting[]} [declared] */
const settingInputs = ({ field }, at, declared = []) =>
  declared.map(setting => {
    const { label, value = setting.default, onInput, fault } = field(`${at}/${setting.key}`, setting.label);
    const onChange = (/** @type {unknown} */ next) => onInput(next ?? null);
    return setting.type === 'picture' ? html`
      <${PictureField} ...${{ label, value, onInput, fault }} />
    ` : html`
      <${OwnFieldInput} field=${{ choices: [], ...setting }} value=${value} onChange=${onChange} error=${fault} />
    `;
  });

/** @param {{ editor: Editor, declared: Sections }} props */
function OwnSections({ editor, declared }) {
  const { values, field, set } = editor;
  const places = Array.from({ length: SECTIONS_MAX + 1 }, (_, n) => [
    String(n),
    n ? t('After section {n} of the look', { n }) : t('At the top'),
  ]);
  return html`
    <${Rows} ...${field('sections', t('Sections of the home page'))}>
      ${(/** @type {number} */ at) => {
        const { label = '', settings = [] } = declared[values.sections[at].template] ?? {};
        const place = field(`sections/${at}/position`, label);
        return html`
          <${Select}
            ...${place}
            value=${String(place.value)}
            onInput=${(/** @type {string} */ n) => place.onInput(Number(n))}
            options=${places}
          />
          ${settingInputs(editor, `sections/${at}/settings`, settings)}
        `;
      }}
    <//>
    <div class="btn-row">
      ${values.sections.length < SECTIONS_MAX &&
        Object.entries(declared).map(([template, { label }]) => html`
          <${AddButton} onClick=${() => set({ sections: [...values.sections, { template, position: 0, settings: {} }] })}>
            ${label}
          <//>
        `)}
    </div>
  `;
}

/** Selects the line that a fault names. @param {HTMLTextAreaElement} area @param {string} [fault] */
function selectLine(area, fault) {
  const lines = area.value.split('\n').slice(0, Number(fault?.match(/, line (\d+)/)?.[1] ?? 0));
  const end = lines.join('\n').length;
  if (lines.length) area.setSelectionRange(end - lines[lines.length - 1].length, end);
}

/** @param {{ editor: Editor, isLive: boolean }} props */
function Files({ editor: { values, set, fault: faultAt, problem }, isLive }) {
  const [chosen, choose] = useState('');
  const [isAdding, setAdding] = useState(false);
  const { default_files: defaults, variables } = values.stored;
  const paths = Object.keys(values).filter(name => isFile(name) && values[name] !== null);
  const path = paths.includes(chosen) ? chosen : 'layout.html';
  const faultOf = (/** @type {string} */ name) => faultAt(`/files/${name.replaceAll('/', '~1')}`);
  const fault = faultOf(path);
  useEffect(() => choose(old => paths.find(faultOf) ?? old), [!problem]);
  const mayEdit = may('themes:write') && !isLive;
  const isOwn = (/** @type {string} */ name) => values[name] !== defaults[name];
  /** @param {string} name @param {string} content */
  const add = (name, content) => {
    set({ [name]: content });
    choose(name);
  };
  /** @param {{ file: string }} given */
  const create = async ({ file }) => {
    const name = isFile(file) ? file : `${file}.html`;
    add(name, values[name] ?? (name === 'theme.json' ? '{}' : ''));
  };
  /** @param {File} file */
  const upload = file => {
    const name = `assets/${file.name
      .toLowerCase()
      .replace(/\.jpeg$/, '.jpg')
      .replace(/[^\w.-]+/g, '-')}`;
    if (!BINARY.test(name)) return void file.text().then(text => add(name, text));
    const reader = new FileReader();
    reader.onload = () => add(name, String(reader.result).split(',')[1] ?? '');
    reader.readAsDataURL(file);
  };
  return html`
    <${FieldCard} title=${t('Templates and styles')}>
      ${isLive && html`<${Banner} text=${t('The files of the published theme can’t be changed. Edit a copy, and publish that.')} />`}
      <${Select}
        label=${t('File')}
        help=${t('● marks the files that differ from the default theme.')}
        value=${path}
        onInput=${choose}
        options=${paths.toSorted().map(name => [name, isOwn(name) ? `${name} ●` : name])}
      />
      ${!BINARY.test(path) && html`
        <${Text}
          key=${path}
          label=${t('Content of the file')}
          class="input mono"
          lines=${22}
          wrap="off"
          autocapitalize="off"
          spellcheck=${false}
          readOnly=${!mayEdit}
          value=${values[path]}
          fault=${fault}
          onFocus=${(/** @type {any} */ event) => selectLine(event.target, fault)}
          onInput=${(/** @type {string} */ text) => set({ [path]: text })}
        />
      `}
      ${mayEdit && html`
        <div class="btn-row">
          <${AddButton} onClick=${() => setAdding(true)}>${t('Add a file')}<//>
          <button
            type="button"
            class="btn"
            data-size="s"
            disabled=${!isOwn(path)}
            onClick=${() => set({ [path]: defaults[path] ?? null })}>
            ${path in defaults ? t('Restore the default file') : t('Remove {name}', { name: path })}
          </button>
        </div>
        <${DropFile}
          accept=".css,.js,.svg,.woff2,.png,.jpg,.jpeg,.webp"
          hint="CSS, JS, SVG, WOFF2, PNG, JPG, WebP"
          onPick=${upload}
        />
      `}
      <details>
        <summary>${t('What templates can print')}</summary>
        <${Text} unseen readOnly label="variables.txt" class="input mono" lang="en" lines=${22} wrap="off" value=${variables} />
      </details>
    <//>
    ${isAdding && html`
      <${FormDialog}
        title=${t('Add a file')}
        verb=${t('Add')}
        done=""
        required=${['file']}
        write=${create}
        onClose=${() => setAdding(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Text} autofocus autocapitalize="off" placeholder="assets/theme.css" ...${field('file', t('File name'))} />
        `}
      <//>
    `}
  `;
}
