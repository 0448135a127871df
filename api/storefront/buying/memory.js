// Values that outlive a page. Tokens of customers are never among them. Those of guests are, because a
// guest has nothing else to sign in with; each opens one cart or one order.

/** @param {Storage} storage @param {string} name */
const slot = (storage, name) => ({
  /** @returns {any} */
  get: () => JSON.parse(storage.getItem(`agora.shop.${name}`) ?? 'null'),
  /** @param {unknown} value */
  set: value => storage.setItem(`agora.shop.${name}`, JSON.stringify(value)),
  clear: () => storage.removeItem(`agora.shop.${name}`),
});

export const memory = {
  /** Whether there may be a session, so that guests do not request one in vain. */
  signedIn: slot(localStorage, 'signed-in'),
  /** Whether `shop.js` has found that the customer has neither a level nor a tier. */
  hasGuestPrices: slot(sessionStorage, 'guest-prices'),
  guestCart: slot(localStorage, 'cart'),
  /** The guest's cart as any tab last received it, and until when it is used. It has no address of any kind. */
  seenCart: slot(localStorage, 'seen-cart'),
  /** The number of an order whose gift cards have paid less than the checkout showed. */
  shortCards: slot(sessionStorage, 'short-cards'),
  guestOrders: slot(localStorage, 'orders'),
  /** The number of the latest order, its customer's id, and the time until which an empty cart links to it. */
  latestOrder: slot(localStorage, 'latest-order'),
  /** `shop.js` shows this number in the header. */
  units: slot(localStorage, 'units'),
  /** The invite code of the latest agent's link, which `shop.js` stores. */
  invite: slot(localStorage, 'invite'),
  /** The checkout form, which survives signing in and a change of language. */
  draft: slot(sessionStorage, 'draft'),
  /** The contact form, until the shop has stored its message. */
  enquiry: slot(sessionStorage, 'enquiry'),
  /** The id of the customer who has registered in this tab, and so was sent a link. */
  registered: slot(sessionStorage, 'registered'),
  /** The purpose and the fragment of the page that has left for WeChat. */
  wechatTrip: slot(sessionStorage, 'wechat-trip'),
  /** The visit to an identity provider, and the page that has left for it. */
  providerTrip: slot(sessionStorage, 'provider-trip'),
  /** The proof of the visitor's openid, and the time until which it is used. */
  openid: slot(sessionStorage, 'openid'),
  /** The cart of a checkout whose outcome is unknown. */
  pendingCheckout: slot(sessionStorage, 'checkout'),
  /** The response to a checkout, and the time until which the page of the order may take it. */
  placedOrder: slot(sessionStorage, 'placed'),
  /** The visitor's choice about each of the merchant's scripts, and the time until which it counts. */
  consent: slot(localStorage, 'consent'),
  /** Whether any of them ran on the latest page that has some. */
  hasScripts: slot(localStorage, 'has-scripts'),
  /** The purchase that `/checkout/thanks` has yet to report to them. */
  purchase: slot(sessionStorage, 'purchase'),
  /** An agent's withdrawal, delivery or restock whose outcome is unknown, with its key. */
  unsettled: slot(sessionStorage, 'unsettled'),
};

// It has the buyer's address, and its page may never be opened.
if (memory.placedOrder.get()?.until <= Date.now()) memory.placedOrder.clear();

const GUEST_ORDERS_MAX = 20;

/** Returns the orders placed as a guest, the newest first. @returns {{ no: string, token: string }[]} */
export const guestOrders = () => memory.guestOrders.get() ?? [];

/** @param {string} no @param {string} token */
export const keepGuestOrder = (no, token) =>
  memory.guestOrders.set([{ no, token }, ...guestOrders().filter(one => one.no !== no)].slice(0, GUEST_ORDERS_MAX));
