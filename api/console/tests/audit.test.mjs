// The audit trail: a change is found by its topic, its person and its object.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { assertAccessible, dialog, open, page, settled, signIn, visit } from './browser.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

before(signInApi);

test('a change of stock shows its person, its address and both values', async () => {
  const name = `Audited <b>tea</b> ${run}`;
  const { id: sku_id } = await api('POST', '/skus', { sku_code: `AUDITED-${run}`, name, price: cny(10_000) });
  await api('POST', '/stock/adjust', { sku_id, delta: 60 });
  await api('POST', '/stock/adjust', { sku_id, delta: -50, reason: 'Dropped' });
  const { staff } = await api('GET', '/me');
  await visit({ bypassCSP: true });
  await signIn();
  await open('/audit');
  await page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: 'Stock' }).click();
  const row = page.getByRole('row').filter({ hasText: name }).filter({ hasText: '60 → 10' });
  await row.getByText(staff.name).waitFor();
  await assertAccessible('/audit');

  await row.getByRole('button').click();
  await dialog().getByText('127.0.0.1').waitFor();
  await dialog().getByText('Dropped').waitFor();
  await assertAccessible('/audit, with a record');
  await dialog().getByRole('link', { name: 'All its changes' }).click();
  await page.getByRole('button', { name: 'One object' }).waitFor();
  await settled();
  assert.equal(await page.locator('tbody tr').count(), 3);
});

test('a bundle shows what its contents are worth', async () => {
  const sku = async (code, minor) =>
    (await api('POST', '/skus', { sku_code: `${code}-${run}`, name: code, price: cny(minor) })).id;
  const [pin, gold] = [await sku('PIN', 100), await sku('GOLD', 500_000)];
  await api('PUT', `/skus/${pin}/policy`, { bundle: [{ sku_id: gold, quantity: 2 }] }, { 'if-match': '*' });
  await visit();
  await signIn();
  await open('/audit?topic_in=prices');
  const row = page
    .getByRole('row')
    .filter({ hasText: `PIN-${run}` })
    .filter({ hasText: '¥10,000.00 Worth of the contents' });
  await row.getByRole('button').click();
  await dialog().getByText('Price of the bundle').waitFor();
});

test('a write-off shows its value, and opens from anywhere in its row', async () => {
  const { id: sku_id } = await api('POST', '/skus', { sku_code: `BROKEN-${run}`, name: 'Vase', price: cny(10_000) });
  await api('POST', '/stock/adjust', { sku_id, delta: 9 });
  for (const step of ['damage', 'write-off']) await api('POST', `/stock/${step}`, { sku_id, quantity: 7, reason: 'Dropped' });
  await visit();
  await signIn();
  await open(`/audit?object=${sku_id}`);
  await page.getByText('¥700.00 Goods written off').click();
  await dialog().getByText('7', { exact: true }).waitFor();
});

test('the change feed finds events by their object, their request and their time', async () => {
  const { id: sku_id } = await api('POST', '/skus', { sku_code: `FOUND-${run}`, name: `Found ${run}`, price: cny(100) });
  await api('POST', '/stock/adjust', { sku_id, delta: 6, reason: `Counted ${run}` });
  await visit({ bypassCSP: true });
  await signIn();
  await open('/changes');
  const rows = page.locator('.events > li');
  await page.getByLabel('Id, order number or trace id').fill(sku_id);
  await rows.nth(2).waitFor({ state: 'detached' });
  await rows.getByText(`Found ${run}`).click();
  await assertAccessible('/changes, with an event');
  await page.getByRole('link', { name: 'Changes of the same request' }).click();
  await rows.getByText('Code taken').waitFor();
  await page.getByLabel('Until').fill('2020-01-01T00:00');
  await page.getByText('No such changes here').waitFor();
});

test('every type of event has words', async () => {
  // The rejection of an unknown type lists all known ones.
  const rejection = await api('GET', '/changes?types=unknown').catch(error => error.message);
  const types = rejection.match(/[a-z_]+\.[a-z_]+\.[a-z_]+/g);
  assert.ok(types.includes('order.order.paid'), rejection);
  await visit();
  const named = await page.evaluate(async () => Object.keys((await import('/console/pages/changes/events.js')).names()));
  assert.deepEqual(
    [...new Set(types)].filter(type => !named.includes(type)),
    [],
  );
});

test('an auditor gets no link to a page without access', async () => {
  const { email, password } = await api('POST', '/staff', { email: `links-${run}@example.com`, name: 'Links', role: 'AUDITOR' });
  await visit();
  await signIn(email, password);
  await open('/ledger');
  await page.getByRole('heading', { name: 'Postings', exact: true }).waitFor();
  const links = await page.evaluate(async () => {
    const { href } = await import('/console/lib/router.js');
    return ['/customers/acc_1', '/refunds/credits', '/refunds'].map(path => href(path) ?? null);
  });
  assert.deepEqual(links, [null, null, '#/refunds']);
});

test('only a product is called active, which other languages translate as on sale', async () => {
  const { id } = await api('POST', '/staff', { email: `back-${run}@example.com`, name: `Back ${run}`, role: 'SUPPORT' });
  await api('PATCH', `/staff/${id}`, { status: 'DISABLED' }, { 'if-match': '*' });
  await visit();
  await signIn();
  await open(`/audit?object=${id}`);
  await page.getByText('Enabled → Disabled').waitFor();
});

test('a row has words for a person and a status, and no empty counters', async () => {
  const { id } = await api('POST', '/promotions', {
    code: `PAUSE-${run}`.toUpperCase(),
    type: 'PERCENT',
    off_bps: 100,
    needs_coupon: true,
  });
  await api('PATCH', `/promotions/${id}`, { status: 'PAUSED' }, { 'if-match': '*' });
  const check = await api('POST', '/stock/checks', {});
  const { staff } = await api('GET', '/me');
  await visit();
  await signIn();
  await open(`/audit?object=${id}`);
  await page.getByText('Enabled → Paused').waitFor();
  await open(`/audit?object=${check.id}`);
  const row = page.getByRole('row').filter({ hasText: `Started by ${staff.name}` });
  assert.doesNotMatch(await row.innerText(), /movements/);
});
