// A phone with the web build in Chromium. The functions of WeChat or Alipay are imitated with the fake providers.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { chromium } from 'playwright-core';
import { api, dist, fakes, home, signInCode, unique } from './shop.mjs';

const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell';
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
after(() => browser.close());

/** Returns the platform's functions. One that throws calls `fail`. @param {string} platform @param {string} user */
function hostOf(platform, user) {
  /** Pays only with exactly the parameters of a pending payment. @param {object} given */
  async function pay(given) {
    const { data } = await api('GET', `/payments?provider=${platform}&status_in=PENDING`);
    const { pay_no } = data.find(one => isDeepStrictEqual(one.action.params, given));
    assert.ok((await fetch(`${fakes[platform].url}/fake/pay/${pay_no}`)).ok);
    return { resultCode: '9000' };
  }

  /** @type {Record<string, Record<string, (options: any) => unknown>>} */
  const hosts = {
    wechat: {
      login: async () => ({ code: await signInCode(platform, user) }),
      requirePrivacyAuthorize: () => ({}),
      requestPayment: pay,
      openBusinessView: () => ({ extraData: { status: 'success' } }),
      requestSubscribeMessage: ({ tmplIds }) => Object.fromEntries(tmplIds.map(id => [id, 'accept'])),
    },
    alipay: {
      getAuthCode: async () => ({ authCode: await signInCode(platform, user) }),
      tradePay: pay,
      requestSubscribeMessage: ({ entityIds }) => ({ result: { subscribedEntityIds: entityIds } }),
    },
  };
  return hosts[platform];
}

/** Runs in the page. @param {string} platform */
function installHost(platform) {
  const bridge =
    (_, name) =>
    ({ success, fail, ...options }) =>
      globalThis.callHost(name, options).then(success, error => fail({ errMsg: error.message }));
  globalThis.hosts = { [platform]: new Proxy({}, { get: bridge }) };
}

/**
 * Returns a new user's phone. An error of a script, a missing picture, or a request to another host, fails the test.
 * @param {import('node:test').TestContext} test
 */
export async function newPhone(test, platform = 'wechat', locale = 'zh-CN') {
  const { AGORA_SHOTS: shots } = process.env;
  const screen = { viewport: { width: 375, height: 760 }, isMobile: true, hasTouch: true };
  const page = await browser.newPage({ ...screen, locale, timezoneId: 'Asia/Shanghai' });
  page.setDefaultTimeout(Number(process.env.AGORA_PATIENCE_MS ?? 60_000));
  const host = hostOf(platform, `o${unique()}`);
  await page.exposeFunction('callHost', (name, options) => host[name](options));
  await page.addInitScript(installHost, platform);

  const faults = [];
  page.on('pageerror', error => faults.push(error.stack || error.message));
  page.on('console', line => line.type() === 'error' && !line.text().startsWith('Failed to load') && faults.push(line.text()));
  page.on('response', reply => reply.status() === 404 && reply.request().resourceType() === 'image' && faults.push(reply.url()));
  await page.route(
    url => url.origin !== home,
    route => faults.push(route.request().url()) && route.abort(),
  );
  await page.route(new RegExp(`^${home}/(\\?|assets/|static/)`), route => {
    const file = new URL(route.request().url()).pathname.slice(1);
    return route.fulfill({ path: join(dist, 'web', file || 'index.html') });
  });
  test.after(async () => {
    await phone.look(`end of ${test.name.slice(0, 40)}`);
    await page.close();
    assert.deepEqual(faults, []);
  });

  /** @param {string | RegExp} text @param {boolean} exact */
  const find = (text, exact) =>
    page.getByText(text, { exact }).or(page.getByLabel(text, { exact })).filter({ visible: true }).last();
  const stored = () => page.evaluate(() => JSON.parse(localStorage.getItem(' session')));

  const phone = {
    page,
    host,
    /** Starts the program at a page, as a shared card does. @param {string} path */
    open: path => page.goto(`${home}/?${unique()}#${path}`),
    /** @param {string | RegExp} text */
    see: text => find(text, false).waitFor(),
    /** Taps the last element with exactly this text or label. @param {string | RegExp} text */
    tap: text => find(text, true).click(),

    /** @param {string} name a placeholder, or the label of an input's parent @param {string} value */
    async fill(name, value) {
      const box = page.locator('uni-input, uni-textarea').filter({ hasText: name }).or(page.getByLabel(name));
      const input = box.locator('input, textarea').last();
      await input.fill(value);
      // The web build passes on what is typed at most every 100 ms.
      await page.evaluate(() => new Promise(done => setTimeout(done, 120)));
    },

    /** Signs in on the page for it, which it opens if the program is not running. Returns the customer's id. */
    async signIn() {
      if (page.url() === 'about:blank') await phone.open('/pages/sign-in/index');
      await phone.tap('同意条款');
      await phone.tap(/一键登录/);
      await page.waitForURL(url => !url.hash.includes('sign-in'));
      return (await stored()).customerId;
    },

    /** Sends a request as the phone's customer. @param {string} method @param {string} path @param {object} [body] */
    api: async (method, path, body) => api(method, path, body, (await stored()).access_token),

    /** Checks that the page fits the screen, and saves its picture in the folder `AGORA_SHOTS`. @param {string} name */
    async look(name) {
      if (shots) await page.waitForTimeout(700);
      if (shots) await page.screenshot({ path: join(shots, `${name}.png`), animations: 'disabled' });
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= window.screen.width), `${name} is too wide`);
    },
  };
  return phone;
}
