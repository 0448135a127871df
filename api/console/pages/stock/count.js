// A count sheet. Each count is saved only if the units on hand are still those that the sheet showed
// when it was typed, so a parcel that leaves in the meantime is not counted back in.

import { Problem, refresh, send } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { SaveBar } from '../../components/form.js';
import { Count } from '../../components/inputs.js';
import { LocationField } from '../../components/locations.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { toast } from '../../../browser/components/toast.js';
import { StockPage } from './frame.js';
import { skuColumns, stockAt, stockedAt } from './levels.js';
import { StockRefusal } from './refusal.js';

/** @typedef {import('../../../browser/types').StockLevel} StockLevel */
/** @typedef {{ name: string, expected: number, quantity: number | string | null, fault?: Problem, isSaved?: boolean }} Counted */

export default function StockCount() {
  // Not read from the URL again: clearing the search must not move the counts to another location.
  const [location_id, setLocation] = useState(route.value.query.location_id ?? 'default');
  const [counts, setCounts] = useState(/** @type {Record<string, Counted>} */ ({}));
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {unknown} */ (null));
  const entered = Object.keys(counts).filter(id => counts[id].quantity !== null);
  /** @param {string} id @param {Partial<Counted>} some */
  const put = (id, some) => setCounts(all => ({ ...all, [id]: { ...all[id], fault: undefined, isSaved: false, ...some } }));

  const save = async () => {
    if (busy) return;
    setBusy(true);
    setProblem(null);
    let saved = 0;
    for (const sku_id of entered) {
      const { expected: expected_quantity, quantity } = counts[sku_id];
      try {
        await send('POST', '/stock/set', { sku_id, location_id, quantity, expected_quantity, reason: t('Stocktake') });
        put(sku_id, { quantity: null, isSaved: true });
        saved += 1;
      } catch (fault) {
        if (!(fault instanceof Problem) || ![400, 409, 412].includes(fault.status)) {
          setProblem(fault);
          break;
        }
        put(sku_id, { quantity: fault.status === 412 ? null : quantity, fault });
      }
    }
    if (saved) toast(t('{n} count saved|{n} counts saved', { n: saved }));
    setBusy(false);
    refresh();
  };

  /** @param {StockLevel} row */
  const expectedOf = row => (entered.includes(row.sku_id) ? counts[row.sku_id].expected : stockAt(row, location_id).on_hand);
  /** @param {StockLevel} row */
  const input = row => html`
    <${Count}
      unseen
      data-size="s"
      label=${t('Counted units of {name}', { name: row.name })}
      disabled=${busy || !may('stock:write')}
      value=${counts[row.sku_id]?.quantity}
      placeholder=${counts[row.sku_id]?.isSaved ? expectedOf(row) : ''}
      onKeyDown=${toNextRow}
      onInput=${(/** @type {number} */ quantity) => put(row.sku_id, { name: row.name, expected: expectedOf(row), quantity })}
    />
  `;
  /** @param {StockLevel} row */
  const comparison = row => {
    const quantity = counts[row.sku_id]?.quantity;
    if (counts[row.sku_id]?.isSaved) return html`<span class="good">${t('Saved')}</span>`;
    if (typeof quantity !== 'number') return html`<span class="only-phone">${t('{n} on hand', { n: expectedOf(row) })}</span>`;
    const more = quantity - expectedOf(row);
    return html`<b class=${more ? 'warn strong' : 'good strong'}>${number(more, { signDisplay: 'exceptZero' })}</b>`;
  };
  /** @param {string} id */
  const choose = id => {
    setLocation(id);
    setCounts({});
    setQuery({ location_id: id, cursor: undefined, from: undefined });
  };
  return html`
    <${StockPage} actions=${html`<${LocationField} unseen disabled=${entered.length > 0} value=${location_id} onInput=${choose} />`}>
      <p class="small dim">
        ${t('Also count units that are reserved for orders but not shipped yet.')}${' '}
        ${t('Leave out damaged units. Empty rows stay as they are.')}
      </p>
      ${Object.entries(counts).map(([id, { name, fault }]) => html`
        <${StockRefusal} sku=${id} name=${name} problem=${fault} />
      `)}
      <div class="count-sheet">
        <${DataTable}
          id="count"
          label=${t('Stock count')}
          path="/stock"
          rowKey="sku_id"
          sort="name"
          fixed=${stockedAt(location_id)}
          empty=${html`<${Empty} icon="search" title=${t('Search for a product to count it here')} />`}
          search=${t('Name or SKU')}
          columns=${[
            ...skuColumns('whole'),
            {
              id: 'on_hand',
              label: t('On hand'),
              end: true,
              tight: true,
              cell: (/** @type {StockLevel} */ row) => number(expectedOf(row)),
            },
            { id: 'counted', label: t('Units counted'), end: true, tight: true, phone: 'end', cell: input },
            { id: 'difference', label: t('Difference'), end: true, tight: true, phone: 'state', cell: comparison },
          ]}
        />
      </div>
      <${SaveBar} form=${{ changed: entered, problem, reset: () => setCounts({}) }} busy=${busy} onSave=${save} />
    <//>
  `;
}

/** @param {KeyboardEvent} event */
function toNextRow({ key, target }) {
  const row = /** @type {Element} */ (target).closest('tr');
  if (key === 'Enter') row?.nextElementSibling?.querySelector('input')?.focus();
}
