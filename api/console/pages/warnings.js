// The unknown levels, tax classes, currencies and countries in the shop, and its products without a weight, each with a link to
// where it is corrected.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { warningText } from '../lib/warnings.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';

/** @typedef {import('../../browser/types').ListedWarning} Warning */

/** The name and the page of each resource. A path that ends in a slash takes the id. @returns {Record<string, [string, string]>} */
const resources = () => ({
  Customer: [t('Customer'), '/customers/'],
  FlashSale: [t('Flash sale'), '/flash-sales/'],
  Location: [t('Location'), '/settings/locations'],
  PriceList: [t('Price list'), '/price-lists/'],
  Product: [t('Product'), '/products/'],
  Promotion: [t('Promotion'), '/promotions/'],
  Settings: [t('Settings'), '/settings'],
  ShippingTemplate: [t('Shipping'), '/settings/shipping'],
  Sku: [t('SKU'), '/stock/'],
  StockSettings: [t('Location'), '/settings/locations'],
  TaxSettings: [t('Tax'), '/settings/tax'],
  TradeSettings: [t('Settings'), '/settings/trade'],
});

/** @param {Warning} warning */
function row(warning) {
  const [kind, path] = resources()[warning.code === 'NO_SHIPPING_FEES' ? 'ShippingTemplate' : warning.resource];
  return html`
    <li class="card-part pre" key=${`${warning.resource} ${warning.id} ${warning.pointer}`}>
      <a class="strong" href=${href(path.endsWith('/') ? path + warning.id : path)}>
        ${[kind, warning.name].filter(Boolean).join(' · ')}
      </a>
      <p class="small dim">${warningText(warning)}</p>
    </li>
  `;
}

export default function Warnings() {
  const { data: page, error } = useResource('/warnings');
  // Today has tasks of their own for the public address and for tax rates.
  const names = page?.data.filter(
    (/** @type {Warning} */ one) =>
      !['NO_PUBLIC_URL', 'NO_TAX_RATE', 'OLD_TAX_TABLE', 'NO_EXCHANGE_RATE', 'NO_WEIGHT'].includes(one.code),
  );
  const weights = page?.data.filter((/** @type {Warning} */ one) => one.code === 'NO_WEIGHT') ?? [];
  const hasOnlyWeights = weights.length > 0 && !names.length;
  const more = page?.has_more && html`<p class="card-part small dim">${t('and more')}</p>`;
  return html`
    <${Page}
      width="narrow"
      back=${['/', t('Today')]}
      title=${hasOnlyWeights ? t('Products without a weight') : t('Names to check')}
      note=${!hasOnlyWeights && t('These were saved, but the shop doesn’t know them. Most are typing mistakes.')}
      call=${{ path: '/warnings' }}>
      ${page ? (
        !hasOnlyWeights && html`
          <${Card} flush label=${t('Names to check')}>
            ${names.length ? html`<ul>${names.map(row)}</ul>` : html`<${Empty} icon="circle-check" title=${t('No unknown names')} />`}
            ${!weights.length && more}
          <//>
        `
      ) : html`
        <${UnloadedCard} error=${error} />
      `}
      ${weights.length > 0 && html`
        <${Card} flush label=${t('Products without a weight')}>
          <ul>${weights.map(row)}</ul>
          ${more}
        <//>
      `}
    <//>
  `;
}
