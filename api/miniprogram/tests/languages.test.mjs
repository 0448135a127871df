// The program in other languages than Simplified Chinese.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { lookAt, newBuyer, tapAll } from './business.mjs';
import { box, cake, cup, tea } from './catalogue.mjs';
import { newPhone } from './phone.mjs';
import { api, payOrder, placeOrder, until } from './shop.mjs';

/** @typedef {import('./business.mjs').Phone} Phone */

const FURTHER = ['en', 'zh-TW', 'de', 'fr', 'es', 'it', 'pt-PT', 'nl', 'pl', 'ja', 'ko'];

/** @param {string} path */
const readJson = path => JSON.parse(readFileSync(new URL(path, import.meta.url), 'utf8'));
/** @param {string} tag @returns {Record<string, string>} */
const textsOf = tag => readJson(`../../texts/${tag}/mini-program.json`);
const [chinese, german] = ['zh-CN', 'de'].map(textsOf);

/** @param {string[]} further_languages */
const offer = further_languages => api('PATCH', '/settings', { further_languages });

before(async () => {
  await offer(FURTHER);
  await api('PUT', '/settings/reviews', { enabled: true, needs_approval: false });
  const withdrawals = { channels: ['bank_transfer', 'wallet'], fee_bps: 150, min_minor: 100 };
  await api('PATCH', '/config/agents', { enabled: true, applications_open: true, withdrawals });
  await api('POST', '/pages', { slug: 'about', title: '关于我们', status: 'PUBLISHED', body: '三座茶园' });
});

/**
 * Returns the buyer's second phone, which has never run the program.
 * @param {import('node:test').TestContext} t @param {Phone} buyer @param {string} locale
 */
async function secondPhone(t, buyer, locale) {
  const phone = await newPhone(t, 'wechat', locale);
  const session = await buyer.page.evaluate(() => localStorage.getItem(' session'));
  await phone.page.addInitScript(own => localStorage.setItem(' session', own), session);
  return phone;
}

/** Runs in the page. Returns each visible text, and whether it leaves its button, label, card or the screen. */
function shownTexts() {
  const shown = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const range = document.createRange();
    range.selectNode(walker.currentNode);
    const own = range.getBoundingClientRect();
    const parent = walker.currentNode.parentElement;
    const room = (parent.closest('.btn, .tab, .label, .link, .card, .bar') ?? document.body).getBoundingClientRect();
    const scrolls = parent.closest('.tabs, uni-scroll-view, uni-swiper, .uni-page-head, .uni-input-placeholder');
    const overflows = !scrolls && (own.left < room.left - 1 || own.right > Math.min(room.right, window.screen.width) + 1);
    if (own.width) shown.push({ text: walker.currentNode.textContent.trim(), overflows });
  }
  return shown;
}

// ipld/explore.ipld.io#61, giscus/giscus#773, pingcap/tidb-dashboard#675: regions and scripts of Chinese got English.
// zowe/zlux#12: a region had no fallback to its language.
test("a phone gets the nearest language that the shop offers, or else the shop's own", async t => {
  const nearest = { 'zh-HK': 'zh-TW', 'zh-Hant': 'zh-TW', zh: 'zh-CN', 'de-AT': 'de', 'pt-BR': 'pt-PT', sv: 'zh-CN' };
  for (const [locale, tag] of Object.entries(nearest)) {
    const phone = await newPhone(t, 'wechat', locale);
    await phone.open('/pages/account/index');
    await phone.see(textsOf(tag)['Sign in / Register']);
  }
});

// dcloudio/uni-app#4826, #5094, NervJS/taro#5260: titles and tabs kept their language.
// wechat-miniprogram/miniprogram-i18n#12: so did components. ankaboot-source/leadminer#1405: the choice was lost.
test('a choice changes pages, titles, tabs and products, and lasts while the shop offers it', async t => {
  await api('PUT', `/translations/${cup.id}/de`, { name: 'Weißer Gaiwan' });
  const phone = await newPhone(t);
  await phone.open('/');
  await tapAll(phone, '分类', '茶具', '我的', '语言');
  await lookAt(phone, 'Polski', 'languages');
  await tapAll(phone, 'Deutsch', german.Home);
  await phone.see('Frühling aus den Bergen');
  await tapAll(phone, german.Categories, '茶具');
  await phone.see(german['Search products']);
  await phone.tap('Weißer Gaiwan');
  await phone.see(german['Product details']);

  await phone.open('/pages/account/index');
  await phone.see(german['Sign in / Register']);

  t.after(() => offer(FURTHER));
  await offer([]);
  await phone.open('/pages/account/index');
  await phone.see('我的订单');
  assert.equal(await phone.page.getByText('语言').count(), 0);
});

// feige996/unibest#188, nutui-uniapp/nutui-uniapp#515: the buttons of dialogs stayed Chinese.
test('a German buyer orders and cancels, and is written to in German', async t => {
  const buyer = await newBuyer(t);
  const phone = await secondPhone(t, buyer, 'de');
  await phone.open(`/pages/product/index?id=${cup.id}`);
  await tapAll(phone, german['Buy now'], german.OK, german['Pay from wallet']);
  await lookAt(phone, /58,00\s¥/, 'de-order');
  await phone.tap('Zahlungspflichtig bestellen');
  await phone.see(german['Payment successful']);

  assert.equal((await phone.api('GET', '/me/profile')).language, 'de');

  const no = await placeOrder(buyer.id, cup.sku);
  await phone.open(`/orders/detail?no=${no}`);
  await phone.see(/\d\d\.\d\d\.\d{4}, \d\d:\d\d/);
  await phone.tap(german['Cancel order']);
  await lookAt(phone, 'Nein', 'de-dialog');
  await phone.tap('Ja');
  await until(async () => (await api('GET', `/orders/${no}`)).status === 'CANCELLED');
});

test("the buttons of dialogs fit WeChat's four characters", () => {
  for (const tag of FURTHER)
    for (const key of ['OK', 'Yes, go on', 'No, go back']) assert.ok((textsOf(tag)[key] ?? key).length <= 4, `${tag}: ${key}`);
});

// xingkongliang/skills-manager#394: the gaps of another language were filled with Chinese.
test("an uploaded language has English in its gaps, and the merchant's corrections need no build", async t => {
  const { formats } = readJson('../../texts/de/language.json');
  const upload = (tag, name, texts) =>
    api('PUT', `/languages/${tag}`, { tag, name, formats, plurals: {}, texts: { 'mini-program': texts } });
  await upload('fi', 'Suomi', { 'My services': 'Palvelut' });
  await upload('zh-CN', '简体中文', { 'My services': '常用功能' });
  await offer([...FURTHER, 'fi']);

  const finnish = await newPhone(t, 'wechat', 'fi');
  await finnish.open('/pages/account/index');
  await finnish.see(/My orders.*Palvelut/);
  const phone = await newPhone(t);
  await phone.open('/pages/account/index');
  await phone.see('常用功能');
});

test('without its texts the program works in Chinese, and the next page loads them', async t => {
  const phone = await newPhone(t, 'wechat', 'de');
  await phone.page.route('**/console/texts/**', route => route.abort());
  await phone.open('/');
  await phone.see('店长推荐');

  await phone.page.unroute('**/console/texts/**');
  await tapAll(phone, '我的', german.Home);
  await phone.see(german['Our picks']);
});

test('a closed shop says so in the language of the phone, or in English', async t => {
  t.after(() => api('PATCH', '/config/opening', { mode: 'OPEN' }));
  await api('PATCH', '/config/opening', { mode: 'COMING_SOON' });

  const key = 'The shop is not open at the moment.';
  for (const [locale, text] of Object.entries({ de: german[key], sv: key })) {
    const phone = await newPhone(t, 'wechat', locale);
    await phone.open('/');
    await phone.see(text);
  }
});

// logto-io/logto#8632: German overflowed its buttons.
test('each page is translated at the first start, and its texts fit', async t => {
  const buyer = await newBuyer(t);
  await api('POST', '/agents', { customer_id: buyer.id });
  const no = await placeOrder(buyer.id, tea.sku, 3);
  await payOrder(no);
  await api('POST', `/orders/${no}/ship`, {});
  const lines = [{ line_id: 1, quantity: 1 }];
  const request = await api('POST', '/aftersales', { order_no: no, type: 'RETURN_REFUND', reason: '太苦', lines });
  await api('POST', `/aftersales/${request.id}/approve`, {});
  const cart = await buyer.api('POST', '/carts', { separate: true, lines: [{ sku_id: tea.sku, quantity: 2 }] });
  const unpaid = await placeOrder(buyer.id, cup.sku);

  const { pages, subPackages } = readJson('../pages.json');
  const paths = [...pages.map(one => one.path), ...subPackages.flatMap(one => one.pages.map(page => `${one.root}/${page.path}`))];
  const queries = {
    'pages/product/index': [tea, cake, box].map(one => `id=${one.id}`),
    'pages/product/reviews': [`id=${tea.id}`],
    'buy/checkout': [`id=${cart.id}`],
    'buy/pay': [`no=${unpaid}`],
    'buy/address': [''],
    // It would send an agent on to the next page.
    'agent/apply': [],
    'orders/detail': [`no=${no}`, `no=${unpaid}`],
  };
  const visits = paths.flatMap(path => (queries[path] ?? [`no=${no}&id=${request.id}&slug=about`]).map(query => [path, query]));
  const chineseTexts = new Set(Object.values(chinese));
  const isLeft = (tag, text) => !/^(zh|ja)/.test(tag) && chineseTexts.has(text);

  // German has the longest words.
  const faults = [];
  for (const tag of process.env.AGORA_LONG ? FURTHER : ['de']) {
    const phone = await secondPhone(t, buyer, tag);
    await phone.page.addInitScript(() => localStorage.removeItem(' texts'));
    for (const [at, [path, query]] of visits.entries()) {
      await phone.open(`/${path}?${query}`);
      await phone.page.waitForFunction(() => localStorage.getItem(' texts') && !document.querySelector('.skeleton'));
      // The platform first shows the package's title.
      await until(async () => !isLeft(tag, await phone.page.title()));
      await phone.look(`${tag}-${at}-${path.replaceAll('/', '-')}`);

      for (const { text, overflows } of await phone.page.evaluate(shownTexts)) {
        if (overflows || isLeft(tag, text) || /\{\w+\}|undefined|NaN/.test(text)) faults.push(`${tag} ${path}: ${text}`);
      }
    }
  }
  assert.deepEqual(faults, []);
});
