// Browser tests of the objectives, the public status page and the shop's time.

import { test } from 'node:test';
import { assertAccessible, open, page, PHONE, signIn, visit } from './browser.mjs';
import { api, run, signInApi } from './shop.mjs';

test('an owner reads the budget of payments, and a buyer the status', async () => {
  await visit();
  await signIn();
  await open('/objectives');
  await page
    .getByRole('region', { name: 'Payments' })
    .getByText(/Budget .* of 4\.3 min/)
    .waitFor();
  await page.locator('.figure', { hasText: /Latest deployment\d+\.\d+/ }).waitFor();
  await assertAccessible('/objectives');
  const address = await page.getByRole('link', { name: 'Public status page' }).getAttribute('href');
  await visit(PHONE, `${address}?lang=en`);
  await page.getByRole('heading', { name: 'Cart and orders' }).waitFor();
  await assertAccessible(address);
});

test('an owner sees the time to recovery and a rollback', async () => {
  await visit(PHONE);
  await page.route('**/api/v2/cluster/objectives', async route => {
    const report = await (await route.fetch()).json();
    report.reliability = { failures: 2, mtbf_seconds: 1_296_000, mttr_seconds: 90 };
    report.deployments.unshift({ ...report.deployments[0], version: '0.9.0', previous_version: '0.9.1', is_rollback: true });
    await route.fulfill({ json: report });
  });
  await signIn();
  await open('/objectives');

  await page.locator('.figure', { hasText: 'MTTR' }).getByText('1.5 min').waitFor();
  await page.getByRole('row', { name: '0.9.1 → 0.9.0 Rollback' }).waitFor();
  await assertAccessible('/objectives');
  await page.unrouteAll({ behavior: 'wait' });
});

test('an administrator confirms a clock that is a week ahead of the shop', async () => {
  const times = { shop_at: '2027-03-01T09:12:40Z', clock_at: '2027-03-08T09:12:40Z', doubt_ends_at: '2027-03-08T09:21:55Z' };
  let isConfirmed = false;
  await signInApi();
  const email = `clock-${run}@example.com`;
  const { password } = await api('POST', '/staff', { email, name: 'Admin', role: 'CLUSTER_ADMIN' });
  await visit(PHONE);
  page.on('request', request => (isConfirmed ||= request.url().endsWith('/cluster/time/confirm')));
  await page.route('**/api/v2/cluster/time', route =>
    isConfirmed ? route.continue() : route.fulfill({ json: { state: 'CLOCK_AHEAD', in_doubt: true, witnesses: [], leaps: [], ...times } }),
  );
  await signIn(email, password);
  await open('/cluster');

  const notice = page.getByText('deadlines, payouts and invoices wait');
  await notice.waitFor();
  await assertAccessible('/cluster');
  await page.getByRole('button', { name: 'The clock is right' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Confirm the time' }).click();
  await notice.waitFor({ state: 'detached' });
  await page.unrouteAll({ behavior: 'wait' });
});
