// Groups of order statuses, as values of the filter `status_in`, and the events of orders. The storefront uses
// this module too.

import { signal } from '../vendor/signals.js';

/** @typedef {import('../types').Order} Order */

export const UNPAID = 'CREATED,PAYING';
export const TO_SHIP = 'PAID,CONFIRMED,PARTIALLY_SHIPPED';
export const IN_PRESALE = 'DEPOSIT_PAID,AWAITING_BALANCE';
const AFTER_PAYMENT = 'PAID,ON_HOLD,PARTIALLY_SHIPPED,SHIPPED,DELIVERED,COMPLETED,CLOSED';
export const NOT_CANCELLED = `${UNPAID},CONFIRMED,${IN_PRESALE},${AFTER_PAYMENT}`;

/** Whether an order waits for its first payment. @param {{ status: string }} order */
export const isUnpaid = ({ status }) => UNPAID.split(',').includes(status);

/** All prefixes of order numbers that the shop has had, oldest first. */
export const orderPrefixes = signal(/** @type {string[]} */ ([]));

let readPrefixes = () => {};
/** Sets what reads the prefixes when a number has one that is not known yet. @param {() => void} read */
export const onUnknownPrefix = read => void (readPrefixes = read);

/** Returns the short number that a long one contains, such as `TEA-1042`. Orders from before release 0.8 have none. @param {string} no */
export function countedNumber(no) {
  // The last 8 characters are a mark, the count, and in the last one the place of the prefix.
  if (!/^[\da-z]{18}[g-z][\da-z]{7}$/.test(no)) return undefined;
  const digits = [...no.slice(18)].map(sign => '0123456789abcdefghjkmnpqrstvwxyz'.indexOf(sign));
  const prefix = orderPrefixes.value[digits[7] - 1];
  if (digits[7] && !prefix) readPrefixes();
  const count = digits.slice(1, 7).reduce((sum, digit) => sum * 32 + digit, digits[0] - 16);
  return prefix ? `${prefix}-${count}` : String(count);
}

/** Returns the number by which people name an order, as `OrderNo` shows it. @param {string} no */
export const shortNumber = no => countedNumber(no) ?? no.replace(/^.{5}(.{5}).{8}0{0,6}(.+)$/, '$1·$2');

/** Without a recipient, an address only selects the tax. @param {Pick<Order, 'address'>} order */
export const hasRecipient = order => Boolean(order.address?.name || order.address?.line1);

/** Lines of plain orders have no ids, and count from 1. @param {Order} order @param {number} id */
export const lineOf = (order, id) => order.lines.find((line, at) => (line.line_id ?? at + 1) === id);

/** Returns the units of a line that wait for their shipment. @param {Order} order @param {Order['lines'][number]} line */
export const unshippedUnits = (order, line) =>
  line.unshipped_quantity ??
  (order.fulfilment_status === 'UNFULFILLED' ? line.quantity - (line.refunded_quantity ?? 0) - (line.removed_quantity ?? 0) : 0);

/** Replacements are shipped from their cases. @param {Order} order */
export const isToShip = order => TO_SHIP.split(',').includes(order.status) && !order.replaces;

/** @param {Order} order */
export const isRefundable = order =>
  order.payment_status === 'PAID' && !order.disputed && !['REFUNDING', 'CANCELLED'].includes(order.status);

/** @param {Order} order */
export const hasOpenCase = order => !!order.aftersales?.some(one => one.open);

/** Whether to ask what can be returned. Shipped goods may be unpaid, as with cash on delivery. @param {Order} order */
export const mayHaveCase = order => order.fulfilment_status !== 'UNFULFILLED' || (isRefundable(order) && !order.replaces);

/** Returns carrier and number of what `/orders/{no}/ship` has shipped, which is in no parcel. @param {Order} order */
export function wholeShipment({ history, shipments }) {
  const step = history.find(one => one.status === 'SHIPPED');
  return step && (step.shipment ?? (shipments ? undefined : {}));
}

export const ORDER_EVENTS = `created confirmed deposit_paid balance_due paid payment_received held released shipped delivered
  completed closed refunding cancelled edited address_changed noted tagged paying late_paid attempts_changed
  partially_refunded refunded refunds_changed partially_shipped parcel_delivered aftersales_changed reallocated reduced
  postponed deposit_kept reversals_changed payment_in_transit revival_ended reconfirmed extended tax_corrected
  fields_changed holds_changed shortfalls_changed`
  .split(/\s+/)
  .map(name => `order.order.${name}`);
