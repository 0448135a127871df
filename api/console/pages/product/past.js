// The prices that a product had at an earlier time, beside the present ones.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { AsOf, PastBanner, UnloadedPast } from '../../components/as-of.js';
import { Badge, Money } from '../../../browser/components/basic.js';
import { Card, Page } from '../../components/page.js';
import { nameOf } from './draft.js';

/** @param {{ id: string, as_of: string, title?: string, stock?: import('../../../browser/types').StockLevel[] }} props */
export function PastPrices({ id, as_of, title, stock }) {
  const { data, error, loading } = useResource(`/products/${id}`, { as_of });
  const product = loading ? undefined : data;
  /** @param {any} variant */
  const row = variant => {
    const now = stock?.find(one => one.sku_id === variant.sku_id);
    return html`
      <tr key=${variant.sku_id}>
        <td>${nameOf(variant) || product.title}</td>
        <td class="end tight strong">${variant.price ? html`<${Money} of=${variant.price} />` : '–'}</td>
        <td class="end tight dim">${now?.price ? html`<${Money} of=${now.price} />` : '–'}</td>
      </tr>
    `;
  };
  return html`
    <${Page}
      width="narrow"
      back=${['/products', t('Products')]}
      title=${product?.title ?? title ?? t('Product')}
      badge=${product && html`<${Badge} of=${product.status} />`}
      call=${{ path: `/products/${id}`, query: { as_of } }}
      actions=${html`<${AsOf} />`}>
      <${PastBanner} detail=${t('These are the regular prices, without sales, discounts and price lists.')} />
      ${product ? html`
        <${Card} title=${t('Prices')} flush>
          <table class="table" data-plain>
            <thead>
              <tr>
                <th scope="col">${t('Variant')}</th>
                <th scope="col" class="end tight">
                  ${t('Price then')}
                </th>
                <th scope="col" class="end tight">
                  ${t('Price now')}
                </th>
              </tr>
            </thead>
            <tbody>${product.variants.map(row)}</tbody>
          </table>
        <//>
      ` : html`
        <${UnloadedPast} error=${error} />
      `}
    <//>
  `;
}
