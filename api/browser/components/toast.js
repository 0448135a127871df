// Short confirmations, some with an undo button. Errors are shown where they occur, never as toasts.

import { t } from '../lib/i18n.js';
import { html, signal } from '../lib/ui.js';
import { Icon } from './basic.js';

/** @typedef {{ id: number, text: string, undo?: () => void, commit?: () => void, isWarning?: boolean }} Toast */

const SHOWN_MAX = 3;
const shown = signal(/** @type {Toast[]} */ ([]));
let last = 0;

/** `commit` runs when the toast closes without `undo`. A warning stays longer. @param {string} text @param {Pick<Toast, 'undo' | 'commit' | 'isWarning'>} [options] */
export function toast(text, options = {}) {
  const entry = { id: (last += 1), text, ...options };
  if (shown.value.length === SHOWN_MAX) close(shown.value[0], 'commit');
  shown.value = [...shown.value, entry];
  setTimeout(() => close(entry, 'commit'), entry.isWarning ? 20_000 : entry.undo ? 8_000 : 4_000);
}

/** @param {Toast | undefined} entry @param {'undo' | 'commit'} outcome */
function close(entry, outcome) {
  if (!entry || !shown.value.includes(entry)) return;
  shown.value = shown.value.filter(other => other !== entry);
  entry[outcome]?.();
}

export const closeToasts = () => shown.value.forEach(entry => close(entry, 'commit'));

export function undoLatest() {
  const latest = shown.value.findLast(entry => entry.undo);
  close(latest, 'undo');
}

export const Toasts = () => html`
  <div class="toasts" role="status" aria-live="polite">
    ${shown.value.map(entry => html`
      <div class="toast" key=${entry.id}>
        ${entry.isWarning && html`<${Icon} name="triangle-alert" />`}
        ${entry.text}
        ${entry.isWarning && html`
          <button class="nowrap" onClick=${() => close(entry, 'commit')}>
            ${t('Close')}
          </button>
        `}
        ${entry.undo && html`
          <button onClick=${() => close(entry, 'undo')}>${t('Undo')}</button>
          <kbd class="not-phone" aria-hidden="true">
            Z
          </kbd>
        `}
      </div>
    `)}
  </div>
`;
