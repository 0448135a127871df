// Rejections and warnings of the API in the words of a buyer.

import { clock, deadline, money } from '../../browser/lib/format.js';
import { colon, lang, language, t } from '../../browser/lib/i18n.js';
import { customer } from './api.js';

/** Explains a failed request. @param {import('./api.js').Problem} problem */
export function explain({ code, status, details, message, isTemporary }) {
  switch (code) {
    case 'PRICE_CHANGED':
      if (!details.grand_total) return t('Delivery or tax would cost a different amount there. Please contact the shop.');
      return t('The total has changed from {before} to {now}. Nothing was charged. Please check it and confirm again.', {
        before: money(details.expected_total),
        now: money(details.grand_total),
      });
    case 'RATES_UNAVAILABLE':
      return t('We can’t work out shipping or tax. Please check your address, or try again in a minute.');
    case 'QUOTE_STALE':
      return t('Your cart was changed in another window. Please check it and try again.');
    case 'COUPON_INVALID':
      return details.invalid_coupons?.map((/** @type {any} */ one) => `${one.code}: ${couponReason(one)}`).join(' ') ?? message;
    case 'COUPON_EXHAUSTED':
      return couponReason(details);
    case 'INVENTORY_SHORTAGE':
      return t('Some items have just sold out. Please change your cart.');
    case 'INSUFFICIENT_BALANCE':
      return t('There is not enough money in your wallet.');
    case 'PAYMENT_METHOD_UNAVAILABLE':
      if (details.provider === 'gift_card') return cardObstacle(details.reason);
      return `${methodReason(details) ?? t('This payment method is not available.')} ${
        details.payment_methods?.length === 0 ? t('Please contact the shop.') : t('Please choose another payment method.')
      }`;
    case 'CONSENT_REQUIRED':
      return t('Our terms have changed. Please load this page again and read them.');
    case 'QUEUE_REQUIRED':
      return t('This flash sale has a queue. Sign in to take your place in it.');
    case 'DUPLICATE_EXTERNAL_ID':
      return t('There is already an account with this e-mail address. Please sign in, or reset your password.');
    case 'MAIL_UNAVAILABLE':
      return t('This shop can’t send e-mail at the moment. Please contact the shop.');
    case 'LINK_EXPIRED':
      return t('This link has expired or was already used.');
    case 'SIGN_IN_UNAVAILABLE':
      return t('This is not possible online at the moment. Please contact the shop.');
    case 'SIGN_IN_CODE_INVALID':
      return details.reason
        ? t('WeChat could not confirm who you are. Please try again.')
        : t('This code is wrong or has expired. Check it, or request a new one.');
    case 'VALIDATION_FAILED':
      return t('Please check what you have entered.');
    case 'REFUND_WINDOW_CLOSED':
      return t('The return period has ended. Please contact the shop.');
    case 'QUANTITY_EXCEEDED':
    case 'AFTERSALE_OPEN':
      return t('Some of these items are already refunded or in another request.');
    case 'NOT_RETURNABLE':
      if (details.spent) return t('A gift card from this order has been used. Please contact the shop.');
      return t('These items can’t be returned on their own. Please contact the shop.');
    case 'AGENT_STOCK_SHORTAGE':
      return t('Your own stock has too few of these items.');
    case 'REFUND_EXCEEDS_CAPTURED':
      return t('This is more than you paid for these items.');
    case 'DISK_GUARD':
      return t('The shop can’t take new orders or changes right now. Your cart is kept: please try again later.');
    case 'MAINTENANCE': {
      const headline =
        Date.parse(details.ends_at) > clock()
          ? t('Maintenance: no new orders until about {end}.', { end: deadline(details.ends_at) })
          : t('Maintenance is taking longer than expected: no new orders yet.');
      return `${headline} ${details.translations[lang.value] ?? details.reason}`;
    }
    case 'OVERLOADED':
      return t('The shop is very busy. Please try again in a moment: nothing will be ordered or paid twice.');
    case 'UPGRADING':
      return t('The shop is being updated. Please try again later.');
  }
  if (details.unpaid_orders && !customer.value)
    return t('There are too many unpaid orders from your network. Please pay or cancel one of yours, or sign in to order.');
  if (details.unpaid_orders) return t('You have too many unpaid orders. Please pay or cancel one first.');
  if (details.reason === 'OPEN_ORDER')
    return t('Order {no} is still open. Please cancel it or confirm its receipt first.', { no: details.order_no });
  if (code === 'IN_USE' && details.order_no)
    return t('A return, refund or payment of order {no} is still open. Please try again when it is finished.', {
      no: details.order_no,
    });
  if (details.reason === 'WALLET_BALANCE')
    return t('Your wallet still has money. Please spend it, or ask the shop to pay it out.');
  if (details.reason === 'AGENT') return t('Please ask the shop to settle and close your agent account first.');
  if (details.reason === 'SIGN_IN_AGAIN') return t('For your security, please sign out, sign in again, and then repeat this.');
  if (status === 403 || details.reason === 'SHOP_CLOSED')
    return t('This is not possible online at the moment. Please contact the shop.');
  if (status === 401) return t('Your session has ended. Please sign in again.');
  if (status === 429) return t('Too many attempts. Please wait a minute.');
  if (isTemporary) return t('We can’t reach the shop. Please try again: nothing will be ordered or paid twice.');
  const isReadable = !code || language().areas?.includes('errors');
  const other = isReadable ? message : t('This is not possible online at the moment. Please contact the shop.');
  return warningText({ ...details, code, detail: other });
}

/** Explains why a payment method is not accepted for an order, if its reason is known. @param {any} obstacle @param {any[]} lines */
export function methodReason({ reason, max, minimum, sku_id, quantity_max, message, translations }, lines = []) {
  const name = lines.find(line => line.sku_id === sku_id)?.name;
  switch (reason) {
    case 'CHECKOUT_RULE':
      return translations?.[lang.value] ?? message;
    case 'TOTAL_ABOVE':
      return t('Only for orders up to {amount}.', { amount: money(max) });
    case 'BELOW_MINIMUM':
      return t('Only for payments of {amount} or more.', { amount: money(minimum) });
    case 'UNPAID_STOCK':
      if (name && quantity_max)
        return t('We can hold at most {limit} × “{name}” without payment.', { limit: quantity_max, name });
      return t('We can’t hold this many units without payment. It may work with fewer.');
    case 'CURRENCY':
      return t('Not available in this currency.');
    case 'PRESALE':
      return t('Not available for presales.');
    case 'FLASH_SALE':
      return t('Not available in a flash sale.');
  }
}

/** @param {string} reason */
export const cardObstacle = reason =>
  ({
    EMPTY: t('This gift card has no balance left.'),
    EXPIRED: t('This gift card has expired.'),
    CURRENCY: t('This gift card is in another currency.'),
    BUYS_GIFT_CARDS: t('A gift card can’t pay for other gift cards.'),
    TEST: t('This gift card comes from a test order.'),
  })[reason] ?? t('This gift card can’t be used at the moment. Please contact the shop.');

/** Explains why an attempt to pay has failed. @param {import('../../browser/types').PaymentAttempt['failure_code']} code */
export function failureText(code) {
  switch (code) {
    case 'AMOUNT_TOO_SMALL':
      return t('The amount is too small for this payment method. Please choose another, or contact the shop.');
    case 'AMOUNT_TOO_LARGE':
      return t('The amount is too large for this payment method. Please choose another, or contact the shop.');
    case 'PROVIDER_FAULT':
      return t('The payment service had a problem, and nothing was charged. Please try again.');
    case 'NOT_ACCEPTED':
      return t('The shop can’t take this payment, and nothing was charged. Please choose another way, or contact the shop.');
    default:
      return t('The payment did not go through, and nothing was charged. Please try again.');
  }
}

/** Explains a warning of a cart or a quote. An unknown code gets the server's text. @param {any} warning */
export function warningText({ code, reason, available, limit, previous, current, detail, message, translations }) {
  switch (reason) {
    case 'LINE_QUANTITY':
      return t('Limit {limit} per order. Please reduce the quantity, or contact the shop for more.', { limit });
    case 'NETWORK_STOCK':
      return t(
        'There are too many unpaid orders for one of these items from your network. Please pay or cancel one, or try later.',
      );
    case 'UNPAID_RESTOCKS':
      return t('Unpaid restocks can hold only {limit} more of one of these items. Order fewer, or contact the shop.', { limit });
    case 'ABANDONED':
      return t('Several orders for one of these items from your network were not paid. Please try later, or contact the shop.');
    case 'FREE':
      return t('This item is not sold on its own. Please remove it.');
    case 'SHIPPING_PAUSED':
      return t('We have paused all deliveries. Your cart is saved: please order later.');
    case 'COUNTRY':
      return t('We don’t sell to this country. Please choose another address.');
    case 'INCOMPLETE':
      return t('Our delivery options have just changed. Please check them and try again.');
  }
  switch (code) {
    case 'PRICE_CHANGED':
      return t('The price has changed from {before} to {now}', { before: money(previous), now: money(current) });
    case 'LOW_STOCK':
      return t('Only {n} left', { n: available });
    case 'INVENTORY_SHORTAGE':
    case 'PRESALE_QUOTA_EXCEEDED':
      return available
        ? t('Only {n} left. Please reduce the quantity.', { n: available })
        : t('Sold out. Please remove this item.');
    case 'PURCHASE_CAP_EXCEEDED':
      return t('Limit {limit} per customer. You can still order {n}.', { limit, n: available });
    case 'SKU_NOT_SELLABLE':
      return t('This item is no longer for sale.');
    case 'NOT_DELIVERABLE':
      return t('We can’t deliver to this address.');
    case 'CHECKOUT_RULE':
      return translations[lang.value] ?? message;
    case 'FIELD_INVALID':
      return ['REQUIRED', 'VALUE'].includes(reason)
        ? t('Some details are missing or not correct.')
        : t('One of your choices is not available.');
    case 'PRESALE_MIXED':
      return t('Presale items must be ordered on their own. Please remove the other items.');
    case 'CURRENCY_MISMATCH':
      return t('Items in different currencies must be ordered separately.');
    default:
      return detail;
  }
}

/** Explains an obstacle, after the name of its item if it has one. @param {any} obstacle @param {any[]} lines */
export function obstacleText(obstacle, lines) {
  const line = lines.find(one => one.sku_id === obstacle.sku_id);
  return (line ? line.name + colon() : '') + warningText(obstacle);
}

/** Explains why a coupon does not apply. @param {any} rejection @param {any} [quote] */
export function couponReason({ reason, needed, have, by }, quote) {
  if (reason === 'MIN_SPEND' && quote)
    return t('Spend {amount} more on eligible items to use this coupon.', {
      amount: money({ amount: needed - have, currency: quote.currency }),
    });
  switch (reason) {
    case 'MIN_QUANTITY':
      return t('Add {n} more eligible item to use this coupon.|Add {n} more eligible items to use this coupon.', {
        n: needed - have,
      });
    case 'UNKNOWN':
      return t('We don’t know this code. Please check the spelling.');
    case 'NOT_STARTED':
      return t('This coupon is not valid yet.');
    case 'ENDED':
      return t('This coupon has expired.');
    case 'INACTIVE':
    case 'COUPON_REVOKED':
      return t('This coupon is no longer valid.');
    case 'COUPON_LOCKED':
      return t('This coupon is in an unpaid order. Cancel that order to use it here.');
    case 'COUPON_REDEEMED':
      return t('This coupon has already been used.');
    case 'CUSTOMER_LIMIT':
      return t('You have reached the limit per customer for this coupon.');
    case 'COUPON_LIMIT':
      return t('This order can’t take another coupon. To use this one, remove another first.');
    case 'COUPON_REPEATED':
      return t('You have already entered a coupon for this offer.');
    case 'USES_EXHAUSTED':
    case 'BUDGET_EXHAUSTED':
      return t('This offer has been used up.');
    case 'WRONG_CUSTOMER':
      return t('This coupon is only for certain members.');
    case 'WRONG_REGION':
      return t('This coupon is not valid for your address.');
    case 'NO_MATCHING_ITEM':
      return t('This coupon is not valid for the items in your cart.');
    case 'EXCLUSIVE':
    case 'STACK_GROUP':
      return t('This coupon can’t be combined with “{name}”.', { name: quote?.promotion_names[by] ?? by });
    case 'GIFT_OUT_OF_STOCK':
      return t('The gift is out of stock.');
    case 'GIFT_NOT_DELIVERABLE':
      return t('We can’t send the gift to this address, or by this method.');
    case 'DISCOUNT_CAP':
      return t('Your order already has the largest possible discount.');
    case 'NO_EFFECT':
      return t('This coupon saves nothing on this order so far.');
    default:
      return t('This coupon does not apply to this order.');
  }
}

/** Explains why a promotion that the catalogue may have shown does not apply. @param {any} rejection @param {any} quote */
export function missedOffer({ code, coupon_code, reason }, quote) {
  if (coupon_code) return;
  const name = quote.promotion_names[code];
  if (reason === 'CUSTOMER_LIMIT') return t('“{name}” does not apply: this order would exceed its limit per customer.', { name });
  if (reason === 'GIFT_NOT_DELIVERABLE')
    return t('“{name}” does not apply: we can’t send the gift to this address, or by this method.', { name });
  if (['USES_EXHAUSTED', 'BUDGET_EXHAUSTED', 'GIFT_OUT_OF_STOCK'].includes(reason))
    return t('“{name}” does not apply: not enough of this offer is left.', { name });
}
