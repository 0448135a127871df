// From `agora run` to a paid order. Each test has an empty shop of its own.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { readTexts } from '../tools/sources.mjs';
import { PHONE, assertAccessible, context, dialog, newProfile, open, page, said, visit } from './browser.mjs';
import { fillBucket, startBucket } from './bucket.mjs';
import { expectFailures, fill, see } from './buyer.mjs';

const INPUTS_MAX = 25;
/** With look, mail, invoices and the duties of Germany. */
const COMPLETE_INPUTS_MAX = 35;
const MENU_ENTRIES_MAX = 25;
const options = { skip: !process.env.AGORA_NODE && 'set AGORA_NODE to the program', timeout: 120_000 };

const isFree = port =>
  new Promise(done => {
    const server = createServer().once('error', () => done(false));
    server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
  });

const newFolder = () => mkdtempSync(join(tmpdir(), 'agora-first-sale-'));

/** Runs the command until the end of a test, and returns the link that it prints. A `setting` takes a restart. */
async function runShop(running, dir = newFolder(), setting = '') {
  // Below the ports of outgoing connections. The node also takes the next one.
  let port = 32_000;
  while (!(await isFree(port)) || !(await isFree(port + 1))) assert.ok((port += 2) < 32_766, 'no free port');
  const node = spawn(process.env.AGORA_NODE, ['run', '--dir', dir, '--http-port', port], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(node, 'close');
  running.after(async () => {
    node.kill('SIGKILL');
    await ended;
    if (!setting) rmSync(dir, { recursive: true });
  });
  for await (const line of createInterface(node.stdout)) {
    if (!line.includes('?owner=')) continue;
    if (!setting) return new URL(line.trim());

    execFileSync(process.env.AGORA_NODE, ['config', 'set', ...setting.split(' '), '--config', join(dir, 'shop.toml')]);
    node.kill();
    await ended;
    return runShop(running, dir);
  }
  assert.fail('`agora run` has printed no link');
}

async function becomeOwner(link, t = text => text) {
  await page.goto(link.href);
  await page.getByLabel(t('E-mail')).fill('owner@example.com');
  await page.getByLabel(t('Password'), { exact: true }).fill('a long enough password');
  await page.getByRole('button', { name: t('Save and sign in') }).click();
}

/** Opens the shop in another profile than the merchant's. */
async function stranger(running, origin, settings) {
  const profile = await newProfile(settings, origin);
  running.after(() => profile.close());
  const tab = await profile.newPage();
  await tab.goto(origin);
  return tab;
}

/** Adds every click, key and changed field in the merchant's browser to a list, except the legal texts. */
async function recordInputs(inputs) {
  await context.exposeFunction('recordInput', what => inputs.push(what));
  await context.addInitScript(() => {
    const record = ({ type, target }) => {
      if (type === 'input' && target.matches('textarea') && ['#/shop/legal', '#/start'].includes(location.hash)) return;
      globalThis.recordInput(`${type} ${(target.labels?.[0] ?? target).textContent.trim()}`);
    };
    for (const type of ['click', 'keydown', 'input']) addEventListener(type, record, true);
  });
}

const SHOPS = {
  'a German': {
    place: { locale: 'de-DE', timezoneId: 'Europe/Berlin' },
    name: 'Teehaus',
    bank: 'IBAN DE02 1203 0000 0000 2020 51',
    address: { 'address-level2': 'München', 'postal-code': '80331' },
    language: 'de',
    currency: 'EUR',
    amounts: { price: /100,00\s€/, fee: /5,00\s€/, tax: /16,76\s€/, total: /105,00\s€/ },
  },
  'an American': {
    place: { locale: 'en-US', timezoneId: 'America/New_York' },
    name: 'Tea House',
    state: 'US-NY',
    bank: 'Routing 110000000, account 000123456789',
    region: 'US-NY',
    address: { 'address-level2': 'New York', 'postal-code': '10001' },
    language: 'en',
    currency: 'USD',
    amounts: { price: /\$100\.00/, fee: /\$8\.00/, tax: /\$4\.32/, total: /\$112\.32/ },
  },
  'a Chinese': {
    place: { locale: 'zh-CN', timezoneId: 'Asia/Shanghai' },
    name: '茶舍',
    region: 'CN-33',
    listedCity: '杭州市',
    address: { tel: '13800138000' },
    language: 'zh-CN',
    currency: 'CNY',
    amounts: { price: /¥100\.00/, fee: /¥10\.00/, tax: /¥12\.65/, total: /¥110\.00/ },
  },
};

/** An export of Shopify. */
const PRODUCTS = [
  'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Status',
  'sencha,Sencha,Title,Default Title,SEN,shopify,20,100.00,active',
  'assam,Assam,Title,Default Title,ASM,shopify,20,12.50,active',
].join('\n');

/** Checks what the storefront shows, and orders. */
async function buy(buyer, { name, region, listedCity, address, language, amounts }, legalTexts) {
  assert.equal(await buyer.locator('html').getAttribute('lang'), language);
  await buyer
    .locator('header')
    .getByRole('img', { name })
    .evaluate(logo => logo.decode());
  const links = await buyer.locator('.legal-links a').evaluateAll(all => all.map(link => link.href));
  const pages = await Promise.all(links.map(async link => (await fetch(link)).text()));
  for (const text of legalTexts)
    assert.ok(
      pages.some(one => one.includes(text)),
      text,
    );
  await buyer.getByRole('link', { name: 'Sencha' }).first().click();
  await buyer.locator('main').getByText(amounts.price).first().waitFor();
  await buyer.locator('main button[data-kind=main]').first().click();
  await buyer.waitForFunction(() => localStorage.getItem('agora.shop.units') === '1');
  await buyer.goto(new URL('/checkout', buyer.url()).href);
  const fields = { email: 'ada@example.com', name: 'Ada', 'address-line1': 'Road 1', ...address };
  if (region) await buyer.locator('[autocomplete=address-level1]').selectOption(region);
  if (listedCity) await buyer.locator('select[autocomplete=address-level2]').selectOption(listedCity);
  for (const [kind, text] of Object.entries(fields)) await buyer.locator(`[autocomplete=${kind}]`).fill(text);
  for (const amount of Object.values(amounts)) await buyer.locator('main').getByText(amount).first().waitFor();
  await buyer.locator('button[form=checkout]').click();
  await buyer.waitForURL('**/o/**');
}

for (const [kind, shop] of Object.entries(SHOPS))
  test(`${kind} shop has its first paid order after at most ${INPUTS_MAX} inputs`, options, async running => {
    const texts = { ...readTexts(shop.language, 'console-start'), ...readTexts(shop.language, 'console') };
    const t = text => texts[text]?.other ?? texts[text] ?? text.split('|').at(-1);
    const press = name => page.getByRole('button', { name, exact: true }).click();
    const follow = text =>
      page
        .getByRole('link', { name: t(text), exact: true })
        .first()
        .click();
    const inputs = ['the command', 'its link'];
    const link = await runShop(running);
    await visit(shop.place, '', link.origin);
    await recordInputs(inputs);
    await becomeOwner(link, t);

    await page.getByLabel(t('Name of the shop')).fill(shop.name);
    if (shop.state) await page.getByLabel(t('Province or state')).selectOption(shop.state);
    if (shop.bank) await page.getByLabel(t('Bank details')).fill(shop.bank);
    await press(t('Set up shop'));

    await follow('Import products');
    assert.equal(await page.locator('.side-foot').evaluate(foot => foot.scrollWidth - foot.clientWidth), 0);
    await page.setInputFiles('input[type=file]', { name: 'products.csv', mimeType: 'text/csv', buffer: Buffer.from(PRODUCTS) });
    await page.getByLabel(t('Currency')).selectOption(shop.currency);
    await press(t('Import {n} product|Import {n} products').replace('{n}', 2));
    await page.locator('h1 + .badge').getByText(t('Completed'), { exact: true }).waitFor();
    await follow('Today');

    const logo = await page.locator('.brand').screenshot();
    await follow('Add your logo');
    await page.getByLabel(t('Logo'), { exact: true }).setInputFiles({ name: 'logo.png', mimeType: 'image/png', buffer: logo });
    await press(t('Save'));
    await said(t('Saved'));
    await follow('Today');

    await follow('Publish your legal pages');
    const legalTexts = [1, 2, 3, 4].map(n => `Legal text ${n}`);
    for (const [n, text] of legalTexts.entries()) await page.locator('main textarea').nth(n).fill(text);
    await press(t('Publish'));
    await page.locator('.save-bar').waitFor({ state: 'detached' });
    await follow('Today');

    const buyer = await stranger(running, link.origin, { locale: 'ko-KR' });
    await buyer.locator('.gate').waitFor();
    await press(t('Open the shop'));
    await said(t('Your shop is open'));
    await buyer.reload();
    await buy(buyer, shop, legalTexts);

    await page
      .getByRole('region', { name: t('Latest orders') })
      .locator('a.row')
      .click();
    // With cash on delivery, shipping comes first and has the main button.
    if (!shop.bank) await press(t('More actions'));
    await press(t('Confirm payment'));
    await dialog().locator('[data-kind=main]').click();
    await said(t('Payment received'));
    const order = await page.evaluate(async () => (await (await import('/console/lib/api.js')).get(location.hash.slice(1))).body);
    assert.equal(order.status, 'PAID');
    running.diagnostic(`${inputs.length} inputs: ${inputs.join(', ')}`);
    assert.ok(inputs.length <= INPUTS_MAX, `${inputs.length} inputs`);
  });

/** Starts a mail server, and returns its port. It rejects passwords while `accepts` is false. */
async function startMail(running, lines, accepts) {
  const server = createServer(socket => {
    let isData = false;
    socket.write('220 ready\r\n');
    createInterface(socket)
      .on('error', () => {})
      .on('line', line => {
        lines.push(line);
        if (isData && line !== '.') return;
        isData = line === 'DATA';
        const replies = {
          EHLO: '250-hello\r\n250 AUTH PLAIN',
          AUTH: accepts() ? '235 ok' : '535 wrong password',
          DATA: '354 send',
        };
        socket.write(`${replies[line.slice(0, 4)] ?? '250 ok'}\r\n`);
      });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  running.after(() => server.close());
  return server.address().port;
}

/** Includes the text of folded parts. */
const assertNoAgents = async part => assert.doesNotMatch(await part.textContent(), /agent|commission|withdrawal/i);

async function closeDialog() {
  await dialog().getByRole('button', { name: 'Cancel' }).click();
  await dialog().waitFor({ state: 'detached' });
}

async function assertStaffWithoutAgents() {
  await open('/staff');
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  for (const [role, help] of [
    ['MANAGER', 'Runs daily business'],
    ['FINANCE', 'changes wallets'],
  ]) {
    await dialog().getByLabel('Role').selectOption(role);
    await dialog().getByText(help).waitFor();
  }
  await closeDialog();

  await page.getByRole('button', { name: 'New key' }).click();
  await dialog().getByLabel('Orders: see').waitFor();
  await assertNoAgents(dialog());
  await closeDialog();
}

async function assertWebhooksWithoutAgents(origin) {
  const group = name => dialog().locator('summary', { hasText: name });
  await open('/webhooks');
  await page.getByRole('button', { name: 'New webhook' }).first().click();
  await group('Orders').waitFor();
  assert.doesNotMatch(await dialog().textContent(), /agent|commission/i);
  await closeDialog();

  const types = ['agent.withdrawal.paid'];
  const api = await page.evaluateHandle(() => import('/console/lib/api.js'));
  const { id } = await api.evaluate(({ send }, body) => send('POST', '/webhooks', body), { url: `${origin}/hook`, types });
  await open(`/webhooks/${id}`);
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('button', { name: 'Edit', exact: true }).click();
  await group('Agents').waitFor();
  await dialog().getByLabel('Name', { exact: true }).fill('ERP');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await dialog().waitFor({ state: 'detached' });
  assert.deepEqual(await api.evaluate(async ({ get }, path) => (await get(path)).body.types, `/webhooks/${id}`), types);
}

async function assertBooksWithoutAgents() {
  await open('/ledger');
  await see('Trial balance');
  await assertNoAgents(page.locator('main'));

  await open('/books');
  await assertNoAgents(page.locator('main'));
  await page.getByRole('button', { name: 'Check the books' }).click();
  await see('What was compared');
  await assertNoAgents(page.locator('main'));
}

test(`a German shop fulfils its duties and is paid after at most ${COMPLETE_INPUTS_MAX} inputs`, options, async running => {
  const shop = SHOPS['a German'];
  const press = name => page.getByRole('button', { name, exact: true }).click();
  const read = path => page.evaluate(async to => (await (await import('/console/lib/api.js')).get(to)).body, path);
  const inputs = ['the command', 'its link'];
  const link = await runShop(running, newFolder(), 'notifications.private_networks=allow webhooks.private_networks=allow');
  await visit({ ...shop.place, locale: 'en-GB', bypassCSP: true }, '', link.origin);
  await recordInputs(inputs);

  // Unlike a provider's server, this one is private, on an unusual port and without TLS.
  const mail = [];
  let accepts = false;
  const port = String(await startMail(running, mail, () => accepts));
  await page.route('**/notification-channels', route => {
    const body = route.request().postDataJSON();
    return route.continue(body ? { postData: { ...body, settings: { ...body.settings, port, security: 'NONE' } } } : {});
  });

  await becomeOwner(link);
  await fill('Name of the shop', shop.name);
  await fill('Bank details', shop.bank);
  await press('Set up and import products');

  const vendors = ['Uji', 'Dibru', 'Yixing'];
  const cells = ['Vendor,Variant Compare At Price', ...vendors.map(name => `${name},120.00`)];
  const rows = [...PRODUCTS.split('\n'), 'pot,Pot,Title,Default Title,POT,shopify,20,30.00,active'];
  const buffer = Buffer.from(rows.map((row, n) => `${row},${cells[n]}`).join('\n'));
  await page.setInputFiles('input[type=file]', { name: 'products.csv', mimeType: 'text/csv', buffer });
  await page.getByLabel('crossed out').selectOption('recommended');
  await press('Import 3 products');
  await page.getByRole('link', { name: 'Finish the setup' }).click();

  const picture = { name: 'picture.png', mimeType: 'image/png', buffer: await page.locator('.brand').screenshot() };
  for (const label of ['Logo', 'Notice on the legal guarantee']) {
    await page.getByLabel(label, { exact: true }).setInputFiles(picture);
    await page.getByRole('button', { name: `Remove ${label}` }).waitFor();
  }
  await page.getByRole('button', { name: 'Atelier' }).click();
  const fields = {
    'Public address of the shop': link.origin,
    'Legal name': 'Teehaus GmbH',
    'Street and number': 'Teeweg 1',
    'Postal code': '80331',
    City: 'München',
    'VAT ID': 'DE136695976',
    'Mail server': '127.0.0.1',
    Password: 'of the mailbox',
    'Latest delivery': '3',
  };
  for (const [label, text] of Object.entries(fields)) await fill(label, text);
  for (const name of vendors) {
    await page.getByRole('region', { name }).getByLabel('Postal address').fill('Hafen 1, 20457 Hamburg, Deutschland');
    await page.getByRole('region', { name }).getByLabel('E-mail address').fill('maker@example.com');
  }
  const boxes = await page.locator('main textarea').all();
  const legalTexts = boxes.map((_, n) => `Legal text ${n}`);
  for (const [n, box] of boxes.entries()) await box.fill(legalTexts[n]);
  await assertAccessible('/start');

  // A rejected password keeps the shop closed. This attempt is not counted.
  await press('Save and open the shop');
  await see('The others are saved.');
  assert.deepEqual(await page.locator('main h2').allInnerTexts(), ['E-mail (SMTP)']);
  assert.notEqual((await read('/config/opening')).mode, 'OPEN');
  expectFailures(/status of/);
  inputs.pop();

  accepts = true;
  await press('Save and open the shop');
  await said('Your shop is open');
  await see('Buyers can’t reach this computer’s address.');
  assert.ok((await read('/setup/checklist')).is_ready && (await read('/config/invoices')).enabled);

  await buy(await stranger(running, link.origin, shop.place), shop, legalTexts);
  await page.getByRole('region', { name: 'Latest orders' }).locator('a.row').click();
  await press('Confirm payment');
  await dialog().locator('[data-kind=main]').click();
  await said('Payment received');
  assert.equal((await read('/orders')).data[0].status, 'PAID');
  while (!mail.includes('RCPT TO:<ada@example.com>')) await page.waitForTimeout(50);

  const entries = await page.locator('.side-link .cut').allTextContents();
  running.diagnostic(`${inputs.length} inputs: ${inputs.join(', ')}; ${entries.length} entries: ${entries.join(', ')}`);
  assert.ok(inputs.length <= COMPLETE_INPUTS_MAX && entries.length <= MENU_ENTRIES_MAX);
  assert.doesNotMatch(String(entries), /Agents|Cluster|Gift cards/);

  await open('/price-lists/new');
  await see('Applies to');
  assert.equal(await page.getByRole('button', { name: 'New agent tier' }).count(), 0);
  await open('/coupons/batches/new');
  await page.getByLabel('Public code').check();
  assert.doesNotMatch(await page.locator('main').innerText(), /mini program/);
  await open('/notifications/templates');
  await page.locator('.scene-row').first().waitFor();
  assert.doesNotMatch(String(await page.locator('.scene-row').allTextContents()), /agent/i);
  await assertStaffWithoutAgents();
  await assertWebhooksWithoutAgents(link.origin);
  await assertBooksWithoutAgents();

  await open('/shop/legal');
  const optionalText = page.locator('.legal-texts .card-part', { hasText: 'Shipping and payment' });
  await optionalText.getByText('Optional').waitFor();
  assert.doesNotMatch(await optionalText.innerText(), /Not written/);

  // woocommerce/woocommerce-ios#14367: the menu offered a feature of another country
  await open('/settings/all');
  assert.doesNotMatch(await page.locator('main').innerText(), /WeChat|Alipay|Baidu|fapiao/);
  await page.getByRole('link', { name: 'Agents Not in use' }).click();
  await page.getByLabel('Work with agents').check();
  await press('Save');
  // The same message may still be there from the webhook.
  await page.getByRole('button', { name: 'Save', exact: true }).waitFor({ state: 'detached' });
  await open('/');
  await page.locator('.side-link', { hasText: 'Agents' }).waitFor();
  await open('/staff');
  await press('New key');
  await dialog().getByLabel('Withdrawals: approve').waitFor();
});

test('a shop in Taiwan saves the proposed contact, unfolds a rejected limit, and has NT$ in its cart', options, async running => {
  const link = await runShop(running);
  const press = name => page.getByRole('button', { name, exact: true }).click();
  await visit({ timezoneId: 'Asia/Taipei' }, '', link.origin);
  await becomeOwner(link);
  await fill('Name of the shop', '茶舍');
  await fill('Bank details', 'Account 1');
  await press('Set up shop');
  await page.getByRole('link', { name: 'Finish the setup' }).click();
  await press('Save');
  await page.locator('.checklist li', { hasText: 'how buyers reach you' }).getByRole('img', { name: 'Done' }).waitFor();

  await open('/settings/checkout');
  const fold = page.getByText('Protection against abuse');
  await fold.click();
  await page.getByLabel('Unpaid orders of guests').fill('many');
  await fold.click();
  await press('Save');
  await page.locator('[aria-invalid]:focus').waitFor();
  expectFailures(/400/);

  await page.evaluate(async () => {
    const { get, send } = await import('/console/lib/api.js');
    const variants = [{ code: 'TEA', price: { amount: 10_000, currency: 'TWD' }, on_hand: 5 }];
    await send('POST', '/products', { title: 'Tea', status: 'ACTIVE', variants });
    await send('PATCH', '/config/opening', { mode: 'OPEN' }, (await get('/config/opening')).body);
  });
  const buyer = await stranger(running, link.origin, {});
  await buyer.goto(`${link.origin}/p/tea`);
  await buyer.locator('main button[data-kind=main]').first().click();
  await buyer.waitForFunction(() => localStorage.getItem('agora.shop.units') === '1');
  await buyer.goto(`${link.origin}/cart`);
  await buyer.getByText('NT$100.00').first().waitFor();
});

test(
  'what the first screen leaves open stays on the checklist, and a password or a preview admits visitors',
  options,
  async running => {
    const link = await runShop(running);
    const press = name => page.getByRole('button', { name, exact: true }).click();
    const step = name => page.locator('.checklist li', { hasText: name });
    await visit({ ...PHONE, bypassCSP: true, timezoneId: 'America/Lima' }, '', link.origin);
    await becomeOwner(link);
    await page.getByRole('link', { name: 'Look around first' }).click();
    await page.getByText('Get ready to sell').waitFor();
    await assertNoAgents(page.locator('.protections'));
    await press('Set up shop');
    await page.getByLabel('Name of the shop').fill('Casa del Té');
    assert.equal(await page.getByLabel('Currency').inputValue(), 'PEN');
    await page.getByLabel('Buyers pay by').selectOption('');
    await assertAccessible('/welcome');
    await press('Set up shop');
    await page.getByText('0 of 17 done').waitFor();
    assert.ok(await page.getByRole('button', { name: 'Open the shop' }).isDisabled());
    await assertAccessible('the checklist');

    await page.locator('.chart').getByText('Nothing sold yet').waitFor();
    assert.equal(await page.locator('.chart .level').count(), 1, 'a chart without sales has no scale');
    for (const [path, text] of [
      ['/reports', 'No sales in this period'],
      ['/reports/payments', 'Nothing in this period'],
      ['/reports/forecast', 'Too few days for a forecast'],
    ]) {
      await open(path);
      await page.getByText(text).waitFor();
    }
    await open('/');

    await step('shipping fees').getByRole('link').click();
    await press('Add a flat fee');
    await dialog().getByLabel('Name', { exact: true }).fill('DHL Paket');
    await dialog().getByLabel('Fee per order').fill('4,90');
    await press('Save');
    await press('Edit DHL Paket');
    await dialog().getByLabel('Fee per order').fill('6');
    await press('Save');
    await page.getByText(/6\.00 · Peru/).waitFor();
    await assertAccessible('/settings/shipping');
    await open('/');
    await step('shipping fees').getByRole('img', { name: 'Done' }).waitFor();

    await open('/shop/opening');
    await page.getByLabel('Visitors with the password').check();
    await page.getByLabel('Password', { exact: true }).fill('first flush');
    await page.getByLabel('Message to visitors').fill('<b>Hasta marzo');
    await assertAccessible('/shop/opening');
    await press('Save');
    await page.getByLabel('New password').waitFor();
    const visitor = await stranger(running, link.origin, {});
    await visitor.locator('.gate').getByText('<b>Hasta marzo').waitFor();
    await visitor.locator('#password').fill('first flush');
    await visitor.locator('.gate button').click();
    await visitor.locator('.gate').waitFor({ state: 'detached' });

    await page.reload();
    const [preview] = await Promise.all([context.waitForEvent('page'), page.locator('main a[href*=preview_token]').click()]);
    await preview.locator('main').waitFor();
    assert.equal(await preview.locator('.gate').count(), 0);
  },
);

test('the owner connects a bucket on a phone, and replaces its key', options, async running => {
  const dir = newFolder();
  const link = await runShop(running, dir);
  let status = 403;
  const endpoint = await startBucket(running, () => status);
  const press = name => page.getByRole('button', { name, exact: true }).click();
  await visit({ ...PHONE, bypassCSP: true }, '', link.origin);
  await becomeOwner(link);
  await page.getByRole('button', { name: 'Set up shop' }).waitFor();

  await open('/backups');
  await press('Connect a bucket');
  await fillBucket(endpoint);
  await press('Test and save');
  await dialog().getByText('agora config set backup.private_networks=allow').first().waitFor();
  await assertAccessible('the refused bucket');

  const config = join(dir, 'shop.toml');
  execFileSync(process.env.AGORA_NODE, ['config', 'set', 'backup.private_networks=allow', '--config', config]);
  await press('Test and save');
  await dialog().getByText('Give the key s3:PutObject').first().waitFor();
  expectFailures(/400/);

  status = 200;
  await press('Test and save');
  await press('Change bucket or key');
  await fill('Access key ID', 'second-key');
  await fill('Secret access key', 'another one');
  await press('Test and save');
  await see('second-key');
  assert.equal(await page.getByText('same disk as the data').count(), 0);
});

test('a German shop shows its own duties only, and takes a newer file after a preview', options, async running => {
  const link = await runShop(running);
  const press = name => page.getByRole('button', { name, exact: true }).click();
  const upload = text =>
    page.setInputFiles('.drop-file input', { name: 'DE.json', mimeType: 'application/json', buffer: Buffer.from(text) });
  await visit({ ...PHONE, bypassCSP: true, timezoneId: 'Europe/Berlin' }, '', link.origin);
  await becomeOwner(link);
  await page.getByLabel('Name of the shop').fill('Teehaus');
  await page.getByLabel('Buyers pay by').selectOption('cash_on_delivery');
  await press('Set up shop');
  await page.getByRole('heading', { name: 'Required in your country' }).waitFor();

  for (const [path, text] of [
    ['/settings/payments', 'Largest order'],
    ['/settings/sign-in', 'Code by SMS'],
    ['/settings/carriers', 'Without an account'],
    ['/notifications/channels', 'Slack'],
  ]) {
    await open(path);
    await see(text);
    assert.doesNotMatch(await page.locator('main').innerText(), /WeChat|Alipay|Aliyun|Kuaidi/, path);
  }

  await open('/settings/country');
  await page.getByLabel('Days to withdraw').fill('30');
  await press('Save');
  await said('Saved');
  await assertAccessible('/settings/country');
  await upload('rate;19');
  await see('This is no country file in JSON.');

  const rules = [{ source: 'A newer law', as_of: '2099-01', rates: { reduced: { DE: 80_000 } } }];
  await upload(JSON.stringify({ country: 'DE', area: 'EU', rules, omits: ['<b>Deposits'] }));
  await dialog().getByText('7% → 8%').waitFor();
  assert.equal(await dialog().getByLabel('Right of withdrawal').isChecked(), false);
  await assertAccessible('the preview of a country file');
  await press('Apply the rules');
  await said('The rules are applied');
  await see('<b>Deposits');
  assert.equal(await page.getByLabel('Days to withdraw').inputValue(), '30');

  await page.getByLabel('Show settings of other countries').check();
  await open('/settings/carriers');
  await see('Kuaidi100');
});
