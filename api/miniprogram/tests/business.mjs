// Buyers and agents with something to look at, and the steps that staff take for them.

import { fileURLToPath } from 'node:url';
import { newPhone } from './phone.mjs';
import { ADDRESS, api, cny } from './shop.mjs';

/** @typedef {Awaited<ReturnType<typeof newPhone>>} Phone */

/** Returns the phone of a customer with an address, and 500 yuan in the wallet. @param {import('node:test').TestContext} test */
export async function newBuyer(test, platform = 'wechat') {
  const phone = await newPhone(test, platform);
  const id = await phone.signIn();
  await phone.api('POST', '/me/addresses', { address: ADDRESS });
  await api('POST', `/wallets/${id}/adjust`, { amount: cny(50_000), reason: '充值' });
  return { ...phone, id };
}

/** Taps some texts, one after the other. @param {Phone} phone @param {(string | RegExp)[]} texts */
export async function tapAll(phone, ...texts) {
  for (const text of texts) await phone.tap(text);
}

/** Waits for a text, and checks the page. @param {Phone} phone @param {string | RegExp} text @param {string} name */
export async function lookAt(phone, text, name) {
  await phone.see(text);
  await phone.look(name);
}

/** @param {Phone} phone */
export async function addPhoto(phone, label = '上传凭证') {
  const [chooser] = await Promise.all([phone.page.waitForEvent('filechooser'), phone.tap(label)]);
  await chooser.setFiles(fileURLToPath(new URL('../../../node/src/demo/pictures/leaves.webp', import.meta.url)));
  await phone.see('删除照片');
}

/** Lets the writes to a path arrive, but loses their responses until the buyer is told. @param {Phone} phone @param {string} path @param {string[]} taps */
export async function loseResponses(phone, path, ...taps) {
  await phone.page.route(`**/api/v2${path}`, route => route.fetch().then(() => route.abort()));
  await tapAll(phone, ...taps);
  await phone.see('不会重复提交');
  await phone.page.unroute(`**/api/v2${path}`);
}

/** Returns the first characters of the file that a tap opens. @param {Phone} phone @param {string} text */
export async function openedFile({ page, tap }, text) {
  // The web build's viewer is a new window.
  await page.evaluate(() => void Object.assign(window, { open: url => (globalThis.opened = url) }));
  await tap(text);
  const url = await page.waitForFunction(() => globalThis.opened);
  return url.evaluate(async blob => (await (await fetch(blob)).text()).slice(0, 4));
}
