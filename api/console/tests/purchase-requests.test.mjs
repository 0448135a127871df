// The requests of a purchase: that `agora bench storefront` sends the same as a browser, and that a buyer loses
// nothing by those that the storefront leaves out.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { context, page, visit } from './browser.mjs';
import {
  add,
  beginToBuy,
  button,
  checkOut,
  expectFailures,
  fill,
  fillAddress,
  follow,
  newEmail,
  press,
  product,
  register,
  see,
  unique,
} from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

const ANY_VERSION = { 'if-match': '*' };
const withProgram = { skip: !process.env.AGORA_NODE && 'set AGORA_NODE to the program', timeout: 180_000 };

// With a tax policy, the checkout leaves out no request, and no node has release 0.8.
let tax;
before(async () => {
  await signInApi();
  tax = await api('GET', '/config/tax');
  await api('PUT', '/config/tax', { ...tax, policy: null }, ANY_VERSION);
});
after(() => api('PUT', '/config/tax', tax, ANY_VERSION));

/** Runs an idle benchmark until the end of a test, and returns the origin of its shop. @param {import('node:test').TestContext} running */
async function benchShop(running) {
  const words = 'bench storefront --protections --skus 2 --rate 0.001 --seconds 180'.split(' ');
  const bench = spawn(process.env.AGORA_NODE, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(bench, 'exit');
  running.after(() => bench.kill() && ended);

  let printed = '';
  for await (const line of createInterface(bench.stderr)) {
    if (line.includes('the storefront is at')) return line.split(' ').at(-1);
    printed += line;
  }
  assert.fail(printed);
}

function benchRequests() {
  const text = readFileSync(new URL('../../../node/load/src/scenario/sequences.txt', import.meta.url), 'utf8');
  const steps = text.split('[storefront]\n')[1].split('\n\n')[0].split('\n');
  return steps.filter(step => !step.startsWith('frame ')).map(step => step.replace(/^\w+ /, ''));
}

/** Returns a list that receives the requests of the page, in the form of `sequences.txt`. @param {string} origin */
function record(origin) {
  const sent = [];
  page.on('websocket', socket => sent.push(`GET ${socket.url().replace(/^ws:\/\/[^/]+/, '')}`));
  page.on('request', request => {
    const path = request.url().slice(origin.length);
    const { consistency, 'min-index': index } = request.headers();
    const parts = [
      request.method(),
      path,
      consistency && `Consistency:${consistency}`,
      index && `Min-Index:${index}`,
      request.postData(),
    ];
    if (!path.startsWith('/assets/')) sent.push(parts.filter(Boolean).join(' '));
  });
  return sent;
}

/** @param {string} request @param {string} template */
const matches = (request, template) =>
  new RegExp(`^${template.replace(/[.?+[\]{}]/g, '\\$&').replace(/\$\w+/g, '(http://)?[\\w@.:-]+')}$`).test(request);

test('the benchmark sends the requests of a browser', withProgram, async running => {
  const origin = await benchShop(running);
  await visit({}, '', origin);
  await page.addInitScript(() => {
    // Automated browsers count no visits.
    Object.defineProperty(navigator, 'webdriver', { value: false });
    // On a slow machine, the page would begin to poll before its socket is open.
    const start = setTimeout;
    globalThis.setTimeout = (task, ms, ...rest) => start(task, ms >= 2_000 ? 60_000 : ms, ...rest);
  });
  const sent = record(origin);

  for (const slug of ['tea-0', 'tea-1']) {
    await page.goto(`${origin}/p/${slug}`);
    await press('Add to cart');
    await see('Added to cart');
  }
  await follow('View cart');
  await follow('Go to checkout');
  await fill('E-mail', newEmail());
  await fillAddress();
  await fill('Name', 'Ada Li');
  await fill('Street address', '1 Longjing Road');

  const socket = page.waitForEvent('websocket');
  const frame = text => socket.then(open => open.waitForEvent('framereceived', ({ payload }) => payload.includes(text)));
  await Promise.all([frame('"ready"'), press(/Place order for .*39.00/)]);
  await Promise.all([frame('"PAID"'), page.waitForResponse(/wait=/), press(/^Pay /)]);
  await button('Cancel items').waitFor();
  // A read that is left over would follow the socket's pause.
  await page.waitForTimeout(1_000);

  // The socket can overtake a response, so the order is not compared.
  const expected = benchRequests();
  const found = sent.map(request => expected.find(template => matches(request, template)) ?? request);
  const unnumbered = list => list.map(line => line.replace(/\$slug\d/, '$slug')).sort();
  await context.close();
  assert.deepEqual(unnumbered(found), unnumbered(expected));
});

test('with a tax policy, opening the checkout writes the cart once', async running => {
  await api('PUT', '/config/tax', { ...tax, policy: {} }, ANY_VERSION);
  running.after(() => api('PUT', '/config/tax', { ...tax, policy: null }, ANY_VERSION));
  await visit({}, '');
  await add(await product());

  const sent = record(home);
  await page.goto(`${home}/checkout`);
  await button('Place order for ¥112.00').click({ trial: true });
  // A second write would follow the pause for typing.
  await page.waitForTimeout(1_000);
  assert.equal(sent.filter(request => request.startsWith('PATCH /api/v2/carts/')).length, 1, sent.join('\n'));
});

test('a guest buys from nodes of release 0.8, which reject the newer fields', async () => {
  await visit({}, '');
  await page.route(/\/api\/v2\/carts/, route =>
    /"lines"|"cheapest_shipping"/.test(route.request().postData())
      ? route.fulfill({ status: 400, json: { code: 'UNKNOWN_FIELD' } })
      : route.continue(),
  );
  await add(await product());
  await checkOut();
  await press('Place order for ¥112.00');
  await see('Pay within');
  expectFailures(/400/);
});

// PrestaShop/PrestaShop#10764: buyers click twice.
test('a busy shop says so, and a double click afterwards adds once', async () => {
  await visit({}, (await product()).path);
  await page.route('**/api/v2/carts', route => route.fulfill({ status: 503, json: { code: 'OVERLOADED' } }), { times: 3 });
  await press('Add to cart');
  await see('The shop is very busy');

  await button('Add to cart').dblclick();
  await see('Added to cart');
  await follow('Cart 1');
  expectFailures(/503/);
});

// awesomemotive/easy-digital-downloads#2294: the same product from two tabs did not add up.
test('units add up across tabs, also after a lost response', async () => {
  const tea = await product();
  await visit({}, '');
  const other = await context.newPage();
  await other.goto(home + tea.path);
  await add(await product());

  await page.goto(home + tea.path);
  await page.route('**/lines/*', route => route.fetch().then(() => route.fulfill({ status: 429, json: {} })));
  await press('Add to cart');
  await see('Too many attempts');
  await other.getByRole('button', { name: 'Add to cart' }).click();
  await follow('Cart 3');
  expectFailures(/429/);
});

test('a remembered cart is replaced if it is closed, and gets the present prices at the checkout', async () => {
  const tea = await product();
  await visit({}, '');
  await add(await product());
  const { id } = await page.evaluate(() => JSON.parse(localStorage.getItem('agora.shop.cart')));
  await api('POST', `/carts/${id}/checkout`, { email: newEmail(), payment_provider: 'mock' });

  await add(tea);
  await api('PATCH', `/skus/${tea.sku}`, { price: cny(12_000) }, ANY_VERSION);
  await checkOut();
  await button('Place order for ¥132.00').click({ trial: true });
  expectFailures(/409/);
});

// woocommerce/woocommerce#63687: a new address replaced the chosen shipping method.
test('a region gets its fee if it is also a country, or if its rule is newer than the page', async running => {
  const fees = { CN: 3_000, 'CN-33': 4_000, HK: 5_000 };
  const zones = Object.entries(fees).map(([place, fee]) => ({ regions: [place], first: 1, first_fee_minor: fee }));
  const template = await api('POST', '/shipping-templates', { code: unique(), by: 'QUANTITY', zones });
  const method = await api('POST', '/shipping-methods', { code: unique(), name: 'Courier', template_id: template.id });
  running.after(async () => {
    await api('PATCH', `/shipping-methods/${method.id}`, { status: 'PAUSED' }, ANY_VERSION);
    await api('PATCH', `/shipping-templates/${template.id}`, { zones: zones.slice(0, 1) }, ANY_VERSION);
  });

  await visit({}, '');
  await add(await product());
  await page.route(`${home}/checkout`, async route => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace(/data-regions=".*?"/, 'data-regions=""') });
  });
  await page.evaluate(() => sessionStorage.setItem('agora.shop.draft', '{"region":"CN-91"}'));
  await page.goto(`${home}/checkout`);
  await page.getByLabel('Courier').check();
  await button('Place order for ¥150.00').click({ trial: true });

  await fill('E-mail', newEmail());
  await fillAddress();
  await press('Place order for ¥130.00');
  await see('The total has changed from ¥130.00 to ¥140.00');
  await button('Place order for ¥140.00').click({ trial: true });
  expectFailures(/409/);
});

test('an order shows its short number even if the response to its checkout lacks it', async () => {
  await beginToBuy(await product());
  let order;
  await page.route('**/api/v2/carts/*/checkout', async route => {
    const response = await route.fetch();
    order = await response.json();
    await route.fulfill({ status: response.status(), json: { ...order, short_no: undefined } });
  });
  await press('Place order for');
  await see('Pay within');
  await see(`Order ${order.short_no}`);
});

for (const hasSockets of [true, false]) {
  test(`an order that changes before its page opens is shown as it is, ${hasSockets ? 'with' : 'without'} sockets`, async () => {
    await beginToBuy(await product());
    if (!hasSockets) await page.routeWebSocket(/./, socket => socket.close());
    await page.route('**/o/*', async route => {
      await api('POST', `/orders/${route.request().url().split('/').at(-1)}/cancel`, { reason: 'ordered by mistake' });
      await route.continue();
    });
    await press('Place order for');
    await see('Nothing was charged');
  });
}

test('the checkout keeps what was typed just before the buyer left it', async () => {
  await beginToBuy(await product());
  // A busy device paints no frame and runs no timer in between.
  await page.clock.install();
  await page.clock.pauseAt(Date.now() + 60_000);
  await fill('Street address', '20 Example Road');
  await page.goto(`${home}/cart`);

  await page.clock.resume();
  await follow('Go to checkout');
  assert.equal(await page.getByLabel('Street address', { exact: true }).inputValue(), '20 Example Road');
});

test('a cart that an order has emptied links to it for an hour, in a second tab and after "back"', async () => {
  await beginToBuy(await product());
  await page.goto(`${home}/cart`);
  await follow('Go to checkout');
  await button('Place order for').click({ trial: true });
  const other = await context.newPage();
  await other.goto(`${home}/checkout`, { waitUntil: 'networkidle' });
  await press('Place order for');
  await see('Pay within');
  const { pathname } = new URL(page.url());

  await other.getByLabel('E-mail', { exact: true }).fill(newEmail());
  await other.keyboard.press('Tab');
  await other.getByRole('link', { name: 'View order' }).click();
  await other.getByText('Pay within').waitFor();
  assert.equal(new URL(other.url()).pathname, pathname);

  await page.goBack();
  await see('You recently placed an order.');

  await page.clock.setFixedTime(Date.now() + 3_600_000);
  await page.reload();
  await see('Your cart is empty');
  assert.equal(await page.getByText('View order').count(), 0);
  expectFailures(/409/);
});

test('an empty cart shows a customer’s order to nobody else', async () => {
  const orderLinks = async () => {
    await page.goto(`${home}/cart`);
    await see('Your cart is empty');
    return page.getByText('View order').count();
  };
  const signUp = async () => {
    await page.goto(`${home}/account`);
    await register();
    await button('Sign out').waitFor();
  };
  await visit({}, '');
  await signUp();
  await add(await product());
  await page.goto(`${home}/checkout`);
  await fillAddress();
  await press('Place order for');
  await see('Pay within');
  assert.equal(await orderLinks(), 1);

  await context.clearCookies();
  assert.equal(await orderLinks(), 0);
  await signUp();
  assert.equal(await orderLinks(), 0);

  await page.goto(`${home}/account`);
  await press('Sign out');
  await button('New here?').waitFor();
  assert.equal(await page.evaluate(() => localStorage.getItem('agora.shop.latest-order')), null);
  expectFailures(/401/);
});
