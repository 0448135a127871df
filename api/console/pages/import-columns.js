// The columns of a plain table on the page Import: what each one means, and what the table does.

import { t } from '../lib/i18n.js';
import { html } from '../lib/ui.js';
import { Select } from '../components/fields.js';
import { Card } from '../components/page.js';

/** @typedef {import('../types').ImportedColumn} Column */

/** @returns {[Column['field'], string][]} */
const fields = () => [
  ['ignore', t('Do not import')],
  ['sku', t('SKU')],
  ['title', t('Title')],
  ['price', t('Price')],
  ['stock', t('Stock')],
  ['location', t('Location')],
  ['currency', t('Currency')],
  ['barcode', t('Barcode')],
  ['description', t('Description')],
  ['weight_g', `${t('Weight')} (g)`],
  ['weight_kg', `${t('Weight')} (kg)`],
  ['weight_lb', `${t('Weight')} (lb)`],
  ['weight_oz', `${t('Weight')} (oz)`],
  ['categories', t('Categories')],
  ['tags', t('Tags')],
  ['status', t('Status')],
  ['pictures', t('Addresses of pictures')],
  ['product', t('Key that the variants of a product share')],
  ['option', t('Option, such as size or colour')],
];

/**
 * Returns the parameter `map` with another field for one column. A column that had this field loses it.
 * @param {Column[]} columns @param {number} changed @param {string} field
 */
function mapWith(columns, changed, field) {
  const isTaken = (/** @type {string} */ other) => field !== 'option' && other.split('_')[0] === field.split('_')[0];
  return columns
    .map((column, at) => `${at + 1}=${at === changed ? field : isTaken(column.field) ? 'ignore' : column.field}`)
    .join(',');
}

/** @param {{ table: import('../types').ImportedTable, questions: import('../types').ImportQuestion[], busy: boolean, onAnswer: (some: object) => void }} props */
export function TableColumns({ table, questions, busy, onAnswer }) {
  const open = (/** @type {string} */ id) => questions.find(question => question.id === id && question.is_open);
  const [map, mode] = [open('map'), open('mode')];
  const isComplete = table.columns.some(column => column.is_imported);
  const remark = (/** @type {Column} */ column) =>
    column.is_open ? t('please check') : isComplete && !column.is_imported && column.field !== 'ignore' && t('not imported');
  return html`
    <${Card} title=${t('What the columns mean')} note=${table.is_remembered ? t('as in an earlier import') : undefined}>
      <div class="import-run">
        <${Select}
          label=${t('What the table does')}
          value=${mode ? '' : table.mode}
          disabled=${busy}
          help=${mode && t('The shop has some of these SKUs already, with another stock or price.')}
          onInput=${(/** @type {string} */ value) => value && onAnswer({ mode: value })}
          options=${[
            ...(mode ? [['', t('Choose…')]] : []),
            ['products', t('Creates products')],
            ['changes', t('Changes stock and prices')],
          ]}
        />
        <div class="grid-2">
          ${table.columns.map((column, at) => html`
            <${Select}
              key=${at}
              label=${[column.name || `${t('Column')} ${at + 1}`, remark(column)].filter(Boolean).join(' · ')}
              value=${column.field}
              disabled=${busy}
              help=${column.samples.join(' · ')}
              onInput=${(/** @type {string} */ field) => onAnswer({ map: mapWith(table.columns, at, field) })}
              options=${fields()}
            />
          `)}
        </div>
        ${!isComplete && html`
          <p class="small warn">${t('Products need a title and a price. Changes need a SKU, and a stock or a price.')}</p>
        `}
        ${isComplete && map && html`
          <div class="btn-row">
            <button type="button" class="btn" data-kind="main" disabled=${busy} onClick=${() => onAnswer({ map: map.answer })}>
              ${t('Confirm the columns')}
            </button>
          </div>
        `}
      </div>
    <//>
  `;
}
