// Browser tests of the alerts about the shop's operation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, said, signIn, visit } from './browser.mjs';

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
