// A browser test that kills a node. `npm test` runs it after all others.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { open, page, signIn, trouble, visit } from './browser.mjs';
import { api, cny, home, run, signInApi } from './shop.mjs';

/** The nodes of the cluster, as `agora dev --json` prints them. One of them is ended. */
const nodes = JSON.parse(process.env.AGORA_NODES ?? '[]');

test('a save succeeds although the leader fails', { skip: !nodes.length && 'set AGORA_NODES' }, async () => {
  await signInApi();
  const product = await api('POST', '/products', { title: `Kettle ${run}`, variants: [{ code: `KET-${run}`, price: cny(100) }] });
  await visit();
  await signIn();
  const admin = { email: `admin-${run}@example.com`, name: 'Admin', role: 'CLUSTER_ADMIN' };
  const { password: secret } = await api('POST', '/staff', admin);
  const { access_token: token } = await api('POST', '/auth/login', { email: admin.email, password: secret });
  const leader = nodes.find(node => node.http !== home);
  const asAdmin = { authorization: `Bearer ${token}` };
  await api('POST', '/cluster/leader/transfer', { to: leader.id }, asAdmin);
  while ((await api('GET', '/cluster/status', undefined, asAdmin)).leader !== leader.id) await page.waitForTimeout(50);

  const path = `/products/${product.id}`;
  await open(path);
  const { version } = await api('GET', path);
  await page.getByRole('textbox', { name: 'Description' }).fill('Saved by the others.');
  const attempts = [];
  page.on('request', request => request.method() === 'PATCH' && attempts.push(`${new Date().toISOString()} sent`));
  page.on('response', async response => {
    if (response.request().method() === 'PATCH') attempts.push(await response.text().catch(String));
  });

  process.kill(leader.pid, 'SIGKILL');
  await page.getByRole('button', { name: 'Save' }).click();
  const bar = page.getByRole('region', { name: 'Unsaved changes' });
  await bar.waitFor({ state: 'detached' }).catch(async () => assert.fail([await bar.innerText(), ...attempts, ...trouble].join('\n')));

  const saved = await api('GET', path);
  assert.deepEqual([saved.description, saved.version], ['Saved by the others.', version + 1], 'it is saved once');
  trouble.splice(0);
});
