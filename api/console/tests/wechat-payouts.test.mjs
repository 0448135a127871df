// The file that verifies the domain, and the steps before WeChat's sheet for a payout. Its script is replaced.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PHONE, assertAccessible, open, page, signIn, trouble, visit } from './browser.mjs';
import { button } from './buyer.mjs';
import { home, run } from './shop.mjs';

test('the shop serves a verification file until the merchant removes it', async () => {
  const name = `MP_verify_${run}.txt`;
  const save = async () => {
    await button('Save').click();
    await page.locator('.save-bar').waitFor({ state: 'detached' });
  };
  await visit(PHONE);
  await signIn();
  await open('/settings/root-files');
  await button('Add a file').click();
  await page.getByLabel('File name').last().fill(name);
  await page.getByLabel('Content of the file').last().fill(run);
  await save();
  await assertAccessible('domain verification');
  assert.equal(await (await fetch(`${home}/${name}`)).text(), run);

  await page
    .getByRole('button', { name: /^Remove row/ })
    .last()
    .click();
  await save();
  assert.equal((await fetch(`${home}/${name}`)).status, 404);
});

for (const [title, ready, error, hasSheet, expected] of [
  ['a page is registered before the sheet opens', 'done()', '', true, ['config', 'sheet', 'DONE']],
  ['an old WeChat opens no sheet', 'done()', '', false, ['config', 'FAILED']],
  ['a page that WeChat does not register still asks for the sheet', '', 'done()', true, ['config', 'sheet', 'DONE']],
]) {
  test(title, async () => {
    const body = `
      window.steps = [];
      window.jWeixin = {
        config: ({ signature }) => signature && steps.push('config'),
        ready: done => { ${ready} },
        error: done => { ${error} },
        checkJsApi: ({ success }) => success({ checkResult: { requestMerchantTransfer: ${hasSheet} } }),
      };
      window.WeixinJSBridge = { invoke: (name, _, done) => steps.push('sheet') && done({ err_msg: name + ':ok' }) };`;
    await visit(PHONE, '');
    await page.route('https://res.wx.qq.com/**', route => route.fulfill({ contentType: 'text/javascript', body }));
    const json = { appId: 'wxpages', timestamp: 1, nonceStr: 'n', signature: 's' };
    await page.route('**/auth/wechat/js-config', route => route.fulfill({ json }));
    const api = page.waitForRequest(/buying\/api\.js/);
    await page.goto(`${home}/agent`);

    const confirm = async url => {
      const state = await (await import(url)).openTransferSheet({ appId: 'wxpages' });
      return [...globalThis.steps, state];
    };
    assert.deepEqual(await page.evaluate(confirm, new URL('payment-sheet.js', (await api).url()).href), expected);
    assert.match(trouble.splice(0).join(), /^[^,]*jweixin-1\.6\.0\.js$/, 'nothing else is asked of another host');
  });
}
