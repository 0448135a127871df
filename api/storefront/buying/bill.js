// Lines and totals of a quote or an order. Every discount is shown under the name of its promotion.

import { Thumb } from '../../console/components/basic.js';
import { deadline, money, number } from '../../console/lib/format.js';
import { t } from '../../console/lib/i18n.js';
import { html } from '../../console/lib/ui.js';
import { useLineNames } from './line-name.js';

/** @param {import('../../console/types').Money} amount */
export const feeText = amount => (amount.amount ? money(amount) : t('Free'));

/** @param {{ bill: any, faultOf?: (line: any) => unknown }} props */
export function Items({ bill, faultOf }) {
  const named = useLineNames(bill.lines);
  return html`
    <ul class="little">
      ${bill.lines.map((/** @type {any} */ line) => html`
        <li>
          <${Thumb} of=${line.picture} name=${line.name} />
          <span class="two-lines">
            <b dir="auto" title=${line.name}>
              ${named(line).title}
            </b>
            ${named(line).options}
            <small class="faint">${`${line.quantity} × ${line.gift ? t('Gift') : money(line.unit_price)}`}</small>
            ${faultOf?.(line)}
            ${line.removed_quantity && html`<small class="strong warn">${t('{n} removed', { n: line.removed_quantity })}</small>`}
            ${line.refunded_quantity && html`<small class="strong warn">${t('{n} refunded', { n: line.refunded_quantity })}</small>`}
          </span>
          <span class="end nowrap">${money(line.total)}</span>
        </li>
      `)}
    </ul>
  `;
}

/** @param {string} label @param {string} value @param {string} [look] */
const row = (label, value, look) => html`
  <dt class=${look}>${label}</dt>
  <dd class=${look}>${value}</dd>
`;

/** Names the rate if the bill has only one. @param {any} bill */
function includedTaxLabel({ lines, shipping }) {
  const charged = [...lines.filter((/** @type {any} */ line) => !line.gift), ...(shipping?.fee.amount ? [shipping] : [])];
  const [ppm, ...others] = new Set(charged.map(one => one.tax_rate_ppm));
  if (!ppm || others.length) return t('Included tax');
  return t('Included tax ({rate})', { rate: number(ppm / 1e6, { style: 'percent', maximumFractionDigits: 4 }) });
}

/** An order to which no rule applies has only `items` and `grand_total`. @param {{ bill: any, needsShipping?: boolean }} props */
export function Totals({ bill, needsShipping }) {
  const { totals, shipping } = bill;
  /** @type {Record<string, any[]>} */
  const { lines, promotions = [], payments = [] } = bill;
  const minor = (/** @type {number} */ amount) => money({ ...totals.grand_total, amount });
  const discount = promotions.reduce((sum, one) => sum + one.amount.amount, 0);
  const belowList = lines.reduce(
    (sum, line) => sum + ((line.list_price ?? line.unit_price).amount - line.unit_price.amount) * line.quantity,
    0,
  );
  const hasTax = totals.tax?.amount > 0;
  const [deposit, balance] = payments;
  return html`
    <dl class="sum" aria-live="polite">
      ${belowList > 0 && [
        row(t('Regular price'), minor(totals.items.amount + belowList)),
        row(t('Price reduction'), minor(-belowList), 'good'),
      ]}
      ${row(t('Subtotal'), money(totals.items))}
      ${promotions
        .filter(one => one.amount.amount)
        .map(one => row(bill.promotion_names[one.code], minor(-one.amount.amount), 'good'))}
      ${shipping ? row(t('Delivery'), feeText(shipping.fee)) : needsShipping && row(t('Delivery'), t('Depends on your address'))}
      ${hasTax && !bill.prices_include_tax && row(t('Tax'), money(totals.tax))}
      ${row(t('Total'), money(totals.grand_total), 'total')}
      ${hasTax && bill.prices_include_tax && row(includedTaxLabel(bill), money(totals.tax), 'small faint')}
      ${discount + belowList > 0 && row(t('You save'), minor(discount + belowList), 'good strong')}
      ${bill.reduced && [
        row(t('No longer charged'), minor(-bill.reduced.amount), 'good'),
        row(t('New total'), minor(totals.grand_total.amount - bill.reduced.amount), 'total'),
      ]}
      ${deposit && row(t('Deposit'), money(deposit.amount), 'strong')}
      ${balance &&
        row(
          t('Balance, due {from} to {until}', { from: deadline(balance.from), until: deadline(balance.until) }),
          money(balance.amount),
        )}
    </dl>
  `;
}
