// The parts of the checkout settings that limit what customers and guests can order.

import { currencies, home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { countries, placeName } from '../../../browser/lib/regions.js';
import { html } from '../../../browser/lib/ui.js';
import { Select } from '../../../browser/components/fields.js';
import { Chips, Group, Minor } from '../../components/inputs.js';
import { FieldCard } from './frame.js';

/** @typedef {import('./frame.js').Editor} Editor */

/** A list whose choice is added to another list. @param {{ label: string, options: string[][], onAdd: (code: string) => void }} props */
const Adder = ({ label, options, onAdd }) => html`
  <${Select} unseen key=${options.length} label=${label} value="" options=${[['', label], ...options]} onInput=${onAdd} />
`;

/** Its value is a list of countries. @param {import('../../components/form.js').Bound & { help?: any }} props */
export function CountriesField({ label, value, onInput, fault, help }) {
  /** @type {string[]} */
  const chosen = value ?? [];
  return html`
    <${Group} ...${{ label, fault, help }}>
      ${chosen.length > 0 && html`
        <div class="line" data-wrap>
          <${Chips} value=${chosen} onInput=${onInput} name=${placeName} />
        </div>
      `}
      <${Adder}
        label=${t('Add a country')}
        options=${countries().filter(([code]) => !chosen.includes(code))}
        onAdd=${(/** @type {string} */ code) => onInput([...chosen, code])}
      />
    <//>
  `;
}

/** @param {Editor} editor */
export const Countries = ({ values, field }) => html`
  <${CountriesField}
    ...${field('countries', t('Countries you sell to'))}
    help=${!values.countries?.length && t('None chosen: buyers can order to every country.')}
  />
`;

/** The limits of cash on delivery in other currencies. An empty field removes its currency. @param {Editor} editor */
export function CashCurrencies({ values, field, input, set }) {
  const listed = Object.keys(values.cash_on_delivery_max ?? {});
  return html`
    ${listed.map(currency => html`
      <${Minor}
        key=${currency}
        currency=${currency}
        ...${field(`cash_on_delivery_max/${currency}`, t('Largest order in {currency}', { currency }))}
      />
    `)}
    <${Adder}
      label=${t('Add a limit in another currency')}
      options=${currencies(home.value).filter(([code]) => code !== home.value && !listed.includes(code))}
      onAdd=${(/** @type {string} */ code) => set({ cash_on_delivery_max: { ...values.cash_on_delivery_max, [code]: null } })}
    />
    ${input('cash_on_delivery_listed_only', t('Refuse currencies without a limit'), {
      help: t('Otherwise the same number applies to them, whatever it is worth.'),
    })}
    ${input('early_cash_needs_amount', t('Cash before the last parcel needs its amount'))}
  `;
}

/** @param {Editor} editor */
export const BuyerLimits = ({ input }) => html`
  <${FieldCard} title=${t('Limits for buyers')} note=${t('not for staff and programs')}>
    ${input('line_quantity_max', t('Units of one item per order'), { placeholder: t('No limit') })}
    ${input('coupons_per_order_max', t('Coupons per order'), {
      placeholder: t('No limit'),
      help: t('Coupons for free shipping do not count.'),
    })}
    <details class="more">
      <summary>${t('Protection against abuse')}</summary>
      <div class="stack">
        ${input('unpaid_share_max_bps', t('Stock that unpaid orders may hold'), {
          placeholder: t('No limit'),
          help: t(
            'Per item; 5 units are always allowed. Beyond that, buyers must pay at once instead of by transfer or on delivery.',
          ),
        })}
        ${input('unpaid_allowance_units', t('Units that can always be bought without online payment'), {
          placeholder: '5',
          help: t('Per item and network, if you have no online payment. One unpaid order can hold a stock of this size.'),
        })}
        ${input('unpaid_orders_per_network_max', t('Unpaid orders of guests per network address'), {
          help: t('If empty: 10 for each e-mail address. Customers who sign in can always have 10.'),
        })}
        ${input('abandoned_holds_max', t('Times a day that one network may hold an item’s stock and not pay'), {
          placeholder: t('No limit'),
          help: t('Then it can’t order that item until the next day. Transfers and cash on delivery count for up to 30 days.'),
        })}
        ${input('free_skus_blocked', t('Items priced at 0 are only given as gifts'), {
          help: t('Has no effect while free orders are allowed under Pricing.'),
        })}
        ${input('paused_shipping_blocked', t('No orders while all shipping is paused'))}
        ${input('reviewers_limited', t('Reviews only after payment or delivery, one for each mailbox'))}
        ${input('unproven_profiles_removed', t('Password resets remove unconfirmed details'), {
          help: t(
            'Unless the buyer recognises them. A stranger may have saved a delivery address. The storefront always asks; this is for other front ends.',
          ),
        })}
      </div>
    </details>
  <//>
`;
