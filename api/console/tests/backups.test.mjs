// An administrator changes the schedule, makes and downloads a backup, and plans a restore.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { expectFailures, fill, press, see } from './buyer.mjs';
import { api, run, signInApi } from './shop.mjs';

/** @param {string} name */
async function signInAsAdministrator(name) {
  await signInApi();
  const email = `${name}-${run}@example.com`;
  const { password } = await api('POST', '/staff', { email, name: 'Admin', role: 'CLUSTER_ADMIN' });
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn(email, password);
}

test('an administrator schedules, makes and downloads a backup, and plans a restore', async () => {
  await signInAsAdministrator('backups');
  await open('/backups');
  await see('The backups are on the same disk as the data.');
  await press('Edit');
  await fill('Days to keep', '45');
  await press('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  assert.equal((await api('GET', '/cluster/backup-schedule')).keep_days, 45);

  await press('Set retention');
  await fill('Days on the nodes', '90');
  await press('Save');
  await page.getByText('90 days', { exact: true }).waitFor();
  assert.equal((await api('GET', '/cluster/feed-retention')).keep, '90d');

  await press('Back up now');
  await page.getByText('Backup created').waitFor({ timeout: 60_000 });
  await press('Show what would be lost');
  await page.getByText(/^agora backup restore backup-\S+ --to \d+/).waitFor({ timeout: 60_000 });
  await assertAccessible('the backups');

  await page
    .getByRole('button', { name: /^Actions for backup-/ })
    .first()
    .click();
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByText('Download', { exact: true }).first().click()]);
  const bytes = readFileSync(await file.path());
  assert.ok(bytes.indexOf('AGORABAK') === 0 && !bytes.includes('example.com'));
});

test('accepting a loss names only the segments that the check has found', async () => {
  await signInAsAdministrator('archive');
  const state = { ...(await api('GET', '/cluster/feed-retention')), segments: 3, archived_bytes: 900 };
  const missing = [1, 21].map(from => ({ from_index: from, through_index: from + 9, through_time: '2026-03-01T06:05:00.000Z' }));
  await page.route('**/cluster/feed-retention', route => route.fulfill({ json: state }));
  await page.route('**/cluster/feed-retention/check', route => route.fulfill({ json: { accepted: false, missing } }));
  await open('/backups');
  await press('Check archive');
  await page.getByText('This cannot be undone.').waitFor();
  await assertAccessible('the loss of archived events');
  const [request] = await Promise.all([page.waitForRequest('**/feed-retention/check'), press('Accept the loss')]);
  assert.deepEqual(request.postDataJSON(), { from_index: 1, through_index: 30, accept_loss_of: 2 });
});

test('every page says that the shop is a copy, or was restored', async () => {
  for (const [words, tasks] of Object.entries({
    'This is a copy': { is_copy: true },
    'The shop was restored to': { restored_state_at: '2026-03-01T06:05:00.000Z' },
  })) {
    await visit();
    await page.route('**/api/v2/reports/tasks', route => route.fulfill({ json: { ...tasks, as_of_index: 1 } }));
    await signIn();
    await see(words);
  }
});

test('an open page stops saying that the nodes are up when none responds', async () => {
  const catchUp = () => page.evaluate(async () => (await import('/console/lib/api.js')).catchUp(0));
  await signInAsAdministrator('outage');
  await open('/backups');
  await page.locator('.pulse').getByText('nodes up').waitFor();

  await page.route('**/cluster/status', route => route.abort());
  await catchUp();
  await page.locator('.pulse').getByText('No response').waitFor();

  await page.unrouteAll();
  await catchUp();
  await page.locator('.pulse').getByText('nodes up').waitFor();
  expectFailures(/ERR_FAILED/);
});
