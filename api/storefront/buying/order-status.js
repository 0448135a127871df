// The status of an order in the words of its buyer.

import { lostLines } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { hasRecipient } from '../../browser/lib/orders.js';

/** @param {any} order */
export const hasNoDelivery = order =>
  !hasRecipient(order) &&
  !order.shipping_method &&
  !order.parcels?.length &&
  !order.history?.some((/** @type {any} */ step) => step.shipment);

/** Whether a parcel without a number has a problem, such as one that was entered by mistake. @param {any} order */
export const isHeldUp = order =>
  order.parcels?.some((/** @type {any} */ parcel) => !parcel.tracking_no && parcel.tracking.status === 'EXCEPTION');

/** A chargeback whose money has returned to the shop is a refund that the shop owes. @param {{ cause?: string, status?: string }} refund */
export const isChargeback = ({ cause, status }) => cause === 'CHARGEBACK' && status === 'SUCCEEDED';

/**
 * Returns the status that describes an order to its buyer. One whose items are all refunded keeps its own status
 * while the shop keeps the shipping fee.
 * @param {import('../../browser/types').Order} order
 */
function shownStatus({ status, lines, refunds = [] }) {
  const isKept = (/** @type {typeof lines[0]} */ line) =>
    !line.gift && line.quantity > (line.refunded_quantity ?? 0) + (line.removed_quantity ?? 0);
  if (!refunds.length || ['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(status) || lines.some(isKept)) return status;

  // The order's page has replaced the order's own entries by whole refunds.
  const isSettled = (/** @type {any} */ one) => one.paid_out ?? ['SUCCEEDED', 'REJECTED'].includes(one.status);
  return refunds.every(isSettled) ? 'REFUNDED' : 'REFUNDING';
}

/** Returns a label for lists, its tone, and the heading of the order's page. @param {any} order */
export function statusOf(order) {
  const packing = [t('Being packed'), 'info', t('Thank you. We’re packing your order.')];
  const arrived = [t('Delivered'), 'good', t('Your order has arrived.')];
  const unpaid = [t('Awaiting payment'), 'warn', t('Your items are reserved.')];
  const wasHandedOver = order.payment_status === 'PAID' && order.fulfilment_status !== 'UNFULFILLED';
  const isLate = order.history?.at(-1).cause === 'EXPIRED';
  /** @type {Record<string, string[]>} */
  const texts = {
    CREATED: unpaid,
    PAYING: unpaid,
    DEPOSIT_PAID: [t('Deposit paid'), 'info', t('Thank you. Your deposit is paid.')],
    AWAITING_BALANCE: [t('Balance due'), 'warn', t('It’s time to pay the balance.')],
    CONFIRMED: packing,
    PAID: order.awaited_stock?.length ? [t('Paid'), 'info', t('Thank you. We’ll ship when all items are in.')] : packing,
    ON_HOLD: [t('On hold'), '', t('We’re checking your order.')],
    PARTIALLY_SHIPPED: [t('Partly shipped'), 'info', t('Part of your order has been shipped.')],
    SHIPPED: [t('In transit'), 'info', t('Your order is in transit.')],
    DELIVERED: arrived,
    COMPLETED: arrived,
    CLOSED: wasHandedOver ? arrived : [t('Closed'), '', t('This order is closed.')],
    REFUNDING: [t('Refund pending'), '', t('We’re refunding your order.')],
    REFUNDED: [t('Refunded'), '', t('Your order has been refunded.')],
    CANCELLED: [t('Cancelled'), '', isLate ? t('This order was not paid in time.') : t('This order is cancelled.')],
  };
  if (hasNoDelivery(order)) {
    texts.CONFIRMED = [t('Confirmed'), 'info', t('Thank you. We’re preparing your order.')];
    if (texts.PAID === packing) texts.PAID = [t('Paid'), 'info', t('Thank you. Your order is paid.')];
    texts.SHIPPED = texts.DELIVERED = [t('Fulfilled'), 'good', t('We have fulfilled your order.')];
    texts.COMPLETED = [t('Completed'), 'good', t('Your order is complete.')];
    if (texts.CLOSED === arrived) texts.CLOSED = texts.COMPLETED;
  }
  if (order.replaces) texts.PAID = [t('Reserved'), 'info', t('Your replacement is reserved.')];
  if (order.refunds?.length && order.refunds.every(isChargeback))
    texts.REFUNDED = [t('Charged back'), '', t('Your bank or payment provider has returned this money to you.')];
  if (isHeldUp(order)) texts.SHIPPED = texts.DELIVERED = [t('Delivery problem'), 'warn', t('We’re sorry, a parcel is delayed.')];
  if (lostLines(order.parcels).length)
    texts.SHIPPED = texts.PARTIALLY_SHIPPED = [t('Lost in transit'), 'bad', t('We’re sorry, a parcel was lost.')];
  const [label, tone, heading] = texts[shownStatus(order)] ?? [order.status_text, '', order.status_text];
  return { label, tone, heading };
}
