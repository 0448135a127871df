// A wrong file and a wrong bulk change are taken back.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

async function undo() {
  await dialog().getByRole('button', { name: 'Undo', exact: true }).click();
  await dialog().waitFor({ state: 'hidden' });
}

test('an import names what a bulk change keeps, and is undone after it', async () => {
  const rows = [
    'Slug,Title,SKU,Price,Currency',
    ...['bell', 'gong'].map(name => `${name}-${run},${name} ${run},${name}-${run},1.29,CNY`),
  ];
  await signInApi();
  await visit({ bypassCSP: true });
  await signIn();
  await open('/import');
  await page.setInputFiles('input[type=file]', { name: 'wrong.csv', mimeType: 'text/csv', buffer: Buffer.from(rows.join('\n')) });
  await page.getByRole('button', { name: 'Import 2 products' }).click();
  const status = page.locator('h1 + .badge');
  await status.getByText('Completed', { exact: true }).waitFor();
  const address = page.url();

  const bell = await api('GET', `/products/bell-${run}`);
  await api('POST', '/bulk-changes', { product_ids: [bell.id], change: { add_tags: ['wrong'] } });
  await open('/products/changes');
  const bulk = page.locator('.card', { hasText: '1 product changed · Tags' }).first();
  await bulk.waitFor();

  await page.goto(address);
  await status.waitFor();
  await page.getByRole('button', { name: 'Undo', exact: true }).click();
  await dialog().getByRole('link', { name: bell.title }).waitFor();
  await assertAccessible('the preview of an undo');
  await undo();
  await status.getByText('Partly undone').waitFor();
  await page.getByRole('link', { name: bell.title }).waitFor();

  await open('/products/changes');
  await bulk.getByRole('button', { name: 'Undo' }).click();
  await undo();
  await page.getByText('Everything was undone.').first().waitFor();
  await assertAccessible('bulk changes');
  assert.deepEqual((await api('GET', `/products/${bell.id}`)).tags, []);

  await page.goto(address);
  await page.getByRole('button', { name: 'Undo the rest' }).click();
  await undo();
  await status.getByText('Undone', { exact: true }).waitFor();
});

test('units that were ordered but never existed are a task until the stock is settled', async () => {
  const code = `drum-${run}`;
  await signInApi();
  const sku = await api('POST', '/skus', { sku_code: code, name: code, price: cny(100) });
  await api('POST', '/stock/adjust', { sku_id: sku.id, delta: 10 });
  await visit({ bypassCSP: true });
  await signIn();
  await open('/import');
  await page.setInputFiles('input[type=file]', {
    name: 'stock.csv',
    mimeType: 'text/csv',
    buffer: Buffer.from(`SKU,Stock\n${code},100\n`),
  });
  await page.getByRole('button', { name: /^(Import|Apply|Change) 1 / }).click();
  const status = page.locator('h1 + .badge');
  await status.getByText('Completed', { exact: true }).waitFor();

  const buyer = await api('POST', '/accounts', { name: `Buyer ${run}`, kind: 'customer' });
  const order = await api('POST', '/orders', { user_id: buyer.id, items: [{ sku_id: sku.id, quantity: 23 }] });
  await page.getByRole('button', { name: 'Undo', exact: true }).click();
  await undo();
  await status.getByText('Partly undone').waitFor();

  const importPage = page.url();
  await open(`/orders/${order.order_no}`);
  const ofOrder = page.getByText('is ordered than exists');
  await ofOrder.waitFor();

  await open('/');
  await page.getByRole('link', { name: 'oversold variant' }).click();
  const warning = page.getByText('13 units from an undone import were ordered, but do not exist.');
  await warning.waitFor();
  await assertAccessible('a variant with missing units');

  await api('POST', `/orders/${order.order_no}/cancel`, {});
  await warning.waitFor({ state: 'hidden' });
  await open(`/orders/${order.order_no}`);
  await status.getByText('Cancelled', { exact: true }).waitFor();
  await ofOrder.waitFor({ state: 'hidden' });

  await page.goto(importPage);
  await page.getByRole('button', { name: 'Undo the rest' }).click();
  await undo();
  await status.getByText('Undone', { exact: true }).waitFor();
});
