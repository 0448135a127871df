// What sales are divided and filtered by.

import { useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { placeName } from '../../../browser/lib/regions.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { paymentMethods } from '../../components/choices.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Item, Menu } from '../../components/menu.js';
import { Loading, Reason } from '../../components/state.js';
import { useCategoryTree } from './categories.js';
import { reportQuery } from './range.js';

/** Maximum number of rows of a report in the API. */
export const ROWS_MAX = 200;

/** @returns {Record<string, string>} */
export const dimensions = () => ({
  category: t('Category'),
  product: t('Product'),
  sku: t('SKU'),
  channel: t('Sales channel'),
  provider: t('Payment method'),
  region: t('Country or region'),
  customer_type: t('New or returning'),
  promotion: t('Promotion'),
  coupon_batch: t('Coupon batch'),
  agent: t('Agent'),
  tax_rate: t('Tax rate'),
});

/** Returns the ids and names to choose from. @param {string[]} [chosen] */
export const offeredDimensions = (chosen = []) =>
  Object.entries(dimensions()).filter(([id]) => id !== 'agent' || isInUse('AGENTS') || chosen.includes(id));

/** @param {import('../../../browser/types').SalesKey} key */
export function keyName({ dim, id, name }) {
  if (id === 'none') return name;
  if (dim === 'provider') return paymentMethods()[id]?.name ?? name;
  if (dim === 'tax_rate') return number(Number(id) / 1e6, { style: 'percent', maximumFractionDigits: 4 });
  if (dim !== 'region') return name;
  return id.includes('-') ? `${placeName(id.slice(0, 2))} · ${placeName(id)}` : placeName(id);
}

/** Returns the filters in the address. */
export const chosenFilters = () =>
  Object.fromEntries(Object.entries(route.value.query).filter(([name, value]) => value && Object.hasOwn(dimensions(), name)));

/** Returns the ids and names of what has sales in the range, and of all categories. @param {string} dim @param {string} [only] */
function useValues(dim, only) {
  const { from, to } = reportQuery();
  const { data, error, loading } = useResource('/reports/sales', {
    from,
    to,
    dim,
    [dim]: only,
    metrics: 'net_sales',
    limit: ROWS_MAX,
  });
  // A category's own products may have no sales, while those below it have.
  const { visible, path } = useCategoryTree(dim === 'category');
  /** @type {Map<string, string>} */
  const values = new Map();
  for (const { keys } of data?.rows ?? []) if (keys[0]) values.set(keys[0].id, keyName(keys[0]));
  for (const { id } of visible) values.set(id, path(id));
  return { values, error, loading };
}

/** @param {{ dim: string }} props */
function FilterValues({ dim }) {
  const [text, setText] = useState('');
  const wanted = text.trim().toLowerCase();
  const { values, error, loading } = useValues(dim);
  const chosen = route.value.query[dim]?.split(',').filter(Boolean) ?? [];
  // The report has only the best sellers.
  const found = useResource(dim === 'product' && wanted && may('catalog:read') && '/products', { q: wanted, limit: 20 }).data;
  const shown = new Map([...values].filter(([, name]) => name.toLowerCase().includes(wanted)));
  for (const { id, title } of (wanted && found?.data) || []) shown.set(id, title);
  return html`
    <div class="pad">
      ${(values.size > 8 || text) && html`
        <${Text} unseen icon="search" label=${t('Search')} placeholder=${t('Search')} value=${text} onInput=${setText} />
      `}
      ${loading ? html`<${Loading} rows=${3} />` : !shown.size && !error && html`<p class="faint">${t('No sales in this period')}</p>`}
      <${Reason} of=${error} />
      ${[...shown].map(([id, name]) => html`
        <${Check}
          key=${id}
          label=${name}
          value=${chosen.includes(id)}
          onInput=${(/** @type {boolean} */ on) =>
            setQuery({ [dim]: (on ? [...chosen, id] : chosen.filter(one => one !== id)).join(',') })
          }
        />
      `)}
    </div>
  `;
}

/** @param {{ dim: string, value: string }} props */
function FilterChip({ dim, value }) {
  const [first, ...others] = value.split(',');
  const name = useValues(dim, first).values.get(first);
  const text = name ? `${name}${others.length ? ` +${others.length}` : ''}` : t('{n} selected', { n: others.length + 1 });
  return html`
    <${Menu}
      look="chip"
      on
      label=${
        html`<span class="cut">
          ${dimensions()[dim]}
          ${colon()}
          ${text}
        </span>`
      }>
      <${Item} icon="x" onClick=${() => setQuery({ [dim]: undefined })}>
        ${t('Remove filter')}
      <//>
      <hr />
      <${FilterValues} dim=${dim} />
    <//>
  `;
}

function NewFilter() {
  const [dim, setDim] = useState('');
  if (dim)
    return html`
      <p class="head">${dimensions()[dim]}</p>
      <${FilterValues} dim=${dim} />
    `;
  return offeredDimensions().map(([id, name]) => html`
    <${Item} stay onClick=${() => setDim(id)}>
      ${name}
    <//>
  `);
}

export const Filters = () => html`
  <${Menu}
    label=${
      html`
        <${Icon} name="list-filter" size="s" />
        ${t('Filter')}
      `
    }>
    <${NewFilter} />
  <//>
  ${Object.entries(chosenFilters()).map(([dim, value]) => html`
    <${FilterChip} key=${dim} dim=${dim} value=${value} />
  `)}
`;
