// The sources of a country's file, and what it leaves to the merchant.

import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';

/** A file can also have sentences of its own. */
const omissions = () =>
  new Map([
    ['TAX_RETURNS', t('Registering for tax, and filing returns')],
    ['CUSTOMS', t('Customs, proof of export, and the taxes of other countries on imports')],
    ['FOREIGN_WAREHOUSES', t('Goods that you ship from another country')],
    [
      'REDUCED_RATES_ABROAD',
      t(
        'Reduced rates of other member states, except the usual ones in the classes books, ebook and food. Check them for your goods',
      ),
    ],
    ['LOCAL_RATES', t('Most special rates of islands, exclaves and border regions')],
    ['INVOICE_PLATFORMS', t('Invoices that must pass through a national platform')],
    ['FOREIGN_CONSUMER_LAW', t('The consumer law of the countries that you sell to')],
    ['NATIONAL_ADDITIONS', t('National rules that go beyond those of the EU')],
    ['PRODUCT_RULES', t('Rules for packaging, and for goods such as food, alcohol or electronics')],
    ['DURABILITY_LABEL', t('The label for a manufacturer’s guarantee of durability')],
    ['NORTHERN_IRELAND', t('The rules for sellers in Northern Ireland')],
    ['REFERENCE_PRICES', t('The rules for crossed-out prices')],
    ['MEMBER_PRIOR_PRICES', t('Prices with coupons or for members, which can also lower the price that you may cross out')],
    ['US_LOCAL_TAX', t('Taxes of counties and cities, until you import their rates')],
    ['REGISTRATION_THRESHOLDS', t('When you must register in another state or province')],
    ['ORIGIN_SOURCING', t('States that tax by the seller’s address')],
    ['ITEM_EXEMPTIONS', t('Tax holidays, and regional exemptions such as those for clothing or downloads')],
    ['CONSUMER_LAW', t('Consumer law: the file only has tax')],
    ['DEFAULT_RETURN_RIGHT', t('The right of return that buyers have if you state no terms for returns')],
    ['TEMPORARY_RATES', t('Temporary rates, such as a lower one for food')],
    ['SMALL_TAXPAYER_RATES', t('The rates of small-scale taxpayers')],
    ['RETURN_COLLECTION', t('Collecting returned goods at your own cost')],
  ]);

/** @param {Pick<import('../../../browser/types').AppliedCountry, 'sources' | 'omits'> & { open?: boolean }} props */
export const CountryNotes = ({ sources, omits, open }) => html`
  <details class="more small" open=${open}>
    <summary class="strong">${t('What is not covered')}</summary>
    <ul class="stack" data-gap="s">
      ${omits.map(code => html`
        <li>${omissions().get(code) ?? code}</li>
      `)}
      <li class="dim">${t('This list is not complete, and no legal or tax advice.')}</li>
    </ul>
  </details>
  <details class="more small">
    <summary class="strong">${t('Sources of the rules')}</summary>
    <ul class="stack" data-gap="s">
      ${sources.map(({ source, as_of, unchecked }) => html`
        <li>
          ${source}
          <p class="dim">
            ${time(`${as_of}-01`, { year: 'numeric', month: 'long', timeZone: 'UTC' })}
            ${unchecked && ` · ${t('Not compared with this source')}`}
          </p>
        </li>
      `)}
    </ul>
  </details>
`;
