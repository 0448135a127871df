// The API reference: its examples, and calls from the page.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { operationsOf } from '../../reference/page/document.js';
import { examplesOf, faultsOf } from '../../reference/page/examples.js';
import { snippets } from '../../reference/page/request.js';
import { assertAccessible, dialog, page, PHONE, visit } from './browser.mjs';
import { api, home, run, signInApi } from './shop.mjs';

const openapi = await (await fetch(`${home}/api/v2/openapi.json`)).json();
const recorded = JSON.parse(readFileSync(new URL('../../reference/page/recorded.json', import.meta.url), 'utf8'));
const operations = operationsOf(openapi);
const named = id => operations.find(one => one.id === id);

function faultsOfExample(operation, example) {
  const { schema } = operation.successes.find(one => one.status === example.status);
  const given = operation.parameters.filter(one => one.in === 'path' || example[one.in]?.[one.name] !== undefined);
  return [
    ...given.flatMap(one =>
      faultsOf(
        openapi,
        one.schema,
        one.schema.type === 'integer' ? Number(example[one.in][one.name]) : example[one.in][one.name],
        one.name,
      ),
    ),
    ...(example.body ? faultsOf(openapi, operation.body, example.body, 'body') : []),
    ...(operation.needsBody && !example.body && !example.file ? ['has no body'] : []),
    ...(schema ? faultsOf(openapi, schema, example.response, 'response') : []),
    ...(example.response || example.type ? [] : ['has no response']),
  ].map(fault => `${operation.id} ${fault}`);
}

test('every operation has an example that is valid', () => {
  const exampleOf = examplesOf(openapi, recorded);
  const faults = operations.flatMap(one => faultsOfExample(one, exampleOf(one)));
  assert.deepEqual(faults, [], 'give the field `examples` in its schema, or record again: see api/reference/README.md');
  assert.notDeepEqual(faultsOf(openapi, named('placeOrder').body, { ...recorded.placeOrder.body, user_id: 'string' }), []);
});

test('no link in an example has a valid token', () => {
  const tokens = JSON.stringify(recorded).match(/(?<=token=)[\w.-]+/g);
  for (const token of tokens) assert.match(token, /^.{8}[x_.-]+$/);
});

test('an operation that is newer than the recording gets an example from the others', () => {
  const { createFlashSale, ...older } = recorded;
  const example = examplesOf(openapi, older)(named('createFlashSale'));
  assert.deepEqual(faultsOfExample(named('createFlashSale'), example), []);
  assert.notDeepEqual(example.body, createFlashSale.body);
});

test('the command of an example is quoted for a shell', () => {
  const command = snippets.curl(
    named('createAccount'),
    { body: { name: "O'Neil" }, query: { a: 1, b: '&' } },
    'https://a.example/shop/',
  );
  assert.ok(command.includes(`'https://a.example/shop/api/v2/accounts?a=1&b=%26'`) && command.includes(`"O'\\''Neil"`), command);
});

test('a developer finds the fields of an event', async () => {
  await visit({ bypassCSP: true }, '/api-docs');
  await page.getByRole('link', { name: 'Event types', exact: true }).click();
  await page.getByText('order.order.paid', { exact: true }).click();
  await page.getByRole('button', { name: 'Fields of grand_total' }).click();
  await page.getByText('In minor units').waitFor();
  await assertAccessible('an event type');
});

test('a developer finds an operation and sends it twice, with one effect', async () => {
  await signInApi();
  const { secret } = await api('POST', '/api-keys', { name: `Reference ${run}`, permissions: ['catalog:write'] });
  await visit({}, '/api-docs');
  await page.getByRole('searchbox').fill('create categ');
  await page.keyboard.press('Enter');
  await page.getByRole('listitem').getByText('catalog:write').waitFor();
  await page.getByRole('button', { name: 'Try it' }).click();
  await page.getByLabel('Key or token').fill(secret);
  await page.getByLabel('Body').fill(JSON.stringify({ name: `<b>${run}</b>` }));
  const send = async () => {
    await Promise.all([page.waitForResponse('**/categories'), page.getByRole('button', { name: 'Send' }).click()]);
    return JSON.parse(await dialog().locator('pre').textContent());
  };
  const first = await send();
  assert.equal(first.name, `<b>${run}</b>`);
  // The idempotency key outlives the dialog.
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Try it' }).click();
  assert.equal((await send()).id, first.id);
  await dialog().getByText('This is the stored response.').waitFor();
  await page.getByRole('button', { name: 'New key' }).click();
  await page.getByLabel('Body').fill(JSON.stringify({ name: `Second ${run}` }));
  assert.notEqual((await send()).id, first.id);

  assert.equal(await page.evaluate(() => localStorage.length + sessionStorage.length + document.cookie.length), 0);
  const indent = json => page.evaluate(async text => (await import('/api-docs/page/text.js')).indentJson(text), json);
  assert.equal(
    await indent('{"a":[9007199254740993],"b":"{,\\""}'),
    '{\n  "a": [\n    9007199254740993\n  ],\n  "b": "{,\\""\n}',
  );
  await page.reload();
  await page.getByRole('button', { name: 'Try it' }).click();
  assert.equal(await page.getByLabel('Key or token').inputValue(), '');
});

test('the first try of an operation succeeds with ids of the shop', async () => {
  await signInApi();
  await api('POST', '/categories', { name: `Listed ${run}` });
  const { secret } = await api('POST', '/api-keys', { name: `Reader ${run}`, permissions: ['catalog:read'] });
  await visit({}, '/api-docs#/operations/getCategory');
  await page.getByRole('button', { name: 'Try it' }).click();
  await dialog().getByText('These ids are only examples: category_id.').waitFor();
  const fillIn = page.getByRole('button', { name: 'Use ids of this shop' });
  await page.getByLabel('Key or token').fill(secret);
  await fillIn.click();
  await fillIn.waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Send' }).click();
  const shown = JSON.parse(await dialog().locator('pre').textContent());
  assert.equal(shown.id, await page.getByLabel('category_id').inputValue());
});

test('the pages fit a phone, and a link leads to its error code', async () => {
  await visit({ ...PHONE, bypassCSP: true }, '/api-docs#/errors/INVENTORY_SHORTAGE');
  const { y } = await page.locator('.marked').boundingBox();
  assert.ok(y > 0 && y < PHONE.viewport.height, `the code is at ${y}`);
  for (const hash of ['#/', '#/resources/carts', '#/operations/resolveDifference']) {
    await page.evaluate(to => (location.hash = to), hash);
    await page.locator(`a[aria-current][href="${hash}"]`).waitFor({ state: 'attached' });
    await assertAccessible(hash);
  }
});
