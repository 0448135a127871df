// Decisions that can be undone. A refund cannot be taken back, so a decision is sent only when its toast
// closes, or as soon as the person turns away from the queue.

import { refresh, send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';
import { session } from '../../lib/session.js';
import { signal, useEffect } from '../../../browser/lib/ui.js';
import { closeToasts, toast } from '../../../browser/components/toast.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */

/** Maximum number of decided cases that are remembered. More than a page of the queue has. */
const DECIDED_MAX = 200;

/** Cases as they were when they were decided. A list may show them so for a moment after the decision is sent. */
const decided = signal(/** @type {Case[]} */ ([]));
/** Decisions that the server has not accepted. */
export const failures = signal(/** @type {{ one: Case, problem: any }[]} */ ([]));
session.subscribe(now => void (now || (failures.value = [])));
/** Number of decisions that are neither undone nor answered. */
let unsettled = 0;

addEventListener('beforeunload', event => {
  if (!unsettled) return;
  closeToasts();
  event.preventDefault();
});

/** @param {Case} one */
export const isDecided = one => decided.value.some(({ id, version }) => id === one.id && version === one.version);

/** @param {Case} one */
export const dismissFailure = one => void (failures.value = failures.value.filter(failure => failure.one.id !== one.id));

/** @param {Case} one @param {{ step: string, body: object, text: string, onUndo: () => void }} decision */
export function decide(one, { step, body, text, onUndo }) {
  const forget = () => (decided.value = decided.value.filter(other => other !== one));
  const undo = () => {
    unsettled -= 1;
    forget();
    onUndo();
  };
  const commit = async () => {
    try {
      await send('POST', `/aftersales/${one.id}/${step}`, body);
    } catch (problem) {
      forget();
      failures.value = [...failures.value, { one, problem }];
      if (route.value.path !== '/aftersales') toast(t('A decision was not saved. See After-sales.'));
    }
    unsettled -= 1;
    refresh();
  };
  unsettled += 1;
  dismissFailure(one);
  decided.value = [...decided.value.slice(1 - DECIDED_MAX), one];
  toast(text, { undo, commit });
}

/** Sends the waiting decisions when the page is left or hidden, and before the person can reach "Sign out". */
export function useSendOnLeaving() {
  useEffect(() => {
    const stop = new AbortController();
    document.addEventListener('visibilitychange', closeToasts, { signal: stop.signal });
    document.querySelector('.side')?.addEventListener('click', closeToasts, { signal: stop.signal });
    return () => {
      stop.abort();
      closeToasts();
    };
  }, []);
}
