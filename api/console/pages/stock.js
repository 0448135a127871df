import { send, useResource } from '../lib/api.js';
import { number } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { href, route } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../lib/ui.js';
import { Icon, Money, Thumb, Time } from '../components/basic.js';
import { useWrite } from '../components/edit.js';
import { Export } from '../components/export.js';
import { Finder } from '../components/finder.js';
import { Text } from '../components/fields.js';
import { ActionDialog } from '../components/overlay.js';
import { Page } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../types').StockLevel} StockLevel */

/** Units from which on the stock of a SKU is no longer called low. The server uses the same number for `low=1`. */
const LOW_UNITS = 5;
/** @param {number} available */
export const levelTone = available => (available <= 0 ? 'bad strong' : available <= LOW_UNITS ? 'warn strong' : '');

export default function Stock() {
  const { data: tasks } = useResource(may('orders:read') && '/reports/tasks');
  const { cursor, from, ...query } = route.value.query;
  const [delivery, setDelivery] = useState(/** @type {{ rows: StockLevel[], clear?: () => void } | null} */ (null));
  /** @param {'s' | undefined} size @param {() => void} open */
  const receive = (size, open) => html`
    <button type="button" class="btn" data-size=${size} onClick=${open}>
      <${Icon} name="package-open" size="s" />
      ${t('Receive a delivery')}
    </button>
  `;
  return html`
    <${Page}
      title=${t('Stock')}
      call=${{ path: '/stock', query }}
      actions=${
        html`
          <${Export} table="stock" />
          ${may('stock:write') && receive(undefined, () => setDelivery({ rows: [] }))}
        `
      }>
      <${DataTable}
        id="stock"
        label=${t('Stock')}
        path="/stock"
        rowKey="sku_id"
        sort="name"
        search=${t('Name or SKU')}
        link=${(/** @type {StockLevel} */ row) => href(`/stock/${row.sku_id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Low stock'), query: { low: '1' }, count: tasks?.low_stock },
        ]}
        columns=${columns()}
        actions=${
          may('stock:write') &&
          ((/** @type {StockLevel[]} */ rows, /** @type {() => void} */ clear) =>
            receive('s', () => setDelivery({ rows, clear })))
        }
        empty=${
          html`<${Empty}
            icon="boxes"
            title=${t('No products yet')}
            action=${
              may('catalog:write') && html`
                <a class="btn" data-kind="main" href="#/products/new">
                  ${t('New product')}
                </a>
              `
            }>
            ${t('Each variant of a product has its own stock.')}
          <//>`
        }
      />
      ${delivery && html`
        <${Receive}
          rows=${delivery.rows}
          onClose=${() => setDelivery(null)}
          onDone=${() => {
            setDelivery(null);
            delivery.clear?.();
          }}
        />
      `}
    <//>
  `;
}

const columns = () => [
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
        <span class="cut">${row.name}</span>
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
  { id: 'on_hand', label: t('On hand'), end: true, tight: true, cell: (/** @type {StockLevel} */ row) => number(row.on_hand) },
  {
    id: 'reserved',
    label: t('Reserved'),
    end: true,
    tight: true,
    cell: (/** @type {StockLevel} */ row) => (row.reserved ? number(row.reserved) : html`<span class="faint">–</span>`),
  },
  {
    id: 'available',
    label: t('Available'),
    sort: ['available', '-available'],
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {StockLevel} */ row) => html`
      <span class=${levelTone(row.available)}>${row.available <= 0 ? t('Sold out') : number(row.available)}</span>
    `,
  },
  {
    id: 'price',
    label: t('Price'),
    end: true,
    tight: true,
    cell: (/** @type {StockLevel} */ row) => html`<${Money} of=${row.price} />`,
  },
  {
    id: 'changed',
    label: t('Updated'),
    tight: true,
    off: true,
    cell: (/** @type {StockLevel} */ row) => html`<${Time} at=${row.updated_at} />`,
  },
];

/** The units that were delivered, of a product in the dialog. @typedef {{ row: StockLevel, units: string }} Delivered */

/**
 * Receives a delivery of several products in one log entry: all of it, or nothing.
 * @param {{ rows: StockLevel[], onClose: () => void, onDone: () => void }} props
 */
function Receive({ rows, onClose, onDone }) {
  const [list, setList] = useState(/** @type {Delivered[]} */ (rows.map(row => ({ row, units: '' }))));
  const [reason, setReason] = useState('');
  const { busy, problem, run } = useWrite(onDone);
  const lines = list
    .map(({ row, units }) => ({ sku_id: row.sku_id, quantity: Math.trunc(Number(units)) }))
    .filter(line => line.quantity > 0);
  const total = lines.reduce((sum, line) => sum + line.quantity, 0);
  return html`
    <${ActionDialog}
      title=${t('Receive a delivery')}
      note=${t('All units are added together, in one log entry.')}
      verb=${total ? t('Add {n} unit|Add {n} units', { n: total }) : t('Add')}
      busy=${busy}
      ready=${total > 0}
      problem=${problem}
      onRun=${() =>
        run(
          () => send('POST', '/stock/receive', { lines, reason: reason.trim() || undefined }),
          t('{n} unit received|{n} units received', { n: total }),
        )
      }
      onClose=${onClose}>
      <${Finder}
        label=${t('Add a product')}
        placeholder=${t('Name or SKU')}
        path="/stock"
        autofocus=${!rows.length}
        show=${(/** @type {StockLevel} */ row) => [row.name, row.sku_code]}
        isOff=${(/** @type {StockLevel} */ row) => list.some(one => one.row.sku_id === row.sku_id)}
        onPick=${(/** @type {StockLevel} */ row) => setList([...list, { row, units: '' }])}
      />
      ${list.length > 0 && html`
        <div class="stack" data-gap="s">
          ${list.map(({ row, units }, n) => html`
            <div class="line units" key=${row.sku_id}>
              <span class="two-lines">
                <b class="strong cut">${row.name}</b>
                <small class="faint">
                  ${row.sku_code} · ${t('{n} on hand', { n: row.on_hand })}
                </small>
              </span>
              <${Text}
                unseen
                label=${t('Units of {name}', { name: row.name })}
                type="number"
                min="0"
                inputmode="numeric"
                placeholder="0"
                autofocus=${n === 0 && rows.length > 0}
                value=${units}
                onInput=${(/** @type {string} */ text) => setList(list.map(one => (one.row === row ? { row, units: text } : one)))}
              />
            </div>
          `)}
        </div>
      `}
      <${Text} label=${t('Note')} placeholder=${t('such as the delivery note’s number')} value=${reason} onInput=${setReason} />
    <//>
  `;
}
