// The figures of a SKU's stock, as several pages show them.

import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Thumb } from '../../../browser/components/basic.js';

/** @typedef {import('../../../browser/types').StockLevel} StockLevel */
/** @typedef {import('../../../browser/types').Stock | StockLevel} Totals */

/** Units from which on the stock of a SKU is no longer called low. The server uses the same number for `low=1`. */
const LOW_UNITS = 5;
const NO_STOCK = { on_hand: 0, reserved: 0, safety: 0, damaged: 0, incoming: 0, available: 0 };

/** @param {number} available */
export const levelTone = available => (available <= 0 ? 'bad strong' : available <= LOW_UNITS ? 'warn strong' : '');

/** @param {number} units */
export const unitsOrDash = units => (units ? number(units) : html`<span class="faint">–</span>`);

/** Returns the stock at a location, or at all of them. @param {Totals} stock @param {string} [id] @returns {Record<string, number>} */
export function stockAt(stock, id) {
  /** @type {any[]} */
  const all = stock.locations ?? [{ ...NO_STOCK, ...stock, location_id: 'default' }];
  const chosen = all.filter(one => !id || one.location_id === id);
  return Object.fromEntries(Object.keys(NO_STOCK).map(name => [name, chosen.reduce((sum, one) => sum + one[name], 0)]));
}

/** Returns the query for the SKUs that a location has had. A search finds all, so that stock can be added. */
export const stockedAt = (location_id = 'default') =>
  location_id === 'default' || route.value.query.q ? {} : { location_id, stocked: true };

/** @returns {import('../../components/table.js').Column[]} */
export const skuColumns = (nameClass = 'cut') => [
  {
    id: 'name',
    label: t('Product'),
    sort: ['name'],
    cut: true,
    width: '44%',
    phone: 'title',
    cell: (/** @type {StockLevel} */ row) => html`
      <span class="with-thumb">
        <${Thumb} of=${row.picture} name=${row.name} size="s" />
        <span class=${nameClass}>${row.name}</span>
      </span>
    `,
  },
  {
    id: 'code',
    label: t('SKU'),
    sort: ['sku_code'],
    tight: true,
    phone: 'sub',
    cell: (/** @type {StockLevel} */ row) => html`
      <span class="dim">${row.sku_code}</span>
      ${!row.sellable && html`
        ${' '}
        <span class="tag">${t('not for sale')}</span>
      `}
    `,
  },
];

/**
 * A table of units with a name in each row. On phones, each figure has its own label.
 * @param {{ heads: string[], rows: [name: any, ...units: number[]][] }} props
 */
export const UnitsTable = ({ heads: [first, ...heads], rows }) => html`
  <table class="table units-table" data-plain>
    <thead>
      <tr>
        <th scope="col">${first}</th>
        ${heads.map(head => html`
          <th scope="col" class="end tight">
            ${head}
          </th>
        `)}
      </tr>
    </thead>
    <tbody>
      ${rows.map(([name, ...figures]) => html`
        <tr>
          <td>${name}</td>
          ${figures.map((units, at) => html`
            <td class="end tight" data-label=${heads[at]}>
              ${unitsOrDash(units)}
            </td>
          `)}
        </tr>
      `)}
    </tbody>
  </table>
`;
