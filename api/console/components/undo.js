// Takes back an import or a bulk change: the button with its preview, and the result.

import { calculate, get, send, useRefreshEvery, useResource } from '../lib/api.js';
import { clock, number } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Button } from './actions.js';
import { Icon } from '../../browser/components/basic.js';
import { useWrite } from './edit.js';
import { ActionDialog } from './overlay.js';
import { Meter } from './page.js';
import { Banner, Loading, Reason } from './state.js';

/** @typedef {import('../../browser/types').JobUndo} JobUndo */
/** @typedef {import('../../browser/types').UndoConflict} Conflict */
/** @typedef {import('../../browser/types').UndoPreview} Preview */

/** Time for which a job can be undone, in ms. */
const UNDO_MS = 30 * 86_400_000;
const PAGE = 100;

/** The name of each kind in the plural, and the path of its pages. @returns {Record<string, string[] | undefined>} */
const kinds = () => ({
  product: [t('Products'), '/products'],
  sku: [t('Variants, with prices and stock'), '/stock'],
  sku_policy: [t('Limits and bundle'), '/stock'],
  safety_policy: [t('Safety stock'), '/stock'],
  sku_cost: [t('Purchase cost'), '/stock'],
  category: [t('Categories'), '/categories'],
  manufacturer: [t('Manufacturers')],
  price_list: [t('Price lists'), '/price-lists'],
  customer: [t('Customers'), '/customers'],
  past_order: [t('Past orders'), '/orders/past'],
  order: [t('Orders'), '/orders'],
  review: [t('Reviews')],
  gift_card: [t('Gift cards'), '/gift-cards'],
});

/** @param {Conflict} conflict */
const reasonOf = conflict =>
  conflict.kind === 'gift_card' && conflict.reason !== 'REFUSED'
    ? t(
        'Used or edited since. These cards are disabled, unless you have corrected their balance. Check them, and enable them again.',
      )
    : commonReasonOf(conflict);

/** @param {Conflict} conflict */
const commonReasonOf = ({ reason, kind, fields }) =>
  ({
    CHANGED: fields.length
      ? t('Edited since. The later values stay.')
      : t('Edited or restocked since, and so not removed. Check the imported values.'),
    ORDERED:
      kind === 'customer'
        ? t('These customers have ordered since, and stay.')
        : t('Ordered since, and so only taken off sale. Correct price and stock, and put them on sale again.'),
    IN_USE: t('Still in use, and so not removed. If a later import uses them, undo that one first.'),
    COUNTED: t('Counted or imported again since. The later stock stays.'),
    SOLD: t('Some of the imported units are sold or reserved. The others are taken back. Check the stock and the open orders.'),
    SHIPPED: t('These orders stay shipped, without a tracking number. Import the right numbers.'),
    OPTED_OUT: t('The file says that they refuse marketing, and that stays.'),
    REFUSED: t('The earlier state is no longer possible. Open them, and correct them.'),
  })[reason];

/** The label, the tone and the shape of a badge. @param {JobUndo} undo @returns {string[]} */
export const undoStatus = ({ status, conflicts }) =>
  ({
    RUNNING: [t('Being undone'), 'info', 'half'],
    COMPLETED: conflicts ? [t('Partly undone'), 'warn', 'alert'] : [t('Undone'), '', 'stop'],
    FAILED: [t('Undo failed'), 'bad', 'alert'],
  })[status];

/** `path` is that of a job which has ended. @param {{ path: string, job: { created_at: string, undo?: JobUndo | null }, size?: 's' }} props */
export function UndoButton({ path, job: { created_at, undo }, size }) {
  const [isOpen, setOpen] = useState(false);
  const hasRest = !undo || undo.status === 'FAILED' || (undo.status === 'COMPLETED' && undo.conflicts > 0);
  if (!hasRest || clock() - Date.parse(created_at) > UNDO_MS) return null;

  return html`
    <${Button} icon="undo-2" size=${size} onClick=${() => setOpen(true)}>
      ${undo ? t('Undo the rest') : t('Undo')}
    <//>
    ${isOpen && html`<${UndoDialog} path=${path} isRest=${!!undo} onClose=${() => setOpen(false)} />`}
  `;
}

/** @param {{ path: string, isRest: boolean, onClose: () => void }} props */
function UndoDialog({ path, isRest, onClose }) {
  const [preview, setPreview] = useState(/** @type {Preview | null} */ (null));
  const [fault, setFault] = useState(/** @type {unknown} */ (null));
  const { busy, problem, run } = useWrite(onClose);
  // A preview reads the history, so it does not follow each change of the shop.
  useEffect(() => void calculate(`${path}/undo/preview`, {}).then(({ body }) => setPreview(body), setFault), [path]);

  return html`
    <${ActionDialog}
      danger
      size="l"
      title=${t('Undo these changes?')}
      note=${t('Later orders, stock movements and edits stay.')}
      verb=${t('Undo')}
      ready=${!!preview && (isRest || preview.effects.length > 0)}
      onRun=${() => run(() => send('POST', `${path}/undo`, {}))}
      problem=${problem ?? fault}
      ...${{ busy, onClose }}>
      ${preview ? html`<${Effects} of=${preview} isRest=${isRest} />` : !fault && html`<${Loading} rows=${3} />`}
    <//>
  `;
}

/** @param {{ of: Preview, isRest: boolean }} props */
function Effects({ of: { effects, conflicts }, isRest }) {
  if (!effects.length)
    return html`<p>${isRest ? t('The rest has been settled since. Confirm to complete the undo.') : t('There is nothing to undo.')}</p>`;

  const partial = html`<${Conflicts} of=${conflicts} count=${effects.reduce((sum, one) => sum + one.conflicts, 0)} />`;
  if (effects.every(one => !one.removed && !one.restored)) return partial;
  return html`
    <table class="table bulk-preview" data-plain>
      <thead>
        <tr>
          <th>${t('Type')}</th>
          <th class="end">${t('To remove')}</th>
          <th class="end">${t('To restore')}</th>
        </tr>
      </thead>
      <tbody>
        ${effects.map(({ kind, removed, restored }) => html`
          <tr key=${kind}>
            <td>${kinds()[kind]?.[0] ?? kind}</td>
            ${[removed, restored].map(n => html`
              <td class="end">${n ? number(n) : '–'}</td>
            `)}
          </tr>
        `)}
      </tbody>
    </table>
    ${partial}
  `;
}

/** @param {{ path: string, undo: JobUndo }} props */
export function UndoProgress({ path, undo: { status, done, total, round, conflicts, error } }) {
  useRefreshEvery(status === 'RUNNING' && 1_000);
  if (status === 'FAILED') return html`<${Banner} tone="bad" text=${t('Undo failed')} detail=${error} />`;
  if (status === 'RUNNING') {
    return html`
      <p class="small dim">
        ${t('Being undone')} · ${t('You can close this page')}
      </p>
      <${Meter} part=${total ? done / total : 0} label=${t('Progress')} />
    `;
  }
  return conflicts ? html`
    <${StoredConflicts} key=${round} path=${`${path}/undo/conflicts`} count=${conflicts} />
  ` : html`
    <p class="small dim">${t('Everything was undone.')}</p>
  `;
}

/** @param {{ path: string, count: number }} props */
function StoredConflicts({ path, count }) {
  const { data, error } = useResource(path, { limit: PAGE });
  const [later, setLater] = useState(/** @type {{ data: Conflict[], next_cursor: string | null }[]} */ ([]));
  const { busy, problem, run } = useWrite();
  const pages = data ? [data, ...later] : [];
  const cursor = pages.at(-1)?.next_cursor;
  const readMore = async () => setLater([...later, (await get(path, { limit: PAGE, cursor })).body]);

  return html`
    <${Conflicts} of=${pages.flatMap(page => page.data)} count=${count} />
    <${Reason} of=${problem ?? error} />
    ${cursor && html`
      <div class="line">
        <${Button} icon="chevron-down" size="s" busy=${busy} onClick=${() => run(readMore)}>
          ${t('Show more')}
        <//>
      </div>
    `}
  `;
}

/** @param {{ of: Conflict[], count: number }} props */
function Conflicts({ of, count }) {
  const paths = kinds();
  const hasStayingGoods = of.some(
    one => ['product', 'sku'].includes(one.kind) && ['CHANGED', 'IN_USE'].includes(one.reason) && !one.fields.length,
  );
  const link = (/** @type {Conflict} */ { kind, id, name }) => {
    const path = paths[kind]?.[1];
    return path ? html`
      <a href=${href(`${path}/${id.replace(/^ord_/, '')}`)} target="_blank">
        ${name || id}
      </a>
    ` : (
      name || id
    );
  };
  return (
    count > 0 && html`
      <div class="banner" data-tone="warn">
        <${Icon} name="circle-alert" />
        <div class="stack bulk-failures" data-gap="s">
          <b class="strong">${t('{n} item can’t be undone completely|{n} items can’t be undone completely', { n: count })}</b>
          ${hasStayingGoods && html`
            <p class="strong">
              ${t(
                'New products that stay go off sale, unless you have changed their prices. Correct them, and publish them again.',
              )}
            </p>
          `}
          ${[...new Set(of.map(reasonOf))].map(reason => html`
            <p key=${reason}>
              ${reason}
              <br />
              ${of.filter(one => reasonOf(one) === reason).map((one, at) => [at > 0 && comma(), link(one)])}
            </p>
          `)}
          ${of.length > 0 && count > of.length && html`<p>${t('And {n} more.', { n: count - of.length })}</p>`}
        </div>
      </div>
    `
  );
}
