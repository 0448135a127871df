import { useList } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Icon, Money, Thumb, Time } from '../../browser/components/basic.js';
import { Export } from '../components/export.js';
import { Page } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { useDuties } from './product/duties.js';
import { BulkMenu } from './products/bulk-change.js';
import { BulkHistoryLink, BulkProgress } from './products/bulk-progress.js';
import { levelTone } from './stock/levels.js';

/** @typedef {import('../../browser/types').Product} Product */

const add = () => html`
  <a class="btn" href="#/import?kind=PRODUCTS">
    <${Icon} name="upload" size="s" />
    ${t('Import')}
  </a>
  <a class="btn" data-kind="main" href="#/products/new">
    <${Icon} name="plus" size="s" />
    ${t('New product')}
  </a>
`;

/** @param {Product[]} rows @param {() => void} clear @param {number} [all] */
function bulkMenu(rows, clear, all) {
  const { q, category_id, status_in, lacks } = route.value.query;
  const filter = { q: q?.trim() || undefined, category_id, lacks, status_in: status_in?.split(',') };
  const selection = all ? { filter } : { product_ids: rows.map(row => row.id) };
  return html`<${BulkMenu} selection=${selection} count=${all ?? rows.length} onStarted=${clear} />`;
}

export default function Products() {
  const { data: tree } = useList('/categories/tree');
  const { cursor, from, ...query } = route.value.query;
  const duties = useDuties();
  const gaps = [
    duties.product_safety && ['MANUFACTURER', t('Manufacturer')],
    duties.unit_prices && ['CONTENT', t('Net content')],
  ].filter(Boolean);
  return html`
    <${Page}
      title=${t('Products')}
      call=${{ path: '/products', query }}
      actions=${
        html`
          <${BulkHistoryLink} />
          <${Export} table="products" query=${() => ({ complete: '1' })} />
          ${may('catalog:write') && add()}
        `
      }>
      <${BulkProgress} menu=${BulkMenu} />
      <${DataTable}
        id="products"
        label=${t('Products')}
        path="/products"
        sort="-created_at"
        search=${t('Name or SKU')}
        link=${(/** @type {Product} */ product) => href(`/products/${product.id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Active'), query: { status_in: 'ACTIVE' } },
          { label: t('Drafts'), query: { status_in: 'DRAFT' } },
          { label: t('Archived'), query: { status_in: 'ARCHIVED' } },
        ]}
        filters=${[
          {
            id: 'category_id',
            label: t('Category'),
            type: 'one',
            options: (tree?.data ?? []).map((/** @type {any} */ one) => [one.id, `${'  '.repeat(one.depth - 1)}${one.name}`]),
          },
          ...(gaps.length || query.lacks ? [{ id: 'lacks', label: t('Missing information'), type: 'one', options: gaps }] : []),
        ]}
        columns=${columns()}
        offersAll
        actions=${may('catalog:write') ? bulkMenu : undefined}
        empty=${
          html`<${Empty} icon="package" title=${t('No products yet')} action=${may('catalog:write') && add()}>
            ${t(
              'All you need is a spreadsheet with names, SKUs, prices and stock. You can check every row for errors before anything is saved.',
            )}
          <//>`
        }
      />
    <//>
  `;
}

const columns = () => [
  {
    id: 'title',
    label: t('Product'),
    sort: ['title'],
    cut: true,
    width: '50%',
    phone: 'title',
    cell: (/** @type {Product} */ product) => html`
      <span class="with-thumb">
        <${Thumb} of=${product.media[0]?.hash} name=${product.title} />
        <span class="cut">${product.title}</span>
      </span>
    `,
  },
  {
    id: 'status',
    label: t('Status'),
    tight: true,
    phone: 'state',
    cell: (/** @type {Product} */ product) => html`<${Badge} of=${product.status} />`,
  },
  {
    id: 'stock',
    label: t('Available'),
    end: true,
    tight: true,
    phone: 'sub',
    cell: (/** @type {Product} */ { available = 0, variants }) =>
      variants.some(one => one.counts_stock === false) ? html`
        <span class="dim">${t('Not counted')}</span>
      ` : html`
        <span class=${levelTone(available)}>
          ${available <= 0 ? (
            t('Sold out')
          ) : html`
            <span class="only-phone">${t('{n} available', { n: available })}</span>
            <span class="not-phone">${number(available)}</span>
          `}
        </span>
      `,
  },
  {
    id: 'variants',
    label: t('Variants'),
    end: true,
    tight: true,
    cell: (/** @type {Product} */ product) => product.variants.length,
  },
  {
    id: 'changed',
    label: t('Updated'),
    tight: true,
    cell: (/** @type {Product} */ product) => html`<${Time} at=${product.updated_at} />`,
  },
  {
    id: 'price',
    label: t('Price'),
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {Product} */ { price, current_price: current = price ?? undefined, sale_prices: sales, variants }) =>
      price &&
      current && html`
        ${sales && current.amount < price.amount && html`
          <s class="faint">
            <${Money} of=${price} />
          </s>${' '}
        `}
        <${Money} of=${current} />
        ${variants.length > 1 ? ' +' : ''}
      `,
  },
];
