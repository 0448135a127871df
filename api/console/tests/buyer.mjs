// What a buyer does in the storefront, for the browser tests.

import assert from 'node:assert/strict';
import { page, trouble, visit } from './browser.mjs';
import { api, cny, home, run } from './shop.mjs';

export const PASSWORD = 'a long enough password';
let count = 0;
export const unique = () => `S${run}-${++count}`.toUpperCase();
export const newEmail = () => `${unique()}@example.com`.toLowerCase();

/** Creates a product for ¥100, unless a price is given. */
export async function product(on_hand = 50, price = 10_000) {
  const code = unique();
  const { slug, variants } = await api('POST', '/products', {
    title: `<i>Tea ${code}`,
    status: 'ACTIVE',
    variants: [{ code, price: cny(price), on_hand }],
  });
  return { path: `/p/${slug}`, sku: variants[0].sku_id };
}

export const see = text => page.locator('main').getByText(text).first().waitFor();
export const button = name => page.getByRole('button', { name });
export const press = name => button(name).click();
export const follow = name => page.getByRole('link', { name, exact: true }).last().click();
export const fill = (label, text) => page.getByLabel(label, { exact: true }).fill(text);
export const orderPath = () => new URL(page.url()).pathname.replace('/o/', '/orders/');

/** Accepts the failed requests that the browser has reported, if all of them match. */
export function expectFailures(pattern) {
  assert.ok(trouble.length, 'no request has failed');
  for (const message of trouble.splice(0)) assert.match(message, pattern);
}

export async function add({ path }) {
  await page.goto(home + path);
  await press('Add to cart');
  await see('Added to cart');
}

export async function fillAddress() {
  await fill('Name', 'Test buyer');
  await fill('Phone', '138 0000 0000');
  await page.getByLabel('Province or state').selectOption('CN-33');
  await fill('City', 'Hangzhou');
  await fill('Street address', '18 Example Road');
}

/** Fills in the checkout as a guest. */
export async function checkOut() {
  await page.goto(`${home}/checkout`);
  await fill('E-mail', newEmail());
  await fillAddress();
}

export async function beginToBuy(item, options = {}) {
  await visit(options, '');
  await add(item);
  await checkOut();
}

export async function register(email = newEmail()) {
  await press('New here?');
  await fill('Name', 'Test buyer');
  await fill('E-mail', email);
  await fill('Password', PASSWORD);
  await press('Create account');
}
