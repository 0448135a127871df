// Writes that must not happen twice: an agent's withdrawals, deliveries and restocks. The tab keeps such a
// write with its key until the outcome is known, also across a reload, and offers no other one meanwhile.

import { uuid } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html, signal, useEffect } from '../../browser/lib/ui.js';
import { customer, sendUnder } from './api.js';
import { memory } from './memory.js';
import { Failure, Notice, link, useAction } from './page.js';

/** Time after which a stored write is discarded. It is far below the time for which the shop keeps a key. */
const KEPT_MS = 3_600_000;

/** @typedef {{ key: string, path: string, body: object, by: string, until: number, next: string }} Write */

const unsettled = signal(/** @type {Write | null} */ (memory.unsettled.get()));

/** @param {Write | null} write */
function keep(write) {
  memory.unsettled.set(write);
  unsettled.value = write;
}

/** @param {Write} write */
async function settle(write) {
  const result = await sendUnder(write.key, write.path, write.body).catch(problem => {
    // The session may have ended after an attempt that has succeeded.
    keep(problem.isTemporary || problem.status === 401 ? write : null);
    throw problem;
  });
  keep(null);
  // The page stays busy until it is replaced.
  if (result.order_no) await new Promise(() => location.assign(link(`/o/${result.order_no}`)));
  location.hash = write.next;
}

/** Sends a POST, then opens the order that it has placed, or else the fragment `next`. @param {string} path @param {object} body */
export function sendOnce(path, body, next = location.hash) {
  const write = { key: uuid(), path, body, by: customer.value.id, until: Date.now() + KEPT_MS, next };
  memory.unsettled.set(write);
  return settle(write);
}

/** Shows its content unless the outcome of a write is unknown. @param {{ view: string, children: unknown }} props `view` names the content. */
export function Settled({ view, children }) {
  const { isBusy, problem, run, on } = useAction();
  useEffect(() => {
    // Only the form that has sent a write is busy with it. Another view would offer a second one.
    unsettled.value = memory.unsettled.get();
    // A rejection belongs to the view in which it was shown.
    run(async () => {});
  }, [view]);
  const write = unsettled.value;
  const retry = async () => (write && write.until > Date.now() ? settle(write) : keep(null));
  if (!write || write.by !== customer.value?.id || write.until <= Date.now())
    return html`
      <${Failure} of=${problem} />
      ${children}
    `;
  return html`
    <div class="stack narrow">
      <${Notice}
        tone="warn"
        text=${t('We don’t know whether your last request has arrived. Please try again: it won’t be carried out twice.')}
      />
      <${Failure} of=${problem} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy} onClick=${on(retry)}>
        ${t('Try again')}
      </button>
    </div>
  `;
}
