// Browser tests of what staff and buyers see while the disks are full.

import { before, test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { expectFailures, press, product, see } from './buyer.mjs';
import { signInApi } from './shop.mjs';

before(signInApi);

test('staff are warned on every page, and find the free space of each node', async () => {
  await visit({ bypassCSP: true });
  await page.route('**/api/v2/reports/tasks', route => route.fulfill({ json: { disk_space: 'full', as_of_index: 1 } }));
  await signIn();
  await open('/products');
  await see('The disks are full');
  await page.getByRole('link', { name: 'Show the nodes' }).click();
  await see('Free disk space');
  await assertAccessible('the warning of full disks');
});

test('a buyer is asked to come back, and can continue afterwards', async () => {
  await visit({}, (await product()).path);
  const json = { code: 'DISK_GUARD', applied: false, retryable: true };
  await page.route('**/api/v2/carts', route => route.fulfill({ status: 507, json }), { times: 1 });
  await press('Add to cart');
  await see('can’t take new orders or changes right now');
  expectFailures(/507/);
  await Promise.all([page.waitForResponse(reply => reply.url().endsWith('/carts') && reply.ok()), press('Add to cart')]);
  await page.getByRole('link', { name: 'Cart 1' }).waitFor();
});
