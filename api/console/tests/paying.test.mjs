// Totals that no provider collects, codes that expire, devices that cannot pay, and Alipay's instalments. The tests
// need nodes with the addresses of the fake providers, as `check.sh` starts them.

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { shortNumber } from '../../browser/lib/orders.js';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { beginToBuy, button, expectFailures, orderPath, press, product, see, unique } from './buyer.mjs';
import { api, home, signInApi } from './shop.mjs';

const fakes = JSON.parse(process.env.AGORA_PROVIDERS ?? 'null');
const CHECKED = { bypassCSP: true, reducedMotion: 'reduce' };
const change = (path, body) => api('PATCH', path, body, { 'if-match': '*' });
const code = () => page.getByRole('img', { name: 'QR code for WeChat Pay' });
const attempts = async path => (await api('GET', `/payments?order_no=${path.split('/')[2]}`)).data;

async function order(method, options) {
  await beginToBuy(await product(), { ...CHECKED, ...options });
  await page.getByRole('radio', { name: method }).check();
  await press('Place order for');
  await see('Pay within');
  return orderPath();
}

describe('paying', { skip: !fakes && 'set AGORA_PROVIDERS' }, () => {
  const accounts = {};
  let methods;
  before(async () => {
    await signInApi();
    methods = (await api('GET', '/config/checkout')).payment_methods;
    for (const provider of ['wechat', 'alipay']) {
      const body = { provider, name: 'Earlier account', public_url: home, keys: fakes[provider].keys };
      accounts[provider] = `/payment-providers/${(await api('POST', '/payment-providers', body)).id}`;
    }
    await change('/config/checkout', { payment_methods: [...methods, 'wechat', 'alipay'] });
  });
  after(async () => {
    for (const path of Object.values(accounts)) await change(path, { status: 'DISABLED' });
    await change('/config/checkout', { payment_methods: methods });
  });

  test('a code is replaced on request, and on arrival if it has expired', async () => {
    const path = await order('WeChat Pay');
    await code().waitFor();
    const renewed = page.waitForResponse(response => response.request().postData()?.includes('renew'));
    await press('New code');
    await renewed;
    const [{ pay_no }, ...older] = await attempts(path);
    assert.equal(older.length, 1);
    await page.route(
      url => url.pathname.includes(pay_no),
      async route => {
        const json = await api('GET', `/payments/${pay_no}`);
        await route.fulfill({ json: { ...json, action: { ...json.action, expires_at: json.created_at } } });
      },
    );
    const started = page.waitForRequest(request => request.method() === 'POST' && request.url().endsWith('/payments'));
    await page.reload();
    assert.equal((await started).postDataJSON().scene, 'NATIVE');
    await code().waitFor();
  });

  test('inside WeChat there is no code, and without H5 no advice to open a browser', async () => {
    const path = await order('WeChat Pay', { ...PHONE, userAgent: 'Mobile MicroMessenger/8.0' });
    await see('open this page in your browser');
    await change(accounts.wechat, { options: { scenes: ['NATIVE'] } });
    await page.reload();
    await see('open it on a computer');
    assert.deepEqual([await code().count(), await button(/^Pay /).count(), await attempts(path)], [0, 0, []]);
    await order('WeChat Pay', { ...PHONE, userAgent: 'Mobile' });
    await see('Scan this code with another phone');
  });

  test('inside WeChat a guest cancels the sheet, sees it fail, and keeps one attempt', async () => {
    const app = { app_id: fakes.wechat.keys.app_id, kind: 'OFFICIAL_ACCOUNT', app_secret: 'secret' };
    await change('/config/sign-in', { wechat_apps: [app] });
    await change(accounts.wechat, { options: { scenes: ['NATIVE', 'JSAPI'] } });
    try {
      const path = await order('WeChat Pay', { ...PHONE, userAgent: 'Mobile MicroMessenger/8.0' });
      // The test does not visit WeChat for the openid.
      await page.route('**/api/v2/payments', route =>
        route.continue({ postData: { ...route.request().postDataJSON(), payer: { openid: 'oBUYER' } } }),
      );
      await page.evaluate(() => {
        sessionStorage.setItem('agora.shop.openid', JSON.stringify({ proof: {}, until: 2 ** 50 }));
        const results = ['cancel', 'fail'];
        window.WeixinJSBridge = { invoke: (_, __, done) => done({ err_msg: `get_brand_wcpay_request:${results.shift()}` }) };
      });
      for (const text of ['You cancelled the payment', 'WeChat did not complete the payment']) {
        await press('Pay ¥');
        await see(text);
      }
      assert.deepEqual([await code().count(), (await attempts(path)).map(one => one.scene)], [0, ['JSAPI']]);
      await order('WeChat Pay', { ...PHONE, userAgent: 'Mobile' });
      await see('send this page’s link to yourself in WeChat');
      assert.equal(await code().count(), 0);
    } finally {
      await change('/config/sign-in', { wechat_apps: [] });
    }
  });

  test('a free sample needs no payment method', async () => {
    const sample = await product(5, 0);
    await api('POST', '/promotions', { code: unique(), type: 'FREE_SHIPPING', scope: { sku_ids: [sample.sku] } });
    await beginToBuy(sample, CHECKED);
    await see('There is nothing to pay');
    await press('Place order for');
    await see('We’re packing your order');
  });

  test('the owner offers instalments, and a buyer chooses them', async () => {
    await visit(CHECKED);
    await signIn();
    await open('/settings/payments');
    await button('Change ways to pay').last().click();
    await dialog().getByLabel('3 months').selectOption('SHOP');
    await dialog().getByLabel('12 months').selectOption('BUYER');
    await dialog().getByLabel('Smallest payment').last().fill('500');
    await assertAccessible('the ways to pay');
    await press('Save');
    await see('3 months interest-free · 12 months');

    const path = await order('Alipay');
    await page.route(
      url => url.origin !== home,
      route => route.fulfill({ contentType: 'text/html', body: '<main>Cashier</main>' }),
    );
    await page.getByRole('radio', { name: 'Huabei, 3 months' }).check();
    await see('about ¥37.33 a month, interest-free');
    assert.equal(await page.getByText('12 months').count(), 0);
    await assertAccessible('the instalments');
    await press('Pay ¥112.00');
    await see('Cashier');
    const { searchParams } = new URL(page.url());
    assert.deepEqual(JSON.parse(searchParams.get('biz_content')).extend_params, { hb_fq_num: '3', hb_fq_seller_percent: '100' });
    expectFailures(/asked another host/);

    await visit({}, '');
    await page.goto(searchParams.get('return_url'));
    await see('Your order is in another browser');
    await see(shortNumber(path.split('/')[2]));
  });
});
