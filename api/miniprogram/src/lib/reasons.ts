// Rejections and warnings in the words of a buyer. Any other one has the shop's own message.

import { ApiError } from './api';
import { t, translated } from './texts';

export type Reason = {
  code?: string | null;
  reason?: string;
  provider?: string;
  available?: number;
  limit?: number;
  unpaid_orders?: unknown;
  message?: string;
  translations?: Record<string, string>;
};

const notDeliverable = (): string => t('We cannot deliver to this address.');

const texts = (): Record<string, string> => ({
  PRICE_CHANGED: t('The price has changed. Please check the new total.'),
  QUOTE_STALE: t('Your cart has changed. Please check it and try again.'),
  CONSENT_REQUIRED: t('The terms have changed. Please read them and try again.'),
  INVENTORY_SHORTAGE: t('Not enough stock'),
  PRESALE_QUOTA_EXCEEDED: t('Not enough left in this presale'),
  PRESALE_MIXED: t('Presale items must be ordered separately.'),
  CURRENCY_MISMATCH: t('Items in different currencies must be ordered separately.'),
  SKU_NOT_SELLABLE: t('This product is no longer sold.'),
  NOT_DELIVERABLE: notDeliverable(),
  RATES_UNAVAILABLE: t('Delivery costs are unavailable. Please try again later.'),
  FIELD_INVALID: t('Some details are missing or not valid.'),
  INSUFFICIENT_BALANCE: t('Your wallet balance is too low. Please pay another way.'),
  GIFT_CARD_SPENT: t('A gift card bought in this order has been used. Please contact the shop.'),
  PAYMENT_METHOD_UNAVAILABLE: t('This payment method is unavailable. Choose another or contact the shop.'),
  SHIPPING_PAUSED: t('The shop has paused shipping. Please order later.'),
  SHOP_CLOSED: t('The shop is not open at the moment.'),
  SIGN_IN_AGAIN: t('Please sign out and sign in again to do this.'),
  TOTAL_ABOVE: t('The total is too high for this payment method.'),
  BELOW_MINIMUM: t('The total is too low for this payment method.'),
  UNPAID_STOCK: t('Please order fewer items or pay online.'),
  NETWORK_STOCK: t('Too many unpaid orders for this product. Please pay or cancel them first.'),
  UNPAID_RESTOCKS: t('Please order and pay for this stock in smaller batches, or pay from your wallet.'),
  AGENT_STOCK_SHORTAGE: t('You do not have enough stock available.'),
  REFUND_WINDOW_CLOSED: t('The period for returns has ended. Please contact the shop.'),
  AFTERSALE_OPEN: t('These items already have an open case.'),
  INVALID_TRANSITION: t('This is not possible now. Contact the shop if you need help.'),
  FORBIDDEN: t('This is not possible now. Contact the shop if you need help.'),
  OPEN_ORDER: t('You have an open order. Please cancel it or confirm receipt first.'),
  OPEN_CASE: t('You have an open case. Please finish or withdraw it first.'),
  OPEN_REFUND: t('A refund is still on its way. Please try again later.'),
  OPEN_PAYMENT: t('A payment is still being processed. Please try again later.'),
  WALLET_BALANCE: t('Your wallet still has a balance. Please settle it with the shop first.'),
  AGENT: t('Please ask the shop first to settle your commissions and stock, and to end your role as an agent.'),
  ABANDONED: t('Several orders for this product were left unpaid. Try again later or contact the shop.'),
});

const couponTexts = (): Record<string, string> => ({
  UNKNOWN: t('This coupon code does not exist. Please check it.'),
  MIN_SPEND: t('Spend more to use this coupon.'),
  MIN_QUANTITY: t('Add more items to use this coupon.'),
  NOT_STARTED: t('This coupon is not valid yet.'),
  ENDED: t('This coupon has expired.'),
  COUPON_LOCKED: t('This coupon is in an unpaid order.'),
  COUPON_REDEEMED: t('This coupon has been used.'),
  CUSTOMER_LIMIT: t('You have reached the limit per customer.'),
  USES_EXHAUSTED: t('This coupon has run out.'),
  BUDGET_EXHAUSTED: t('This coupon has run out.'),
  NO_MATCHING_ITEM: t('This coupon does not apply to these items.'),
  EXCLUSIVE: t('This coupon cannot be combined with other offers.'),
  STACK_GROUP: t('This coupon cannot be combined with other offers.'),
});

const cardTexts = (): Record<string, string> => ({
  EMPTY: t('This gift card is used up.'),
  EXPIRED: t('This gift card has expired.'),
  CURRENCY: t('This gift card is in another currency.'),
  BUYS_GIFT_CARDS: t('Gift cards cannot pay for gift cards.'),
});

const inputTexts = (): Record<string, string> => ({
  name: t('Please check the name.'),
  phone: t('Please check the mobile number.'),
  email: t('Please check the e-mail address.'),
  line1: t('Please check the street address.'),
  country: notDeliverable(),
  region: notDeliverable(),
  postal_code: t('Please check the postal code.'),
  tax_no: t('Please check the taxpayer number.'),
  bank_account: t('Please check the bank account number.'),
});

export const cardReason = (reason = ''): string =>
  cardTexts()[reason] ?? t('This gift card cannot be used now. Please contact the shop.');
export const couponReason = (reason = ''): string => couponTexts()[reason] ?? t('This coupon cannot be used now.');

export function reasonText({ code, reason, available, limit, unpaid_orders, message, translations }: Reason): string | undefined {
  if (code?.startsWith('COUPON_')) return couponReason(reason);
  if (code === 'CHECKOUT_RULE' || reason === 'CHECKOUT_RULE') return translated(translations) ?? message;
  if (code === 'MAINTENANCE')
    return t('Ordering is paused for maintenance. {note}', { note: translated(translations) ?? reason ?? '' });
  if (code === 'PURCHASE_CAP_EXCEEDED') return t('Limit {limit} per customer. You can buy {n} more.', { limit, n: available });
  if (reason === 'LINE_QUANTITY') return t('Limit {n} per order', { n: limit });
  if (unpaid_orders) return t('Too many unpaid orders. Please pay or cancel them first.');
  if (available && (code === 'LOW_STOCK' || code === 'INVENTORY_SHORTAGE')) return t('Only {n} left', { n: available });
  return texts()[reason ?? ''] ?? texts()[code ?? ''];
}

export const reasonOf = (error: unknown): string | undefined =>
  error instanceof ApiError ? (error.problem.details as Reason)?.reason : undefined;

export function explain(error: unknown): string {
  if (!(error instanceof ApiError)) return error instanceof Error ? error.message : t('That did not work. Please try again.');
  if (error.isUnknown) return t('The connection is unstable. Try again: nothing will be done twice.');

  const { code, details, message, errors } = error.problem;
  const inputText = inputTexts()[errors?.[0]?.pointer.split('/').pop() ?? ''];
  if (inputText) return inputText;
  if ((details as Reason)?.provider === 'gift_card') return cardReason(reasonOf(error));
  return reasonText({ ...(details as Reason), code }) ?? message ?? t('No connection. Please try again.');
}
