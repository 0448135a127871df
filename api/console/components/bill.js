// How the price of a quote or an order comes about. All amounts are the server's.

import { calculate } from '../lib/api.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Icon, Money } from '../../browser/components/basic.js';

/** @typedef {import('../../browser/types').Quote} Quote */

/** Time without typing after which a price is requested, in ms. */
const PAUSE_MS = 150;

/**
 * Prices a cart whenever it changes, and again for each new `attempt`. The previous result stays while `busy`.
 * @param {string} path @param {object | false} body @param {unknown} [attempt]
 */
export function useQuote(path, body, attempt) {
  const key = JSON.stringify(body);
  const [result, setResult] = useState(/** @type {{ key?: string, quote?: Quote, error?: any }} */ ({}));
  useEffect(() => {
    if (!body) return setResult({});
    const stop = new AbortController();
    const show = (/** @type {object} */ outcome) => stop.signal.aborted || setResult({ key, ...outcome });
    const timer = setTimeout(
      () =>
        calculate(path, body, stop.signal).then(
          reply => show({ quote: reply.body }),
          error => show({ error }),
        ),
      PAUSE_MS,
    );
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [key, attempt]);
  return { ...result, busy: !!body && result.key !== key };
}

/** Says why a promotion or coupon does not apply. @param {Quote['rejected'][number]} rejected @param {string} currency */
function whyNot({ reason, needed = 0, have = 0, by }, currency) {
  const inMoney = (/** @type {number} */ amount) => money({ amount, currency });
  return {
    NOT_STARTED: t('Has not started yet'),
    ENDED: t('Ended'),
    INACTIVE: t('Paused'),
    WRONG_CURRENCY: t('Is for another currency'),
    WRONG_CUSTOMER: t('Is for other buyers'),
    CONDITION: t('Its condition is not met'),
    WRONG_REGION: t('Shipping is never free to this region'),
    NO_MATCHING_ITEM: t('Applies to none of these products'),
    EXCLUSIVE: t('Can’t be combined with {by}', { by }),
    STACK_GROUP: t('Is in the same group as {by}', { by }),
    MIN_QUANTITY: t('Needs {needed} units; the cart has {have}', { needed, have }),
    MIN_SPEND: t('Needs {needed}; the cart has {have}', { needed: inMoney(needed), have: inMoney(have) }),
    NO_EFFECT: t('Would save nothing'),
    DISCOUNT_CAP: t('The shop’s maximum discount is reached'),
    USES_EXHAUSTED: t('Used up'),
    CUSTOMER_LIMIT: t('Exceeds the limit per customer'),
    BUDGET_EXHAUSTED: t('The remaining budget is too small'),
    GIFT_OUT_OF_STOCK: t('The gift is out of stock'),
    GIFT_NOT_DELIVERABLE: t('No shipping method delivers the gift there'),
    QUEUE_REQUIRED: t('Only for buyers who have queued'),
    UNKNOWN: t('This buyer has no such coupon'),
    COUPON_LOCKED: t('In an unpaid order'),
    COUPON_REDEEMED: t('Redeemed'),
    COUPON_REVOKED: t('Revoked'),
    COUPON_LIMIT: t('The order has as many coupons as the shop allows'),
    COUPON_REPEATED: t('Another code for the same promotion is used'),
  }[reason];
}

/** The code of the prices and of the discount that staff have agreed for one order. */
const OWN = 'manual';

/** The codes of the price lists in which the shop keeps the sale prices of variants. */
const SALES = /^(PRODUCT|IMPORT)-SALE-/;

/** @param {string} code */
export const priceListName = code =>
  code === OWN ? t('Own price') : SALES.test(code) ? t('Sale price') : t('Price list {code}', { code });

/** @param {import('../../browser/types').Money} of */
export const negative = of => ({ ...of, amount: -of.amount || 0 });

/** @param {{ of: Pick<Quote, 'lines'> & Partial<Quote> }} props */
export const Applied = ({ of: { promotions = [], promotion_names: names = {}, lines } }) =>
  promotions.map(one => {
    const gifts = lines.filter(line => one.gift_line_ids?.includes(line.line_id)).map(line => `${line.quantity} × ${line.name}`);
    // The buyer has entered only the beginning of a coupon that was claimed with a public code.
    const code = one.coupon_code?.slice(0, -9) === one.code ? one.code : (one.coupon_code ?? one.code);
    const notes = [code === OWN ? t('Given by staff') : code, ...gifts, one.capped && t('reduced to the maximum discount')];
    return html`
      <div class="rule" data-on key=${one.code}>
        <${Icon} name="check" size="s" />
        <span>
          <b class="strong">${names[one.code]}</b>
          <small>${notes.filter(Boolean).join(' · ')}</small>
        </span>
        <${Money} of=${negative(one.amount)} />
      </div>
    `;
  });

/** @param {{ of: Pick<Quote, 'totals'> & Partial<Quote> & { reduced?: import('../../browser/types').Money }, label: string }} props */
export function Totals({ of: { totals, shipping, payments = [], prices_include_tax: isIncluded, reduced }, label }) {
  /** @param {string} name @param {import('../../browser/types').Money} amount @param {string} [look] */
  const row = (name, amount, look) => html`
    <dt class=${look}>${name}</dt>
    <dd class=${look}>
      <${Money} of=${amount} />
    </dd>
  `;
  return html`
    <dl class="sum small">
      ${totals.discount && row(t('Subtotal'), totals.items)}
      ${totals.discount?.amount > 0 && row(t('Discount'), negative(totals.discount))}
      ${shipping && html`
        <dt>${t('Shipping')}</dt>
        <dd>${totals.shipping.amount ? money(totals.shipping) : t('Free')}</dd>
      `}
      ${totals.tax?.amount > 0 && !isIncluded && row(t('Tax'), totals.tax)}
      ${row(label, totals.grand_total, 'total')}
      ${totals.tax?.amount > 0 && isIncluded && row(t('Tax included'), totals.tax, 'faint')}
      ${reduced && [
        row(t('No longer charged'), negative(reduced)),
        row(t('New total'), { ...reduced, amount: totals.grand_total.amount - reduced.amount }, 'total'),
      ]}
      ${payments.map(({ amount, from }) => row(from ? t('Balance, from {time}', { time: time(from) }) : t('Deposit'), amount))}
    </dl>
  `;
}

/**
 * A quote with its reasons. Rejected promotions are folded away, except coupons and the one with the code `focus`.
 * @param {{ of: Quote, focus?: string }} props
 */
export function Explanation({ of, focus }) {
  /** @param {boolean} isMain */
  const rejected = isMain =>
    of.rejected
      .filter(one => (!!one.coupon_code || one.code === focus) === isMain)
      .map(one => html`
        <div class="rule">
          <${Icon} name="x" size="s" />
          <span>
            <b>${of.promotion_names[one.code ?? ''] ?? one.coupon_code ?? one.code}</b>
            <small class=${isMain ? 'warn' : ''}>${whyNot(one, of.currency)}</small>
          </span>
        </div>
      `);
  const others = rejected(false);
  return html`
    ${of.lines
      .filter(line => line.price_list && !line.gift)
      .map(line => html`
        <div class="rule" data-on key=${line.line_id}>
          <${Icon} name="tag" size="s" />
          <span>
            <b class="strong">${priceListName(line.price_list ?? '')}</b>
            <small>${line.name}</small>
          </span>
          <span>${t('{amount} each', { amount: money(line.unit_price) })}</span>
        </div>
      `)}
    <${Applied} of=${of} />
    ${rejected(true)}
    ${others.length > 0 && html`
      <details class="more">
        <summary>${t('{n} other offer doesn’t apply|{n} other offers don’t apply', { n: others.length })}</summary>
        <div class="stack" data-gap="s">
          ${others}
        </div>
      </details>
    `}
    <${Totals} of=${of} label=${t('Buyer pays')} />
  `;
}
