// A dispute at the mock provider, from the task to its result.

import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { follow, press, product, see, unique } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

before(signInApi);

async function paidOrder() {
  const { sku } = await product(5, 5_000);
  const { id: user_id } = await api('POST', '/accounts', { name: unique(), kind: 'customer' });
  const { order_no } = await api('POST', '/orders', { user_id, payment_provider: 'mock', items: [{ sku_id: sku, quantity: 1 }] });
  const { pay_no } = await api('POST', '/payments', { order_no, provider: 'mock' });
  await api('GET', `/payments/${pay_no}?wait=10s`);
  return { order_no, pay_no };
}

test('a dispute is a task, explains why its order is held, and is a task again when it is won', async () => {
  const { order_no, pay_no } = await paidOrder();
  const dispute = status => api('POST', `/payments/${pay_no}/reversals`, { provider_ref: 'du_1', status, reason: 'fraudulent' });
  const { id } = await dispute('OPEN');

  await visit({ ...PHONE, bypassCSP: true });
  await signIn();
  await follow(/disputes? or outside refunds?/);
  await see('Disputed');
  await assertAccessible('/reversals');
  await open(`/orders/${order_no}`);
  await see('The buyer disputes this payment');
  await see('Test payment');
  await open(`/reversals/${id}`);
  await see('The cardholder did not make this payment');
  await assertAccessible('a dispute');
  await press('Mark as reviewed');
  await dialog().getByRole('button', { name: 'Mark as reviewed' }).click();
  await said('Reviewed');

  await api('POST', `/orders/${order_no}/cancel`, {});
  await open('/refunds');
  await page.getByRole('row').filter({ hasText: 'Waits for dispute' }).first().getByText('¥50.00').click();
  await see('This refund waits for the result');
  await follow('Details');

  await dispute('WON');
  await see('The money is back');
  await page.getByRole('button', { name: 'Mark as reviewed' }).waitFor();
});

test('an order leads to the refund that a won dispute has left owing', async () => {
  const { order_no, pay_no } = await paidOrder();
  await api('POST', `/orders/${order_no}/ship`, { carrier: 'SF Express', tracking_no: unique() });
  const dispute = status => api('POST', `/payments/${pay_no}/reversals`, { provider_ref: 'du_2', status });
  await dispute('LOST');
  await api('POST', '/refunds', { order_no, lines: [{ line_id: 1, quantity: 1 }], reason: 'returned' });
  await dispute('WON');

  await visit(PHONE);
  await signIn();
  await open(`/audit?object=${order_no}`);
  await page.getByRole('row').filter({ hasText: 'Dispute won' }).getByText('¥50.00').waitFor();
  await open(`/orders/${order_no}`);
  await see('Refund owed');
  await see('Items refunded without money');
  await page.locator('.timeline').getByText('Dispute lost').waitFor();
  await page.locator('.timeline').getByText('To refund').waitFor({ state: 'detached' });
  await follow('Open refund');
  await press('Try again');
  await dialog()
    .getByText(/You owe the buyer \S*50\.00.* refunded items without money/)
    .waitFor();
  await dialog()
    .getByRole('button', { name: /^Refund/ })
    .click();
  await said('Queued again');
  await open(`/orders/${order_no}`);
  await see('The money is back. If the order is on hold');
});

test('the chargeback of a dispute that is won after all reads as undone', async () => {
  const { order_no, pay_no } = await paidOrder();
  await api('POST', `/orders/${order_no}/ship`, { carrier: 'SF Express', tracking_no: unique() });
  for (const status of ['LOST', 'WON']) await api('POST', `/payments/${pay_no}/reversals`, { provider_ref: 'du_3', status });

  await visit(PHONE);
  await signIn();
  await open(`/orders/${order_no}`);
  await see('the order already has a refund for that');
  await see('Undone');
  await open('/refunds');
  await page.getByRole('row').filter({ hasText: 'Undone' }).first().getByText('¥50.00').click();
  await see('this refund no longer counts');
});

test('the buyer reads of a chargeback, and staff read why a later refund is smaller', async () => {
  const { order_no, pay_no } = await paidOrder();
  await api('POST', `/orders/${order_no}/ship`, { carrier: 'SF Express', tracking_no: unique() });
  const amount = { amount: 2_000, currency: 'CNY' };
  await api('POST', `/payments/${pay_no}/reversals`, { provider_ref: 'du_part', status: 'LOST', amount });

  await visit();
  await signIn();
  await open(`/orders/${order_no}`);
  await page.getByRole('button', { name: 'Refund', exact: true }).click();
  await press('Select all');
  await dialog().getByText('A lost dispute has already returned money').waitFor();

  const link = new URL((await api('GET', `/orders/${order_no}/link`)).url, home);
  await page.goto(home + link.pathname + link.hash);
  await see('Charged back');
});
