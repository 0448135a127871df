// Second factors, a real identity provider, and `agora owner reset-password`, with three nodes.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, trouble, visit } from './browser.mjs';
import { newEmail, see } from './buyer.mjs';
import { CLIENT, startProvider } from './identity-provider.mjs';
import { api, home, signInApi } from './shop.mjs';

const ANY = { 'if-match': '*' };
const { AGORA_NODE, AGORA_NODES, AGORA_KEY: key } = process.env;
const options = { skip: !(AGORA_NODE && AGORA_NODES && key) && 'set AGORA_NODE, AGORA_NODES and the shop key as AGORA_KEY' };
before(signInApi);

/** @param {string} role */
const member = role => api('POST', '/staff', { email: newEmail(), name: newEmail().split('@')[0], role });
/** @param {string} name */
const press = name => page.getByRole('button', { name, exact: true }).last().click();
/** Forgets the reports of the browser that a test expects. @param {RegExp} pattern */
const allow = pattern => trouble.push(...trouble.splice(0).filter(text => !pattern.test(text)));

/** The code of an app, `steps` times 30 seconds from now. @param {string} secret */
function appCode(secret, steps = 0) {
  const bits = secret
    .match(/\w/g)
    .reduce((all, letter) => all * 32n + BigInt('ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter)), 0n);
  const bytes = (number, length) => Buffer.from(number.toString(16).padStart(2 * length, '0'), 'hex');
  const tag = createHmac('sha1', bytes(bits, 20))
    .update(bytes(Math.floor(Date.now() / 30_000) + steps, 8))
    .digest();
  return String((tag.readUInt32BE(tag[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

/** @param {string} label @param {string} text */
async function enter(label, text) {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

/** @param {{ email: string, password: string }} person */
async function firstStep({ email, password }) {
  await page.getByLabel('E-mail').fill(email);
  await enter('Password', password);
}

/** Completes the setup on display, and returns the recovery codes. */
async function scan() {
  const secret = await page.locator('.app-setup code').innerText();
  await assertAccessible('setup');
  await enter('One-time code', appCode(secret));
  const codes = (await page.locator('pre.code').innerText()).split('\n');
  await assertAccessible('recovery codes');
  await press('I have saved them');
  await page.locator('.app').waitFor();
  return codes;
}

/** @param {RegExp} expected @param {object} [device] @param {string} [path] */
async function nextVisit(expected, device, path) {
  allow(expected);
  assert.deepEqual(trouble, []);
  await visit({ ...device, bypassCSP: true }, path);
}

test('an owner sets up an app, requires one of everybody, and resets that of a colleague', options, async running => {
  const [owner, colleague, refusals] = [await member('OWNER'), await member('SUPPORT'), /status of 40[013]/];
  running.after(() => api('PUT', '/config/staff', { require_second_factor: false }, { ...ANY, authorization: `Bearer ${key}` }));
  await visit({ bypassCSP: true }, '/console/#/me');
  await signIn(owner.email, owner.password);
  await press('Set up app');
  await dialog().getByLabel('Current password').fill(owner.password);
  await press('Continue');
  const codes = await scan();
  await see('10 recovery codes are left');
  await open('/settings/staff-sign-in');
  await page.getByLabel('Require it of all staff').check();
  await page.getByRole('button', { name: 'Save' }).click();
  await said('Saved');

  await nextVisit(refusals, PHONE);
  await firstStep(colleague);
  await scan();

  await nextVisit(refusals, PHONE, '/console/#/staff');
  await firstStep(owner);
  await enter('One-time code', '1');
  await see('This code is wrong');
  await assertAccessible('second step');
  await enter('One-time code', codes[0]);
  await page.getByText(colleague.email).waitFor();
  await assertAccessible('staff');
  await press(`Actions for ${colleague.name}`);
  await page.getByText('Reset two-step sign-in').locator('visible=true').click();
  await press('Reset');
  await said('Saved');
  assert.ok(!(await api('GET', `/staff/${colleague.id}`, undefined, { authorization: `Bearer ${key}` })).has_second_factor);
  allow(refusals);
});

test('all nodes share used and wrong codes, and the command lets an owner in again', options, async () => {
  const { email, password } = await member('OWNER');
  const nodes = JSON.parse(AGORA_NODES).map(node => node.http);
  const post = (node, path, body) =>
    fetch(`${node}/api/v2/auth/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const authorization = `Bearer ${(await api('POST', '/auth/login', { email, password })).access_token}`;
  const setup = await api('POST', '/me/mfa/setup', {}, { authorization });
  const { recovery_codes } = await api('POST', '/auth/mfa/verify', { challenge: setup.challenge, code: appCode(setup.secret) });
  const { challenge } = (await (await post(nodes[1], 'login', { email, password })).json()).details;
  const everywhere = async code =>
    (await Promise.all(nodes.map(node => post(node, 'mfa/verify', { challenge, code })))).map(one => one.status).sort();
  for (const code of [appCode(setup.secret, 1), recovery_codes[0]]) assert.deepEqual(await everywhere(code), [200, 400, 400]);
  for (const status of [400, 429]) assert.deepEqual(await everywhere('1'), [status, status, status]);

  const reset = (...words) =>
    execFileSync(AGORA_NODE, ['owner', 'reset-password', '--json', '--endpoints', home, '--shop-key', key, ...words], {
      stdio: 'pipe',
    });
  assert.throws(() => reset(), /address of an active owner/);
  for (const [status, ...words] of [[403], [200, '--remove-second-factor']])
    assert.equal(
      (await post(nodes[2], 'login', { email, password: JSON.parse(reset(email, ...words)).password })).status,
      status,
    );
});

test('staff sign in at a provider, by their address or after linking another account', async running => {
  const { public_url = null } = await api('GET', '/settings');
  await api('PATCH', '/settings', { public_url: home }, ANY);
  running.after(async () => {
    await api('PATCH', '/settings', { public_url }, ANY);
    for (const { id } of (await api('GET', '/identity-providers')).data)
      await api('DELETE', `/identity-providers/${id}`, undefined, ANY);
  });
  const office = await startProvider(running, `${home}/console/`, 'RS256', 'client_secret_basic');
  const partner = await startProvider(running, `${home}/console/`, 'ES256', 'client_secret_post');
  await api('POST', '/identity-providers', { name: 'Partner', issuer: partner, ...CLIENT });
  const [{ email }, other, expected] = [
    await member('SUPPORT'),
    newEmail(),
    /another host: http:\/\/localhost:|status of 40[13]/,
  ];
  const arrive = async (name, account) => {
    await nextVisit(expected, {}, '/console/#/me');
    await page.getByRole('link', { name: `Sign in with ${name}` }).click();
    await enter('Account', account);
  };

  await visit({ bypassCSP: true }, '/console/#/settings/staff-sign-in');
  await signIn();
  await press('Add');
  const fields = { Name: 'Office', 'Issuer URL': office, 'Client ID': CLIENT.client_id, 'Client secret': CLIENT.client_secret };
  for (const [label, text] of Object.entries(fields)) await dialog().getByLabel(label).fill(text);
  await dialog().getByRole('button', { name: 'Save' }).click();
  await said('The provider responds');
  await assertAccessible('settings');

  await arrive('Partner', other);
  await see('belongs to no active member');
  await arrive('Office', email);
  await press('Link Partner');
  await press('Continue');
  await enter('Account', other);
  await see(`Linked to an account at ${new URL(partner).host}`);
  await press('Set up app');
  await press('Continue');
  const codes = await scan();
  await arrive('Partner', other);
  await enter('One-time code', codes[0]);
  await see('9 recovery codes are left');
  assert.equal(page.url(), `${home}/console/#/me`);
  await assertAccessible('account');
  allow(expected);
});
