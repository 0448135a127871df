// A field for formatted text, whose buttons write the Markdown, and the server's rendering of such a text.

import { calculate, sendFile, useResource } from '../lib/api.js';
import { fieldFault } from '../lib/faults.js';
import { t } from '../../browser/lib/i18n.js';
import { productPicture } from '../../browser/lib/photos.js';
import { html, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Tool } from '../../browser/components/basic.js';
import { Field, Segments } from '../../browser/components/fields.js';
import { Banner, Loading, Reason } from './state.js';

/** @typedef {HTMLTextAreaElement} Box */

/** Replaces a range as typing does. Setting the value would clear the browser's history for undo. @param {Box} box @param {string} text */
function type(box, text, from = box.selectionStart, to = box.selectionEnd) {
  box.focus();
  box.setSelectionRange(from, to);
  document.execCommand('insertText', false, text);
}

/** The marks that make a line a heading, an item or a quote. */
const LINE_MARK = /^\s*(?:#{1,6}|[-*+>]|\d+[.)]) +/;

/** Makes the selection bold (2 stars) or italic (1), or plain again. @param {Box} box @param {number} stars */
function emphasise(box, stars) {
  const { value, selectionStart: from, selectionEnd: to } = box;
  const mark = '*'.repeat(stars);
  const around = Math.min(
    ...[/\*{0,3}$/.exec(value.slice(0, from)), /^\*{0,3}/.exec(value.slice(to))].map(one => one?.[0].length ?? 0),
  );
  const chosen = value.slice(from, to);
  if (around === stars || around === 3) {
    type(box, chosen, from - stars, to + stars);
    return box.setSelectionRange(from - stars, to - stars);
  }
  // Stars have no effect beside a blank, before the mark of a line, or across paragraphs.
  const lines = chosen.split('\n').map(line => {
    const start = LINE_MARK.exec(line)?.[0] ?? '';
    return start + line.slice(start.length).replace(/\S(.*\S)?/, words => mark + words + mark);
  });
  const text = chosen.trim() ? lines.join('\n') : chosen + mark + mark;
  type(box, text);
  box.setSelectionRange(from + text.indexOf(mark) + stars, from + text.lastIndexOf(mark));
}

/** Begins the selected lines with a mark, or removes it. @param {Box} box @param {string} mark */
function markLines(box, mark) {
  const { value, selectionStart: start, selectionEnd: end } = box;
  const from = value.slice(0, start).lastIndexOf('\n') + 1;
  const to = `${value}\n`.indexOf('\n', Math.max(start, end - 1));
  const lines = value.slice(from, to).split('\n');
  const isMarked = lines.some(Boolean) && lines.every(line => !line || line.startsWith(mark));
  const changed = lines.map(line => (isMarked || (!line && lines.length > 1) ? '' : mark) + line.replace(LINE_MARK, ''));
  // Without an empty line, the next one would belong to the last item.
  const next = value.slice(to + 1).split('\n')[0];
  const text = changed.join('\n');
  type(box, text + (mark === '- ' && !isMarked && next && !LINE_MARK.test(next) ? '\n' : ''), from, to);
  box.setSelectionRange(start === end ? from + text.length : from, from + text.length);
}

/** Continues a list after Enter, and ends it after an empty item. @param {Box} box @returns {boolean} whether this was a list */
function continueList(box) {
  const at = box.selectionStart;
  const line = box.value.slice(0, at).split('\n').pop() ?? '';
  if (!line.startsWith('- ')) return false;
  if (line === '- ') type(box, '\n', at - line.length);
  else type(box, '\n- ');
  return true;
}

/** @param {string} text */
const escaped = text => text.replace(/[[\]\\]/g, '\\$&').replace(/\s+/g, ' ');

/** Returns Markdown that shows the same characters. @param {string} plain */
export const asMarkdown = plain =>
  plain
    .replace(/^[ \t]+/gm, '')
    .replace(/[\\`*_~[<|]|&(?=#?\w+;)/g, '\\$&')
    .replace(/^(?:[#>=+-]|:(?=-))/gm, '\\$&')
    .replace(/^(\d+)([.)])(?=\s|$)/gm, '$1\\$2');

/** Completes an address as people type it. @param {string} typed */
function address(typed) {
  const scheme = /^(https?:\/\/|mailto:|tel:|\/)/i.test(typed) ? '' : /^[^/]+@[^/]+$/.test(typed) ? 'mailto:' : 'https://';
  return scheme + typed.replace(/[ ()<>]/g, one => `%${one.charCodeAt(0).toString(16)}`);
}

/** @param {import('./form.js').Bound & { help?: any, unseen?: boolean, lines?: number, [more: string]: any }} props */
export function MarkdownField({ label, value, onInput, help, fault, unseen, lines = 8, ...more }) {
  const box = useRef(/** @type {Box} */ (/** @type {unknown} */ (null)));
  const picker = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [mode, setMode] = useState('write');
  const [isLinking, setLinking] = useState(false);
  const [upload, setUpload] = useState(/** @type {{ busy?: boolean, failure?: string }} */ ({}));
  // A rejected text must be visible, so that it can get the focus.
  useLayoutEffect(() => void (fault && setMode('write')), [fault]);
  const isPreview = mode === 'preview';
  // The form may change during an upload.
  const latest = useRef(onInput);
  latest.current = onInput;

  /** @param {string} typed */
  const link = typed => {
    setLinking(false);
    if (!typed) return box.current.focus();
    const { value: all, selectionStart: from, selectionEnd: to } = box.current;
    const words = all.slice(from, to).trimEnd();
    type(box.current, `[${escaped(words || typed)}](${address(typed)})`, from, from + words.length);
  };
  /** @param {File} file */
  const addPicture = async file => {
    const area = box.current;
    area.focus();
    setUpload({ busy: true });
    try {
      const picture = await productPicture(file);
      const { hash } = (await sendFile('/files', { name: file.name }, picture, picture.type || undefined)).body;
      const [at, name] = [area.selectionEnd, escaped(file.name.replace(/\.\w+$/, ''))];
      const text = `${at ? '\n\n' : ''}![${name}](/media/${hash})\n\n`;
      // Typing moves the focus, which the person may have taken elsewhere.
      if (area === document.activeElement) type(area, text, at);
      else if (area.isConnected) latest.current(area.value.slice(0, at) + text + area.value.slice(at));
      setUpload({});
    } catch (error) {
      setUpload({ failure: /** @type {any} */ (error).words ?? t('Can’t reach the server') });
    }
  };
  /** @param {any} event */
  const choose = ({ target }) => {
    if (target.files[0]) addPicture(target.files[0]);
    target.value = '';
  };
  /** @param {KeyboardEvent} event */
  const press = event => {
    const stars = (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && { b: 2, i: 1 }[event.key];
    if (stars) emphasise(box.current, stars);
    if (stars || (event.key === 'Enter' && !event.isComposing && continueList(box.current))) event.preventDefault();
  };
  /** @type {[icon: string, name: string, run: () => void][]} */
  const tools = [
    ['bold', t('Bold'), () => emphasise(box.current, 2)],
    ['italic', t('Italic'), () => emphasise(box.current, 1)],
    ['heading', t('Heading'), () => markLines(box.current, '## ')],
    ['list', t('List'), () => markLines(box.current, '- ')],
    ['link', t('Insert a link'), () => setLinking(!isLinking)],
    [upload.busy ? 'loader-circle' : 'image-plus', t('Insert a picture'), () => picker.current?.click()],
  ];
  const modes = [
    ['write', t('Write')],
    ['preview', t('Preview')],
  ];
  return html`
    <${Field} ...${{ label, help, unseen }} fault=${upload.failure || fault}>
      ${(/** @type {string} */ _, /** @type {object} */ props) => html`
        <div class="markdown" aria-busy=${upload.busy}>
          <div class="tools">
            ${tools.map(([icon, name, run]) => html`
              <${Tool} kind="quiet" icon=${icon} label=${name} disabled=${isPreview || upload.busy} onClick=${run} />
            `)}
            <input ref=${picker} type="file" accept="image/jpeg,image/png,image/webp,image/gif" hidden onChange=${choose} />
            <${Segments}
              label=${t('Mode')}
              value=${mode}
              options=${modes}
              onInput=${(/** @type {string} */ next) => upload.busy || setMode(next)}
            />
          </div>
          ${isLinking && !isPreview && html`<${LinkRow} onDone=${link} />`}
          <textarea
            ref=${box}
            class="input"
            rows=${lines}
            hidden=${isPreview}
            ...${props}
            ...${more}
            value=${value ?? ''}
            onKeyDown=${press}
            onInput=${(/** @type {any} */ event) => {
              if (upload.failure) setUpload({});
              onInput(event.target.value);
            }}></textarea>
          ${isPreview && html`
            <div class="shown">
              <${Formatted} text=${value ?? ''} />
            </div>
          `}
        </div>
      `}
    <//>
  `;
}

/** @param {{ onDone: (address: string) => void }} props the address is empty if the person cancels */
function LinkRow({ onDone }) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  useLayoutEffect(() => input.current?.focus(), []);
  const insert = () => onDone(input.current?.value.trim() ?? '');
  /** @param {KeyboardEvent} event */
  const press = event => {
    if (event.isComposing || !['Enter', 'Escape'].includes(event.key)) return;
    event.preventDefault();
    event.stopPropagation();
    if (event.key === 'Enter') insert();
    else onDone('');
  };
  return html`
    <div class="tools line">
      <input
        ref=${input}
        class="input"
        data-size="s"
        inputmode="url"
        autocapitalize="none"
        aria-label=${t('Target of the link')}
        placeholder="https://example.com"
        onKeyDown=${press}
      />
      <button type="button" class="btn" data-size="s" onClick=${insert}>
        ${t('Insert')}
      </button>
    </div>
  `;
}

/** @type {typeof import('../lib/api.js').get} */
const preview = (path, query, signal) => calculate(path, query ?? {}, /** @type {AbortSignal} */ (signal));

/** Opens a link in another tab, so that the form stays. @param {any} event */
const openBeside = event => event.target.closest('a')?.setAttribute('target', '_blank');

/** Shows Markdown as the storefront does. The server escapes all HTML in it. @param {{ text: string }} props */
export function Formatted({ text }) {
  const { data, error, old } = useResource('/markdown/preview', { text }, preview);
  if (error) return html`<${Reason} of=${error} />`;
  if (!data || old) return html`<${Loading} rows=${3} />`;
  return html`
    <div class="stack">
      ${data.fault && html`<${Banner} tone="warn" text=${fieldFault({ message: data.fault })} />`}
      <div class="prose" dir="auto" onClick=${openBeside} dangerouslySetInnerHTML=${{ __html: data.html }} />
    </div>
  `;
}

/** Returns the lines of a text that another version lacks, to compare two long texts. @param {string} text @param {string[]} versions */
export function differingLines(text, versions) {
  const all = versions.map(one => new Set((one ?? '').split('\n')));
  const own = text.split('\n').filter(line => line.trim());
  const shown = own.map(line => (all.every(lines => lines.has(line)) ? '…' : line));
  return shown.filter((line, n) => line !== '…' || shown[n - 1] !== '…').join('\n');
}
