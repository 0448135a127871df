// Reads the order of this page with all that belongs to it, and keeps it current. A guest's token is in the
// fragment of the address, which browsers send to nobody, so the page can be bookmarked.

import { isUnpaid, mayHaveCase } from '../../browser/lib/orders.js';
import { watch } from '../../browser/lib/socket.js';
import { useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { customer, get, getLocal, ignore, resume, socketTicket } from './api.js';
import { guestOrders, keepGuestOrder, memory } from './memory.js';
import { shopRules } from './shop-rules.js';

/** @param {string} other the number of an order */
const tokenOf = other => guestOrders().find(one => one.no === other)?.token;

const no = location.pathname.split('/')[2];
export const path = `/orders/${no}`;
const tokens = [tokenOf(no), /^#([op]t_[\w.-]+)$/.exec(location.hash)?.[1]];
export let token = tokens.find(one => one?.startsWith('ot_')) ?? tokens.findLast(Boolean);
/** Whether the page was opened with a link that only reads and pays. */
export const paysOnly = () => !!token?.startsWith('pt_');

/** Log index of the latest change that the socket has reported. */
let index = 0;
/** Whether this page has received every frame since the checkout, and none of a refund. */
let isFollowed = false;

/** @param {string} list */
const ofOrder = async list => (await get(`${list}?order_no=${no}&limit=200`, token, index)).data;

/** Adds whether the buyer has yet to pay for a dearer replacement. @param {import('../../browser/lib/fulfilment.js').Case} one */
async function withDebt(one) {
  const mayOwe = one.surcharge.amount > 0 && one.replacement_order_no;
  return {
    ...one,
    owesDifference: !!mayOwe && isUnpaid(await get(`/orders/${one.replacement_order_no}`, one.replacement_order_token, index)),
  };
}

/** A guest has a link of its own for each order. @param {string} other the number of an order */
export const mayOpen = other => !!(tokenOf(other) || customer.value);

/** Whether an addition no longer follows its first order, as far as this browser may read that. @param {any} addition */
async function travelsAlone(addition) {
  const first =
    mayOpen(addition.adds_to) && (await get(`/orders/${addition.adds_to}`, tokenOf(addition.adds_to), index).catch(() => null));
  if (!first) return false;

  const isWaiting = first.fulfilment_status === 'UNFULFILLED' && !['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(first.status);
  return !isWaiting || JSON.stringify(first.address) !== JSON.stringify(addition.address);
}

/** @param {any} [known] the previous result @param {typeof get} getOrder */
async function read(known, getOrder = get) {
  const order = await getOrder(path, token, index);
  // A customer's session opens the linked orders, also if this one was opened with a token.
  if (token && (order.adds_to || order.additions || order.replaces)) await resume();
  // The order's own list omits the refunds of surplus payments, which only orders that went to a provider can have.
  const mayHaveRefunds = order.refunds || (!isFollowed && (order.payments?.length || stepTo(order, 'PAYING')));
  // A busy shop first shows the order without returns. A later read fails instead, so that it is repeated.
  const withoutReturns = (/** @type {any} */ problem) => {
    const isBusy = problem.status === 503 && problem.code !== 'UPGRADING';
    if (isBusy && known) throw problem;
    return ignore(403, 404, 503)(problem);
  };
  const isBinding = ['CONFIRMED', 'ON_HOLD', 'DEPOSIT_PAID', 'AWAITING_BALANCE'].includes(order.status);
  const mayBeWithdrawn = (isBinding && shopRules.consumer.withdrawal) || new URLSearchParams(location.search).has('withdrawal');
  const mayBeFinal = isBinding && order.lines.some((/** @type {any} */ line) => line.fields);
  const [refunds, parcels, cases, returnable, isAlone] = await Promise.all([
    mayHaveRefunds ? ofOrder('/refunds') : [],
    order.shipments ? ofOrder('/shipments') : [],
    order.aftersales && !paysOnly() ? ofOrder('/aftersales').then(all => Promise.all(all.map(withDebt))) : [],
    known?.returnable && known.version === order.version
      ? known.returnable
      : (mayHaveCase(order) || mayBeWithdrawn || mayBeFinal) &&
        !paysOnly() &&
        getLocal(`${path}/returnable`, token, Math.max(index, order.log_index)).catch(withoutReturns),
    !order.adds_to || travelsAlone(order),
  ]);
  return { ...order, refunds, parcels: parcels.toReversed(), cases, returnable, isAlone };
}

/** A change of the buyer's address revokes a token. The other one, or the customer's session, may still work. */
export async function load() {
  for (const candidate of new Set([token, ...tokens.filter(Boolean), undefined])) {
    token = candidate;
    const order = await loadWithToken();
    if (order) return order;
  }
}

/** Reads the order, unless the checkout has just left it here. */
function readFirst() {
  const { order: placed, until } = memory.placedOrder.get() ?? {};
  memory.placedOrder.clear();
  isFollowed = placed?.order_no === no && until > Date.now();
  if (!isFollowed) return read();

  index = placed.log_index;
  return read(undefined, async () => placed);
}

async function loadWithToken() {
  if (!token || paysOnly()) await resume();
  // The customer's own session allows more than a link to pay.
  if (paysOnly() && customer.value && (await get(path).catch(ignore(403, 404)))) token = undefined;
  const order = (token || customer.value) && (await readFirst().catch(ignore(400, 401, 403, 404)));
  if (order && token) {
    keepGuestOrder(no, token);
    history.replaceState(null, '', `#${token}`);
  }
  return order;
}

/** @param {string} [other] the number of an order */
const isReplacedBy = other => (/** @type {any} */ one) => !!other && one.replacement_order_no === other;

/** @param {any} order @param {string} time */
const asPaying = (order, time) => ({ ...order, status: 'PAYING', history: [...order.history, { status: 'PAYING', time }] });

/** Keeps an order current while the page is visible. @param {any} first */
export function useLiveOrder(first) {
  const [order, setOrder] = useState(first);
  const [isLive, setLive] = useState(true);
  const reads = useRef({ started: 0, shown: 0, order, latest: Promise.resolve(true) }).current;
  reads.order = order;
  /** @param {typeof get} getOrder */
  const readWith = async (getOrder, known = reads.order) => {
    const turn = (reads.started += 1);
    const next = await read(known, getOrder).catch(() => null);
    if (!next) isFollowed = false;
    // Parcels and cases change without the order's version, so a slow read could replace a newer one.
    if (turn < reads.shown) return true;
    reads.shown = turn;
    setLive(!!next);
    if (next) setOrder((/** @type {any} */ known) => (next.version >= known.version ? next : known));
    return !!next;
  };
  const reload = () => readWith(get);
  /** A withdrawal that waits for staff changes `returnable`, but not the order's version. */
  const reloadAll = () => readWith(get, { ...reads.order, returnable: null });
  /** Reads the change at a log index, once if both the socket and the payment report it. @param {number} reported */
  const readAt = reported => {
    if (isFollowed && reported <= index) return reads.latest;

    index = reported;
    // After a gap, the index may be that of a node that lags.
    reads.latest = readWith(isFollowed ? getLocal : get);
    return reads.latest;
  };
  const catchUp = (/** @type {number} */ changed) => readAt(Math.max(index, changed));
  /** Takes what a frame says, and returns whether the order must be read. @param {any} frame */
  const takeFrame = ({ data, version }) => {
    if (data?.order_no !== reads.order.order_no) return reads.order.cases.some(isReplacedBy(data?.order_no));
    if (data.kind === 'refund') isFollowed = false;
    if (data.status === 'PAYING')
      setOrder((/** @type {any} */ known) => (version > known.version ? asPaying(known, data.updated_at) : known));

    // `attempt.js` follows the payment. If that changes the order, another frame reports it.
    return data.status !== 'PAYING' && data.kind !== 'payment';
  };
  // No status is final: a late payment revives an expired order, or is refunded.
  useEffect(
    () =>
      watch({
        mode: 'orders',
        ticket: () => socketTicket(token),
        concerns: takeFrame,
        read: readAt,
        after: () => (isFollowed ? first.log_index : 0),
        onGap: () => (isFollowed = false),
      }),
    [],
  );
  return { order, reload, reloadAll, catchUp, isLive };
}

/** @param {any} order @param {string[]} statuses */
export const stepTo = (order, ...statuses) => order.history.find((/** @type {any} */ step) => statuses.includes(step.status));
