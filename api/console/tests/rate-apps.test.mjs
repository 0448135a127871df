// A shipping method whose fee comes from an app.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { beginToBuy, fill, orderPath, press, product, see, unique } from './buyer.mjs';
import { api, signInApi } from './shop.mjs';

test('a merchant chooses an app, and the buyer pays its fee for the street', async context => {
  const streets = [];
  const server = createServer(async (request, response) => {
    const { line1 } = (await json(request)).data.to;
    streets.push(line1);
    response.end(JSON.stringify({ rates: [{ service: 'VAN', fee_minor: line1 === 'Hill 1' ? 700 : 300, currency: 'CNY' }] }));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');

  await signInApi();
  const name = unique();
  await api('POST', '/apps', { name, url: `http://127.0.0.1:${server.address().port}/`, capabilities: ['SHIPPING_RATES'] });
  const method = await api('POST', '/shipping-methods/flat', { name, fee_minor: 900 });
  context.after(() => api('PATCH', `/shipping-methods/${method.id}`, { status: 'PAUSED', app: null }, { 'if-match': '*' }));

  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/settings/shipping');
  await press(`Edit ${name}`);
  await page.getByLabel('Source of the fee').selectOption({ label: name });
  await fill('Service code', 'VAN');
  await page.getByLabel('Markup').fill('10');
  await assertAccessible('a method with an app');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await see('Fee from an app · VAN');

  await beginToBuy(await product());
  await page.getByLabel(name).check();
  await see(/3\.30/);
  await fill('Street address', 'Hill 1');
  await see(/7\.70/);
  await page.getByLabel('Bank transfer').check();
  await press(/Place order for .*107\.70/);
  await page.waitForURL(/\/o\//);

  assert.equal((await api('GET', orderPath())).rates_from.shipping, 'APP');
  assert.equal(streets.filter(street => street === 'Hill 1').length, 1);
});
