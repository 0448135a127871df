// A consumer withdraws on the page of the order and in the footer's form, and staff find an unmatched order.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, said, signIn, visit } from './browser.mjs';
import { fill, follow, newEmail, press, product, see, unique } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

/** Returns a guest's order of two units, which is paid. */
async function paidOrder(email = newEmail(), sku = '') {
  const cart = await fetch(`${home}/api/v2/carts`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': unique() },
    body: '{}',
  }).then(reply => reply.json());
  const asGuest = (method, path, body) =>
    api(method, `/carts/${cart.id}${path}`, body, { authorization: `Bearer ${cart.token}` });
  await asGuest('PUT', `/lines/${sku || (await product()).sku}`, { quantity: 2 });
  const [{ shipping_method_id }] = (await asGuest('PATCH', '', { destination: { country: 'CN' } })).shipping_methods;
  const address = {
    name: 'Ada',
    phone: '13800000000',
    country: 'CN',
    region: 'CN-33',
    city: 'Hangzhou',
    line1: '18 Example Road',
  };
  const order = await asGuest('POST', '/checkout', { email, address, shipping_method_id, payment_provider: 'mock' });
  await api('POST', `/orders/${order.order_no}/pay`, { provider: 'mock' });
  return order;
}

test('a consumer withdraws without a reason, and staff accept a statement without a number', async () => {
  await signInApi();
  const { order_no, short_no, order_token } = await paidOrder();
  await api('POST', `/orders/${order_no}/ship`, {});
  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' }, `/o/${order_no}#${order_token}`);
  await press('Withdraw from contract here');
  await press('Decrease');
  await press('Confirm withdrawal');
  await see('Please send the items to this address');
  await see('We received your withdrawal on');

  const name = `<i>${unique()}`;
  await follow('Withdraw from contract here');
  await fill('Name', name);
  await fill('Order number', 'Last Monday');
  await fill('E-mail', newEmail());
  await assertAccessible('the form of a withdrawal');
  await press('Confirm withdrawal');
  await see('Keep this page');

  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/aftersales/revocations');
  await page.locator('article', { hasText: name }).getByRole('button', { name: 'Accept' }).click();
  await fill('Order number', short_no);
  await press('Find the order');
  await dialog().getByRole('button', { name: 'Accept' }).click();
  await said('Saved');
  const { data } = await api('GET', `/aftersales?order_no=${order_no}`);
  assert.deepEqual(
    data.map(one => [one.status, one.lines[0].quantity]),
    Array(2).fill(['AWAITING_RETURN', 1]),
  );
});

test('the form cancels an unshipped order only after its buyer has confirmed that', async () => {
  await signInApi();
  const email = newEmail();
  const { order_no, short_no, order_token } = await paidOrder(email);
  await api('POST', '/revocations', { name: 'Ada', order_no: short_no, email });

  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' }, `/o/${order_no}?withdrawal=1#${order_token}`);
  await see('Did you send it?');
  await press('Yes, I sent it');
  await see('Your payment has been refunded.');
});

test('the rest of a quantity price waits on Today until staff let the buyer keep it', async running => {
  await signInApi();
  const anyVersion = { 'if-match': '*' };
  const protect = shortfalls_held => api('PATCH', '/config/aftersales', { shortfalls_held }, anyVersion);
  const { shortfalls_held: earlier = false } = await api('GET', '/config/aftersales');
  running.after(() => protect(earlier));
  await protect(true);

  const { sku } = await product(50, 10_000);
  const list = await api('POST', '/price-lists', { code: unique(), name: 'Pairs' });
  await api(
    'PUT',
    `/price-lists/${list.id}/prices`,
    { prices: [{ sku_id: sku, min_quantity: 2, price_minor: 6_000 }] },
    anyVersion,
  );
  const { order_no, order_token } = await paidOrder(newEmail(), sku);

  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' }, `/o/${order_no}#${order_token}`);
  await press('Withdraw from contract here');
  await press('Decrease');
  await press('Confirm withdrawal');
  await see('We’re checking your order.');

  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await page.getByRole('link', { name: /possible loss(es)? to decide/ }).click();
  await page.getByRole('heading', { level: 1, name: 'Possible losses' }).waitFor();
  const link = page.locator(`main a[href$="/orders/${order_no}"]`);
  await link.waitFor();
  await assertAccessible('/orders/shortfalls');
  await link.click();
  await see('This order can’t be shipped yet.');
  await see('Ordered alone, it would have cost ¥40.00 more.');
  await page.getByRole('region', { name: 'Possible loss' }).getByRole('button', { name: 'Cancel order' }).waitFor();
  assert.equal(await page.getByRole('button', { name: 'Release hold' }).count(), 0);
  await assertAccessible('an order with a shortfall');

  await press('Let the buyer keep it');
  await dialog().getByLabel('Note').fill('A regular');
  await press('Accept a loss of ¥40.00');
  await said('Loss accepted');
  await see('The buyer keeps ¥40.00 in benefits');
  await page.getByRole('region', { name: 'Timeline' }).getByText('A regular').waitFor();
  assert.equal((await api('GET', `/orders/${order_no}`)).status, 'PAID');
});
