// Parcels, returns and exchanges, as the buyer and the staff go through them.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { add, checkOut, expectFailures, fill, follow, orderPath, press, product, see, unique } from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

const WITH_AXE = { bypassCSP: true, reducedMotion: 'reduce' };

before(() => signInApi());

const step = name => page.getByRole('button', { name, exact: true }).first().click();
const panel = name => page.getByRole('region', { name, exact: true });
const caseIs = status => page.locator('.case > header').getByText(status, { exact: true }).waitFor();

/** Presses a button of the dialog, and waits for the dialog to close. */
async function confirm(name) {
  await dialog().getByRole('button', { name, exact: true }).click();
  await dialog().waitFor({ state: 'detached' });
}

async function toConsole(path) {
  await page.goto(`${home}/console/#${path}`);
  await open(path);
}

/** Returns the number of a paid order for one unit, and the name of its customer. */
async function paidOrder({ sku }) {
  const { id, name } = await api('POST', '/accounts', { name: `Buyer ${unique()}`, kind: 'customer' });
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(100_000), reason: 'opening balance' });
  const { order_no: no } = await api('POST', '/orders', { user_id: id, items: [{ sku_id: sku, quantity: 1 }] });
  await api('POST', `/orders/${no}/pay`, { provider: 'balance' });
  return { no, name };
}

test('an order arrives in two parcels, one item is returned, one exchanged, and the stock adds up', async () => {
  const tea = await product(10);
  const code = unique();
  const variant = (size, price) => ({ code: `${code}-${size}`, options: [size], price: cny(price), on_hand: 10 });
  const pot = await api('POST', '/products', {
    title: `Pot ${code}`,
    status: 'ACTIVE',
    options: ['Size'],
    variants: [variant('S', 6_000), variant('L', 8_000)],
  });
  const [small, large] = pot.variants.map(one => one.sku_id);
  await visit(WITH_AXE);
  await signIn();
  await open('/settings/aftersales');
  await fill('Return address', `Returns ${code}\n1 Example Road`);
  await step('Save');
  await said('Saved');
  await add(tea);
  await add({ path: `/p/${pot.slug}` });
  await checkOut();
  await press('Place order for ¥172.00');
  await press('Pay ¥172.00');
  await see('We’re packing your order');
  const [ofBuyer, ofStaff] = [page.url(), orderPath()];

  await toConsole(ofStaff);
  const numbers = [unique(), unique()].map(text => text.replace('-', ''));
  for (const number of numbers) {
    await step('Ship');
    await dialog().getByLabel('Carrier').selectOption('ZTO Express');
    if (number === numbers[0]) await dialog().getByRole('spinbutton', { name: /^Pot/ }).fill('0');
    await fill('Tracking number', number);
    await assertAccessible('a new parcel');
    await confirm('Ship 1 unit');
    await see(number);
  }
  for (const number of numbers) {
    await open(ofStaff);
    await page.getByRole('link', { name: number }).click();
    await step('Update status');
    await fill('Description', 'Left with the porter');
    await confirm('Update status');
    await see('Left with the porter');
  }
  await assertAccessible('a parcel');

  await page.goto(ofBuyer);
  await see('Your order has arrived');
  await panel('Parcel 2').getByText('Left with the porter').waitFor();
  await press('Return or exchange');
  await page.getByRole('spinbutton', { name: /Tea/ }).fill('1');
  await see('you get ¥100.00 back');
  await fill('Reason', 'I ordered <b>too much');
  await page.setInputFiles('[type=file]', { name: 'tea.png', mimeType: 'image/png', buffer: await page.screenshot() });
  await page.getByAltText('Photo 1').waitFor();
  await assertAccessible('a request');
  await press('Send request');
  await press('Return or exchange');
  await page.getByRole('radio', { name: /^Exchange/ }).check();
  await page.getByRole('spinbutton', { name: /^Pot/ }).fill('1');
  await page.getByLabel('Exchange for').selectOption(large);
  await see('you pay a difference of ¥20.00');
  await fill('Reason', 'Too small');
  await press('Send request');
  await panel('Request 2').getByText('In review').waitFor();

  await toConsole(ofStaff);
  await follow('Return and refund');
  await page.getByAltText('Photo 1 from the buyer').waitFor();
  const ofCases = new URL(page.url()).hash.slice(1);
  await step('Approve');
  await page.getByRole('link', { name: 'Too small' }).click();
  await see('10 available');
  await assertAccessible('an exchange');
  await step('Approve');
  await open(ofStaff);
  await panel('After-sales').getByText('Awaiting return').nth(1).waitFor();
  await assertAccessible('an order with cases');

  await page.goto(ofBuyer);
  await see(`Returns ${code}`);
  await assertAccessible('approved requests');
  for (const [at, request] of [panel('Request 1'), panel('Request 2')].entries()) {
    await request.getByLabel('Carrier').fill('YTO Express');
    await request.getByLabel('Tracking number').fill(`R${numbers[at]}`);
    await page.keyboard.press('Enter');
    await request.getByText('We’re waiting for your parcel').waitFor();
  }
  await follow('Pay the difference of ¥20.00');
  await see('Please pay the price difference');
  await assertAccessible('a replacement');
  await press('Pay ¥20.00');
  await see('Your replacement is reserved');

  await toConsole(ofCases);
  await step('Receive return');
  await confirm('Receive return');
  await step('Inspect');
  await confirm('Finish inspection');
  const toSettle = (await api('GET', '/aftersales?status_in=INSPECTED,REFUND_FAILED')).data.length;
  await page.getByRole('link', { name: new RegExp(`^To settle ?${toSettle}$`) }).waitFor();
  await step('Refund');
  await confirm('Refund ¥100.00');
  await caseIs('Refunded');
  await page.keyboard.press('Control+k');
  await dialog().locator('input').fill(`r-${numbers[1]}`);
  await dialog().getByText('Return parcel').click();
  await step('Receive return');
  await confirm('Receive return');
  await step('Inspect');
  await dialog().getByRole('spinbutton', { name: 'Damaged' }).fill('1');
  await assertAccessible('an inspection');
  await confirm('Finish inspection');
  await step('Ship replacement');
  await fill('Tracking number', unique());
  await dialog().getByLabel('Carrier').selectOption('ZTO Express');
  await confirm('Ship replacement');
  await caseIs('Replacement shipped');
  await page.goto(ofBuyer);
  await see('We have refunded ¥100.00');
  await see('We have shipped your replacement');
  const onHand = () => Promise.all([tea.sku, small, large].map(async id => (await api('GET', `/skus/${id}/stock`)).on_hand));
  assert.deepEqual(await onHand(), [10, 9, 9]);

  await toConsole(`/stock/count?q=${code}`);
  await page.getByLabel(/^Counted units of .*S\)?$/).fill('9');
  await page.getByLabel(/^Counted units of .*L\)?$/).fill('8');
  await step('Save');
  await said('2 counts saved');
  assert.deepEqual(await onHand(), [10, 9, 8]);
  await open('/stock/checks');
  await step('Check stock');
  await see('No differences');
});

test('no parcel is recorded for an address that has changed while its dialog was open', async () => {
  const { no } = await paidOrder(await product());
  await visit(WITH_AXE);
  await signIn();
  await open(`/orders/${no}`);
  await step('Ship');
  await dialog().getByLabel('Carrier').selectOption('ZTO Express');
  await api('POST', `/orders/${no}/address`, { address: { country: 'CN', name: 'Ada', line1: 'Hill Road' }, keep_price: true });
  await step('Ship 1 unit');
  await dialog()
    .getByText(/The address of order \S+ has just changed/)
    .waitFor();
  assert.equal((await api('GET', `/orders/${no}`)).status, 'PAID');
});

test('scanned numbers ship many orders, and a duplicate stays to be corrected', async () => {
  const tea = await product();
  await paidOrder(tea);
  await paidOrder(tea);
  await visit(WITH_AXE);
  await signIn();
  await open(`/orders?sku_id=${tea.sku}`);
  await page.getByLabel('Select all on this page').check();
  await step('Ship 2');
  await dialog().getByLabel('Carrier').selectOption('ZTO Express');
  const number = unique();
  await page.getByLabel('Tracking number of parcel 1').focus();
  await page.keyboard.type(`${number}\n${number.replace('-', ' ')}\n`);
  await step('Ship 2 parcels');
  await dialog().locator('[aria-invalid]').waitFor();
  await assertAccessible('many parcels');
  await fill('Tracking number of parcel 1', unique());
  await step('Ship 1 parcel');
  await see('2 parcels shipped');
  for (const papers of ['Labels', 'Packing slips']) {
    const [file] = await Promise.all([page.waitForEvent('download'), step(papers)]);
    assert.match(readFileSync(await file.path(), 'latin1'), /^%PDF/);
  }
  await confirm('Done');
  await open(`/shipments/parcels?q=${number}`);
  assert.equal(await page.locator('tbody tr').count(), 1);
});

test('the queue works by keyboard, sends no undone decision, and reports one that came too late', async () => {
  const tea = await product();
  const cases = [];
  for (const reason of ['Never arrived', 'Empty tin', 'Wrong tea']) {
    const { no, name } = await paidOrder(tea);
    await api('POST', `/orders/${no}/ship`, {});
    const { id } = await api('POST', '/aftersales', {
      order_no: no,
      type: 'REFUND_ONLY',
      lines: [{ line_id: 1, quantity: 1 }],
      reason,
    });
    cases.push({ id, name });
  }
  const keyShows = async (key, { name }) => {
    await page.keyboard.press(key);
    await page.locator('.case > header').getByText(name).waitFor();
  };
  await visit();
  await signIn();
  await open(`/aftersales?case=${cases[1].id}`);
  // Decisions wait until the page is left, however slow the machine is.
  await page.evaluate(() => {
    const { setTimeout: later } = globalThis;
    globalThis.setTimeout = (run, ms) => (ms >= 8_000 ? 0 : later(run, ms));
  });
  await keyShows('k', cases[0]);
  await keyShows('a', cases[1]);
  await keyShows('z', cases[0]);
  await page.keyboard.press('r');
  await fill('Reason', 'It was signed for');
  await keyShows('Enter', cases[1]);
  await keyShows('a', cases[2]);
  await page.keyboard.press('a');
  await api('POST', `/aftersales/${cases[2].id}/cancel`, {});
  await open('/orders');
  await open('/aftersales?view=all');
  await see(`Your decision for ${cases[2].name} was not saved`);
  for (const [at, status] of ['Rejected', 'Refunded', 'Withdrawn'].entries())
    await page.locator('.tray-list li', { hasText: cases[at].name }).getByText(status).waitFor();
  expectFailures(/409/);
});

test('staff open a claim from an order and approve a part of it', async () => {
  const { no } = await paidOrder(await product());
  await api('POST', `/orders/${no}/ship`, {});
  await visit(WITH_AXE);
  await signIn();
  await open(`/orders/${no}`);
  await step('More actions');
  await step('Return or exchange');
  await dialog().getByLabel('Type').selectOption('Compensation');
  await step('Increase');
  await fill('Amount', '40');
  await fill('Reason', 'Dented tin');
  await see('¥40.00');
  await assertAccessible('a new case');
  await confirm('Open case');
  await caseIs('Awaiting decision');
  await step('More actions');
  await step('Approve with changes');
  await fill('Refund for the items', '25');
  await confirm('Approve');
  await caseIs('Refunded');
  assert.deepEqual((await api('GET', `/orders/${no}`)).refunded, cny(2_500));
});

test('a buyer on a phone appeals against a rejection, then withdraws the request', async () => {
  await visit({ ...PHONE, ...WITH_AXE }, '');
  await add(await product());
  await checkOut();
  await press('Place order for ¥112.00');
  await press('Pay ¥112.00');
  await see('We’re packing your order');
  await api('POST', `${orderPath()}/ship`, {});
  await press('Return or exchange');
  await page.setInputFiles('[type=file]', { name: 'note.png', mimeType: 'image/png', buffer: Buffer.from('text') });
  await see('is not a photo that we can read');
  await press('Send request');
  await page.locator('textarea[aria-invalid]:focus').fill('Stale');
  await press('Send request');
  await see('In review');
  const { aftersales } = await api('GET', orderPath());
  await api('POST', `/aftersales/${aftersales[0].id}/reject`, { reason: 'The tin was opened' });
  await see('The tin was opened');
  await press('Ask us to reconsider');
  await fill('What should we know?', 'I had to open it to taste it');
  await assertAccessible('an appeal');
  await press('Send request');
  page.once('dialog', question => question.accept());
  await press('Withdraw request');
  await see('This request was withdrawn');
});

test('an unpaid exchange is refunded without the value of its gift, which the buyer then sends back', async () => {
  const [tea, dearer, cup] = [await product(), await product(5, 12_000), await product(5, 2_000)];
  const gifts = [{ sku_id: cup.sku, quantity: 1 }];
  await api('POST', '/promotions', { code: unique(), type: 'GIFT', gifts, scope: { sku_ids: [tea.sku] } });
  await visit(WITH_AXE);
  await signIn();
  await add(tea);
  await checkOut();
  await press(/^Place order/);
  await press(/^Pay ¥/);
  await see('We’re packing your order');
  const ofBuyer = page.url();
  const { order_no } = await api('POST', `${orderPath()}/ship`, {});
  const lines = [{ line_id: 1, quantity: 1, exchange_sku_id: dearer.sku }];
  const { id } = await api('POST', '/aftersales', { order_no, type: 'EXCHANGE', lines, reason: 'Too weak' });
  for (const [name, body] of Object.entries({ approve: {}, receive: {}, inspect: { disposition: 'GOOD' } }))
    await api('POST', `/aftersales/${id}/${name}`, body);
  await see('when you have paid the difference');

  await toConsole('/');
  await page.getByRole('link', { name: /exchanges? not paid/ }).click();
  await page.getByRole('link', { name: 'Too weak' }).click();
  await see('that frees the reserved stock');
  await step('Refund instead');
  await dialog().getByText('The buyer gets back').waitFor();
  await dialog().getByText('Withheld for a kept gift').waitFor();
  await assertAccessible('a refund in a case');
  await confirm('Refund ¥80.00');
  assert.equal((await api('GET', `/skus/${dearer.sku}/stock`)).available, 5);

  await page.goto(ofBuyer);
  await see('We have withheld ¥20.00');
  await assertAccessible('withheld money');
  await press('Request this money');
  await page.getByRole('spinbutton').fill('1');
  await see('you get ¥20.00 back');
  await fill('Reason', 'Not needed');
  await press('Send request');
  await panel('Request 2').getByText('In review').waitFor();
});

test('the request for a lost parcel starts with all its units, and says what a gift that is left out costs', async () => {
  const [tea, cup] = [await product(), await product(5, 2_000)];
  const gifts = [{ sku_id: cup.sku, quantity: 1 }];
  await api('POST', '/promotions', { code: unique(), type: 'GIFT', gifts, scope: { sku_ids: [tea.sku] } });
  await visit(PHONE, '');
  await add(tea);
  await checkOut();
  await press(/^Place order/);
  await press(/^Pay ¥/);
  await see('We’re packing your order');
  const { order_no } = await api('GET', orderPath());
  const { id } = await api('POST', '/shipments', { order_no, carrier: 'manual' });
  await api('POST', `/shipments/${id}/void`, {});
  await see('a parcel is delayed');
  await api('POST', `/shipments/${id}/events`, { status: 'LOST' });
  await see('a parcel was lost');
  await press('Return or exchange');
  await see('you get ¥100.00 back');
  await page.getByRole('spinbutton').last().fill('0');
  await see('you get ¥80.00 back. ¥20.00 is deducted for free items');
});

test('the lists of shipments and cases are accessible on a dark phone', async () => {
  await visit({ ...PHONE, ...WITH_AXE, colorScheme: 'dark' });
  await signIn();
  const { data } = await api('GET', '/aftersales?limit=1');
  for (const path of [
    '/shipments',
    '/shipments/late',
    '/shipments/parcels',
    '/aftersales?view=all',
    `/aftersales?case=${data[0].id}`,
    '/settings/aftersales',
  ]) {
    await open(path);
    await assertAccessible(path);
  }
});
