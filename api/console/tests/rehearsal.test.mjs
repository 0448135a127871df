// The owner rehearses a flash sale that has not begun, and reads the report at the desk and on a phone.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, signIn, trouble, visit } from './browser.mjs';
import { fill, press, see } from './buyer.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

test('a rehearsal reports the sale and leaves its units, and another can be stopped', async () => {
  await signInApi();
  const code = `RUSH-${run.toUpperCase()}`;
  const { variants } = await api('POST', '/products', { title: code, variants: [{ code, price: cny(10_000), on_hand: 9 }] });
  const sale = { code, sku_id: variants[0].sku_id, price_minor: 6_000, quota: 5, starts_at: '2099-01-01T00:00:00Z' };
  const path = `/flash-sales/${(await api('POST', '/flash-sales', sale)).id}`;
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open(path);
  await press('Rehearse');
  await fill('Virtual buyers', '50001');
  await press('Start rehearsal');
  await dialog().locator('[aria-invalid="true"]').waitFor();
  assert.match(trouble.splice(0).join(), /400/);
  await fill('Virtual buyers', '12');
  await assertAccessible('the start of a rehearsal');
  await press('Start rehearsal');
  await page.getByText('Nothing was oversold.').waitFor({ timeout: 60_000 });
  const report = await page.getByRole('region', { name: 'Rehearsal' }).innerText();
  assert.match(
    report,
    new RegExp(`5 / 5.*Came too late\\s+7.*Discount by ${code}\\s+\\D*200\\.00.*Busiest actor\\s+${code}`, 's'),
  );
  assert.equal((await api('GET', `${path}/usage`)).left, 5);

  await visit({ ...PHONE, bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open(path);
  await see('Came too late');
  await assertAccessible('the report of a rehearsal');
  await press('Rehearse');
  await fill('Virtual buyers', '50000');
  await fill('At the same time', '1');
  await press('Start rehearsal');
  await press('Stop rehearsal');
  await page.getByText('The rehearsal was stopped.').waitFor();
});
