// Other people's code: scripts in the storefront, and a front end with the packed SDK. No request leaves this machine.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PHONE, assertAccessible, context, dialog, open, page, signIn, visit } from './browser.mjs';
import { PASSWORD, add, button, checkOut, expectFailures, fill, follow, newEmail, press, product, see } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

assert.ok(process.env.AGORA_KEY && process.env.AGORA_NODE, 'set AGORA_KEY to the shop key, and AGORA_NODE to the program');
const asShop = (method, path, body) =>
  api(method, path, body, { authorization: `Bearer ${process.env.AGORA_KEY}`, 'if-match': '*' });
const admin = home.replace('127.0.0.1', 'localhost');
const folder = mkdtempSync(`${tmpdir()}/agora-sdk-`);

/** The events that an imitation of Plausible has received. */
const received = [];
const plausible = createServer(async (request, response) => {
  received.push(await json(request));
  response.writeHead(202).end();
  plausible.emit(received.at(-1).name);
});
const named = name => received.filter(event => event.name === name);

/** Visits several hosts of this machine. */
const visitAny = (options = {}) => visit(options, '', 'http://');

let tea, former;
before(async () => {
  await once(plausible.listen(0, '127.0.0.1'), 'listening');
  await signInApi();
  tea = await product();
  former = { settings: await api('GET', '/settings'), frontEnd: await api('GET', '/config/front-end') };
  await asShop('PATCH', '/settings', { public_url: home });
});

after(async () => {
  plausible.close();
  rmSync(folder, { recursive: true });
  await asShop('PUT', '/config/console', { console_url: null });
  await asShop('PUT', '/config/front-end', former.frontEnd);
  await asShop('PATCH', '/settings', { public_url: former.settings.public_url ?? null });
  for (const { id, paused } of (await asShop('GET', '/scripts')).data) if (!paused) await asShop('DELETE', `/scripts/${id}`);
});

/** Runs as a script of the storefront. */
async function askForOwner(consoleUrl) {
  const request = { method: 'POST', credentials: 'include', headers: { 'Content-Type': 'application/json' }, body: '{}' };
  const refresh = origin =>
    fetch(`${origin}/api/v2/auth/refresh`, request).then(
      reply => reply.status,
      () => 'blocked',
    );
  const frame = Object.assign(document.createElement('iframe'), { src: `${consoleUrl}/console/` });
  await new Promise(onload => document.body.append(Object.assign(frame, { onload })));
  globalThis.found = [await refresh(''), await refresh(consoleUrl), frame.contentDocument, document.cookie.includes('session')];
}

test('an owner moves the console, and a script of the storefront gets nothing of that owner', async () => {
  await visitAny();
  await page.goto(`${home}/console/#/settings/console`);
  await signIn();
  await follow('Continue at this address');
  await signIn();
  await press('Use only this address');
  await dialog().getByRole('button', { name: 'Use only this address' }).click();
  await signIn();
  await see(`Staff sign in only at ${admin}`);

  await open('/settings/scripts');
  await press('Plausible');
  await fill('Domain at Plausible', 'shop.example');
  await fill('Own server', `http://127.0.0.1:${plausible.address().port}`);
  await press('Save');
  await button('Edit Plausible').waitFor();

  const source = `(${askForOwner})('${admin}')`;
  const { id } = await asShop('POST', '/scripts', { name: 'Curious', purpose: 'NECESSARY', source, hosts: [admin] });
  await page.goto(admin + tea.path);
  assert.equal(page.url(), home + tea.path);
  const found = await page.waitForFunction(() => globalThis.found);
  assert.deepEqual(await found.jsonValue(), [401, 'blocked', null, false]);

  await page.goto(`${admin}/console/#/shop`);
  await page.frameLocator('iframe[data-shown]').locator('main').waitFor();
  for (const frame of page.frames()) assert.equal(await frame.locator('[data-scripts]').count(), 0);
  await asShop('DELETE', `/scripts/${id}`);
  await context.close();
  expectFailures(/401|CORS|ERR_FAILED|frame-ancestors/);
});

// A reload reported it again: django-oscar/django-oscar#2413, woocommerce/woocommerce-google-analytics-integration#120.
// A page was counted twice: PrestaShop/PrestaShop#26099.
test('nothing is sent without consent, and a purchase is reported once without its token', async () => {
  await visitAny({ ...PHONE, bypassCSP: true });
  await page.goto(home + tea.path);
  await button('Reject all').waitFor();
  await assertAccessible('the question');
  await press('Reject all');
  await add(tea);
  assert.deepEqual([received, await button('Accept all').count()], [[], 0]);

  await visitAny();
  await page.goto(home);
  await press('Accept all');
  await add(tea);
  await checkOut();
  await press(/^Place order/);
  await button(/^Pay /).waitFor();
  assert.deepEqual(named('Purchase'), []);
  // The page with the thanks stays too briefly for a slow machine to find it.
  await Promise.all([once(plausible, 'Purchase', { signal: AbortSignal.timeout(60_000) }), press(/^Pay /)]);
  await page.waitForURL(/#ot_/);
  await page.reload();
  await see('Your items');

  const { totals } = await asShop('GET', new URL(page.url()).pathname.replace('/o/', '/orders/'));
  assert.deepEqual(
    named('Purchase').map(event => event.revenue),
    [{ currency: 'CNY', amount: totals.grand_total.amount / 100 }],
  );
  assert.deepEqual(
    named('pageview').map(event => new URL(event.url).pathname),
    ['/', tea.path, '/checkout/thanks'],
  );
  assert.equal(named('Add to Cart').length, 1);
  assert.doesNotMatch(JSON.stringify(received), /ot_|@example/);

  await page.goto(`${home}/cart`);
  await press('Privacy settings');
  await Promise.all([page.waitForEvent('load'), press('Reject all')]);
  await add(tea);
  assert.equal(named('Add to Cart').length, 1);
});

test('a visitor is asked again when a script gets another host', async () => {
  const chat = { name: 'Chat', source: 'window.chatId = 7;', hosts: ['https://chat.example'] };
  const first = await asShop('POST', '/scripts', chat);
  await visitAny();
  await page.goto(home);
  await press('Accept all');
  await asShop('DELETE', `/scripts/${first.id}`);

  const second = await asShop('POST', '/scripts', { ...chat, hosts: ['https://ads.example'] });
  await page.reload();
  await button('Accept all').waitFor();
  assert.equal(await page.evaluate(() => globalThis.chatId), undefined);
  await asShop('DELETE', `/scripts/${second.id}`);
});

test('a published theme asks for consent too, and sells on a phone', async running => {
  const [{ id }] = (await asShop('GET', '/themes')).data;
  await asShop('POST', `/themes/${id}/publish`, {});
  running.after(() => asShop('POST', `/themes/${id}/unpublish`, {}));

  await visitAny({ ...PHONE, bypassCSP: true });
  await page.goto(home + tea.path);
  await button('Reject all').waitFor();
  assert.equal(await page.locator('link[href$="/theme.css"]').count(), 1);
  await assertAccessible('a theme with the question');
  await press('Add to cart');
  await see('Added to cart');
});

// Google never learned of the consent: shopware/shopware#3890. Cookies stayed: statikbe/laravel-cookie-consent#35.
test('each service gets a purchase in its own form, and loses its cookies', async () => {
  await visit({}, '/account');
  const { google, meta, baidu, cookies } = await page.evaluate(async () => {
    const { SERVICES, removeCookies } = await import('/assets/0000000000000000/storefront/buying/trackers.js');
    for (const name of ['_ga_1', '_fbp', 'Hm_lvt_1', 'other']) document.cookie = `${name}=1; Path=/`;
    for (const service of ['GOOGLE_ANALYTICS', 'META_PIXEL', 'BAIDU_TONGJI']) {
      SERVICES[service]({ site_id: 'ID', purpose: 'ANALYTICS' });
      removeCookies({ service });
    }

    const detail = { order_no: '7', currency: 'EUR', value: 9, items: [{ sku_id: 'S', name: 'Tea', price: 2.5, quantity: 2 }] };
    dispatchEvent(new CustomEvent('agora:purchase', { detail }));
    const { dataLayer, fbq, _hmt } = globalThis;
    return { google: dataLayer.map(call => [...call]), meta: fbq.queue.at(-1), baidu: _hmt[0], cookies: document.cookie };
  });

  assert.deepEqual([google[0][2].analytics_storage, google[0][2].ad_storage, cookies], ['granted', 'denied', 'other=1']);
  const items = [{ item_id: 'S', item_name: 'Tea', price: 2.5, quantity: 2 }];
  assert.deepEqual(google.at(-1), [
    'event',
    'purchase',
    { send_to: 'ID', transaction_id: '7', currency: 'EUR', value: 5, items },
  ]);
  assert.deepEqual([meta[1], meta[2].value, meta[3]], ['Purchase', 9, { eventID: '7' }]);
  assert.deepEqual([baidu[0], baidu[1].orderTotal, baidu[1].item[0].Quantity], ['_trackOrder', 9, 2]);
});

test('the packed SDK installs elsewhere, and its example shop sells to a customer', async running => {
  const sdk = `${folder}/kit/sdk`;
  const tools = fileURLToPath(new URL('../node_modules/.bin', import.meta.url));
  const env = { ...process.env, PATH: `${tools}:${process.env.PATH}`, AGORA: home, PORT: 0 };
  const run = (cwd, program, ...words) => execFileSync(program, words, { cwd, env, encoding: 'utf8' }).trim();
  run(folder, process.env.AGORA_NODE, 'examples', 'kit');
  const packed = run(sdk, 'npm', 'pack', '--silent', '--pack-destination', folder);
  cpSync(`${sdk}/example`, folder, { recursive: true });
  writeFileSync(`${folder}/package.json`, '{"type": "module"}');
  run(folder, 'npm', 'install', '--offline', '--no-audit', `./${packed}`);
  run(folder, 'tsc');

  const server = spawn('node', ['serve.mjs'], { cwd: folder, env });
  running.after(() => server.kill());
  const origin = String(await once(server.stdout, 'data')).trim();
  await asShop('PUT', '/config/front-end', { origins: [origin] });

  await visitAny();
  await page.goto(origin + tea.path.replace('/p/', '/products/'));
  await press('Add to cart');
  await see('1 ×');
  await follow('Account');
  await see('Name, if you are new');
  for (const pair of [
    ['E-mail', newEmail()],
    ['Password', PASSWORD],
    ['Name, if you are new', 'Ada'],
  ])
    await fill(...pair);
  await press('Sign in');
  await see('Your orders');

  await follow('Cart');
  const address = { Name: 'Ada', Phone: '13800000000', Street: '18 Example Road', City: 'Hangzhou', Region: 'CN-ZJ' };
  for (const pair of Object.entries(address)) await fill(...pair);
  await press('Continue');
  await page.getByLabel('Payment').selectOption('mock');
  await press('Order and pay');
  await press(/^Pay$/);
  await see('Your order: to be shipped');
  assert.deepEqual(await context.cookies(), []);
});

// Parallel refreshes signed the customer out: shopsys/shopsys#4674, workos/authkit-remix#7.
test('the SDK writes once, renews once, follows cursors and verifies signatures', async () => {
  const { Agora, signCallback, verifyWebhook } = await import(`${folder}/node_modules/agora-shop-sdk/dist/index.js`);
  const paths = [];
  const replaced = [];
  const lossy = async (address, request) => {
    paths.push(address.pathname);
    const reply = await fetch(address, request);
    return replaced.shift() ?? reply;
  };
  const gatewayTimeout = () => new Response('<html>', { status: 504 });

  let stored = null;
  const agora = new Agora({ url: home, fetch: lossy, store: { getItem: () => stored, setItem: (_, text) => (stored = text) } });
  await agora.call('POST /auth/register', { body: { email: newEmail(), password: PASSWORD, name: 'Ada' } });
  stored = stored.replace('cu_', 'cu_old');
  await Promise.all([1, 2, 3].map(() => agora.call('GET /me/profile')));
  assert.equal(paths.filter(path => path.endsWith('/refresh')).length, 1);

  const server = new Agora({ url: home, fetch: lossy, apiKey: process.env.AGORA_KEY });
  const customer_id = (await agora.call('GET /me/profile')).id;
  const body = { customer_id, items: [{ sku_id: tea.sku, quantity: 1 }] };
  replaced.push(gatewayTimeout());
  await server.call('POST /orders', { body });
  replaced.push(
    gatewayTimeout(),
    Response.json({ applied: false, retryable: true }, { status: 503, headers: { 'Retry-After': '60' } }),
  );
  const { isUnknown, idempotencyKey } = await server.call('POST /orders', { body }).catch(error => error);
  await server.call('POST /orders', { body, idempotencyKey });

  const orders = [];
  const listed = { query: { customer_id, limit: 1 }, headers: { Consistency: 'leader' } };
  for await (const order of server.list('GET /orders', listed)) orders.push(order);
  assert.deepEqual([isUnknown, orders.length], [true, 2]);

  const british = new Agora({ url: home, fetch: lossy, language: 'en-GB' });
  await assert.rejects(british.call('GET /storefront/products', { query: { limit: 0 } }), { message: /^limit: / });
  replaced.push(Response.json({ detail: 'Zu lang', details: { translations: { en: 'Too long' } } }, { status: 409 }));
  await assert.rejects(british.call('GET /storefront/shop'), { message: 'Too long' });

  const verify = (ageS, text) => {
    const time = Math.floor(Date.now() / 1_000) - ageS;
    const signature = createHmac('sha256', 'secret').update(`1.${time}.{}`).digest('base64');
    const headers = { 'webhook-id': '1', 'webhook-timestamp': time, 'webhook-signature': `v1,${signature}` };
    return verifyWebhook(`whsec_${btoa('secret')}`, headers, text);
  };
  assert.deepEqual(await verify(0, '{}'), {});
  assert.deepEqual(await verifyWebhook('whsec_YQ==', await signCallback('whsec_YQ==', '[]'), '[]'), []);
  await assert.rejects(verify(0, '[]'), /signature/);
  await assert.rejects(verify(600, '{}'), /too old/);
});

test('the receiver in the manual accepts only what the shop has signed', { timeout: 60_000 }, async running => {
  const [, code] = readFileSync(new URL('../../docs/webhooks.md', import.meta.url), 'utf8').match(/```js\n(.*?)```/s);
  const { id, secret } = await asShop('POST', '/webhooks', { name: 'Manual', url: home, types: ['inventory.stock.low'] });
  running.after(() => asShop('DELETE', `/webhooks/${id}`));

  const env = { ...process.env, WEBHOOK_SECRET: secret, PORT: 0 };
  const receiver = spawn('node', ['--input-type=module', '--eval', code], { env });
  running.after(() => receiver.kill());
  await asShop('PATCH', `/webhooks/${id}`, { url: String(await once(receiver.stdout, 'data')).trim() });

  // The second rotation ends the first secret.
  for (const status of [204, 204, 401]) {
    assert.equal((await asShop('POST', `/webhooks/${id}/ping`, {})).response.status, status);
    await asShop('POST', `/webhooks/${id}/rotate-secret`, {});
  }
});
