// Restricts a report about goods to a category, a product or a SKU.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Select } from '../../../browser/components/fields.js';
import { Finder } from '../../components/finder.js';
import { locationOptions, useLocations } from '../../components/locations.js';
import { Menu } from '../../components/menu.js';
import { useCategoryTree } from './categories.js';

export function goodsQuery() {
  const { category_id, product_id, sku_id } = route.value.query;
  return { category_id, product_id, sku_id };
}

/** @param {Partial<ReturnType<typeof goodsQuery>>} goods */
const choose = goods => setQuery({ category_id: '', product_id: '', sku_id: '', ...goods }, { replace: false });

export function GoodsChoice() {
  const { category_id = '', product_id, sku_id } = goodsQuery();
  const path = sku_id ? `/skus/${encodeURIComponent(sku_id)}` : product_id && `/products/${encodeURIComponent(product_id)}`;
  const { data: chosen, loading } = useResource(may('catalog:read') && path);
  const tree = useCategoryTree().visible;
  if (path)
    return html`
      <button type="button" class="btn goods" title=${t('Remove')} onClick=${() => choose({})}>
        <span class="cut">${(!loading && (chosen?.title ?? chosen?.name)) || t('Product')}</span>
        <${Icon} name="x" size="s" />
      </button>
    `;
  return html`
    ${tree.length > 0 && html`
      <${Select}
        unseen
        label=${t('Category')}
        value=${category_id}
        options=${[['', t('All categories')], ...tree.map(one => [one.id, '\u2003'.repeat(one.depth - 1) + one.name])]}
        onInput=${(/** @type {string} */ id) => choose({ category_id: id })}
      />
    `}
    ${may('catalog:read') && html`
      <${Menu}
        label=${
          html`
            <${Icon} name="search" size="s" />
            ${t('One product')}
          `
        }>
        <div class="pad">
          <${Finder}
            autofocus
            label=${t('Product')}
            placeholder=${t('Name or SKU')}
            path="/products"
            show=${(/** @type {import('../../../browser/types').Product} */ one) => [one.title, '']}
            onPick=${(/** @type {import('../../../browser/types').Product} */ one) => choose({ product_id: one.id })}
          />
        </div>
      <//>
    `}
  `;
}

export function LocationChoice() {
  const locations = useLocations();
  return (
    locations.length > 1 && html`
      <${Select}
        unseen
        label=${t('Location')}
        value=${route.value.query.location_id ?? ''}
        options=${[['', t('All locations')], ...locationOptions(locations)]}
        onInput=${(/** @type {string} */ location_id) => setQuery({ location_id })}
      />
    `
  );
}

/** Maximum number of rows that the API returns as JSON. */
export const ROWS_MAX = 200;

/** @param {{ data: unknown[], row_count: number }} report */
export const moreRowsText = ({ data, row_count }) =>
  row_count > data.length &&
  t('These are the first {n} of {total} rows. The export has all of them.', { n: data.length, total: row_count });
