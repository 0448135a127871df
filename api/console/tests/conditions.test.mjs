// A checkout rule is clicked together, tried, and read by a buyer.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { beginToBuy, expectFailures, fill, follow, press, product, see } from './buyer.mjs';
import { api, home, run, signInApi } from './shop.mjs';

before(signInApi);

test('a merchant clicks a minimum order for one country together, and a buyer reads its reason', async running => {
  const message = `<b>At least ¥150 ${run}`;
  const stored = async () => (await api('GET', '/checkout-rules')).data.find(rule => rule.message === message);
  running.after(async () => {
    const rule = await stored();
    if (rule) await api('DELETE', `/checkout-rules/${rule.id}`, undefined, { 'if-match': '*' });
  });

  await visit({ bypassCSP: true, ...PHONE });
  await signIn();
  await open('/settings/rules');
  await press('New rule');
  await fill('Value 1', '150');
  await press('New condition');
  await page.getByLabel('Condition 2').selectOption({ label: 'The country is one of' });
  await page.getByLabel('Value 2').selectOption('CN');
  await press('Try on past orders');
  await dialog().getByText('Matching orders').waitFor();
  await fill('Reason for the buyer', message);
  await assertAccessible('a checkout rule');
  await press('Save');
  await said('Saved');
  assert.equal((await stored()).reject_if, 'cart.subtotal_minor < 15000 and address.country in ["CN"]');

  await press(`Edit ${message}`);
  assert.equal(await page.getByLabel('Value 1').inputValue(), '150.00');
  await press('Write as an expression');
  await fill('Reject if', 'cart.quantiy > 1');
  await press('Save');
  await dialog().getByText('did you mean cart.quantity').first().waitFor();
  expectFailures(/400/);

  await beginToBuy(await product());
  await see(message);
  // The way back to the address stays open.
  await page.goto(`${home}/cart`);
  await see(message);
  await follow('Go to checkout');
  await page.getByLabel('Country or region').waitFor();
  await see(message);
  await page.getByLabel('Country or region').selectOption('DE');
  await page.getByText(message).waitFor({ state: 'detached' });
});

test('a guest is invited to sign in for the discount on a first order', async running => {
  const offer = { code: `FIRST-${run.toUpperCase()}`, type: 'PERCENT', off_bps: 1000, condition: 'customer.is_new' };
  const { id } = await api('POST', '/promotions', offer);
  running.after(() => api('DELETE', `/promotions/${id}`, undefined, { 'if-match': '*' }));

  await beginToBuy(await product());
  await page.goto(`${home}/cart`);
  await see('such as those for a first order');
});
