// Variants, sale prices, copies, bulk changes and unused images.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import * as matrix from '../pages/product/matrix.js';
import { assertAccessible, dialog, open, page, said, signIn, trouble, visit } from './browser.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

before(signInApi);

const field = name => page.getByLabel(name, { exact: true });
const button = name => page.getByRole('button', { name, exact: true });
const saved = async () => {
  await button('Save').click();
  await page.getByRole('region', { name: 'Unsaved changes' }).waitFor({ state: 'detached' });
};
async function start(path) {
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open(path);
}

test('SKUs follow their values', () => {
  const make = (_, options) => ({ options });
  const told = ({ variants }) =>
    variants.map(one => `${one.isRemoved ? '-' : ''}${one.options.join('')}${one.sku_id ?? ''}`).join(' ');
  let now = { options: ['Size'], variants: ['S', 'M'].map((size, n) => ({ sku_id: `#${n}`, options: [size] })) };
  for (const [change, expected] of [
    [() => matrix.addValue(matrix.addOption(now), 1, 'r', make), 'Sr#0 Mr#1'],
    [() => matrix.addValue(now, 1, 'b', make), 'Sr#0 Sb Mr#1 Mb'],
    [() => matrix.moveValue(now, 1, 'b', 'r'), 'Sb Sr#0 Mb Mr#1'],
    [() => matrix.removeValue(now, 0, 'S'), '-Sr#0 Mb Mr#1'],
    [() => matrix.renameValue(now, 1, 'r', 'g'), '-Sg#0 Mb Mg#1'],
    [() => matrix.addValue(now, 0, 'S', make), 'Sg#0 Sb Mg#1 Mb'],
    [() => matrix.moveOption(now, 1, 0), 'gS#0 gM#1 bS bM'],
    [() => matrix.removeOption(now, 1), 'g#0 -g#1 b'],
    // The stock of a removed SKU does not pass to a value of another option.
    [() => matrix.addValue(matrix.addValue(matrix.addOption(now), 1, 'x', make), 1, 'y', make), 'gx#0 -gx#1 gy bx by'],
  ])
    assert.equal(told((now = change())), expected);
});

test('each attempt to save a new variant sends the same automatic code', async () => {
  await start('/products');
  const [first, second] = await page.evaluate(async () => {
    const { newVariant, requested } = await import('/console/pages/product/draft.js');
    const variants = [newVariant(), newVariant()];
    return [1, 2].map(() => requested(variants, {}, 'Tea').map(one => one.code));
  });
  assert.deepEqual(first, second);
  assert.notEqual(first[0], first[1]);
});

test('what is entered during an upload stays', async () => {
  await start('/products/new');
  const uploads = [];
  await page.route('**/api/v2/files?*', route => uploads.push(route));
  const file = {
    name: 'tee.png',
    mimeType: 'image/png',
    buffer: await page.screenshot({ clip: { x: 0, y: 0, width: 8, height: 8 } }),
  };
  for (const input of ['.media input[type=file]', '.markdown input[type=file]'])
    await Promise.all([page.waitForRequest('**/api/v2/files?*'), page.locator(input).setInputFiles(file)]);
  await field('Price').fill('12');
  await page.getByRole('button', { name: 'Add options' }).click();
  await field('Option 1').fill('Size');
  await field('Add a value to Size').fill('S, M, L');
  await page.keyboard.press('Enter');
  for (const route of uploads) await route.continue();
  await page.locator('.media img').waitFor();
  await page.locator('.markdown[aria-busy=true]').waitFor({ state: 'detached' });
  assert.match(await page.locator('.markdown textarea').inputValue(), /^!\[tee]/);
  assert.equal(await field('Add a value to Size').and(page.locator(':focus')).count(), 1);
  assert.equal(await field('Price of L').inputValue(), '12.00');
  await button('Discard').click();
  assert.deepEqual(trouble, []);
});

test('a product gets a second option, a sale and a copy, and keeps its SKUs and the look of its description', async () => {
  const description = '1. Wash *cold*\n# 5 & <b> [x](y)\n- dry\n===';
  const variants = ['S', 'M'].map(size => ({ code: `TEE-${run}-${size}`, options: [size], price: cny(5_000), on_hand: 9 }));
  const tee = await api('POST', '/products', { title: `Tee ${run}`, status: 'ACTIVE', description, options: ['Size'], variants });
  const { id: user_id } = await api('POST', '/accounts', { name: `Tee buyer ${run}`, kind: 'customer' });
  const order = await api('POST', '/orders', { user_id, items: [{ sku_id: tee.variants[1].sku_id, quantity: 4 }] });
  await start(`/products/${tee.id}`);
  await button('Use headings, lists and links').click();
  await button('Add another option').click();
  await field('Option 2').fill('Colour');
  await field('Add a value to Colour').fill(Array.from({ length: 126 }, (_, n) => `c${n}`).join());
  await page.keyboard.press('Enter');
  await page.getByText('“c125” would make 252 variants, and 250 are possible').waitFor();
  await field('Add a value to Colour').fill('red, blue');
  await page.keyboard.press('Enter');
  await field('Variants on display').selectOption({ label: 'Colour: red' });
  await button('Set for 2 variants').click();
  await button('Sale price').click();
  await dialog().getByLabel('Sale price').fill('40');
  await dialog().getByLabel('Sale ends').fill('2999-01-31');
  await page.keyboard.press('Enter');
  await field('Units on hand of S / red').fill('12');
  await field('Units on hand of M / red').fill('3');
  await saved();
  await page.getByText('Buyers pay ¥40.00 now').first().waitFor();
  assert.match(await page.getByRole('link', { name: 'Show orders' }).getAttribute('href'), new RegExp(tee.variants[1].sku_id));
  assert.match(trouble.splice(0).join(), /409/, 'more units are reserved than were counted');
  await assertAccessible('a product with variants');

  const now = await api('GET', `/products/${tee.id}`);
  assert.deepEqual(
    now.variants.map(one => `${one.options} ${one.sale?.price.amount ?? ''}`),
    ['S,red 4000', 'S,blue ', 'M,red 4000', 'M,blue '],
  );
  assert.deepEqual([now.variants[0].sku_id, now.variants[2].sku_id, now.available], [...tee.variants.map(one => one.sku_id), 17]);
  assert.equal(now.description_format, 'MARKDOWN');
  assert.equal((await api('POST', '/markdown/preview', { text: now.description })).plain, description);

  await button('More actions').click();
  await button('Duplicate').click();
  await dialog().getByRole('button', { name: 'Duplicate' }).click();
  await page.getByText(`TEE-${run}-S-2`).waitFor();
  await api('POST', `/orders/${order.order_no}/cancel`, { reason: 'a test' });
  await api('POST', `/products/${tee.id}/archive`, {});
});

test('all matching products are changed after a preview, and a failure is explained after a reload', async () => {
  for (const [n, price] of [100, 2_000, 3_000].entries())
    await api('POST', '/products', { title: `Bulk${run} ${n}`, variants: [{ code: `BULK-${run}-${n}`, price: cny(price) }] });
  await start(`/products?q=Bulk${run}`);
  await field('Select').first().check();
  await button('Select all 3 that match').click();
  await button('Change selected').click();
  await button('Change prices').click();
  await field('Price').selectOption({ label: 'Lower by an amount' });
  await field('Amount').fill('5');
  await dialog().getByRole('row', { name: '¥20.00 ¥15.00' }).waitFor();
  await assertAccessible('the preview');
  await button('Change 2 products').click();
  await dialog().waitFor({ state: 'detached' });
  await page.reload();
  const report = page.locator('.card', { hasText: '2 products changed' }).first();
  await report.getByText('The price would be zero or less').waitFor();
  await report.getByRole('link', { name: `Bulk${run} 0` }).waitFor();
  assert.equal((await api('GET', `/skus/by-code/BULK-${run}-2`)).price.amount, 2_500);

  // Only pictures that are older than a day count as unused.
  const file = {
    id: 'fil_1',
    hash: '',
    name: 'old.jpg',
    bytes: 2_400_000,
    width: 4,
    height: 3,
    created_at: '2020-01-01T00:00:00Z',
  };
  await page.route(
    '**/files/unused?*',
    route => route.fulfill({ json: { data: [file], recent: [{ ...file, name: 'new.jpg' }], files: 1, bytes: file.bytes } }),
    {
      times: 1,
    },
  );
  await open('/pictures');
  await page.getByText('1 image · 2.4 MB').waitFor();
  await button('Delete new.jpg').waitFor();
  await page.route('**/files/delete-unused', route => route.fulfill({ json: { files: 1, bytes: file.bytes, has_more: false } }));
  await button('Delete all').click();
  await button('Delete').click();
  await said('Deleted: 1 image');
});

test('a name above the length that the API declares is marked before it is saved, and not cut', async () => {
  await visit();
  await signIn();
  await open('/products/new');

  const name = page.getByLabel('Name', { exact: true });
  await name.fill('茶'.repeat(201));
  await page.getByText('Use at most 200 characters').waitFor();
  assert.equal((await name.inputValue()).length, 201);

  await name.fill('🍵'.repeat(200));
  await page.getByText('Use at most 200 characters').waitFor({ state: 'hidden' });
});

test('the save bar does not move sideways while it appears', async () => {
  await start('/products/new');
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await page.addStyleTag({ content: '.save-bar { animation-play-state: paused }' });
  await page.getByRole('textbox', { name: 'Description' }).fill('Green');
  const first = await button('Save').boundingBox();

  await page.locator('.save-bar').evaluate(bar => bar.getAnimations()[0].finish());
  assert.equal((await button('Save').boundingBox()).x, first.x);
});
