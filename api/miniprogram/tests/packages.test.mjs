// The merchant's command, and the packages that it makes.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { servePreview } from '../tools/preview.mjs';
import { tea } from './catalogue.mjs';
import { ADDRESS, APP_IDS, api, cny, dist, home, payOrder, placeOrder, signInCode, until } from './shop.mjs';

const MAIN_BYTES_MAX = 1_500_000;
const compilerOptions = { maxBuffer: 2 ** 26 };
const load = createRequire(import.meta.url);

/** @param {string[]} options */
const build = (...options) =>
  spawnSync(process.execPath, [fileURLToPath(new URL('../build.mjs', import.meta.url)), ...options], { encoding: 'utf8' });

/** Returns the functions that both platforms have, for a customer who is signed in. @param {string} platform */
async function commonHost(platform) {
  const { customer, access_token } = await api('POST', `/auth/${platform}`, { code: await signInCode(platform, 'oNative') }, '');
  await api('POST', '/me/addresses', { address: ADDRESS }, access_token);
  const storage = { [`${home} session`]: JSON.stringify({ customerId: customer.id, access_token }) };
  const ignored = [
    'setStorageSync',
    'setTabBarBadge',
    'setTabBarItem',
    'removeTabBarBadge',
    'showToast',
    'navigateTo',
    'redirectTo',
    'setNavigationBarTitle',
  ];

  return {
    ...Object.fromEntries(ignored.map(name => [name, () => {}])),
    canIUse: name => !/ding/i.test(name),
    getLaunchOptionsSync: () => ({}),
    getSystemInfoSync: () => ({ language: 'zh_CN', platform: 'android', system: 'Android 14', model: '', windowWidth: 375 }),
    getStorageSync: key => (platform === 'wechat' ? storage[key] : { data: storage[key.key] ?? null }),

    async request({ url, method, header, headers, data, success, fail }) {
      assert.notEqual(method, 'PATCH');
      const reply = await fetch(url, { method, headers: header ?? headers, body: data });
      const body = await reply.json();
      if (platform === 'wechat') success({ statusCode: reply.status, data: body });
      else if (reply.status === 200) success({ status: 200, data: body });
      else fail({ error: 19, status: reply.status, data: body });
    },
  };
}

/** @param {string} platform */
function launch(platform) {
  /** @type {any} */
  let app;
  Object.assign(globalThis, { App: given => (app = given), getApp: () => app, getCurrentPages: () => [] });
  load(join(dist, platform, 'app.js'));
  app.onLaunch({});
}

test('the command says what is wrong with its settings', () => {
  for (const [shop, id, advice] of [
    [home, 'a secret', 'AppID 应为'],
    ['http://127.0.0.2', APP_IDS.wechat, 'HTTPS'],
    ['我的 店铺', APP_IDS.wechat, '不是网址'],
    [home.replace('http', 'https'), APP_IDS.wechat, '无法读取'],
  ]) {
    const { status, stderr } = build('--shop', shop, '--wechat', id);
    assert.ok(status === 1 && stderr.includes(advice), stderr);
  }
});

test('one command builds two small packages that load nothing from other hosts', t => {
  const { status, stdout, stderr } = build(
    '--shop',
    ` ${home}/console/ `,
    '--wechat',
    APP_IDS.wechat,
    '--alipay',
    APP_IDS.alipay,
  );
  assert.equal(status, 0, stderr);
  assert.deepEqual(stdout.match(/注意：.{8}/g), ['注意：手机无法访问本机']);
  assert.equal(load(join(dist, 'wechat/project.config.json')).appid, APP_IDS.wechat);

  for (const platform of Object.keys(APP_IDS)) {
    const { subPackages, tabBar } = load(join(dist, platform, 'app.json'));
    assert.equal(tabBar.selectedColor, '#2f6b4f');

    const roots = subPackages.map(one => one.root);
    const paths = readdirSync(join(dist, platform), { recursive: true, encoding: 'utf8' });
    let mainBytes = 0;
    for (const path of paths.filter(one => statSync(join(dist, platform, one)).isFile())) {
      const content = readFileSync(join(dist, platform, path));
      const own = roots.find(root => path.startsWith(`${root}/`));
      const others = roots.filter(root => root !== own).join('|');
      assert.ok(!/url\(https?:|\.preloadAssets\(/.test(String(content)), `${path} loads from another host`);
      // The platforms load each package by itself.
      assert.ok(!new RegExp(`"(\\.\\./)+(${others})/`).test(String(content)), `${path} imports from another package`);
      if (!own) mainBytes += content.length;
    }

    t.diagnostic(`${platform}: the main package has ${mainBytes} bytes`);
    assert.ok(mainBytes < MAIN_BYTES_MAX);
  }
});

test('the preview serves the web build, and passes requests on to the shop', async t => {
  const { url, close } = await servePreview(join(dist, 'web'), home);
  t.after(close);

  assert.match(await (await fetch(url)).text(), /<iframe/);
  assert.equal((await (await fetch(new URL('/api/v2/storefront/shop', url))).json()).name, '三山茶舍');
});

test("WeChat's compilers accept the package, and its simulator gets to the checkout and shows every page", async t => {
  const errors = t.mock.method(console, 'error');
  const rootPath = join(dist, 'wechat');
  assert.match(load('miniprogram-compiler').wxssToJs(rootPath, compilerOptions), /'\.?\/?app\.wxss'/);

  const { window } = new (load('jsdom').JSDOM)();
  const { document, Event, CustomEvent, TouchEvent } = window;
  Object.assign(globalThis, { window, document, Event, CustomEvent, TouchEvent, Page() {}, wx: await commonHost('wechat') });
  const simulate = load('miniprogram-simulate');
  launch('wechat');

  const opened = [];
  function open(path, query = {}) {
    opened.push(path);
    const page = simulate.render(simulate.load(join(rootPath, path), { rootPath, compilerOptions }));
    page.instance.route = path;
    page.attach(document.createElement('div'));
    page.instance.onLoad(query);
    page.instance.onShow();
    t.after(() => page.instance.onUnload());
    return page;
  }
  const shows = (page, text) => until(() => page.dom.textContent.includes(text));

  await shows(open('pages/home/index'), tea.title);
  const product = open('pages/product/index', { id: encodeURIComponent(tea.slug) });
  await shows(product, '加入购物车');

  product.querySelector('.soft').dispatchEvent('tap');
  await shows(product, '250克');
  // No selector reaches into a component, so the button is found in the DOM.
  const button = [...product.dom.querySelectorAll('wx-button')].at(-1);
  button.__wxElement.triggerEvent('tap');
  await until(() => !product.dom.textContent.includes('250克'));
  await shows(open('pages/cart/index'), '结算(1)');
  await api('PATCH', '/config/agents', { enabled: true, applications_open: true });
  await shows(open('agent/apply'), '提交申请');
  const { customerId } = load(join(rootPath, 'lib/api.js')).session.value;
  const agent = await api('POST', '/agents', { customer_id: customerId });
  const cart = await api('POST', '/carts', { customer_id: customerId });
  await shows(open('buy/checkout', { id: cart.id }), '¥76.00');

  const { path } = product.instance.onShareAppMessage({});
  assert.match(path, new RegExp(`^/pages/product/index.*&invite=${agent.invite_code}$`));
  assert.equal(product.instance.onShareTimeline().query, path.split('?')[1]);

  // A native page evaluates more of its template than a browser does.
  await api('POST', `/wallets/${customerId}/adjust`, { amount: cny(50_000), reason: '充值' });
  await api('POST', '/pages', { slug: 'about', title: '关于我们', status: 'PUBLISHED', body: '三座茶园' });
  const no = await placeOrder(customerId, tea.sku, 2);
  await payOrder(no);
  await api('POST', `/orders/${no}/ship`, {});
  const request = await api('POST', '/aftersales', {
    order_no: no,
    type: 'RETURN_REFUND',
    reason: '不想要了',
    lines: [{ line_id: 1, quantity: 1 }],
  });

  await api('PUT', '/settings/reviews', { enabled: true, needs_approval: false });
  const review = { order_no: no, product_id: tea.id, rating: 4, text: '松烟香很足' };
  await load(join(rootPath, 'lib/api.js')).call('POST /reviews', { body: review });
  await shows(open('pages/product/reviews', { id: tea.id }), review.text);

  const { pages, subPackages } = load(join(rootPath, 'app.json'));
  const paths = [...pages, ...subPackages.flatMap(one => one.pages.map(name => `${one.root}/${name}`))];
  for (const other of paths.filter(one => !opened.includes(one))) {
    const page = open(other, { no, id: request.id, slug: 'about' });
    await until(() => !page.dom.innerHTML.includes('skeleton'));
    assert.doesNotMatch(page.dom.textContent, /^$|重试|不存在|undefined|NaN/, other);
  }
  assert.equal(errors.mock.callCount(), 0);
});

// NervJS/taro#5249, fjc0k/taro-axios#7: Alipay reports other statuses than 200 as failures.
test("the scripts of Alipay's package read responses that it reports as failures", async () => {
  Object.assign(globalThis, { my: await commonHost('alipay') });
  launch('alipay');
  const { call } = load(join(dist, 'alipay/lib/api.js'));

  assert.equal((await call('POST /carts', { body: {} })).status, 'OPEN');
  await assert.rejects(call('GET /storefront/products/{slug}', { path: { slug: 'none' } }), { status: 404 });
});
