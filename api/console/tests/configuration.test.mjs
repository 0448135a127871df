// An operator reads and reloads the configuration of a node.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { press, see } from './buyer.mjs';
import { api, run, signInApi } from './shop.mjs';

test('an operator sees the checks and no secret, and reloads the file', async () => {
  await signInApi();
  const email = `configuration-${run}@example.com`;
  const { password } = await api('POST', '/staff', { email, name: 'Admin', role: 'CLUSTER_ADMIN' });
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn(email, password);
  await open('/configuration?q=keys.admin');
  await see('A test service is in use.');
  assert.match(await page.locator('tbody tr').innerText(), /^keys\.admin\s+File\s+•+$/);
  await press('Read the file again');
  await see('has read its file.');
  await assertAccessible('the configuration');
});
