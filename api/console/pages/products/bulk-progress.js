// The bulk changes that are running or have just ended. The server makes them, so the page may be closed.

import { get, useRefreshEvery, useResource } from '../../lib/api.js';
import { clock } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button, usePost } from '../../components/actions.js';
import { Icon, Time, Tool } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Card, Meter } from '../../components/page.js';
import { Reason } from '../../components/state.js';
import { UndoButton, UndoProgress, undoStatus } from '../../components/undo.js';

/** @typedef {import('../../../browser/types').BulkChange} BulkChange */

const SHOWN_MAX = 10;
/** Time for which a result is shown unless it is closed, in ms. */
const SHOWN_MS = 86_400_000;
const CLOSED = 'agora.closed-bulk-changes';

/** @param {{ menu: Function }} props `menu` offers the changes for a selection. */
export function BulkProgress({ menu }) {
  /** @type {BulkChange[]} */
  const all = useResource('/bulk-changes', { limit: SHOWN_MAX }).data?.data ?? [];
  const [closed, setClosed] = useState(localStorage.getItem(CLOSED) ?? '');
  useRefreshEvery(all.some(one => one.status === 'RUNNING') && 1_500);
  const close = (/** @type {BulkChange} */ bulk) => {
    const ids = all
      .filter(one => one === bulk || closed.includes(one.id))
      .map(one => one.id)
      .join();
    localStorage.setItem(CLOSED, ids);
    setClosed(ids);
  };
  // A later change replaces the report of one that went well.
  const isNews = (/** @type {BulkChange} */ one) =>
    clock() - Date.parse(one.updated_at) < SHOWN_MS && (one === all[0] || one.results.failed > 0 || !!one.error);
  return all
    .filter(one => one.status === 'RUNNING' || (isNews(one) && !closed.includes(one.id)))
    .map(one => html`<${Progress} key=${one.id} of=${one} menu=${menu} onClose=${() => close(one)} />`);
}

/** Leads to all bulk changes, once the shop has one. */
export function BulkHistoryLink() {
  const hasAny = useResource('/bulk-changes', { limit: SHOWN_MAX }).data?.data.length > 0;
  return (
    hasAny && html`
      <a class="btn" href=${href('/products/changes')}>
        ${t('Bulk changes')}
      </a>
    `
  );
}

/** @param {BulkChange['change']} change */
const changedFields = change =>
  [
    change.status && t('Status'),
    change.price && t('Price'),
    (change.sale || change.remove_sale) && t('Sale price'),
    (change.add_category_ids?.length || change.remove_category_ids?.length) && t('Categories'),
    (change.add_tags?.length || change.remove_tags?.length) && t('Tags'),
    change.tax_class && t('Tax class'),
    change.manufacturer_id && t('Manufacturer'),
  ].filter(Boolean);

/** @param {{ of: BulkChange, menu?: Function, onClose?: () => void }} props */
export function Progress({ of, menu, onClose }) {
  const { id, status, total, results, error, created_at, undo } = of;
  const { busy, post, failure } = usePost();
  const done = results.changed + results.unchanged + results.failed;
  const n = results.changed;
  const title = {
    RUNNING: t('Changing products: {done} of {total}', { done, total }),
    COMPLETED: t('{n} product changed|{n} products changed', { n }),
    CANCELLED: t('Stopped: {n} of {total} changed', { n, total }),
    FAILED: t('Failed: {n} of {total} changed', { n, total }),
  }[status];
  const isRunning = status === 'RUNNING';
  return html`
    <${Card}>
      <div class="stack" data-gap="s">
        <div class="line">
          <p role="status">
            <b class="strong">
              ${title}
              ${undo && ` · ${undoStatus(undo)[0]}`}
            </b>
            <span class="small dim">
              ${` · ${changedFields(of.change).join(comma())} · `}
              ${isRunning ? t('You can close this page') : html`<${Time} at=${created_at} />`}
              ${results.unchanged > 0 &&
                ` · ${t('{n} product needs no change.|{n} products need no change.', { n: results.unchanged })}`}
            </span>
          </p>
          <span class="end line">
            ${!isRunning && n > 0 && may('catalog:write') && html`<${UndoButton} path=${`/bulk-changes/${id}`} job=${of} size="s" />`}
            ${!isRunning && onClose && html`<${Tool} kind="quiet" icon="x" label=${t('Close')} onClick=${onClose} />`}
            ${isRunning && may('catalog:write') && html`
              <${Button}
                icon="ban"
                size="s"
                busy=${busy}
                onClick=${() => post(`/bulk-changes/${id}/cancel`, t('Stopped. Changed products stay as they are.'))}>
                ${t('Stop')}
              <//>
            `}
          </span>
        </div>
        ${isRunning && html`<${Meter} part=${done / total} />`}
        ${error && html`<p class="small bad">${error}</p>`}
        ${undo && html`<${UndoProgress} path=${`/bulk-changes/${id}`} undo=${undo} />`}
        ${!undo && results.failed > 0 && html`
          <${FailurePages} of=${of}>
            ${!isRunning && menu && may('catalog:write') && html`
              <${menu} label=${t('Change only these')} selection=${{ failed_in: id }} count=${results.failed} onStarted=${onClose} />
            `}
          <//>
        `}
        ${failure}
      </div>
    <//>
  `;
}

/** Begins with the failures that a change contains. @param {{ of: BulkChange, children: any }} props */
function FailurePages({ of: { id, change, results }, children }) {
  const [read, setRead] = useState({ failures: /** @type {typeof results.failures} */ ([]), cursor: undefined });
  const { busy, problem, run } = useWrite(() => {});
  const failures = read.failures.length > results.failures.length ? read.failures : results.failures;
  const readMore = async () => {
    let { cursor } = read;
    const all = cursor ? [...read.failures] : [];
    do {
      const { body } = await get(`/bulk-changes/${id}/failures`, { limit: 200, cursor });
      all.push(...body.data);
      cursor = body.next_cursor ?? undefined;
    } while (cursor && all.length < 2 * failures.length);
    setRead({ failures: all, cursor });
  };
  return html`
    <${Failures}
      of=${{ ...results, failures }}
      change=${change}
      text=${t('{n} product couldn’t be changed|{n} products couldn’t be changed', { n: results.failed })}
    />
    <${Reason} of=${problem} />
    <div class="line">
      ${failures.length < results.failed && html`
        <${Button} icon="chevron-down" size="s" busy=${busy} onClick=${() => run(readMore)}>
          ${t('Show more')}
        <//>
      `}
      ${children}
    </div>
  `;
}

/** @param {import('../../../browser/types').BulkFailure} failure @param {Partial<BulkChange['change']>} change */
const reasonOf = ({ code, message }, change) =>
  ({
    SALE_NOT_LOWER: t('The sale price isn’t below the price. Choose a lower one.'),
    SALE_ENDED: t('The sale would already be over. Choose a later end.'),
    OTHER_CURRENCY: t('The price is in another currency. Use a percentage without rounding, or edit the product.'),
    PRICE_OUT_OF_RANGE: t('The price would be zero or less, or too high. Edit the product.'),
    LIMIT_EXCEEDED:
      change.add_category_ids?.length || change.add_tags?.length
        ? t('There would be too many categories or tags. Remove some first.')
        : message,
  })[code] ?? message;

/**
 * The products that have failed, by reason.
 * @param {{ of: import('../../../browser/types').BulkResults, change: Partial<BulkChange['change']>, text: string }} props
 */
export function Failures({ of: { failures, failed }, change, text }) {
  const reasons = [...new Set(failures.map(one => reasonOf(one, change)))];
  return html`
    <div class="banner" data-tone="warn">
      <${Icon} name="circle-alert" />
      <div class="stack bulk-failures" data-gap="s">
        <b class="strong">${text}</b>
        ${reasons.map(reason => html`
          <p key=${reason}>
            ${reason}
            <br />
            ${failures
              .filter(one => reasonOf(one, change) === reason)
              .map((one, at) => html`
                ${at > 0 && ', '}
                <a href=${href(`/products/${one.product_id}`)} target="_blank">
                  ${one.title}
                </a>
              `)}
          </p>
        `)}
        ${failed > failures.length && html`<p>${t('And {n} more.', { n: failed - failures.length })}</p>`}
      </div>
    </div>
  `;
}
