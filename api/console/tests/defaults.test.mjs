// A shop that is paid by transfer: its limits, late money, returns, and the steps that the pages of an order offer.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { root, sourcesIn } from '../tools/sources.mjs';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { add, checkOut, fill, orderPath, product, see, unique } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

before(signInApi);

const press = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();

async function fromMenu(name) {
  await press('More actions');
  await press(name);
}

/** Changes the checkout until the end of a test. */
async function configure(running, changes) {
  const patch = body => api('PATCH', '/config/checkout', body, { 'if-match': '*' });
  const earlier = await api('GET', '/config/checkout');
  running.after(() => patch(Object.fromEntries(Object.keys(changes).map(name => [name, earlier[name]]))));
  await patch(changes);
}

async function orderByTransfer() {
  const { id: user_id } = await api('POST', '/accounts', { name: unique(), kind: 'customer' });
  const items = [{ sku_id: (await product()).sku, quantity: 2 }];
  const { order_no } = await api('POST', '/orders', { user_id, items, payment_provider: 'bank_transfer' });
  return { order_no, path: `/orders/${order_no}` };
}

/** @param {number} count */
async function choosePhotos(count) {
  const photo = { name: 'tin.png', mimeType: 'image/png', buffer: await page.locator('h1').screenshot() };
  await page.getByLabel('Photos from the buyer').setInputFiles(Array(count).fill(photo));
}

async function openConsole(path, options = {}) {
  await visit({ bypassCSP: true, ...options });
  await signIn();
  await open(path);
}

// Actions that an admin lacked: tastyigniter/TastyIgniter#755, evershopcommerce/evershop#392.
test('every step of an order, a payment and a case is named by its page', async () => {
  const { paths } = await api('GET', '/openapi.json');
  const pages = {
    orders: ['pages/order.js', 'pages/invoices/billing.js', ...sourcesIn('pages/order')],
    payments: ['pages/payment.js'],
    aftersales: sourcesIn('pages/aftersales'),
  };
  for (const [resource, files] of Object.entries(pages)) {
    const source = files.map(file => readFileSync(new URL(file, root), 'utf8')).join('');
    const isWrite = path => ['post', 'put', 'patch'].some(method => paths[path][method]);
    const steps = Object.keys(paths).filter(
      path => path.startsWith(`/api/v2/${resource}/{`) && !path.endsWith('}') && isWrite(path),
    );
    const missing = steps.filter(path => !new RegExp(`['/]${path.split('/').at(-1)}['\`]`).test(source));
    assert.ok(steps.length > 0, resource);
    assert.deepEqual(missing, []);
  }
});

test('Today offers the defaults of a later release, and takes those that are ticked', async running => {
  await configure(running, { bank_transfer_overtime: '3d', unpaid_allowance_units: null });
  const protections = ['bank_transfer_overtime', 'unpaid_allowance_units'].map(name => ({
    name,
    is_on: false,
    is_offered: true,
  }));
  await visit({ ...PHONE, bypassCSP: true });
  await page.route('**/api/v2/setup', route => route.fulfill({ json: { set_up_at: '2026-01-01T00:00:00Z', protections } }));
  await signIn();
  await see('2 safer defaults are available');
  await assertAccessible('the offered defaults');

  await page.getByLabel('Up to 20 units').uncheck();
  await press('Use these defaults');
  await said('The safer defaults are on');
  const checkout = await api('GET', '/config/checkout');
  assert.deepEqual([checkout.bank_transfer_overtime, checkout.unpaid_allowance_units], ['7d', null]);
});

test('a late transfer reopens its order, unless late payments were refused', async running => {
  await configure(running, { bank_transfer_overtime: '1s' });
  const late = await orderByTransfer();
  const refused = await orderByTransfer();
  await openConsole(late.path);
  await press('Confirm late transfer');
  await assertAccessible('a late transfer');
  await press('Confirm ¥200.00', dialog());
  await said('Payment received');
  assert.equal((await api('GET', late.path)).status, 'PAID');

  await open(refused.path);
  await see('Accepts a transfer until');
  await fromMenu('Refuse late payments');
  await press('Refuse late payments', dialog());
  await page.getByRole('button', { name: 'Confirm late transfer' }).waitFor({ state: 'detached' });
});

test('a cart names its limit, and the merchant sees the refused sale', async running => {
  await configure(running, { payment_methods: ['bank_transfer'], unpaid_share_max_bps: 5_000 });
  await visit({ ...PHONE, bypassCSP: true }, '');
  await add(await product(8));
  await page.goto(`${home}/cart`);
  await page.getByRole('spinbutton').fill('6');
  await page.getByRole('spinbutton').blur();
  await see('We can hold at most 5 × “<i>Tea');
  await assertAccessible('a cart beyond its limit');

  await openConsole('/', PHONE);
  await page.getByRole('link', { name: 'refused by your limits' }).click();
  await see('More units than unpaid orders may hold');
  await assertAccessible('/refused-carts');
});

// An order that was returned and refunded still looked shipped: medusajs/medusa#13882, woocommerce/woocommerce#25754.
test('one dialog ends a return, and the buyer reads that it is refunded although the fee is kept', async running => {
  await configure(running, { payment_methods: ['bank_transfer'] });
  await visit({ bypassCSP: true }, '');
  await add(await product());
  await checkOut();
  await page.getByRole('button', { name: 'Place order' }).click();
  await page.waitForURL('**/o/**');
  const link = page.url();
  const { order_no } = await api('POST', `${orderPath()}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${orderPath()}/ship`, {});
  const lines = [{ line_id: 1, quantity: 1 }];
  const { id } = await api('POST', '/aftersales', { order_no, type: 'RETURN_REFUND', lines, reason: 'Too small' });
  await api('POST', `/aftersales/${id}/approve`, {});

  await page.goto(`${home}/console/#/aftersales?case=${id}`);
  await signIn();
  await press('Receive and refund');
  await page.getByLabel('I have paid the money back').check();
  await assertAccessible('the end of a return');
  await press('Refund ¥100.00', dialog());
  await said('Refund started');
  assert.equal((await api('GET', `/aftersales/${id}`)).status, 'REFUNDED');
  assert.equal((await api('GET', `/orders/${order_no}`)).refund_status, 'PARTIAL');

  await page.goto(link);
  await see('Your order has been refunded.');
});

test('the return of an agent, who may have a debt, is not recorded as paid back in advance', async () => {
  const { order_no, path } = await orderByTransfer();
  const { user_id } = await api('POST', `${path}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${path}/ship`, {});
  const lines = [{ line_id: 1, quantity: 1 }];
  const { id } = await api('POST', '/aftersales', { order_no, type: 'RETURN_REFUND', lines, reason: 'Too small' });
  await api('POST', `/aftersales/${id}/approve`, {});

  await openConsole(`/aftersales?case=${id}`);
  await press('Receive and refund');
  const paidBack = page.getByLabel('I have paid the money back');
  await paidBack.waitFor();
  await api('POST', '/agents', { customer_id: user_id });
  await paidBack.waitFor({ state: 'detached' });
});

test('an order switches to cash on delivery, and gets an external id', async () => {
  const { path } = await orderByTransfer();
  await openConsole(path);
  await fromMenu('Switch to cash on delivery');
  await press('Switch to cash on delivery', dialog());
  await dialog().waitFor({ state: 'detached' });

  const id = unique();
  await fromMenu('Data of other systems');
  await fill('External ID', id);
  await fill('Name of a further field', 'depot');
  await fill('Its value', 'North');
  await press('Save', dialog());
  await dialog().waitFor({ state: 'detached' });
  const { status, external_id, metadata } = await api('GET', path);
  assert.deepEqual([status, external_id, metadata], ['CONFIRMED', id, { depot: 'North' }]);
});

test('a transfer is confirmed on its own page, and a case with a photo leaves the other unit refundable', async () => {
  const { order_no, path } = await orderByTransfer();
  const { pay_no } = await api('POST', '/payments', { order_no, provider: 'bank_transfer' });
  await openConsole(`/payments/${pay_no}`);
  await press('Confirm payment');
  await press('Confirm ¥200.00', dialog());
  await said('Payment received');
  await api('POST', `${path}/ship`, {});

  await open(path);
  await fromMenu('Return or exchange');
  await dialog().getByRole('spinbutton').fill('1');
  await fill('Reason', 'Dented');
  await choosePhotos(1);
  await assertAccessible('a new case');
  await press('Open case', dialog());
  await said('Case opened');
  assert.equal((await api('GET', `/aftersales?order_no=${order_no}`)).data[0].evidence.length, 1);

  await open(path);
  await fromMenu('Refund outside the case');
  await dialog().getByRole('spinbutton').fill('1');
  await press('Refund ¥100.00', dialog());
  await dialog().waitFor({ state: 'detached' });
  assert.equal((await api('GET', path)).refunded.amount, 10_000);
});

test('staff exchange for another product, and appeal with a photo', async () => {
  const { order_no, path } = await orderByTransfer();
  const { sku } = await product(5, 12_000);
  const [other] = (await api('GET', `/stock?sku_id_in=${sku}`)).data;
  await api('POST', `${path}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${path}/ship`, {});

  await openConsole(path, PHONE);
  await fromMenu('Return or exchange');
  await dialog().getByLabel('Type').selectOption('EXCHANGE');
  await dialog().getByRole('spinbutton').fill('1');
  await fill('Or another product', other.sku_code);
  await dialog().getByRole('button', { name: other.sku_code }).click();
  await dialog().getByText('¥20.00').waitFor();
  assert.equal(await dialog().getByLabel('Exchange for').inputValue(), other.sku_id);
  await fill('Reason', 'Too bitter');
  await press('Open case', dialog());
  await said('Case opened');
  const [{ id, lines }] = (await api('GET', `/aftersales?order_no=${order_no}`)).data;
  assert.equal(lines[0].exchange.sku_id, other.sku_id);

  await api('POST', `/aftersales/${id}/reject`, { reason: 'The tin is open' });
  await see('The tin is open');
  await fromMenu('Appeal for the buyer');
  await fill('Reason', 'It is sealed');
  await choosePhotos(10);
  await press('Appeal for the buyer', dialog());
  await dialog().getByText('Choose at most 9 photos.').waitFor();
  await choosePhotos(1);
  await press('Appeal for the buyer', dialog());
  await page.getByAltText('Photo 1 from the buyer').waitFor();
});
