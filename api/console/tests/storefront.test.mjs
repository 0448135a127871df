// Buying in the storefront. The tests use the demo shop's payment and shipping methods (standard delivery
// costs ¥12, and is free from ¥199), and add products and rules of their own.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, context, page, trouble, visit } from './browser.mjs';
import {
  PASSWORD,
  add,
  beginToBuy,
  button,
  checkOut,
  expectFailures,
  fill,
  fillAddress,
  follow,
  newEmail,
  orderPath,
  press,
  product,
  register,
  see,
  unique,
} from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

const ANY_VERSION = { 'if-match': '*' };

before(() => signInApi());

const promote = ({ sku }, fields) => api('POST', '/promotions', { code: unique(), scope: { sku_ids: [sku] }, ...fields });

test('a guest sees what is missing for a discount, orders, pays, and watches the order ship', async () => {
  const tea = await product();
  await promote(tea, { name: 'Big basket', type: 'THRESHOLD_OFF', tiers: [{ min_minor: 20_000, off_minor: 3_000 }] });
  const { id, code } = await promote(tea, { type: 'FIXED', off_minor: 1_000, min_minor: 15_000, needs_coupon: true });
  await api('POST', '/coupons/batches', { code, promotion_id: id, public: true });
  await visit({}, '');
  await add(tea);
  await follow('Cart 1');
  await see('<i>Tea');
  await see('Spend ¥100.00 more for “Big basket”');
  await fill('Coupon code', 'mistyped');
  await press('Apply');
  await see('We don’t know this code');
  await fill('Coupon code', code.toLowerCase());
  await press('Apply');
  await see('Spend ¥50.00 more on eligible items');
  await press('Increase');
  await see(/You save\s*¥40.00/);

  await follow('Go to checkout');
  await press('Place order for ¥172.00');
  await page.locator('[name=email][aria-invalid]:focus').waitFor();
  await checkOut();
  await page.getByLabel('Express delivery').check();
  await press('Place order for ¥185.00');
  await press('Pay ¥185.00');
  await see('We’re packing your order');
  await api('POST', `${orderPath()}/ship`, { carrier: 'SF Express', tracking_no: 'SF-4711' });
  await see('SF-4711');
  assert.deepEqual(trouble, []);

  const { pathname, hash } = new URL(page.url());
  await page.getByText(/^Order [A-Z]+-\d+$/).waitFor();
  await visit({}, pathname);
  await see('Order not found');
  await visit({}, pathname + hash);
  await press('I’ve received my order');
  await see('Your order has arrived');
});

test('a changed price, a change in another tab and missing stock stop the checkout', async () => {
  const tea = await product(2);
  await beginToBuy(tea);
  await button('Place order for ¥112.00').click({ trial: true });
  await api('PATCH', `/skus/${tea.sku}`, { price: cny(12_000) }, ANY_VERSION);
  await press('Place order');
  await see('The total has changed from ¥112.00 to ¥132.00');

  const other = await context.newPage();
  await other.goto(`${home}/cart`);
  await other.getByText('The price has changed from ¥100.00 to ¥120.00').waitFor();
  await other.getByRole('button', { name: 'Increase' }).dblclick();
  await other.getByText('Only 2 left. Please reduce').waitFor();
  await other.getByRole('button', { name: 'Go to checkout', disabled: true }).waitFor();
  await other.getByRole('button', { name: 'Decrease' }).click();
  await other.getByRole('link', { name: 'Go to checkout' }).waitFor();
  await press('Place order for ¥132.00');
  await see('Your cart was changed in another window');

  await page.getByLabel('Bank transfer').check();
  await press('Place order for ¥240.00');
  await see('Example Bank');
  page.once('dialog', question => question.accept());
  await press('Cancel order');
  await see('Nothing was charged');
  expectFailures(/409/);
});

test('a checkout whose responses are lost is repeated under one key, and survives a reload', async () => {
  for (const reloads of [false, true]) {
    await beginToBuy(await product(1));
    const keys = [];
    await page.route('**/carts/*/checkout', async route => {
      keys.push(route.request().headers()['idempotency-key']);
      if (keys.length === 1) await route.fetch();
      await (keys.length < 3 || reloads ? route.abort() : route.continue());
    });
    await page.getByLabel('Cash on delivery').check();
    await Promise.all([page.waitForEvent('requestfailed'), button('Place order for').dblclick()]);
    if (reloads) await page.reload();
    await see('Please pay ¥112.00 on delivery');
    assert.equal(new Set(keys).size, 1);
    expectFailures(/ERR_FAILED/);
  }
});

test('a guest registers during checkout to queue for a flash sale, and finds the order in the account', async () => {
  const [tea, email] = [await product(), newEmail()];
  await api('POST', '/flash-sales', { code: unique(), sku_id: tea.sku, price_minor: 5_000, quota: 5, queue: true });
  await beginToBuy(tea);
  await press('Place order for ¥62.00');
  await see('This flash sale has a queue');
  await follow('Sign in');
  await register(email);
  await Promise.all([
    page.waitForFunction(() => document.body.textContent.includes('You’re in the queue')),
    press('Place order for ¥62.00'),
  ]);
  await press('Pay ¥62.00');
  await see('We’re packing your order');
  expectFailures(/429/);

  await follow('Account');
  await see('62 points');
  await see('Being packed');
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /cu_|ct_/);
  await follow('Addresses');
  await press('Edit');
  await fill('City', 'Ningbo');
  await press('Save');
  await see('18 Example Road, Ningbo, Zhejiang, China');
  await follow('Coupons');
  await fill('Coupon code', 'welcome');
  await press('Claim coupon');
  await see('WELCOME-');
  await follow('Profile');
  await press('Save');
  await see('Saved');
  await fill('Current password', PASSWORD);
  await fill('New password', `${PASSWORD}!`);
  await press('Change password');
  await see('Your password is changed');
  await press('Sign out');
  await fill('E-mail', email);
  await fill('Password', PASSWORD);
  await press('Sign in');
  await see('don’t match');
  await fill('Password', `${PASSWORD}!`);
  await press('Sign in');
  await see('Being packed');
  expectFailures(/401/);
});

test('adding again after an unknown outcome adds once, and a wallet pays after the token has expired', async () => {
  const tea = await product();
  await api('POST', '/flash-sales', { code: unique(), sku_id: tea.sku, price_minor: 5_000, quota: 1 });
  await visit({}, '/account');
  const [registered] = await Promise.all([page.waitForResponse('**/auth/register'), register()]);
  const { customer } = await registered.json();
  await see('You have no orders yet');
  await api('POST', `/wallets/${customer.id}/adjust`, { amount: cny(50_000), reason: 'opening balance' });
  await add(tea);
  await page.route('**/lines/*', route => route.fetch().then(() => route.fulfill({ status: 429, json: {} })), { times: 1 });
  await press('Add to cart');
  await see('Too many attempts');
  await press('Add to cart');
  await see('Added to cart');
  await follow('Cart 2');
  await see('not enough of this offer is left');
  await follow('Go to checkout');
  await fillAddress();
  await page.getByLabel('balance ¥500.00').check();
  await press('Place order for ¥200.00');
  await page.route('**/pay', route => route.fulfill({ status: 401, json: { code: 'TOKEN_EXPIRED' } }), { times: 1 });
  await press('Pay ¥200.00');
  await see('We’re packing your order');
  await follow('Account');
  await see('¥300.00');
  expectFailures(/401|429/);
});

test('the items of a guest are kept if the cart of the account is full', async () => {
  const [tea, email] = [await product(), newEmail()];
  const { access_token } = await api('POST', '/auth/register', { email, password: PASSWORD, name: 'Test buyer' });
  const asBuyer = { authorization: `Bearer ${access_token}` };
  const { variants } = await api('POST', '/products', {
    title: `Samples ${unique()}`,
    status: 'ACTIVE',
    options: ['Number'],
    variants: Array.from({ length: 100 }, (_, n) => ({ code: unique(), options: [`${n}`], price: cny(100), on_hand: 50 })),
  });
  const { id } = await api('POST', '/carts', {}, asBuyer);
  for (const { sku_id } of variants) await api('PUT', `/carts/${id}/lines/${sku_id}`, { quantity: 1 }, asBuyer);
  await beginToBuy(tea);
  await follow('Sign in');
  await button('Sign in').waitFor();
  await fill('E-mail', email);
  await fill('Password', PASSWORD);
  await press('Sign in');
  await see('Your cart is too full');
  await page.goto(`${home}/cart`);
  await button('Remove').first().click();
  await press('Add now');
  await see('<i>Tea');
  assert.equal(await button('Add now').count(), 0);
  expectFailures(/409/);
});

test('a presale without stock is paid as deposit and balance', async () => {
  const tea = await product(0);
  await api('PUT', `/skus/${tea.sku}/policy`, { presale_quota: 20 }, { 'if-match': '"v0"' });
  await promote(tea, {
    type: 'PRESALE',
    deposit_minor: 1_000,
    worth_minor: 3_000,
    balance_starts_at: '2020-01-01',
    balance_ends_at: '2099-01-01',
  });
  await visit({}, tea.path);
  await see('Presale: ¥10.00 now, ¥70.00 later');
  await add(tea);
  await checkOut();
  await press('Place order for ¥92.00');
  await see('you lose your deposit');
  await button('Pay deposit of ¥10.00').dblclick({ delay: 200 });
  await press('Pay balance of ¥82.00');
  await see('We’ll ship when all items are in');
});

test('a product is readable without JavaScript, and loads less than 150 KB with it', async () => {
  await visit({ javaScriptEnabled: false }, '/p/double-wall-glass');
  await see('Flash sale');
  await visit({ locale: 'zh-CN' }, '/p/spring-bud-green-tea');
  await button('加入购物车').waitFor();
  const bytes = await page.evaluate(() =>
    performance.getEntries().reduce((sum, { name, transferSize = 0 }) => sum + (name.includes('/media/') ? 0 : transferSize), 0),
  );
  assert.ok(bytes < 150_000, `${bytes} bytes`);
  await follow('100 g');
  await see('¥128.00');
  await press('加入购物车');
  await follow('查看购物车');
  await see('单价 ¥128.00');
});

for (const [name, options] of Object.entries({
  'a desk in light': {},
  'a phone in the dark': { ...PHONE, colorScheme: 'dark' },
})) {
  test(`buying is accessible on ${name}`, async () => {
    await visit({ ...options, bypassCSP: true, reducedMotion: 'reduce' }, '');
    await add({ path: '/p/tasting-set-four-small-tins' });
    await assertAccessible('product');
    await follow('View cart');
    await see('You save');
    await assertAccessible('cart');
    await checkOut();
    await assertAccessible('checkout');
    await press('Place order for');
    await see('Pay within');
    await assertAccessible('order');
    await follow('Account');
    await see('Guest orders');
    await assertAccessible('sign-in');
    await register();
    await see('You have no orders yet');
    await assertAccessible('account');
  });
}

test('the checkout names and marks an item that has sold out, and the buyer orders the rest', async () => {
  const cup = await product(1);
  await beginToBuy(await product(), { ...PHONE, bypassCSP: true });
  await add(cup);
  await checkOut();
  await page.waitForLoadState('networkidle');
  const { id, lines } = await api('POST', '/carts', { lines: [{ sku_id: cup.sku, quantity: 1 }] });
  const [{ name }] = lines;
  await api('POST', `/carts/${id}/checkout`, { email: newEmail(), payment_provider: 'mock' });

  await press('Place order for');
  await see(`${name}: Sold out.`);
  assert.deepEqual(await page.locator('.little li', { hasText: 'Sold out' }).locator('b').allInnerTexts(), [name]);
  await assertAccessible('sold-out item');

  await press(`Remove ${name}`);
  await page.locator('aside [role=alert]').waitFor({ state: 'detached' });
  await press('Place order for ¥112.00');
  await see('Pay within');
  expectFailures(/409/);
});
