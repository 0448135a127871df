// An owner finds and resumes what a restore has paused. The shop itself was never restored.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PHONE, assertAccessible, dialog, page, signIn, visit } from './browser.mjs';

test('a banner leads to the paused work, and stays while invoices wait for their numbers', async () => {
  const mail = { id: 'nch_1', kind: 'notification_channel', name: 'Mail', review: null };
  const invoices = { id: 'ivc_1', kind: 'invoice_counter', name: 'Invoices', review: 'enter the numbers' };
  let paused = [invoices, mail];
  let request;
  await visit({ ...PHONE, bypassCSP: true });
  await page.route('**/api/v2/reports/tasks', route => route.fulfill({ json: { paused_work: paused.length, as_of_index: 1 } }));
  await page.route('**/api/v2/paused-work', route => route.fulfill({ json: { paused, resumed: [] } }));
  await page.route('**/api/v2/paused-work/resume', route => {
    request = route.request().postDataJSON();
    paused = [invoices];
    return route.fulfill({ json: { paused, resumed: [mail] } });
  });
  await signIn();

  const banner = page.getByRole('link', { name: 'Show paused work' });
  const resumeAll = page.getByRole('button', { name: 'Resume all sending' });
  await banner.click();
  await resumeAll.waitFor();
  await assertAccessible('/paused');

  await resumeAll.click();
  await dialog().getByRole('button', { name: 'Resume sending' }).click();
  await page.getByText('Mail', { exact: true }).waitFor({ state: 'detached' });
  assert.deepEqual(request, { ids: [mail.id] });

  await page.getByRole('link', { name: 'Enter the last numbers' }).click();
  await banner.waitFor();
});

test('a banner leads the owner to a new recovery file', async () => {
  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' });
  await page.route('**/api/v2/reports/tasks', route => route.fulfill({ json: { recovery_file_outdated: true, as_of_index: 1 } }));
  await signIn();
  await page.getByRole('link', { name: 'Save a new one' }).click();
  await page.getByText('The file is no protection yet').waitFor();

  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save the recovery file' }).click();
  const text = readFileSync(await (await download).path(), 'utf8');
  await page.getByText(text.match(/Fingerprint: +(\S+)/)?.[1] ?? 'no fingerprint').waitFor();
  await assertAccessible('the recovery file');
});
