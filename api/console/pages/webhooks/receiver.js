// What the pages of a webhook and of a sink have in common.

import { useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { go } from '../../../browser/lib/router.js';
import { html, useRef } from '../../../browser/lib/ui.js';
import { actorKind } from '../../components/actor.js';
import { Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { permissionName } from '../staff/permissions.js';
import { typeText } from './status.js';

/**
 * @typedef {import('../../../browser/types').Webhook | import('../../../browser/types').Sink} Receiver
 * @typedef {import('../../components/actions.js').Action} Action
 * @typedef {ReturnType<typeof import('./form.js').writerOver>} Writer
 */

/** Reads a resource. A failed reload must not close a dialog, least of all that of a secret. @param {string | false} path */
export function useKept(path) {
  const { data, error } = useResource(path);
  const known = useRef(data);
  known.current = error?.status === 404 ? undefined : (data ?? known.current);
  return { kept: known.current, error };
}

/** @param {string} label @param {string} note @param {() => Promise<unknown>} write */
export const confirmed = (label, note, write, more = {}) => ({
  label,
  dialog: (/** @type {() => void} */ onClose) => html`
    <${FormDialog} title=${label} verb=${label} done="" ...${{ note, write, onClose, ...more }} />
  `,
});

/** @param {Receiver} receiver @param {string} done @returns {Action} */
export const resumeAction = ({ status, disabled_reason: reason }, done) => ({
  path: 'resume',
  when: status !== 'ACTIVE',
  main: true,
  icon: 'play',
  label: t('Resume'),
  note:
    reason === 'RESTORED'
      ? t('Resume only if this is the real shop, and not a copy. The receiver is first told that the history has changed.')
      : t('It continues where it stopped, so the events since then are sent too.'),
  done,
});

/** @param {Receiver} receiver @param {Writer} write @returns {Action} */
export const pauseAction = (receiver, write) => ({
  path: 'pause',
  when: receiver.status === 'ACTIVE',
  icon: 'pause',
  ...confirmed(t('Pause'), t('Nothing is sent until you resume it. No event is lost.'), () =>
    write(receiver, 'PATCH', { status: 'PAUSED' }),
  ),
});

/** @param {Receiver} receiver @param {Writer} write @param {string} label @param {string} list the page to show next @returns {Action} */
export const deleteAction = (receiver, write, label, list) => ({
  path: 'delete',
  when: true,
  danger: true,
  icon: 'trash-2',
  ...confirmed(
    label,
    t('Events that wait are never sent. This cannot be undone.'),
    () => write(receiver, 'DELETE').then(() => go(list)),
    { danger: true, done: t('Deleted') },
  ),
});

/** @param {Receiver} receiver */
export const typesPair = ({ types }) => [t('Events'), types.map(type => html`<div class="mono tiny">${typeText(type)}</div>`)];

/** @param {Receiver} receiver */
export const accessPairs = ({ permissions, managed_by: manager, created_at: at }) => [
  [
    t('Permissions'),
    html`<details>
      <summary>${number(permissions.length)}</summary>
      <span class="tiny">${permissions.map(permissionName).join(comma())}</span>
    </details>`,
  ],
  [t('Managed by'), html`<span title=${manager}>${actorKind(manager)[0]}</span>`],
  [t('Created'), html`<${Time} at=${at} exact />`],
];
