// Data leaves the shop: a sink that first fails, a Parquet file, and a key that sees a part of the sales.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, signIn, trouble, visit } from './browser.mjs';
import { fillBucket, startBucket } from './bucket.mjs';
import { expectFailures, fill, press, see } from './buyer.mjs';
import { api, run, signInApi } from './shop.mjs';

const confirm = name => dialog().getByRole('button', { name, exact: true }).click();

test('a new sink is checked at once, and keeps its secret when it is edited', async context => {
  let status = 403;
  const endpoint = await startBucket(context, () => status);
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/sinks');
  await press('New sink');
  await fill('Name', `Lake ${run}`);
  await press('Object store');
  await fillBucket(endpoint);
  await assertAccessible('a new sink');
  await press('Create sink');
  await dialog().getByText('the store denies access').waitFor();
  await dialog().getByText('Access is denied.').waitFor();
  status = 200;
  await confirm('Check again');
  await dialog().getByText('The connection works').waitFor();
  await page.keyboard.press('Escape');

  await press('More actions');
  await press('Pause');
  await confirm('Pause');
  await see('Paused');
  await assertAccessible('a sink');
  await press('Edit');
  await fill('Bucket', 'pond');
  await confirm('Save');
  await dialog().getByText('The connection works').waitFor();
  await page.keyboard.press('Escape');
  await see('s3://pond/');

  await press('More actions');
  await press('Delete sink');
  await confirm('Delete sink');
  await see('All sinks');
  // The hint about the deletion can arrive before its response, and the page then reads the sink again.
  if (trouble.length) expectFailures(/404/);
});

test('a Parquet file is downloaded, uploads are paused and resumed, and a key gets a scope', async context => {
  const endpoint = await startBucket(context, () => 403);
  await signInApi();
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/parquet');
  await page.getByLabel('Rows of the file').selectOption('categories');
  const [file] = await Promise.all([page.waitForEvent('download'), press('Download')]);
  assert.equal(String(Buffer.concat(await (await file.createReadStream()).toArray()).subarray(0, 4)), 'PAR1');

  await press('Add a bucket');
  await fillBucket(endpoint);
  await confirm('Save');
  await see('s3://lake/');
  await press('More actions');
  await press('Pause');
  await confirm('Pause');
  await see('Paused');
  assert.equal((await api('GET', '/config/report-export')).progress.state, 'PAUSED');
  await assertAccessible('paused uploads');
  await press('Resume');
  await confirm('Resume');
  await see(/^(Enabled|Failing)$/);
  assert.equal((await api('GET', '/config/report-export')).paused, false);
  await press('More actions');
  await press('Stop uploads');
  await confirm('Stop uploads');
  await see('No bucket');

  await open('/staff');
  await press('New key');
  await fill('Name', `East ${run}`);
  for (const label of ['orders:read', 'reports:read', 'Limit reports']) await page.getByLabel(label).check();
  await page.getByLabel('Add a country').selectOption('CN');
  await page.getByLabel('Only certain regions').selectOption('CN-33');
  await assertAccessible('a scope');
  await confirm('Create');
  await press('I have copied it');
  await see(/Reports limited to: Zhejiang/);
  const key = (await api('GET', '/api-keys?limit=200')).data.find(one => one.name === `East ${run}`);
  await api('DELETE', `/api-keys/${key.id}`, undefined, { 'if-match': `"v${key.version}"` });
  assert.deepEqual([key.permissions, key.report_scope.regions.length], [['reports:read'], 1]);
});
