// Gift cards from their sale or issue to the checkout of a guest.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { add, beginToBuy, checkOut, expectFailures, fill, newEmail, orderPath, press, product, see, unique } from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

before(signInApi);

/** @param {string} code */
async function redeem(code) {
  await fill('Gift card code', code.toLowerCase());
  await press('Redeem');
  await see(`···· ${code.slice(-4)}`);
}

test('two cards pay a part of a guest’s order, and get it back when it is cancelled', async () => {
  const other = await api('POST', '/gift-cards', { amount: cny(2_000) });
  await visit({ bypassCSP: true });
  await signIn();
  await open('/gift-cards');
  await assertAccessible('/gift-cards');
  await press('Issue gift card');
  await dialog().getByLabel('Amount').fill('30');
  await dialog().getByRole('button', { name: 'Issue gift card' }).click();
  const code = await page.locator('code.secret').innerText();
  await press('I have copied it');
  await page.getByLabel('Last four characters of the code').fill(code);
  await page.waitForURL(new RegExp(`q=${code.slice(-4)}$`));
  await page.getByRole('link', { name: `···· ${code.slice(-4)}` }).click();
  await page.getByRole('button', { name: 'Correct balance' }).waitFor();
  await assertAccessible('a gift card');

  await beginToBuy(await product(), { bypassCSP: true, ...PHONE });
  await page.getByText('Use a gift card').click();
  await redeem(code);
  await redeem(other.code);
  await page.getByLabel('Cash on delivery').check();
  await assertAccessible('/checkout');
  await press(/^Place order/);
  await see(/Please pay .* on delivery/);
  const { totals, amount_due } = await api('GET', orderPath());
  assert.equal(totals.grand_total.amount - amount_due.amount, 5_000);

  await api('POST', `${orderPath()}/cancel`, {});
  await page.goto(`${home}/gift-card#${code}`);
  await see('¥30.00');
  await assertAccessible('/gift-card');
});

test('a bought card shows its code after the payment, and pays a whole order', async () => {
  const variants = [{ code: unique(), price: cny(50_000), gift_card: true }];
  const { slug } = await api('POST', '/products', { title: unique(), status: 'ACTIVE', variants });
  await visit({}, '');
  await add({ path: `/p/${slug}` });
  await page.goto(`${home}/checkout`);
  await fill('E-mail', newEmail());
  await page.getByLabel('Demo payment').check();
  await press(/^Place order/);
  await press('Pay ¥500.00');
  const code = await page.locator('.gift-cards code').filter({ hasText: '-' }).innerText();

  await beginToBuy(await product());
  await page.getByText('Use a gift card').click();
  await redeem(code);
  await press(/^Place order/);
  await page.waitForURL(/\/o\//);
  assert.equal((await api('GET', orderPath())).payment_status, 'PAID');
});

test('a card pays the deposit of a presale in the checkout, and a transfer can pay the rest', async () => {
  const tea = await product();
  const terms = { deposit_minor: 1_000, worth_minor: 3_000, balance_starts_at: '2020-01-01', balance_ends_at: '2099-01-01' };
  await api('POST', '/promotions', { code: unique(), type: 'PRESALE', scope: { sku_ids: [tea.sku] }, ...terms });
  /** @param {number} minor */
  const enterCard = async minor => {
    const { code } = await api('POST', '/gift-cards', { amount: cny(minor) });
    await beginToBuy(tea, PHONE);
    await page.getByText('Use a gift card').click();
    await redeem(code);
    await see('you lose your deposit');
    return code;
  };

  await enterCard(400);
  await page.getByLabel('Demo payment').check();
  await press(/^Place order/);
  await press('Pay deposit of ¥6.00');
  await see('Pay balance of ¥82.00');

  const code = await enterCard(3_000);
  await press(/^Place order/);
  await see('Pay balance of ¥82.00');
  assert.equal(await page.getByText('paid less than expected').count(), 0);
  await page.getByText('Use a gift card').click();
  await fill('Gift card code', code);
  await press('Redeem');
  await see('Pay balance of ¥62.00');
  await page.getByLabel('Bank transfer').check();
  await press('Confirm order');
  await see('Transfer ¥62.00');
});

test('the coupon field of the checkout takes a card, and that of the cart says where to enter it', async () => {
  const first = await api('POST', '/gift-cards', { amount: cny(1_000) });
  const second = await api('POST', '/gift-cards', { amount: cny(1_000) });
  const advice = 'enter it at the checkout under “Use a gift card”';
  /** @param {string} code */
  const apply = code => fill('Coupon code', code).then(() => press('Apply'));
  await visit({}, '');
  await add(await product());
  await page.goto(`${home}/cart`);
  await apply(first.code);
  await see(advice);

  await checkOut();
  await apply(first.code.toLowerCase());
  await see(`···· ${first.code.slice(-4)}`);

  await apply('mistyped');
  await see(advice);
  await page.getByText('Use a gift card', { exact: true }).click();
  await redeem(second.code);
  assert.equal(await page.getByText('We don’t know this code').count(), 0);

  await page.route('**/gift-cards/balance', route => route.fulfill({ status: 429, json: { code: 'RATE_LIMITED' } }));
  const sent = page.waitForRequest(request => !!request.postData()?.includes('"coupon_codes":["SIXTEENLETTERS26"]'));
  await apply('SIXTEENLETTERS26');
  await sent;
  await see(advice);
  expectFailures(/429/);
});

test('a refund names the part that goes to a new card, and offers a guest no wallet', async () => {
  const { code } = await api('POST', '/gift-cards', { amount: cny(1_500) });
  await beginToBuy(await product());
  await page.getByText('Use a gift card').click();
  await redeem(code);
  await page.getByLabel('Bank transfer').check();
  await press(/^Place order/);
  await see(/Transfer ¥/);
  const bookmark = page.url();
  const path = orderPath();
  const { order_no, amount_due } = await api('GET', path);
  await api('POST', `${path}/confirm-payment`, { provider: 'bank_transfer' });
  const rest = `¥${(amount_due.amount / 100).toFixed(2)}`;

  await visit();
  await signIn();
  await open(path);
  await page.getByRole('button', { name: 'Refund', exact: true }).click();
  await press('Select all');
  await dialog().getByLabel('Refund to').selectOption('GIFT_CARD');
  await dialog()
    .getByText(new RegExp(`A new gift card\\s*${rest}\\s*Gift card\\s*¥15.00`))
    .waitFor();
  await dialog().locator('option[value=WALLET]').waitFor({ state: 'detached' });

  await api('POST', '/refunds', { order_no, all: true, to: 'GIFT_CARD' });
  await visit({}, '');
  await page.goto(bookmark);
  await see(`A new gift card (${rest}) · Gift card (¥15.00)`);
});

test('a refund counts no gift card among the units that will not be shipped', async () => {
  const variants = [{ code: unique(), price: cny(5_000), gift_card: true }];
  const { slug } = await api('POST', '/products', { title: unique(), status: 'ACTIVE', variants });
  await visit({}, '');
  await add({ path: `/p/${slug}` });
  await add(await product());
  await checkOut();
  await page.getByLabel('Bank transfer').check();
  await press(/^Place order/);
  await see(/Transfer ¥/);
  const path = orderPath();
  await api('POST', `${path}/confirm-payment`, { provider: 'bank_transfer' });

  await visit();
  await signIn();
  await open(path);
  await page.getByRole('button', { name: 'Refund', exact: true }).click();
  await press('Select all');
  await dialog().getByText('1 unit will not be shipped.').waitFor();
  await dialog().getByText('The gift cards that this order has sold lose ¥50.00.').waitFor();
});

test('a card shows the name of the shop, and its last day', async () => {
  const { name } = await api('GET', '/settings');
  const { code } = await api('POST', '/gift-cards', { amount: cny(1_000), expires_at: '2099-01-01T23:00:00Z' });
  await visit({ timezoneId: 'Europe/Berlin' }, '');
  await page.goto(`${home}/gift-card#${code}`);
  await see(`${name} · Gift card`);
  await see(/Valid until (1 Jan|Jan 1,) 2099.*23:59/);
});
