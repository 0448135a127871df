// Browser tests of maintenance, for the owner and for a buyer in the checkout.

import { after, before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { beginToBuy, expectFailures, fill, press, product, see } from './buyer.mjs';
import { api, signInApi } from './shop.mjs';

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
