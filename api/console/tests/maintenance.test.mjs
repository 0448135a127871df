// Browser tests of maintenance, for the owner and for a buyer in the checkout.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { add, beginToBuy, expectFailures, fill, fillAddress, press, product, register, see } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

const PATH = '/cluster/maintenance';

async function endAll() {
  for (const { name, reason } of (await api('GET', PATH)).windows)
    if (reason === 'New disks') await api('DELETE', `${PATH}/${name}`);
}

before(signInApi);
after(endAll);

test('the owner begins, extends and ends maintenance on a phone', async () => {
  await visit({ ...PHONE, bypassCSP: true });
  await signIn();
  await open('/maintenance');
  await press('New maintenance');
  await fill('Reason that buyers see', 'New disks');
  await assertAccessible('the dialog of maintenance');
  await press('Stop new orders now');
  await see('The shop takes no new orders');
  await page.locator('.card-part', { hasText: 'In progress' }).getByRole('button', { name: 'Edit' }).click();
  await page.getByLabel('Ends only by hand').check();
  await press('Save');
  await see('· Ends only by hand');
  await assertAccessible('/maintenance');
  await press('End maintenance');
  await dialog().getByRole('button', { name: 'End maintenance' }).click();
  await page.getByText('The shop takes no new orders').waitFor({ state: 'hidden' });
});

test('a buyer in the checkout reads the reason, and orders afterwards', async () => {
  await beginToBuy(await product());
  await api('PUT', `${PATH}/checkout`, { reason: 'New disks', duration: '5m' });
  await press(/^Place order/);
  await see(/no new orders until about .* New disks/);
  expectFailures(/503/);
  await endAll();
  await press(/^Place order/);
  await page.waitForURL('**/o/**');
});

test('maintenance neither blames the address of a customer, nor hides an order whose response was lost', async () => {
  const begin = () => api('PUT', `${PATH}/customer`, { reason: 'New disks', duration: '5m' });
  await visit({}, '/account');
  await register();
  await see('Sign out');
  await add(await product());
  await begin();
  await page.goto(`${home}/checkout`);
  await see('no new orders until about');
  assert.equal(await page.getByText('We can’t deliver').count(), 0);
  await endAll();
  await press('Try again');
  await fillAddress();
  const placed = new Promise(done => void page.route('**/carts/*/checkout', route => done(route.fetch())));
  await press(/^Place order/);
  const { order_no } = await (await placed).json();
  await begin();
  await page.reload();
  await page.waitForURL(`**/o/${order_no}`);
  expectFailures(/503/);
});
