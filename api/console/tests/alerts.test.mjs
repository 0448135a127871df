// Browser tests of the alerts about the shop's operation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, said, signIn, trouble, visit } from './browser.mjs';

/** @param {string} name */
const press = (name, within = page) => within.getByRole('button', { name, exact: true }).last().click();

test('on a phone, the link of a message opens its runbook, where the rule is silenced', async () => {
  await visit(PHONE);
  await signIn();
  await open('/alerts/NodeLost');
  await page.getByText('systemctl start agora').waitFor();
  await assertAccessible('a runbook');
  await press('Silence');
  await dialog().getByLabel('Reason').fill('<b>New disk</b>');
  await press('Silence', dialog());
  await dialog().waitFor({ state: 'hidden' });
  await open('/alerts');
  await page.getByText('<b>New disk</b>').waitFor();
  await assertAccessible('/alerts');
  await press('End silence');
  await press('End silence', dialog());
  await page.getByText('<b>New disk</b>').waitFor({ state: 'hidden' });
});

test('an owner adds a second person for escalation, and sends a test alert', async () => {
  await visit();
  await signIn();
  await open('/alerts');
  await press('Routing of alerts');
  await press('Add a route');
  await dialog().getByLabel('Recipient').last().fill('deputy@example.com');
  const delay = dialog().getByLabel('Unacknowledged for').last();
  assert.equal(await delay.inputValue(), '0');
  await delay.fill('15');
  await assertAccessible('the routing');
  await press('Save');
  await page.getByRole('region', { name: 'Receivers' }).getByText('deputy@example.com').waitFor();
  await press('Send a test alert');
  await said('Every receiver has accepted the test alert');
});

test('on a phone, an owner sets up a heartbeat after a wrong address, and turns it off', async () => {
  await visit(PHONE);
  await signIn();
  await open('/alerts');
  await press('Set up a heartbeat');
  const address = dialog().getByLabel('Address to call');
  await address.fill('hc-ping.com/1234');
  await press('Save');
  await dialog().getByText('complete address').first().waitFor();
  assert.match(trouble.splice(0).join(), /^[^,]*status of 400[^,]*$/);
  await assertAccessible('the heartbeat');
  // The nodes of the demo refuse to call a name of this machine, so no request is sent.
  await address.fill('https://localhost/api/push/secret-token');
  await press('Save');
  const card = page.getByRole('region', { name: 'Heartbeat' });
  await card.getByText('localhost').waitFor();
  assert.doesNotMatch(await card.innerText(), /secret-token/);
  await press('Turn off', card);
  await card.getByRole('button', { name: 'Set up a heartbeat' }).waitFor();
});
