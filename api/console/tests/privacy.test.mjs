// Export and erasure of personal data, by a customer and by staff.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { PASSWORD, expectFailures, fill, follow, newEmail, press, product, register, see, unique } from './buyer.mjs';
import { api, cny, signInApi } from './shop.mjs';

/** @param {string} name */
async function downloaded(name) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(name)]);
  return JSON.parse(await readFile(await file.path(), 'utf8'));
}

before(signInApi);

test('a customer downloads the data, and deletes the account once the wallet is empty', async () => {
  const email = newEmail();
  await visit({ ...PHONE, bypassCSP: true }, '/account');
  await register(email);
  await follow('Profile');
  const [{ id, profile }] = (await downloaded('Download my data')).accounts;
  assert.equal(profile.email, email);
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(1), reason: 'Gift' });
  await press('Delete my account');
  await fill('Confirm with your password', PASSWORD);
  await press('Delete permanently');
  await see('Your wallet still has money');
  await assertAccessible('/account');
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(-1), reason: 'Paid out' });
  await press('Delete permanently');
  await see('Your account is closed');
  assert.equal((await api('GET', `/customers/${id}`)).email, undefined);
  expectFailures(/409|401/);
});

test('staff export a customer, learn which order is open, and erase the customer', async () => {
  const name = unique();
  const { id } = await api('POST', '/customers', { name, email: newEmail() });
  const items = [{ sku_id: (await product()).sku, quantity: 1 }];
  const { order_no } = await api('POST', '/orders', { user_id: id, items, note: name });
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open(`/customers/${id}`);
  assert.equal((await downloaded('Download data')).orders[0].note, name);
  await press('Erase customer');
  await press('Erase permanently');
  await dialog().getByText('is not finished').waitFor();
  await assertAccessible('erasure');
  await dialog().getByRole('link', { name: 'unfinished order' }).click();
  await dialog().waitFor({ state: 'detached' });
  await page.locator(`tbody a[href*="${order_no}"]`).first().waitFor();
  await page.goBack();
  await press('Erase customer');
  await api('POST', `/orders/${order_no}/cancel`, {});
  await press('Erase permanently');
  await see('Personal data erased');
  assert.equal(await page.getByRole('button', { name: /^(Change wallet|Make an agent|Issue)$/ }).count(), 0);
  assert.ok(!JSON.stringify(await api('GET', `/orders/${order_no}`)).includes(name));
  await open('/settings/privacy');
  await see('Years for which invoices');
  expectFailures(/409/);
});

test('the time for guests is set, and turned off again', async () => {
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/settings/privacy');
  for (const days of [730, undefined]) {
    await page.getByLabel('Days after which guests are erased').fill(String(days ?? ''));
    await Promise.all([page.waitForResponse(response => response.request().method() === 'PUT'), press('Save')]);
    assert.equal((await api('GET', '/config/privacy')).guest_days, days);
    await page.reload();
  }
});

test('the page of a guest leads to the customer with the same address', async () => {
  const email = newEmail();
  const { id } = await api('POST', '/customers', { name: 'Ada', email });
  const cart = await api('POST', '/carts', {});
  await api('PUT', `/carts/${cart.id}/lines/${(await product()).sku}`, { quantity: 1 });
  const order = await api('POST', `/carts/${cart.id}/checkout`, { email, payment_provider: 'mock' });

  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open(`/customers/${order.user_id}`);
  await page.locator(`aside a[href*="${id}"]`).click();
  await see('Guest · 1 order');
  await assertAccessible('related accounts');
});
