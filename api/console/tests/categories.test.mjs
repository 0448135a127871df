// A category that a condition fills, in the merchant's order.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PHONE, assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { fill, press, unique } from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

test('a condition fills a category, and buyers see the order that the merchant gives it', async t => {
  await signInApi();
  const tag = unique();
  const { id } = await api('POST', '/categories', { name: `Picks ${tag}` });
  t.after(() => api('DELETE', `/categories/${id}`, undefined, { 'If-Match': '*' }));
  for (const title of ['Bowl', 'Whisk', '<b>Tray'])
    await api('POST', '/products', { title, status: 'ACTIVE', tags: [tag], variants: [{ code: unique(), price: cny(900) }] });
  const row = title => page.locator('.product-order li', { hasText: title });
  const save = () => press('Save').then(() => page.locator('.save-bar').waitFor({ state: 'detached' }));

  await visit({ bypassCSP: true });
  await signIn();
  await open(`/categories/${id}`);
  await press('New condition');
  await fill('Value 1', tag);
  await save();
  await page.getByText('3 products').waitFor();

  await press('Show Bowl first');
  await row('Whisk').dragTo(row('Tray'));
  await save();
  await page.setViewportSize(PHONE.viewport);
  await assertAccessible('a sorted category');

  await page.goto(`${home}/c/${id}`);
  assert.deepEqual(await page.locator('.tile b').allInnerTexts(), ['Bowl', 'Whisk', '<b>Tray']);
});
