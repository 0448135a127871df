// The buyer's cart, which the shop keeps and prices. Requests for it run one after another, so that a
// slow response never replaces a newer one.

import { signal } from '../../console/lib/ui.js';
import { customer, get, ignore, resume, send } from './api.js';
import { acceptInvite, inviteCode, withInvite } from './invitation.js';
import { keepGuestOrder, memory } from './memory.js';

/** `undefined` until it is loaded, `null` if the buyer has none. */
export const cart = signal(/** @type {any} */ (undefined));
/** Number of lines in a guest's cart that could not be merged. That cart is kept, and tried again with each load. */
export const leftOver = signal(0);
/** Opens the cart of a guest. @type {string | undefined} */
let token;

/** @type {Promise<unknown>} */
let latest = Promise.resolve();
/** @template T @param {() => Promise<T>} task */
function inTurn(task) {
  const result = latest.then(task);
  latest = result.catch(() => {});
  return result;
}

/** @param {any} next */
function show(next) {
  cart.value = next;
  memory.units.set(next?.lines.reduce((/** @type {number} */ sum, /** @type {any} */ line) => sum + line.quantity, 0) ?? 0);
  dispatchEvent(new Event('cart'));
}

/** Reads a cart, unless it has expired. @param {{ id: string, token?: string }} of */
async function read(of) {
  const found = await get(`/carts/${of.id}`, of.token).catch(ignore(401, 404));
  if (found?.order_token) keepGuestOrder(found.order_no, found.order_token);
  return found;
}

/** Returns the customer's cart with the guest's lines, and the number of lines that are left over. @param {any} own @param {any} open @param {string} cart_token */
async function merge(own, open, cart_token) {
  try {
    return [await send('POST', `/carts/${own.id}/merge`, { cart_token }), 0];
  } catch (/** @type {any} */ problem) {
    ignore(404, 409)(problem);
    return [own, problem.code === 'LIMIT_EXCEEDED' ? open.lines.length : 0];
  }
}

export function discardLeftOver() {
  memory.guestCart.clear();
  leftOver.value = 0;
}

async function load() {
  await resume();
  await acceptInvite();
  const guest = memory.guestCart.get();
  const found = guest && (await read(guest));
  const open = found?.status === 'OPEN' ? found : null;
  token = customer.value ? undefined : open && guest.token;
  const own = customer.value && (await send('POST', '/carts', {}));
  const [next, lines] = own && open ? await merge(own, open, guest.token) : [own ?? open, 0];
  leftOver.value = lines;
  show(next && (await withInvite(next, token)));
  // The guest's cart is forgotten only when it is merged or no longer open.
  if (guest && (!open || (own && next !== own))) memory.guestCart.clear();
}

/** Loads the cart. After a sign-in, the items that the buyer chose as a guest are added to it. */
export const loadCart = () => inTurn(load);

/** @param {string} method @param {string} path below the cart @param {object} body */
async function write(method, path, body) {
  try {
    show(await send(method, `/carts/${cart.value.id}${path}`, body, token));
  } catch (/** @type {any} */ problem) {
    if (problem.code === 'QUOTE_STALE' || [401, 404].includes(problem.status)) await load();
    throw problem;
  }
}

/** Changes coupons, destination, shipping method or e-mail address. @param {object} fields */
export const changeCart = fields => inTurn(() => write('PATCH', '', fields));

/** @param {string} sku @param {number} quantity */
export const setQuantity = (sku, quantity) => inTurn(() => write('PUT', `/lines/${sku}`, { quantity }));

/** Returns the units of a SKU in the cart, which is created if necessary. @param {string} sku @returns {Promise<number>} */
export const prepareToAdd = sku =>
  inTurn(async () => {
    await load();
    if (!cart.value) {
      show(await send('POST', '/carts', { invite_code: inviteCode() }));
      token = cart.value.token;
      memory.guestCart.set({ id: cart.value.id, token });
    }
    return cart.value.lines.find((/** @type {any} */ line) => line.sku_id === sku)?.quantity ?? 0;
  });

/** Returns why a coupon in the cart does not apply, or nothing. @param {string} code */
export const couponRejection = code => cart.value?.quote?.rejected.find((/** @type {any} */ one) => one.coupon_code === code);

/** @param {string} no */
function finish(no) {
  for (const slot of [memory.pendingCheckout, memory.draft, memory.units]) slot.clear();
  return no;
}

/** Returns the number of the order, if a checkout has succeeded without its response arriving here. */
export async function recoverOrder() {
  const pending = memory.pendingCheckout.get();
  const no = pending && (await read(pending))?.order_no;
  return no ? finish(no) : undefined;
}

/** Places the order and returns its number. After a rejection, the cart is current again. @param {object} details */
export const checkOut = details =>
  inTurn(async () => {
    const { id, version } = cart.value;
    memory.pendingCheckout.set({ id, token });
    try {
      const order = await send('POST', `/carts/${id}/checkout`, { ...details, cart_version: version }, token);
      if (order.order_token) keepGuestOrder(order.order_no, order.order_token);
      return finish(order.order_no);
    } catch (/** @type {any} */ problem) {
      if (problem.isTemporary) throw problem;
      const no = await recoverOrder();
      if (no) return no;
      memory.pendingCheckout.clear();
      await load();
      throw problem;
    }
  });
