// Paying, refunding and closing the day with the mock provider, whose behaviour follows from the last two digits
// of an amount. A day is closed only once, so the first test needs a new shop.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import {
  add,
  beginToBuy,
  button,
  checkOut,
  expectFailures,
  fill,
  follow,
  newEmail,
  orderPath,
  press,
  product,
  see,
  unique,
} from './buyer.mjs';
import { api, avoidMidnight, home, signInApi } from './shop.mjs';

before(async () => {
  await avoidMidnight();
  await signInApi();
});

const confirm = name => dialog().getByRole('button', { name }).click();
const badge = text => page.locator('.page-head .badge').getByText(text).waitFor();

/** Orders one unit, and returns the order's number. */
async function place({ sku }, payment_provider) {
  const { id: user_id } = await api('POST', '/accounts', { name: unique(), kind: 'customer' });
  return (await api('POST', '/orders', { user_id, payment_provider, items: [{ sku_id: sku, quantity: 1 }] })).order_no;
}

/** Returns the attempt to pay a new order. */
async function attempt(price, wait = '10s') {
  const order_no = await place(await product(50, price));
  const { pay_no } = await api('POST', '/payments', { order_no, provider: 'mock' });
  return api('GET', `/payments/${pay_no}?wait=${wait}`);
}

async function work(path, ...who) {
  await visit();
  await signIn(...who);
  await open(path);
}

test('a guest buys and pays, staff refund one of two items and close the day without differences', async () => {
  await visit({}, '');
  await add(await product(50, 12_000));
  await add(await product(50, 9_000));
  await checkOut();
  await press('Place order for ¥210.00');
  await press('Pay ¥210.00');
  await see('We’re packing your order');
  const bookmark = page.url();

  await work(orderPath());
  await press('Refund');
  await dialog().getByRole('spinbutton').last().fill('1');
  await fill('Reason', '<b>Broken tin');
  await see(/Left to refund\s*¥120.00/);
  await confirm('Refund ¥90.00');
  await see('1 refunded: pack 0');
  await follow('Refund');
  await badge('Refunded');

  await follow('Accounting');
  await follow('Reconciliation');
  await press('Reconcile');
  await dialog().getByLabel('Provider').selectOption('mock');
  await confirm('Compare');
  // A badge in the list can also say "No differences".
  await button('Close the day').click({ trial: true });
  await see('No differences');
  const { result } = await api('GET', new URL(page.url()).hash.slice(1));
  assert.ok(result.matched >= 2, `matched ${result.matched}`);
  await press('Close the day');
  await confirm('Close the day');
  await badge('Day closed');
  await follow('Accounting');
  await badge(/^Balanced/);
  await follow('Clearing: Demo payment');
  await see(/Credit\s*Clearing: Demo payment\s*¥90.00/);
  await follow('Today');
  await see('Books match for');

  await page.goto(bookmark);
  await see('¥90.00 · Demo payment');
  await see('1 refunded');
  await see('<b>Broken tin');
});

test('a declined payment is explained, and one without a callback is found on request', async () => {
  await beginToBuy(await product(50, 20_001));
  await press('Place order for ¥200.01');
  await press('Pay ¥200.01');
  await see('The payment did not go through');
  await button('Pay ¥200.01').click({ trial: true });

  await beginToBuy(await product(50, 20_006));
  await press('Place order for ¥200.06');
  await press('Pay ¥200.06');
  await see('no need to pay again');
  await page.waitForTimeout(5_000); // Buyers can query only this often.
  await press('I have paid');
  await see('We’re packing your order');
});

test('a refund above the limit waits for a second person', async context => {
  context.after(() => api('PATCH', '/config/refunds', { approval_above_minor: null }, { 'if-match': '*' }));
  const [{ order_no }, email] = [await attempt(10_000), newEmail()];
  const { password } = await api('POST', '/staff', { email, name: 'Bookkeeper', role: 'FINANCE' });
  await work('/settings/payments');
  await fill('Require approval above', '50');
  await press('Save');
  await said('Saved');
  await open(`/orders/${order_no}`);
  await press('Refund');
  await press('By amount');
  await fill('Amount', '100.01');
  await see('Only ¥100.00 is left to refund');
  await fill('Amount', '60');
  await confirm('Request ¥60.00');
  await follow('Refund');
  await see('somebody else has to approve it');
  assert.equal(await button('Approve').count(), 0);
  expectFailures(/409/);

  await work('/', email, password);
  await page.getByRole('link', { name: /refunds? to approve/ }).click();
  await page.getByRole('cell', { name: '¥60.00' }).first().click();
  await press('Approve');
  await confirm('Refund ¥60.00');
  await badge('Refunded');
});

test('a refund whose response is lost is made once', async () => {
  const { order_no } = await attempt(10_000);
  await work(`/orders/${order_no}`);
  await press('Refund');
  await press('By amount');
  await fill('Amount', '10');
  await page.route(`${home}/api/v2/refunds`, route => route.fetch().then(() => route.abort()), { times: 1 });
  await confirm('Refund ¥10.00');
  await said('Refund started');
  assert.equal((await api('GET', `/refunds?order_no=${order_no}`)).data.length, 1);
  expectFailures(/ERR_FAILED/);
});

test('a failed refund is tried again', async () => {
  const { id } = await api('POST', '/refunds', { order_no: (await attempt(10_010)).order_no, all: true });
  await work(`/refunds/${id}`);
  await see('The buyer has not received the money');
  await press('Try again');
  await confirm('Try again');
  await badge('Refunded');
});

test('a buyer who cancels a paid order watches the refund', async () => {
  await beginToBuy(await product());
  await press('Place order for ¥112.00');
  await press('Pay ¥112.00');
  await see('We’re packing your order');
  page.once('dialog', question => question.accept());
  await press('Cancel order');
  await page.getByRole('region', { name: 'Refunds' }).getByText('Refunded').waitFor();
});

test('a shipped order that was paid by transfer is restocked and paid back by hand', async () => {
  const tea = await product();
  const path = `/orders/${await place(tea, 'bank_transfer')}`;
  await api('POST', `${path}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${path}/ship`, {});
  await work(path);
  await press('Refund');
  await press('Select all');
  await page.getByLabel('Put the items back in stock').check();
  await confirm('Refund ¥100.00');
  await follow('Refund');
  await press('Record as paid back');
  await confirm('Confirm ¥100.00');
  await badge('Refunded');
  await open(path);
  await badge('Refunded');
  assert.equal((await api('GET', `/skus/${tea.sku}/stock`)).on_hand, 50);
});

test('a payment of the wrong amount becomes a dead letter and a difference', async () => {
  await work(`/payments/${(await attempt(10_007, '0s')).pay_no}`);
  await press('Ask the provider');
  await see('The shop has stopped calling');
  await open('/lanes');
  await button('Send again').first().click();
  await said('Queued again');
  await follow('Finance');
  await follow('Accounting');
  await follow('Reconciliation');
  await press('Reconcile');
  await dialog().getByLabel('Provider').selectOption('mock');
  await dialog().getByLabel('Period').selectOption('1h');
  await confirm('Compare');
  await button('Mark as resolved').first().click();
  await fill('Explanation', 'Settled at the provider');
  await confirm('Mark as resolved');
  await see('Settled at the provider');
});

for (const [name, options] of Object.entries({
  'a desk in light': {},
  'a phone in the dark': { ...PHONE, colorScheme: 'dark' },
})) {
  test(`the pages about money are accessible on ${name}`, async () => {
    const { order_no, pay_no, amount } = await attempt(10_000);
    const refund = await api('POST', '/refunds', { order_no, amount: { ...amount, amount: 500 } });
    const hour = await api('POST', '/reconciliations', { provider: 'mock', window: '1h' });
    await visit({ ...options, bypassCSP: true, reducedMotion: 'reduce' });
    await signIn();
    const lists = ['/payments', '/refunds', '/reconciliations', '/ledger', '/ledger/entries', '/lanes', '/settings/payments'];
    for (const path of [
      ...lists,
      `/payments/${pay_no}`,
      `/refunds/${refund.id}`,
      `/reconciliations/${hour.id}`,
      `/orders/${order_no}`,
    ]) {
      await open(path);
      await assertAccessible(path);
    }
    await press('Refund');
    await press('Select all');
    await button('Refund ¥95.00').waitFor();
    await assertAccessible('the refund dialog');
  });
}
