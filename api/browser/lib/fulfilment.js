// Parcels and after-sales cases, as far as the console and the storefront treat them alike.

import { entryText } from './field-text.js';
import { money } from './format.js';
import { comma, t } from './i18n.js';
import { lineOf } from './orders.js';

/** @typedef {import('../types').Parcel} Shipment */
/** @typedef {import('../types').Aftersale} Case */
/** @typedef {import('../types').Returnable} Returnable */
/** @typedef {{ line_id: number, quantity: number }} LineUnits */

/** Maximum length of a reason in the API. */
export const REASON_CHARS_MAX = 500;
/** The carrier of parcels that the shop hands over itself. */
export const OWN_DELIVERY = 'manual';

/** Carriers that the API does not track, and knows only in lower case. */
export const UNTRACKED_CARRIERS = new Map(['Deutsche Post', 'Hermes'].map(name => [name.toLowerCase(), name]));

/** @param {Shipment} parcel */
export const carrierOf = ({ carrier, carrier_name }) =>
  carrier === OWN_DELIVERY ? t('Shop delivery') : (UNTRACKED_CARRIERS.get(carrier) ?? carrier_name);

/** @returns {import('../components/basic.js').Statuses} */
export const trackingStatuses = () => ({
  CREATED: [t('Dispatched'), '', 'wait'],
  PICKED_UP: [t('Picked up'), 'info', 'half'],
  IN_TRANSIT: [t('In transit'), 'info', 'half'],
  CUSTOMS: [t('At customs'), 'info', 'half'],
  OUT_FOR_DELIVERY: [t('Out for delivery'), 'info', 'half'],
  DELIVERED: [t('Delivered'), 'good', 'full'],
  EXCEPTION: [t('Delivery problem'), 'warn', 'alert'],
  RETURNING: [t('Returning to sender'), 'warn', 'alert'],
  RETURNED: [t('Returned to sender'), 'warn', 'stop'],
  LOST: [t('Lost in transit'), 'bad', 'alert'],
});

/** Returns the entries of a parcel's timeline, the newest first. @param {Shipment} parcel */
export function journeyOf({ tracking, created_at }) {
  const events = tracking.events.length ? tracking.events : [{ status: 'CREATED', at: created_at, description: '', place: '' }];
  return events.toReversed().map(({ status, at, description, place }, n) => {
    const [what, tone, glyph] = trackingStatuses()[status];
    const icon = { wait: 'package', half: 'truck', full: 'house' }[glyph] ?? 'circle-alert';
    return { what, icon, at, tone: n ? undefined : tone, detail: [place, description].filter(Boolean).join(' · ') };
  });
}

/** Returns the contents of the parcels that are lost. @param {Shipment[]} [parcels] */
export const lostLines = (parcels = []) => parcels.flatMap(parcel => (parcel.tracking.status === 'LOST' ? parcel.lines : []));

/** @param {{ quantity: number }[]} lines */
export const unitsOf = lines => lines.reduce((sum, line) => sum + line.quantity, 0);

/** @param {import('../types').Order} order @param {LineUnits[]} lines */
export const contentsOf = (order, lines) =>
  lines.map(line => `${line.quantity} × ${nameWithValues(lineOf(order, line.line_id))}`).join(' · ');

/** @param {{ name: string, field_entries?: import('../types').FieldEntry[] }} [line] */
export function nameWithValues(line) {
  const values = line?.field_entries?.map(entryText).join(comma());
  return values ? `${line?.name} (${values})` : line?.name;
}

/** Returns the lines for which units were chosen. @param {Record<string, number>} units by the id of the line */
export const chosenLines = units =>
  Object.entries(units).flatMap(([id, quantity]) => (quantity ? [{ line_id: Number(id), quantity }] : []));

/**
 * What can be requested: the types of the API, and `UNSHIPPED`, a refund of units that have not left yet.
 * @returns {Record<string, { title: string, icon: string }>}
 */
export const caseKinds = () => ({
  RETURN_REFUND: { title: t('Return and refund'), icon: 'undo-2' },
  EXCHANGE: { title: t('Exchange'), icon: 'arrow-left-right' },
  REFUND_ONLY: { title: t('Refund only'), icon: 'banknote' },
  CLAIM: { title: t('Compensation'), icon: 'shield-check' },
  UNSHIPPED: { title: t('Cancel items'), icon: 'circle-x' },
});

/** @param {Case} one */
export const kindOf = one => caseKinds()[one.shipped ? one.type : 'UNSHIPPED'];

/** Returns the status, or for a closed case the result that it had, if any. @param {Case} one */
export function outcomeOf({ status, history }) {
  const before = history.at(-2)?.status ?? '';
  return status === 'CLOSED' && ['REJECTED', 'REFUNDED', 'REPLACEMENT_SHIPPED'].includes(before) ? before : status;
}

/** Returns what the buyer paid for the units of a case. @param {Case} one */
export const valueOf = one => ({ ...one.amount, amount: one.lines.reduce((sum, line) => sum + line.value.amount, 0) });

/**
 * Returns what gifts add to the refund of a case, in minor units: negative for kept ones, positive for returned ones.
 * It is 0 if the amount may also contain a shipping fee or a price difference, which the case does not list.
 * @param {Case} one
 */
export function giftBalanceOf(one) {
  if (one.shipping || !one.shipped || one.type === 'EXCHANGE') return 0;

  const balance = one.amount.amount - (one.agreed_amount ?? valueOf(one)).amount;
  return one.revocation?.shipping_minor ? Math.min(balance, 0) : balance;
}

/** Returns the lines that a kind of case can have, each with its maximum quantity. @param {Returnable} returnable @param {string} kind */
export const linesFor = ({ lines }, kind) =>
  lines
    .map(line => ({ ...line, max: kind === 'UNSHIPPED' ? line.unshipped : line.shipped }))
    .filter(line => line.max > 0 && !(line.gift && kind === 'CLAIM'))
    .filter(line => kind !== 'EXCHANGE' || line.exchanges.length > 0);

/** Whether a gift needs no other items in a kind of case. @param {Returnable} returnable @param {string} kind */
export const takesGiftAlone = ({ withheld }, kind) => kind === 'EXCHANGE' || !!withheld;

/** @param {Returnable} returnable @param {import('../types').Order} order */
export function kindsFor(returnable, { status, replaces }) {
  // Such an order has only items left that a coupon has paid for.
  const isRefunded = ['REFUNDING', 'REFUNDED'].includes(status) && !replaces;
  return (isRefunded ? ['EXCHANGE'] : Object.keys(caseKinds())).filter(kind =>
    linesFor(returnable, kind).some(line => !line.gift || takesGiftAlone(returnable, kind)),
  );
}

/** Returns the chosen SKU, or else one that is in stock, preferably the same. @param {Returnable['lines'][number]} line @param {Record<string, string>} chosen */
export function replacementOf({ line_id, sku_id, exchanges }, chosen) {
  const stocked = exchanges.filter(one => one.in_stock);
  return chosen[line_id] ?? (stocked.find(one => one.sku_id === sku_id) ?? stocked[0] ?? exchanges[0]).sku_id;
}

/** Returns the options of a choice of replacement. @param {Returnable['lines'][number]} line */
export const replacementOptions = line =>
  line.exchanges.map(({ sku_id, name, difference, in_stock }) => [
    sku_id,
    [name, difference.amount && money(difference, { sign: true }), !in_stock && t('Sold out')].filter(Boolean).join(' · '),
  ]);

/**
 * Returns the request for a case without its reason, or false while it is incomplete.
 * @param {Returnable} returnable
 * @param {{ kind: string, units: Record<string, number>, replacements: Record<string, string>, amount: { amount?: number } }} choice
 */
export function caseRequest(returnable, { kind, units, replacements, amount }) {
  const lines = linesFor(returnable, kind)
    .filter(line => units[line.line_id])
    .map(line => ({
      line_id: line.line_id,
      quantity: Math.min(units[line.line_id], line.max),
      exchange_sku_id: kind === 'EXCHANGE' ? replacementOf(line, replacements) : undefined,
    }));
  if (!lines.length || (kind === 'CLAIM' && !amount.amount)) return false;
  const own = { UNSHIPPED: { type: 'REFUND_ONLY', shipped: false }, REFUND_ONLY: { shipped: true }, CLAIM: { amount } }[kind];
  return { order_no: returnable.order_no, type: kind, lines, ...own };
}

/** @param {{ min: number, max: number }} days */
export const deliveryTime = ({ min, max }) =>
  min === max ? t('{n} working day|{n} working days', { n: max }) : t('{min}–{max} working days', { min, max });

/**
 * Whether a payout certainly goes to a new gift card. What a card has paid returns to that card, so no card's receipt may fit it.
 * @param {import('../types').Payout} payout @param {import('../types').Refund} refund @param {import('../types').Order} order
 */
export const isToNewCard = (payout, refund, order) =>
  refund.to === 'GIFT_CARD' &&
  !order.receipts?.some(
    one =>
      one.provider === 'gift_card' && (one.payment_id ?? null) === payout.payment_id && one.amount.amount >= payout.amount.amount,
  );

/** @param {import('../types').Order} order @param {LineUnits[]} lines */
export const withoutGiftCards = (order, lines) => lines.filter(line => !lineOf(order, line.line_id)?.gift_card);

/**
 * Returns the lines without gift cards, which nobody packs, unless there are no others.
 * @param {import('../types').Order} order @param {LineUnits[]} lines
 */
export function linesToPack(order, lines) {
  const goods = withoutGiftCards(order, lines);
  return goods.length ? goods : lines;
}
