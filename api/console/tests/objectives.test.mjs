// Browser tests of the objectives and the public status page.

import { test } from 'node:test';
import { assertAccessible, open, page, PHONE, signIn, visit } from './browser.mjs';

test('an owner reads the budget of payments, and a buyer the status', async () => {
  await visit();
  await signIn();
  await open('/objectives');
  await page
    .getByRole('region', { name: 'Payments' })
    .getByText(/Budget .* of 4\.3 min/)
    .waitFor();
  await assertAccessible('/objectives');
  const address = await page.getByRole('link', { name: 'Public status page' }).getAttribute('href');
  await visit(PHONE, `${address}?lang=en`);
  await page.getByRole('heading', { name: 'Cart and orders' }).waitFor();
  await assertAccessible(address);
});
