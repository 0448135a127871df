// Browser tests of the limits for buyers, and of the keys that a member of staff leaves behind.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { beginToBuy, button, fill, follow, newEmail, orderPath, press, product, see } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

const configure = settings => api('PATCH', '/config/checkout', settings, { 'if-match': '*' });
let checkout;

before(async () => {
  await signInApi();
  checkout = await api('GET', '/config/checkout');
  await configure({ payment_methods: ['mock', 'cash_on_delivery', 'bank_transfer'] });
});
after(() =>
  configure({
    payment_methods: checkout.payment_methods,
    bank_details: checkout.bank_details,
    unpaid_share_max_bps: null,
    line_quantity_max: null,
    countries: null,
    cash_on_delivery_max: null,
  }),
);

test('an owner sets limits, and a buyer reads why an order is not possible', async () => {
  await visit({ bypassCSP: true });
  await signIn();
  await open('/settings/checkout');
  await page.getByText('Protection against abuse').click();
  await fill('Stock that unpaid orders may hold', '50');
  await fill('Units of one item per order', '8');
  await page.getByLabel('Add a country').selectOption('CN');
  await assertAccessible('the limits for buyers');
  await press('Save');
  await said('Saved');
  await open('/settings/payments');
  await page.getByLabel('Add a limit in another currency').selectOption('USD');
  await fill('Largest order in USD', '300');
  await press('Save');
  await page.getByRole('button', { name: 'Save' }).waitFor({ state: 'hidden' });
  const { unpaid_share_max_bps, countries, cash_on_delivery_max } = await api('GET', '/config/checkout');
  assert.deepEqual([unpaid_share_max_bps, countries, cash_on_delivery_max], [5_000, ['CN'], { USD: 30_000 }]);

  const item = await product(10, 1_000);
  await beginToBuy(item);
  assert.deepEqual(await page.getByLabel('Country or region').locator('option').allTextContents(), ['China']);
  const setQuantity = async units => {
    await page.goto(`${home}/cart`);
    const saved = page.waitForResponse(/\/lines\//);
    await page.getByRole('spinbutton').fill(String(units));
    await page.getByRole('spinbutton').blur();
    await saved;
  };
  await setQuantity(9);
  await see('Limit 8 per order');
  assert.ok(await button('Go to checkout').isDisabled());
  await setQuantity(6);
  await page.goto(`${home}/checkout`);
  await see(/We can hold at most 5 × “<i>Tea .*” without payment/);
  assert.equal(await page.getByRole('radio', { name: /Cash on delivery|Bank transfer/ }).count(), 0);
});

test('disabling an owner offers to revoke their keys', async () => {
  const email = newEmail();
  const { password } = await api('POST', '/staff', { email, name: email, role: 'OWNER' });
  const authorization = `Bearer ${(await api('POST', '/auth/login', { email, password })).access_token}`;
  const create = name => api('POST', '/api-keys', { name, permissions: ['stock:read'] }, { authorization });
  const [kept, revoked] = [await create('Warehouse scanner'), await create('Own laptop')];
  await visit({ bypassCSP: true });
  await signIn();
  await open('/staff');
  await press(`Actions for ${email}`);
  await press('Disable');
  await dialog().getByLabel(kept.name).uncheck();
  await assertAccessible('the keys of a disabled owner');
  await dialog().getByRole('button', { name: 'Revoke' }).click();
  await said('Revoked');
  const ids = (await api('GET', '/api-keys')).data.map(key => key.id);
  assert.deepEqual([ids.includes(kept.id), ids.includes(revoked.id)], [true, false]);
});

test('in a shop without online payments, a buyer pays the surcharge of an exchange by transfer', async () => {
  await configure({ payment_methods: ['cash_on_delivery', 'bank_transfer'], bank_details: 'IBAN DE00 1234' });
  const [item, dearer] = [await product(10, 1_000), await product(10, 1_500)];
  await beginToBuy(item);
  await page.getByText('Bank transfer').click();
  await press(/^Place order/);
  await see('IBAN DE00 1234');
  const { order_no } = await api('POST', `${orderPath()}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${orderPath()}/ship`, {});
  const lines = [{ line_id: 1, quantity: 1, exchange_sku_id: dearer.sku }];
  const { id } = await api('POST', '/aftersales', { order_no, type: 'EXCHANGE', lines, reason: 'Too small' });
  const { replacement_order_no: replacement } = await api('POST', `/aftersales/${id}/approve`, {});
  await page.reload();
  await follow('Pay the difference of ¥5.00');
  const { short_no } = await api('GET', `/orders/${replacement}`);
  for (const text of ['Transfer ¥5.00', 'IBAN DE00 1234', `Reference: ${short_no}`]) await see(text);
  await api('POST', `/orders/${replacement}/confirm-payment`, { provider: 'bank_transfer' });
  await see('Your replacement is reserved');
});
