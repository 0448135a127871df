// The pages of the checks of the books, and of the public certificate.

import { test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { press, see } from './buyer.mjs';

test('the books of the shop agree, and a difference would be a task', async () => {
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/books');
  await press('Check the books');
  await see('No differences.');

  // No request can cause a difference, so the responses are changed.
  const differences = [
    { area: 'LEDGER', rule: 'REVENUE', subject: null, related: null, currency: 'CNY', found: 700, expected: 0 },
  ];
  await page.route(/\/ledger\/checks/, async route => {
    const response = await route.fetch({ headers: { ...route.request().headers(), 'if-none-match': '"v0"' } });
    const json = await response.json();
    const check = json.data?.[0] ?? json;
    Object.assign(check, { status: 'DIFFERENCES', result: { ...check.result, difference_count: 1, differences } });
    await route.fulfill({ response, json });
  });
  await open('/');
  await page.getByRole('link', { name: /difference in the books/ }).click();
  await page.getByRole('row', { name: /Revenue against orders.*7\.00/ }).waitFor();
  await assertAccessible('a check of the books');
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

test('the page of the certificate says how to turn it on', async () => {
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/certificate');
  await see('set acme.domains');
  await see('no public address for buyers');
  await assertAccessible('the certificate');
});
