// The summary beside cart and checkout: totals, offers within reach, coupons, and obstacles.

import { Icon } from '../../browser/components/basic.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { customer } from './api.js';
import { announced } from './announced.js';
import { Totals } from './bill.js';
import { cart, changeCart, couponRejection } from './cart.js';
import { Failure, Notice, link, useAction } from './page.js';
import { couponReason, missedOffer } from './reasons.js';
import { shopRules } from './shop-rules.js';

/** Reasons that other items, an address or a shipping method can remove. Such a coupon stays in the cart. */
const WITHIN_REACH = ['MIN_SPEND', 'MIN_QUANTITY', 'NO_MATCHING_ITEM', 'NO_EFFECT', 'GIFT_NOT_DELIVERABLE', 'CONDITION'];

/** Returns the warnings of the cart and of its quote. @returns {any[]} */
export const warnings = () =>
  [...cart.value.warnings, ...(cart.value.quote?.warnings ?? [])]
    .map(one => ({ ...one.details, ...one }))
    // The checkout marks the fields of the order itself.
    .filter(one => one.code !== 'FIELD_INVALID' || one.sku_id);

/** A checkout rule disables no button, because the buyer may still meet it in the form. @param {{ code: string }} [obstacle] */
export const isFinal = obstacle => !!obstacle && obstacle.code !== 'CHECKOUT_RULE';

/** Whether the items cannot be ordered to any address. @param {{ code: string, reason?: string }} warning */
export const isObstacle = ({ code, reason }) =>
  reason === 'SHIPPING_PAUSED' || !['PRICE_CHANGED', 'LOW_STOCK', 'NOT_DELIVERABLE'].includes(code);

/** Whether a promotion or a coupon does not apply for this reason. @param {string} reason @returns {boolean} */
export const isRejected = reason => cart.value.quote?.rejected.some((/** @type {any} */ one) => one.reason === reason) ?? false;

/** @param {{ cards?: { accept: (code: string) => Promise<unknown>, count: number } }} props Only the checkout takes gift cards. */
export function Summary({ cards }) {
  const { quote, needs_shipping } = cart.value;
  if (!quote) return null;
  const { destination: to } = cart.value;
  const missesOffer = shopRules.rewards_sign_in && isRejected('CONDITION');
  const isEstimate = !!quote.taxes && (!to || (to.country === 'US' && !to.postal_code) || (to.country === 'CA' && !to.region));
  return html`
    <div class="summary">
      <${Totals} bill=${announced(quote)} needsShipping=${needs_shipping} isEstimate=${isEstimate} />
      ${quote.rejected
        .map((/** @type {any} */ one) => missedOffer(one, quote))
        .map((/** @type {string} */ text) => text && html`<p class="warn">${text}</p>`)}
      ${isRejected('CUSTOMER_LIMIT') && html`
        <p class="small dim line">
          ${t('Unpaid orders count towards the limit. If you have one, pay or cancel it.')}
          ${customer.value && html`<a href=${`${link('/account')}#orders`}>${t('Orders')}</a>`}
        </p>
      `}
      ${!customer.value && (missesOffer || shopRules.needs_history) && html`
        <p class="small dim line" data-wrap>
          ${missesOffer
            ? t('Some offers, such as those for a first order, need an account.')
            : t('With an account, you may have more ways to order and pay.')}
          <a href=${link('/account', { next: 'checkout' })}>${t('Sign in')}</a>
        </p>
      `}
      <${Coupons} key=${cards?.count} acceptCard=${cards?.accept} />
    </div>
  `;
}

/** The automatic promotion to which the cart is closest. @param {{ quote: any }} props */
export function Nudge({ quote }) {
  /** @type {Record<string, any[]>} */
  const { rejected } = quote;
  const [next] = rejected
    .filter(one => !one.coupon_code && one.needed > one.have && one.reason.startsWith('MIN_'))
    .sort((a, b) => b.have / b.needed - a.have / a.needed);
  if (!next) return null;
  const { needed, have } = next;
  const name = quote.promotion_names[next.code];
  return html`
    <div class="nudge">
      ${next.reason === 'MIN_SPEND'
        ? t('Spend {amount} more for “{name}”', { name, amount: money({ amount: needed - have, currency: quote.currency }) })
        : t('Add {n} more for “{name}”', { name, n: needed - have })}
      <span class="meter" data-tone="good">
        <i style=${{ width: `${(100 * have) / needed}%` }}></i>
      </span>
    </div>
  `;
}

/** @param {{ acceptCard?: (code: string) => Promise<unknown> }} props */
function Coupons({ acceptCard }) {
  const [text, setText] = useState('');
  const [refusal, setRefusal] = useState('');
  const { isBusy, problem, on } = useAction();
  const without = (/** @type {string} */ code) => cart.value.coupon_codes.filter((/** @type {string} */ one) => one !== code);
  const remove = (/** @type {string} */ code) => changeCart({ coupon_codes: without(code) });
  const apply = async () => {
    const code = text
      .normalize('NFKC')
      .replace(/\p{DI}/gu, '')
      .trim()
      .toUpperCase();
    setRefusal('');
    if (!code) return;
    if (await acceptCard?.(code)) return setText('');

    const others = without(code);
    await changeCart({ coupon_codes: [...others, code] });
    // After a password reset, the cart has a mask in place of the code.
    const shown = cart.value.coupon_codes.find((/** @type {string} */ one) => !others.includes(one)) ?? code;
    const rejection = couponRejection(shown);
    if (!rejection || WITHIN_REACH.includes(rejection.reason)) return setText('');
    await remove(shown);

    const reason = couponReason(rejection, cart.value.quote);
    const mayBeCard = rejection.reason === 'UNKNOWN' && cart.value.payable_by_gift_cards?.amount > 0;
    const advice = t('If it is a gift card, enter it at the checkout under “{label}”.', { label: t('Use a gift card') });
    setRefusal(mayBeCard ? `${reason} ${advice}` : reason);
  };
  return html`
    <form class="coupon" onSubmit=${on(apply)}>
      <input
        class="input"
        aria-label=${t('Coupon code')}
        placeholder=${t('Coupon code')}
        maxlength="60"
        autocomplete="off"
        autocapitalize="characters"
        value=${text}
        onInput=${(/** @type {any} */ event) => setText(event.target.value)}
      />
      <button class="btn" aria-busy=${isBusy}>
        ${t('Apply')}
      </button>
    </form>
    ${refusal && html`<${Notice} tone="bad" text=${refusal} />`}
    <${Failure} of=${problem} />
    ${cart.value.coupon_codes.map((/** @type {string} */ code) => {
      const rejection = couponRejection(code);
      return html`
        <div key=${code} role="status" class=${rejection ? 'warn' : 'good'}>
          <div class="line">
            <${Icon} name=${rejection ? 'circle-alert' : 'check'} size="s" />
            <span class="strong">${code}</span>
            <button
              type="button"
              class="btn push"
              data-kind="quiet"
              data-size="s"
              aria-label=${t('Remove {name}', { name: code })}
              onClick=${on(() => remove(code))}>
              ${t('Remove')}
            </button>
          </div>
          ${rejection && couponReason(rejection, cart.value.quote)}
        </div>
      `;
    })}
  `;
}
