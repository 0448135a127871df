// A consumer withdraws on the page of the order and in the footer's form, and staff find an unmatched order.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, said, signIn, visit } from './browser.mjs';
import { fill, follow, newEmail, press, product, see, unique } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

/** Returns a guest's order of two units, which is paid. */
async function paidOrder(email = newEmail()) {
  const cart = await fetch(`${home}/api/v2/carts`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': unique() },
    body: '{}',
  }).then(reply => reply.json());
  const asGuest = (method, path, body) =>
    api(method, `/carts/${cart.id}${path}`, body, { authorization: `Bearer ${cart.token}` });
  await asGuest('PUT', `/lines/${(await product()).sku}`, { quantity: 2 });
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
