// The events about carts and orders that the merchant's scripts receive. They have no personal data.

import { major } from '../../browser/lib/format.js';
import { memory } from './memory.js';
import { link } from './page.js';

/**
 * Amounts are in whole units, as analytics services expect them.
 * @typedef {{ sku_id: string, name: string, price: number, quantity: number }} Item
 * @typedef {{ order_no?: string, currency: string, value: number, tax?: number, shipping?: number, items: Item[] }} Goods
 * @typedef {import('../../browser/types').Money} Money
 * @typedef {{ sku_id: string, name: string, unit_price: Money, quantity: number }} Line
 */

/** @param {Money} [money] */
const decimal = money => (money ? Number(major(money)) : 0);

/** @param {Line} line @returns {Item} */
const itemOf = ({ sku_id, name, unit_price, quantity }) => ({ sku_id, name, price: decimal(unit_price), quantity });

/** After discounts, and without tax. @param {import('../../browser/types').OrderLine} line */
const netPrice = ({ total, payable = total, tax, quantity }) =>
  decimal({ ...payable, amount: payable.amount - (tax?.amount ?? 0) }) / quantity;

/** @param {Line[]} lines of the cart @param {string} sku @param {number} quantity the added units */
export function reportAdded(lines, sku, quantity) {
  const line = lines.findLast(one => one.sku_id === sku);
  if (!line || quantity < 1) return;

  const { amount, currency } = line.unit_price;
  const detail = { currency, value: decimal({ amount: amount * quantity, currency }), items: [itemOf({ ...line, quantity })] };
  dispatchEvent(new CustomEvent('agora:cart', { detail }));
}

/**
 * Leads through `/checkout/thanks`, once, when an order from this browser needs no further payment online.
 * @param {import('../../browser/types').Order} order
 */
export function reportPurchase({ order_no, short_no, status, payment_status, payment_provider = 'mock', totals, lines }) {
  const latest = memory.latestOrder.get();
  const isDue = latest?.no === order_no && !latest.isReported && latest.until > Date.now() && memory.hasScripts.get();
  const isPaidLater = status === 'CONFIRMED' || /^(bank_transfer|manual_)/.test(payment_provider);
  const hasDeposit = ['DEPOSIT_PAID', 'AWAITING_BALANCE'].includes(status);
  const isSold = status !== 'CANCELLED' && (isPaidLater || hasDeposit || payment_status === 'PAID');
  if (!isDue || !isSold) return;

  memory.latestOrder.set({ ...latest, isReported: true });
  memory.purchase.set({
    order_no: short_no ?? order_no,
    currency: totals.grand_total.currency,
    value: decimal(totals.grand_total),
    tax: decimal(totals.tax),
    shipping: decimal(totals.shipping),
    items: lines.map(line => ({ ...itemOf(line), price: netPrice(line) })),
  });
  location.replace(link('/checkout/thanks'));
}
