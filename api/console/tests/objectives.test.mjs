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
    Object.assign(report.reliability, { detected_failures: 1, mttd_seconds: 12, mtta_seconds: 240 });
    report.deployment_rates = { count: 4, successful: 0.75, undone: 0.25 };
    Object.assign(report.work[1].objective, { total: 5000, bad: 2, budget: 5, achieved: 0.9996, budget_remaining: 0.6 });
    report.deployments.unshift({ ...report.deployments[0], version: '0.9.0', previous_version: '0.9.1', is_rollback: true });
    await route.fulfill({ json: report });
  });
  await signIn();
  await open('/objectives');

  await page.locator('.figure', { hasText: 'MTTR' }).getByText('1.5 min').waitFor();
  await page.locator('.figure', { hasText: 'Undone deployments' }).getByText('25%').waitFor();
  await page.getByRole('region', { name: 'Background work' }).getByText('Budget used: 2 of 5').waitFor();
  await page.getByRole('row', { name: '0.9.1 → 0.9.0 Rollback' }).waitFor();
  await assertAccessible('/objectives');
  await page.unrouteAll({ behavior: 'wait' });
});

async function visitAsAdministrator(name) {
  await signInApi();
  const email = `${name}-${run}@example.com`;
  const { password } = await api('POST', '/staff', { email, name: 'Admin', role: 'CLUSTER_ADMIN' });
  await visit(PHONE);
  await signIn(email, password);
}

test('an administrator confirms a clock that is a week ahead of the shop', async () => {
  const times = { shop_at: '2027-03-01T09:12:40Z', clock_at: '2027-03-08T09:12:40Z', doubt_ends_at: '2027-03-08T09:21:55Z' };
  let isConfirmed = false;
  await visitAsAdministrator('clock');
  page.on('request', request => (isConfirmed ||= request.url().endsWith('/cluster/time/confirm')));
  await page.route('**/api/v2/cluster/time', route =>
    isConfirmed
      ? route.continue()
      : route.fulfill({ json: { state: 'CLOCK_AHEAD', in_doubt: true, witnesses: [], leaps: [], ...times } }),
  );
  await open('/cluster');

  const notice = page.getByText('deadlines, payouts and invoices wait');
  await notice.waitFor();
  await assertAccessible('/cluster');
  await page.getByRole('button', { name: 'The clock is right' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Confirm the time' }).click();
  await notice.waitFor({ state: 'detached' });
  await page.unrouteAll({ behavior: 'wait' });
});

test('an administrator sees what a return of the time leaves, and sets the shop back', async () => {
  const [from, to] = ['2027-04-10T09:12:40Z', '2027-03-01T09:12:40Z'];
  const listed = (...numbers) => ({ count: numbers.length, numbers });
  const lists = { orders: listed('1043'), unpaid_orders: listed('1043'), cancelled_orders: listed('1039'), invoices: listed() };
  const ahead = { state: 'SHOP_AHEAD', in_doubt: false, witnesses: [], leaps: [], returns: [], shop_at: from, clock_at: to };
  let hasReturned = false;
  await visitAsAdministrator('return');
  const agreed = { ...ahead, state: 'AGREED', shop_at: to, returns: [{ from, to }] };
  await page.route('**/api/v2/cluster/time', route => route.fulfill({ json: hasReturned ? agreed : ahead }));
  await page.route('**/api/v2/cluster/time/postdated', route => route.fulfill({ json: { from, to, ...lists, is_complete: true } }));
  await page.route('**/api/v2/cluster/time/return', route => {
    hasReturned = route.request().method() === 'POST';
    return route.fulfill({ json: { from, to, ...lists, is_complete: true } });
  });
  await open('/cluster');

  await page.getByRole('button', { name: 'The clock is right' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('1039').waitFor();
  await assertAccessible('/cluster');
  await dialog.getByRole('button', { name: 'Set the shop back' }).click();
  await page.getByText('The shop was set back to the right time').waitFor();
  await page.getByRole('region', { name: 'Time', exact: true }).getByText('1043').waitFor();
  await page.unrouteAll({ behavior: 'wait' });
});

test('an owner tells buyers about a problem, and that it is over', async () => {
  await visit(PHONE);
  await signIn();
  await open('/objectives');
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Write an update' }).click();
  await dialog.getByLabel('Title', { exact: true }).fill(`Cards fail ${run}`);
  await assertAccessible('/objectives');
  const asked = page.waitForEvent('dialog').then(question => question.dismiss());
  await page.evaluate(() => history.back());
  await asked;
  await dialog.getByRole('button', { name: 'Publish' }).click();

  const row = page.locator('.line', { hasText: `Cards fail ${run}` });
  await row.getByText('Ongoing').waitFor();
  await page.goto(new URL('/?lang=en', page.url()).href);
  await page.getByRole('status').getByRole('link', { name: 'Shop status' }).waitFor();
  await assertAccessible('/');
  await page.goBack();
  await row.getByRole('button', { name: 'Edit' }).click();
  await dialog.getByLabel('The problem continues').uncheck();
  await dialog.getByRole('button', { name: 'Save' }).click();
  await row.getByText('Ongoing').waitFor({ state: 'detached' });

  await visit(PHONE, '/-/status?lang=en');
  await page.getByRole('heading', { name: `Cards fail ${run}` }).waitFor();
  await assertAccessible('/-/status');
});
