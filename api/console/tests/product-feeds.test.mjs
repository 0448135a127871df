// A new feed has an address with valid XML, and names the products that it leaves out.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, open, page, said, signIn, visit } from './browser.mjs';
import { press, product } from './buyer.mjs';
import { signInApi } from './shop.mjs';

before(signInApi);

test('a feed is created, fetched and deleted', async () => {
  await product();
  await visit({ bypassCSP: true, ...PHONE });
  await signIn();
  await open('/product-feeds');
  await page.getByText('Items in the feed').first().waitFor();
  await assertAccessible('/product-feeds');
  await press('New feed');
  await press('Save');
  await said('Saved');

  const card = page.getByRole('region', { name: 'Google Merchant Center' }).nth(1);
  await card.getByRole('listitem').filter({ hasText: '<i>Tea' }).first().getByText('Not in the feed').waitFor();
  const xml = await (await fetch(await card.getByRole('link', { name: '.xml' }).innerText())).text();
  const names = await page.evaluate(
    text =>
      [...new DOMParser().parseFromString(text, 'text/xml').querySelectorAll('item, parsererror')].map(one => one.localName),
    xml,
  );
  assert.deepEqual([...new Set(names)], ['item']);

  await card.getByRole('button', { name: 'Remove' }).click();
  await press('Delete');
  await said('Deleted');
});
