// Browser tests of a new promotion: its code, its presets and its scope.

import assert from 'node:assert/strict';
import { before, beforeEach, test } from 'node:test';
import { dialog, loseResponses, open, page, said, signIn, trouble, visit } from './browser.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

const code = name => `${name}-${run.toUpperCase()}`;
const field = (label, within = page) => within.getByLabel(label, { exact: true }).and(page.locator('input, select'));
const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();

/** Creates a product for ¥100 and returns the id of its SKU. */
async function product(name) {
  const variants = [{ code: code(name), price: cny(10_000), on_hand: 50 }];
  return (await api('POST', '/products', { title: code(name), status: 'ACTIVE', variants })).variants[0].sku_id;
}

/** Begins a promotion for one new product, and returns the id of its SKU. */
async function begin(how, type, name) {
  const sku = await product(name);
  await open('/promotions/new');
  await page.getByRole('link', { name: how }).first().click();
  await page.getByRole('link', { name: type }).click();
  const products = page.getByRole('group', { name: 'Products' });
  await press('Product', products);
  await field('Add a product', products).fill(code(name));
  await field('Add a product', products).press('Enter');
  await products.getByText(code(name)).first().waitFor();
  return sku;
}

async function saved() {
  await press('Save');
  await page.waitForURL(/promotions\/pro_/);
  return api('GET', new URL(page.url()).hash.slice(1));
}

const total = async (sku_id, coupon_codes) =>
  (await api('POST', '/quotes', { items: [{ sku_id, quantity: 1 }], coupon_codes })).totals.grand_total.amount;

before(signInApi);
beforeEach(async () => {
  await visit();
  await signIn();
});

test('a code works as soon as it is saved, and only for buyers who enter it', async () => {
  const other = await api('POST', '/promotions', {
    code: code('OTHER'),
    type: 'FIXED',
    off_minor: 1,
    needs_coupon: true,
    status: 'PAUSED',
  });
  await api('POST', '/coupons/batches', { code: code('TAKEN'), promotion_id: other.id });
  const sku = await begin('With a code', 'Percentage off', 'JUG');
  await field('Discount code').fill(code('TAKEN'));
  await press('Save');
  await page.getByRole('region', { name: 'Unsaved changes' }).getByRole('alert').waitFor();
  assert.match(trouble.splice(0).join(), /409/);

  await field('Discount code').fill(code('SPRING'));
  await page.getByRole('switch', { name: 'Apply before automatic promotions' }).check();
  const { goes_first, exclusive } = await saved();
  assert.deepEqual([goes_first, exclusive], [true, true], 'a code that goes first replaces a sale');
  await page.getByRole('group', { name: 'Discount codes' }).getByText(code('SPRING')).waitFor();
  assert.deepEqual([await total(sku, []), await total(sku, [code('SPRING')])], [10_000, 9_000]);
  const { data } = await api('GET', '/promotions?limit=200');
  assert.ok(!data.some(one => one.code === code('TAKEN')), 'the failed attempt left no promotion');

  await press('More actions');
  await press('Delete');
  await press('Delete', dialog());
  await said('Deleted');
  assert.equal(await total(sku, [code('SPRING')]), 10_000);
  await page.getByRole('heading', { name: 'Promotions', exact: true }).waitFor();
  for (const report of trouble.splice(0)) assert.match(report, /404/, 'only the deleted promotion was read again');
});

test('an automatic promotion needs no code, has the presets, and is not widened by accident', async () => {
  await begin('Automatically', 'Buy X, get Y', 'LID');
  await field('Name').fill('Three lids');
  await field('Minimum quantity').fill('2');
  await field('Minimum spend').fill('150');
  const { code: own, needs_coupon, allocation, times_max, unit_min_minor, except_components, released_on_cancel } = await saved();
  assert.match(own, /^THREE-LIDS-\w+$/);
  assert.deepEqual(
    [needs_coupon, allocation, times_max, unit_min_minor, except_components, released_on_cancel],
    [false, 'GET_LINES', 1, 100, true, true],
  );

  await press('Pause');
  await said('Paused');
  await page.getByRole('group', { name: 'Products' }).getByRole('button', { name: 'Remove' }).click();
  // Somebody else changes another field, so the rejected save is a second attempt.
  const path = new URL(page.url()).hash.slice(1);
  await api('PATCH', path, { priority: 3 }, { 'If-Match': '*' });
  await press('Save');
  await page.getByRole('group', { name: 'Products' }).getByText('Choose products, or apply it to all products').waitFor();
  assert.match(trouble.splice(0).join(), /400/);
  await page.getByLabel('Apply it to all products', { exact: true }).check();
  await press('Save');
  await page.getByRole('region', { name: 'Unsaved changes' }).waitFor({ state: 'detached' });
  const { scope, priority } = await api('GET', path);
  assert.deepEqual([scope.sku_ids, priority], [[], 3]);
});

test('a promotion that is saved again after all responses were lost exists once', async () => {
  const sku = await begin('Automatically', 'Percentage off', 'TRAY');
  await field('Name').fill(code('TRAYS'));
  await loseResponses(
    '/promotions',
    () => press('Save'),
    page.getByRole('region', { name: 'Unsaved changes' }).getByRole('alert'),
  );
  await saved();
  assert.equal(await total(sku, []), 9_000);
  const { data } = await api('GET', '/promotions?limit=200');
  assert.equal(data.filter(one => one.name === code('TRAYS')).length, 1);
  for (const report of trouble.splice(0)) assert.match(report, /ERR_FAILED/);
});

for (const [name, path, off] of [
  ['CUP', '/coupons/batches', 10],
  ['POT', '/coupons/batches', 20],
  ['URN', '/promotions', 20],
])
  test(`a code works with ${off} % off when it is saved again after the responses of ${path} were lost`, async () => {
    const sku = await begin('With a code', 'Percentage off', name);
    await field('Discount code').fill(code(name));
    await loseResponses(path, () => press('Save'), page.getByRole('region', { name: 'Unsaved changes' }).getByRole('alert'));
    // The form begins with 10 %.
    await field('Discount').fill(String(off));
    await saved();
    assert.equal(await total(sku, [code(name)]), 10_000 - 100 * off);
    for (const report of trouble.splice(0)) assert.match(report, /ERR_FAILED/);
  });

test('a promotion is tried with a product in its currency', async () => {
  const { id } = await api('POST', '/categories', { name: code('MIXED') });
  const skus = [];
  for (const [at, currency] of ['USD', 'CNY', 'USD'].entries()) {
    const title = code(`${currency}${at}`);
    const variants = [{ code: title, price: { amount: 10_000, currency }, on_hand: 5 }];
    skus.push((await api('POST', '/products', { title, status: 'ACTIVE', category_ids: [id], variants })).variants[0].sku_id);
  }
  for (const [at, scope] of [{ category_ids: [id] }, { sku_ids: skus }].entries()) {
    const rule = { code: code(`MIXED${at}`), type: 'FIXED', off_minor: 700 + at, status: 'PAUSED', scope };
    await open(`/promotions/${(await api('POST', '/promotions', rule)).id}`);
    const simulator = page.getByRole('region', { name: 'Try it' });
    await simulator
      .getByText(`¥${(93 - at / 100).toFixed(2)}`)
      .first()
      .waitFor();
    await simulator.locator('.picked').getByText(code('CNY1')).first().waitFor();
  }
});

test('two codes are no conflict if a buyer can use only one', async t => {
  const limit = coupons_per_order_max => api('PATCH', '/config/checkout', { coupons_per_order_max }, { 'if-match': '*' });
  t.after(() => limit(null));
  const shared = { needs_coupon: true, priority: 77, scope: { sku_ids: [await product('BOWL')] } };
  const [fixed, shipping] = [{ type: 'FIXED', off_minor: 100 }, { type: 'FREE_SHIPPING' }];
  // These codes come first in the list. Free shipping does not count towards the limit.
  for (const [at, rule] of [fixed, fixed, shipping, shipping].entries()) {
    const { id } = await api('POST', '/promotions', { ...shared, ...rule, code: code(at) });
    t.after(() => api('DELETE', `/promotions/${id}`, undefined, { 'if-match': '*' }));
  }
  await open('/promotions');
  await page.getByText(`: ${code(0)} and ${code(1)}; ${code(2)} and ${code(3)}`).waitFor();
  await limit(1);
  await page.reload();
  await page.getByText(`: ${code(2)} and ${code(3)}`).waitFor();
});
