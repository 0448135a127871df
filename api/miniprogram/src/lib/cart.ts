// The customer's cart, which the website shows too. Only the ticks of its lines are kept on the phone.
//
// The shop orders a whole cart. So "buy now", and a part of the lines, are ordered with a separate one.

import type { Cart, CartLine, NewCart, NewCartLine } from '@sdk';
import { computed, shallowRef, watch } from 'vue';
import { call, hasStatus, requireSession, session } from './api';
import { go } from './navigation';
import { reasonText, type Reason } from './reasons';
import { invitation } from './session';
import { stored } from './stored';
import { t } from './texts';

const CART_TAB = 2;

export type Line = CartLine & { id: string; isTicked: boolean };

export const cart = shallowRef<Cart>();
const untickedIds = stored<string[]>('unticked', []);
/** The separate cart with some of the lines. They leave the customer's cart once it is ordered. */
const part = stored<{ cart_id: string; from: string; units: Record<string, number> } | null>('part of cart', null);

const idOf = (line: CartLine) => line.id ?? line.sku_id;
export const itemOf = ({ sku_id, quantity, fields }: CartLine): NewCartLine => ({ sku_id, quantity, fields });

export const lines = computed<Line[]>(
  () =>
    cart.value?.lines.map(line => ({
      ...line,
      id: idOf(line),
      isTicked: line.sellable && !untickedIds.value.includes(idOf(line)),
    })) ?? [],
);
export const ticked = computed(() => lines.value.filter(line => line.isTicked));
export const isWhole = computed(() => ticked.value.length === lines.value.length);

export function warningsOf(one?: Cart) {
  const ofQuote = one?.quote?.warnings.map(({ code, details }) => ({ ...details, code })) ?? [];
  const all: (Reason & { sku_id?: string })[] = [...(one?.warnings ?? []), ...ofQuote];
  // The checkout deals with queues, coupons and the fields of the order itself.
  const shown = all.filter(({ code, sku_id }) => !/^(QUEUE|COUPON)_/.test(code ?? '') && (code !== 'FIELD_INVALID' || sku_id));
  return shown.map(warning => ({
    ...warning,
    text: reasonText(warning) ?? t('Ordering is not possible now. Please contact the shop.'),
  }));
}

export function showCartBadge(): void {
  // This fails on a page without the tab bar.
  const tab = { index: CART_TAB, fail() {} };
  if (lines.value.length) uni.setTabBarBadge({ ...tab, text: String(lines.value.length) });
  else uni.removeTabBarBadge(tab);
}
watch(lines, showCartBadge);
watch(
  () => session.value?.customerId,
  () => (cart.value = undefined),
  { flush: 'sync' },
);

let last: Promise<unknown> = Promise.resolve();

/** Changes take turns, so that a late response never replaces a newer cart. */
function inTurn(work: () => Promise<void>): Promise<void> {
  const result = last.then(work);
  last = result.catch(() => {});
  return result;
}

async function put(id: string, quantity: number): Promise<void> {
  const path = { cart_id: cart.value!.id, sku_id: id };
  cart.value = await call('PUT /carts/{cart_id}/lines/{sku_id}', { path, body: { quantity } });
}

async function open(): Promise<void> {
  requireSession();
  cart.value = await call('POST /carts', { body: {} });
  if (part.value?.from !== cart.value.id) return;

  const read = call('GET /carts/{cart_id}', { path: { cart_id: part.value.cart_id } });
  const separate = await read.catch(error => (hasStatus(error, 404) ? undefined : Promise.reject(error)));
  if (separate?.status === 'OPEN') return;

  const bought = separate ? part.value.units : {};
  for (const line of lines.value.filter(line => bought[line.id]))
    await put(line.id, Math.max(0, line.quantity - bought[line.id]));
  part.value = null;
}

export const loadCart = (): Promise<void> => inTurn(open);

/** 0 removes the line. */
export const setQuantity = (line: Line, quantity: number): Promise<void> => inTurn(() => put(line.id, quantity));

export function setTicked(isWanted: (line: Line) => boolean): void {
  untickedIds.value = lines.value.filter(line => line.sellable && !isWanted(line)).map(idOf);
}

export const addToCart = (body: NewCartLine): Promise<void> =>
  inTurn(async () => {
    await open();
    cart.value = await call('POST /carts/{cart_id}/lines', { path: { cart_id: cart.value!.id }, body });
    setTicked(line => line.isTicked || line.sku_id === body.sku_id);
  });

/** Returns the id of the cart to order. */
async function openCheckout(body: NewCart): Promise<string> {
  if (!cart.value) await open();

  const invite_code = invitation.value || cart.value?.invite_code;
  // Too many wrong codes from one network must not prevent a purchase.
  const { id } = await call('POST /carts', { body: { ...body, invite_code } }).catch(error =>
    invite_code && hasStatus(error, 429) ? call('POST /carts', { body }) : Promise.reject(error),
  );

  go('/buy/checkout', { id });
  return id;
}

export const buyNow = (item: NewCartLine): Promise<string> => openCheckout({ separate: true, lines: [item] });

export const buyTicked = (): Promise<void> =>
  inTurn(async () => {
    if (isWhole.value) return void (await openCheckout({}));

    const { id: from, coupon_codes } = cart.value!;
    const units: Record<string, number> = {};
    for (const { id, quantity } of ticked.value) units[id] = quantity;
    part.value = { from, units, cart_id: await openCheckout({ separate: true, lines: ticked.value.map(itemOf), coupon_codes }) };
  });
