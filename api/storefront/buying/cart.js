// The buyer's cart, which the shop keeps and prices. Requests for it run one after another, so that a
// slow response never replaces a newer one.

import { signal } from '../../browser/lib/ui.js';
import { customer, get, ignore, resume, send } from './api.js';
import { acceptInvite, inviteCode, withInvite } from './invitation.js';
import { keepGuestOrder, memory } from './memory.js';

/** Time for which a page may begin with the cart that an earlier one has received. */
const SEEN_CART_MS = 1_800_000;
/** Time for which the page of an order may begin with the response to its checkout. */
const PLACED_ORDER_MS = 30_000;
/** Time for which an empty cart links to the latest order. */
const LATEST_ORDER_MS = 3_600_000;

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

/** @param {any} of a cart @returns {number} */
const unitsIn = of => of?.lines.reduce((/** @type {number} */ sum, /** @type {any} */ line) => sum + line.quantity, 0) ?? 0;

/** @param {any} of a cart @param {string} sku @returns {number} */
const quantityIn = (of, sku) => of?.lines.find((/** @type {any} */ line) => line.sku_id === sku && !line.id)?.quantity ?? 0;

/** @param {any} next */
function remember(next) {
  const seen = memory.seenCart.get()?.cart;
  const isAnonymous = next && !next.user_id && !next.email && !next.destination;
  const isOvertaken = next && seen?.id === next.id && seen.version > next.version;
  if (isAnonymous && !isOvertaken) memory.seenCart.set({ cart: next, until: Date.now() + SEEN_CART_MS });
  else memory.seenCart.clear();
}

/** Continues with the guest's cart of an earlier page, and returns whether it does. @param {(seen: any) => boolean} suffices */
function recall(suffices) {
  const guest = memory.guestCart.get();
  const { cart: seen, until } = memory.seenCart.get() ?? {};
  const isGuest = guest && !customer.value && !memory.signedIn.get();
  // The pages of release 0.8 store only the units.
  const isCurrent = isGuest && seen?.id === guest.id && until > Date.now() && unitsIn(seen) === memory.units.get();
  if (!isCurrent || seen.invite_code !== inviteCode() || !suffices(seen)) return false;

  token = guest.token;
  cart.value = seen;
  return true;
}

/** @param {any} next */
function show(next) {
  cart.value = next;
  remember(next);
  memory.units.set(unitsIn(next));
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

/** Loads the cart, unless the checkout begins by setting its destination, which returns it too. */
export const loadCartToDeliver = () =>
  inTurn(async () => void (recall(seen => seen.quote && seen.has_goods_to_ship) || (await load())));

/** Ignores the rejection of a field that nodes of release 0.8 do not know. @param {any} problem */
function ignoreOlderNode(problem) {
  if (!['UNKNOWN_FIELD', 'UPGRADING'].includes(problem.code)) throw problem;
}

/** @param {string} method @param {string} path below the cart @param {object} body */
async function write(method, path, body) {
  // The response may be lost.
  memory.seenCart.clear();
  try {
    show(await send(method, `/carts/${cart.value.id}${path}`, body, token));
  } catch (/** @type {any} */ problem) {
    if (problem.code === 'QUOTE_STALE' || [401, 404].includes(problem.status)) await load();
    throw problem;
  }
}

/** Changes coupons, destination, shipping method or e-mail address. @param {object} fields */
export const changeCart = fields => inTurn(() => write('PATCH', '', fields));

/** @param {string} id of the line, or of its SKU @param {number} quantity @param {object} [fields] the values that change */
export const setQuantity = (id, quantity, fields) => inTurn(() => write('PUT', `/lines/${id}`, { quantity, fields }));

/** Returns what VIES says about an id, or nothing for one that is incomplete or changes no tax. @param {string} vat_id */
export const checkVatId = vat_id =>
  inTurn(() => send('POST', '/vat-checks', { vat_id }, token)).then(
    ({ result }) => result ?? '',
    problem => (problem.status === 400 ? '' : 'UNAVAILABLE'),
  );

/**
 * Prices the cart for a place. If its shipping method does not go there, the cheapest one is chosen.
 * @param {string} country @param {string | null} region
 * @param {{ postal_code?: string, city?: string, line1?: string, billing?: object | null }} details each is absent unless a price depends on it
 */
export const deliverTo = (country, region, { postal_code, city, line1, billing }) =>
  inTurn(async () => {
    const destination = { country, region, postal_code, city, line1 };
    // The cart does not show its billing data, so that cannot be compared.
    const hasNewDetails = billing !== undefined || !!(city || line1) || postal_code !== cart.value.destination?.postal_code;
    if (hasNewDetails) await write('PATCH', '', { destination, billing, cheapest_shipping: true });

    const isThere = () => cart.value.destination?.country === country && cart.value.destination.region === region;
    if (!isThere()) await write('PATCH', '', { destination, cheapest_shipping: true }).catch(ignoreOlderNode);
    if (!isThere()) await write('PATCH', '', { destination });

    const ids = cart.value.shipping_methods.map((/** @type {any} */ method) => method.shipping_method_id);
    if (ids.length && !ids.includes(cart.value.shipping_method_id)) await write('PATCH', '', { shipping_method_id: ids[0] });
  });

/** Returns the units of a SKU in the cart. @param {string} sku */
export const prepareToAdd = sku =>
  inTurn(async () => {
    if (!recall(seen => !quantityIn(seen, sku))) await load();
    return quantityIn(cart.value, sku);
  });

/** Creates a guest's cart. @param {object} fields */
async function create(fields) {
  const created = await send('POST', '/carts', { ...fields, invite_code: inviteCode() }, undefined, 'bounded');
  token = created.token;
  memory.guestCart.set({ id: created.id, token });
  show(created);
}

/** Sets a quantity after `prepareToAdd`, in a new cart if the buyer has no open one. @param {string} sku_id @param {number} quantity */
export const addLine = (sku_id, quantity) =>
  inTurn(async () => {
    const put = () => write('PUT', `/lines/${sku_id}`, { quantity });
    try {
      if (cart.value) return await put();
    } catch (problem) {
      if (cart.value) throw problem;
    }

    await create({ lines: [{ sku_id, quantity }] }).catch(ignoreOlderNode);
    if (!cart.value) await create({}).then(put);
  });

/** Adds units with the values of own fields. A known cart is not loaded again, so a retry keeps its key. @param {object} line */
export const addWithValues = line =>
  inTurn(async () => {
    const add = async () => {
      if (!cart.value) await create({});
      await write('POST', '/lines', line);
    };
    if (!cart.value) await load();
    await add().catch(problem => (problem.code === 'QUOTE_STALE' ? add() : Promise.reject(problem)));
  });

/** Adds the lines of an abandoned cart. @param {string} reminder the token of its e-mail */
export const restoreCart = reminder =>
  inTurn(async () => {
    await load();
    if (!cart.value) await create({});
    await write('POST', '/restore', { token: reminder });
  });

/** Returns why a coupon in the cart does not apply, or nothing. @param {string} code */
export const couponRejection = code => cart.value?.quote?.rejected.find((/** @type {any} */ one) => one.coupon_code === code);

/** @param {string} no */
function finish(no) {
  for (const slot of [memory.pendingCheckout, memory.draft, memory.units]) slot.clear();
  memory.latestOrder.set({ no, customerId: customer.value?.id, until: Date.now() + LATEST_ORDER_MS });
  return no;
}

/** Returns the number of the order, if a checkout has succeeded without its response arriving here. */
export async function recoverOrder() {
  const pending = memory.pendingCheckout.get();
  const no = pending && (await read(pending))?.order_no;
  return no ? finish(no) : undefined;
}

/** Only reads of an order translate the names of its lines and fields. @param {any} order */
const hasShownNames = order =>
  ![order, ...order.lines].some(one => one.fields) &&
  order.lines.every((/** @type {any} */ line, /** @type {number} */ at) => line.name === cart.value.quote?.lines[at]?.name);

/** Places the order and returns its number. After a rejection, the cart is current again. @param {object} details */
export const checkOut = details =>
  inTurn(async () => {
    const { id, version } = cart.value;
    memory.pendingCheckout.set({ id, token });
    memory.seenCart.clear();
    try {
      const order = await send('POST', `/carts/${id}/checkout`, { ...details, cart_version: version }, token);
      if (order.order_token) keepGuestOrder(order.order_no, order.order_token);
      // A node that has not applied a new prefix yet omits the short number.
      if (order.short_no && hasShownNames(order)) memory.placedOrder.set({ order, until: Date.now() + PLACED_ORDER_MS });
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
