import { send, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { AsOf, PastBanner } from '../components/as-of.js';
import { Icon, Money, Time } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Export, pageFilters } from '../components/export.js';
import { Finder } from '../components/finder.js';
import { Text } from '../../browser/components/fields.js';
import { LocationField, locationFilters, useLocationOfWrite, useLocations } from '../components/locations.js';
import { ActionDialog } from '../components/overlay.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { StockPage } from './stock/frame.js';
import { levelTone, skuColumns, stockAt, stockedAt, unitsOrDash } from './stock/levels.js';
import { NewTransfer } from './stock/new-transfer.js';

/** @typedef {import('../../browser/types').StockLevel} StockLevel */

export default function Stock() {
  const { data: tasks } = useResource(may('orders:read') && '/reports/tasks');
  const { cursor, from, ...query } = route.value.query;
  const { as_of } = query;
  const mayWrite = may('stock:write') && !as_of;
  const [delivery, setDelivery] = useState(/** @type {{ rows: StockLevel[], clear?: () => void } | null} */ (null));
  const [moving, setMoving] = useState(/** @type {string[] | null} */ (null));
  /** @param {'s' | undefined} size @param {() => void} open */
  const receive = (size, open) => html`
    <button type="button" class="btn" data-size=${size} onClick=${open}>
      <${Icon} name="package-open" size="s" />
      ${t('Receive a delivery')}
    </button>
  `;
  return html`
    <${StockPage}
      call=${{ path: '/stock', query }}
      actions=${
        html`
          ${query.low && html`
            <a class="btn" href=${href('/stock/alerts')}>
              <${Icon} name="bell" size="s" />
              ${t('Alerts')}
            </a>
          `}
          <${AsOf} />
          <${Export} table="stock" query=${pageFilters(['as_of'])} />
          ${mayWrite && receive(undefined, () => setDelivery({ rows: [] }))}
        `
      }>
      ${as_of && html`<${PastBanner} detail=${t('The export has the stock at that time, too.')} />`}
      <${DataTable}
        key=${as_of}
        id="stock"
        label=${t('Stock')}
        path="/stock"
        rowKey="sku_id"
        sort="name"
        fixed=${as_of ? { as_of } : stockedAt(query.location_id)}
        count=${!as_of}
        search=${t('Name or SKU')}
        link=${as_of ? undefined : (/** @type {StockLevel} */ row) => href(`/stock/${row.sku_id}`)}
        views=${
          as_of
            ? []
            : [
                { label: t('All'), query: {} },
                { label: t('Low stock'), query: { low: '1' }, count: tasks?.low_stock },
              ]
        }
        columns=${columns(query.location_id, !!as_of)}
        filters=${locationFilters(useLocations())}
        actions=${
          mayWrite &&
          ((/** @type {StockLevel[]} */ rows, /** @type {() => void} */ clear) => html`
            ${receive('s', () => setDelivery({ rows, clear }))}
            <button type="button" class="btn" data-size="s" onClick=${() => setMoving(rows.map(row => row.sku_id))}>
              <${Icon} name="arrow-left-right" size="s" />
              ${t('New transfer')}
            </button>
          `)
        }
        empty=${
          as_of ? html`
            <${Empty} icon="history" title=${t('These products did not exist at that time')} />
          ` : html`
            <${Empty}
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
            <//>
          `
        }
      />
      ${moving && html`<${NewTransfer} skus=${moving} from=${query.location_id} onClose=${() => setMoving(null)} />`}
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

/** @param {string | undefined} location @param {boolean} isPast */
const columns = (location, isPast) => [
  ...skuColumns(),
  ...Object.entries({ incoming: t('Incoming'), damaged: t('Damaged'), on_hand: t('On hand'), reserved: t('Reserved') }).map(
    ([id, label]) => ({
      id,
      label,
      end: true,
      tight: true,
      cell: (/** @type {StockLevel} */ row) => unitsOrDash(stockAt(row, location)[id]),
    }),
  ),
  {
    id: 'available',
    label: t('Available'),
    // The server sorts by the total of all locations, and only in the present.
    sort: location || isPast ? [] : ['available', '-available'],
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {StockLevel} */ row) => {
      if (row.counts_stock === false) return html`<span class="dim">${t('Not counted')}</span>`;
      const { available } = stockAt(row, location);
      return html`<span class=${levelTone(available)}>${row.available <= 0 ? t('Sold out') : number(available)}</span>`;
    },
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
  const [location_id, setLocation] = useState(route.value.query.location_id ?? 'default');
  const where = useLocationOfWrite(location_id);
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
          () => send('POST', '/stock/receive', { lines, ...where, reason: reason.trim() || undefined }),
          t('{n} unit received|{n} units received', { n: total }),
        )
      }
      onClose=${onClose}>
      <${LocationField} value=${location_id} onInput=${setLocation} />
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
                  ${row.sku_code} · ${t('{n} on hand', { n: stockAt(row, location_id).on_hand })}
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
