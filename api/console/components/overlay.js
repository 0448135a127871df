// Dialogs that run an action.

import { t } from '../../browser/lib/i18n.js';
import { html, useId, useState } from '../../browser/lib/ui.js';
import { Dialog } from '../../browser/components/dialog.js';
import { Reason } from './state.js';

/**
 * The buttons of a dialog. `ready`: whether everything that the action needs has been entered.
 * @param {{ verb: string, onRun: () => void, onClose: () => void, danger?: boolean, busy?: boolean, ready?: boolean, cancel?: string }} props
 */
export const DialogButtons = ({ verb, onRun, onClose, danger, busy = false, ready = true, cancel = t('Cancel') }) => html`
  <button type="button" class="btn" onClick=${onClose}>
    ${cancel}
  </button>
  <button
    type="button"
    class="btn"
    data-kind=${danger ? 'danger' : 'main'}
    disabled=${busy || !ready}
    aria-busy=${busy}
    onClick=${onRun}>
    ${verb}
  </button>
`;

/**
 * A dialog with one action, and the reason why it failed.
 * @param {Parameters<typeof DialogButtons>[0] & { title: string, note?: any, size?: 'l', problem?: any, children?: any }} props
 */
export const ActionDialog = ({ title, note, size, problem, children, ...action }) => html`
  <${Dialog} ...${{ title, note, size }} onClose=${action.onClose} footer=${html`<${DialogButtons} ...${action} />`}>
    ${children}
    <${Reason} of=${problem} />
  <//>
`;

/**
 * Asks for confirmation of an action that cannot be undone. With `typed`, the user has to type this
 * word; use it for actions that affect the whole shop or cluster.
 * @param {{ title: string, verb: string, typed?: string, busy?: boolean, problem?: any, onClose: () => void, onConfirm: () => void, children?: any }} props
 */
export function Confirm({ typed, onConfirm, children, ...more }) {
  const id = useId();
  const [text, setText] = useState('');
  return html`
    <${ActionDialog} danger ready=${!typed || text.trim() === typed} onRun=${onConfirm} ...${more}>
      ${children}
      ${typed && html`
        <div class="field">
          <label for=${id}>${t('Type {word} to confirm', { word: typed })}</label>
          <input
            id=${id}
            class="input"
            autocomplete="off"
            autofocus
            value=${text}
            onInput=${(/** @type {any} */ event) => setText(event.target.value)}
          />
        </div>
      `}
    <//>
  `;
}
