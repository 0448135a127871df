// Lines and totals of a quote or an order. Every discount is shown under the name of its promotion.

import { Thumb } from '../../browser/components/basic.js';
import { deadline, money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Entries, useLineNames, variantOf } from './line-name.js';
import { perUnitText } from './per-unit.js';
import { showsSavings } from './shop-rules.js';

/** @param {import('../../browser/types').Money} amount */
export const feeText = amount => (amount.amount ? money(amount) : t('Free'));

/** @param {{ min: number, max: number }} days */
export const daysText = ({ min, max }) =>
  min === max ? t('{n} working day|{n} working days', { n: max }) : t('{min}–{max} working days', { min, max });

/** @param {{ line: any, total: import('../../browser/types').Money }} props */
export function PerUnit({ line, total }) {
  const text = perUnitText(variantOf(line)?.measure, total, line.quantity);
  return text ? html`<small class="dim">${text}</small>` : null;
}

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
            <${Entries} of=${line} />
            <small class="faint">${`${line.quantity} × ${line.gift ? t('Gift') : money(line.unit_price)}`}</small>
            ${!line.gift && !bill.order_no && html`<${PerUnit} line=${line} total=${line.total} />`}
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

/** @param {number} ppm */
const rateText = ppm => number(ppm / 1e6, { style: 'percent', maximumFractionDigits: 4 });

/** Returns the label and the amount of each named tax, or of each rate if there are several. @param {any} bill */
function taxParts({ taxes = [] }) {
  /** @type {Map<string, number>} */
  const parts = new Map();
  for (const tax of taxes) {
    for (const { name = t('Tax'), rate_ppm, tax_minor } of tax.components.length ? tax.components : [tax]) {
      const label = `${name} ${rateText(rate_ppm)}`;
      if (tax_minor) parts.set(label, (parts.get(label) ?? 0) + tax_minor);
    }
  }
  return parts.size > 1 || taxes.some((/** @type {any} */ tax) => tax.components.length) ? [...parts] : [];
}

/** Returns why a bill, or a part of it, has no tax. @param {any} bill */
function taxNotes({ taxes = [], tax_deducted }) {
  /** @type {Record<string, string>} */
  const notes = {
    EXPORT: t('We charge no tax on exports. Import taxes and duties may be due on delivery.'),
    INTRA_COMMUNITY: t('Tax-free intra-community supply: your business accounts for the VAT.'),
    REVERSE_CHARGE: t('Reverse charge: your business accounts for the VAT.'),
    EXEMPT_CUSTOMER: t('Your tax exemption applies.'),
    SMALL_BUSINESS: t('As a small business, we charge no VAT.'),
  };
  const reasons = Object.keys(notes).filter(reason => taxes.some((/** @type {any} */ tax) => tax.reason === reason));
  return [...reasons.map(reason => notes[reason]), ...(tax_deducted ? [t('We have taken our tax out of the prices.')] : [])];
}

/** Names the rate if the bill has only one. @param {any} bill */
function includedTaxLabel({ lines, shipping }) {
  const charged = [...lines.filter((/** @type {any} */ line) => !line.gift), ...(shipping?.fee.amount ? [shipping] : [])];
  const [ppm, ...others] = new Set(charged.map(one => one.tax_rate_ppm));
  if (!ppm || others.length) return t('Included tax');
  return t('Included tax ({rate})', { rate: rateText(ppm) });
}

/** An order to which no rule applies has only `items` and `grand_total`. @param {{ bill: any, needsShipping?: boolean, isEstimate?: boolean }} props */
export function Totals({ bill, needsShipping, isEstimate }) {
  const { totals, shipping } = bill;
  /** @type {Record<string, any[]>} */
  const { lines, promotions = [], payments = [], receipts = [] } = bill;
  const minor = (/** @type {number} */ amount) => money({ ...totals.grand_total, amount });
  const discount = promotions.reduce((sum, one) => sum + one.amount.amount, 0);
  const belowList = lines.reduce(
    (sum, line) => sum + ((line.list_price ?? line.unit_price).amount - line.unit_price.amount) * line.quantity,
    0,
  );
  const hasTax = totals.tax?.amount > 0;
  const parts = taxParts(bill).map(([label, amount]) => row(`· ${label}`, minor(amount), 'small faint'));
  const [deposit, balance] = payments;
  return html`
    <dl class="sum" aria-live="polite">
      ${showsSavings &&
        belowList > 0 && [
          row(t('Regular price'), minor(totals.items.amount + belowList)),
          row(t('Price reduction'), minor(-belowList), 'good'),
        ]}
      ${row(t('Subtotal'), money(totals.items))}
      ${promotions
        .filter(one => one.amount.amount)
        .map(one => row(bill.promotion_names[one.code], minor(-one.amount.amount), 'good'))}
      ${shipping ? row(t('Delivery'), feeText(shipping.fee)) : needsShipping && row(t('Delivery'), t('Depends on your address'))}
      ${bill.delivery_days && row(t('Delivery time'), daysText(bill.delivery_days), 'small faint')}
      ${hasTax && !bill.prices_include_tax && [row(isEstimate ? t('Estimated tax') : t('Tax'), money(totals.tax)), parts]}
      ${row(t('Total'), money(totals.grand_total), 'total')}
      ${hasTax && bill.prices_include_tax && [row(includedTaxLabel(bill), money(totals.tax), 'small faint'), parts]}
      ${showsSavings && discount + belowList > 0 && row(t('You save'), minor(discount + belowList), 'good strong')}
      ${bill.reduced && [
        row(t('No longer charged'), minor(-bill.reduced.amount), 'good'),
        row(t('New total'), minor(totals.grand_total.amount - bill.reduced.amount), 'total'),
      ]}
      ${receipts.filter(one => one.provider === 'gift_card').map(one => row(t('Paid by gift card'), money(one.amount), 'good'))}
      ${deposit && row(t('Deposit'), money(deposit.amount), 'strong')}
      ${balance &&
        row(
          t('Balance, due {from} to {until}', { from: deadline(balance.from), until: deadline(balance.until) }),
          money(balance.amount),
        )}
    </dl>
    ${balance && bill.delivery_days && html`<p class="small dim">${t('The delivery time begins when the balance is paid.')}</p>`}
    ${taxNotes(bill).map(note => html`
      <p class="small dim">${note}</p>
    `)}
  `;
}
