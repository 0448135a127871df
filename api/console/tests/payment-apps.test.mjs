// A merchant connects the example of a payment app, and defines a manual method. Buyers pay with both.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { add, checkOut, expectFailures, fill, orderPath, press, product, see } from './buyer.mjs';
import { api, home, run, signInApi } from './shop.mjs';

const EXAMPLE = fileURLToPath(new URL('../../examples/payment-app/app.mts', import.meta.url));
const row = name => page.getByRole('group', { name, exact: true });

async function openApps(running, options) {
  await signInApi();
  const { payment_methods } = await api('GET', '/config/checkout');
  running.after(() => api('PATCH', '/config/checkout', { payment_methods }, { 'if-match': '*' }));

  await visit({ bypassCSP: true, reducedMotion: 'reduce', ...options });
  await signIn();
  await open('/settings/apps');
}

async function offerAndOrder(name) {
  await fill('Name', name);
  await press('Save');
  await row(name).getByRole('button', { name: 'Offer at checkout' }).click();
  await row(name).getByText('Enabled').waitFor();
  await assertAccessible('/settings/apps');

  await add(await product());
  await checkOut();
  await page.getByRole('radio', { name }).check();
  await press('Place order for');
  await page.waitForURL('**/o/**');
  return orderPath();
}

async function startExample(running, env) {
  const app = spawn(process.execPath, [EXAMPLE], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  running.after(() => app.kill());
  await once(app.stdout, 'data', { signal: AbortSignal.timeout(20_000) });
}

test('the example has at most 100 lines, passes the check, collects, refunds and lists its day', async running => {
  assert.ok(readFileSync(EXAMPLE, 'utf8').split('\n').length <= 100);
  const free = createServer().listen(0, '127.0.0.1');
  await once(free, 'listening');
  const PORT = free.address().port;
  await once(free.close(), 'close');

  await openApps(running);
  // The app calls this address back.
  const { public_url = null } = await api('GET', '/settings');
  await api('PATCH', '/settings', { public_url: home }, { 'if-match': '*' });
  running.after(() => api('PATCH', '/settings', { public_url }, { 'if-match': '*' }));

  await press('New app');
  await fill('Name', `App ${run}`);
  await fill('URL', `http://127.0.0.1:${PORT}/`);
  await dialog().getByLabel('Payments', { exact: true }).check();
  await dialog().getByLabel('Daily statements and fees').check();
  await press('Save');
  await startExample(running, { PORT, AGORA_APP_SECRET: await page.locator('.secret').textContent() });
  await press('I have copied it');
  await row(`App ${run}`).getByRole('button', { name: 'Send samples' }).click();
  await see('answered all samples correctly');

  await press('New payment method');
  await dialog()
    .getByRole('combobox')
    .selectOption({ label: `App ${run}` });
  const path = await offerAndOrder(`Pix ${run}`);
  await press(/^Pay /);
  await press('Pay without money');
  await page.waitForURL('**/o/**');
  expectFailures(new RegExp(`:${PORT}/pay/`));
  const [{ pay_no, provider }] = (await api('GET', `/payments?order_no=${path.split('/')[2]}`)).data;
  assert.equal((await api('GET', `/payments/${pay_no}?wait=20s`)).status, 'CAPTURED');

  await api('POST', `${path}/cancel`, {});
  await see('This order is cancelled.');
  assert.equal((await api('GET', `/payments/${pay_no}`)).status, 'REFUNDED');

  const { id } = await api('POST', '/reconciliations', { provider, date: 'today' });
  await page.goto(`${home}/console/#/reconciliations/${id}`);
  await see('No differences');
});

test('on a phone, a buyer reads how to pay by a manual method, and staff confirm it under its name', async running => {
  await openApps(running, PHONE);
  await press('New payment method');
  await fill('How to pay', 'By post\nTo <b>1 Tea Street</b>');
  const path = await offerAndOrder(`Money order ${run}`);
  await see('To <b>1 Tea Street</b>');

  await page.goto(`${home}/console/#${path}`);
  await see(`Money order ${run}`);
  await press('Confirm payment');
  await dialog()
    .getByRole('button', { name: /^Confirm / })
    .click();
  await said('Payment received');
  assert.match((await api('GET', path)).receipts[0].provider, /^manual_/);
});
