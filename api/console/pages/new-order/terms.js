// What staff agree with the buyer of a new order: own prices, a discount and a shipping fee.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { Minor, Percent } from '../../components/inputs.js';
import { Card } from '../../components/page.js';

const isGiven = (/** @type {unknown} */ value) => value !== undefined && value !== null;

/** Returns the fields of `POST /orders/manual` that change prices. @param {any} values those of the form */
export function termsOf({
  items,
  prices = {},
  discount,
  off,
  shipping_fee_minor: fee,
  shipping_method_id,
  automatic_promotions,
}) {
  const unit_prices = [...new Set(/** @type {{ sku_id: string }[]} */ (items).map(one => one.sku_id))]
    .map(sku_id => ({ sku_id, price_minor: prices[sku_id] }))
    .filter(one => isGiven(one.price_minor));
  return {
    ...(unit_prices.length > 0 && { unit_prices, automatic_promotions }),
    // The quote needs a reason before one is typed.
    ...(!!discount?.[off] && { discount: { [off]: discount[off], reason: discount.reason?.trim() || t('Discount') } }),
    ...(shipping_method_id && isGiven(fee) && { shipping_fee_minor: fee }),
  };
}

/** @param {{ field: import('../../components/form.js').Binder, values: any, currency?: string, isDeducted?: boolean }} props */
export const Terms = ({ field, values, currency, isDeducted }) => html`
  <${Card} title=${t('Discount and shipping fee')}>
    <div class="stack">
      <div class="grid-2">
        <${Select}
          ...${field('off', t('Discount'))}
          options=${[
            ['', t('No discount')],
            ['off_bps', t('Percentage off')],
            ['off_minor', t('Amount off')],
          ]}
        />
        ${values.off === 'off_bps' && html`<${Percent} ...${field('discount/off_bps', t('Percentage off'))} />`}
        ${values.off === 'off_minor' && html`<${Minor} currency=${currency} ...${field('discount/off_minor', t('Amount off'))} />`}
        ${values.off && html`<${Text} ...${field('discount/reason', t('Reason for the discount'))} help=${t('The buyer sees it.')} />`}
        ${values.shipping_method_id && html`
          <${Minor}
            currency=${currency}
            ...${field('shipping_fee_minor', t('Own shipping fee'))}
            help=${t('Leave it empty for the fee of the shipping method.')}
          />
        `}
      </div>
      ${isDeducted && html`<p class="small dim">${t('Enter prices and the fee with your tax. It is taken out for this buyer.')}</p>`}
      ${termsOf(values).unit_prices && html`
        <${Check} ...${field('automatic_promotions', t('Apply automatic discounts to own prices, too'))} />
      `}
    </div>
  <//>
`;
