// The owner finds a busy SKU and its decisions. An operator does not see who the customer is.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, open, page, PHONE, signIn, visit } from './browser.mjs';
import { fill, press, see } from './buyer.mjs';
import { api, prepare, run } from './shop.mjs';

test('a busy SKU leads to its decisions, and an account has a name only for those who may read it', async () => {
  const { customer } = await prepare();
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/actors');
  await see(customer.name);
  await assertAccessible('the actors');
  await page.getByText(`GRN-${run}-50`).click();
  await see('Last decisions');
  assert.equal(await page.getByText('Granted', { exact: true }).count(), 50);
  assert.doesNotMatch(await page.locator('main').innerText(), /\dT\d\d:/, 'times are written for people');

  const email = `actors-${run}@example.com`;
  const { password } = await api('POST', '/staff', { email, name: 'Operator', role: 'OPERATOR' });
  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' });
  await signIn(email, password);
  await open('/actors');
  await fill('SKU code, order number or id', customer.id);
  await press('Decisions');
  await see('Last decisions');
  assert.equal(await page.getByText(customer.name).count(), 0);
  await assertAccessible('an actor');
});
