// An administrator searches the log of a node.

import { test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { see } from './buyer.mjs';

test('the log of a node is searched', async () => {
  await visit({ bypassCSP: true, reducedMotion: 'reduce' });
  await signIn();
  await open('/log?q=info');
  await page.locator('.log-line', { hasText: 'INFO' }).first().waitFor();
  await assertAccessible('the log');
  await page.getByPlaceholder('Level, route or trace id').fill('no such line');
  await see('No lines found.');
});
