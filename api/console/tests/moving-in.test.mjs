// Customers and past orders of another shop, from the files to the order.

import { test } from 'node:test';
import { assertAccessible, dialog, open, page, signIn, visit } from './browser.mjs';
import { run } from './shop.mjs';

/** Imports a table, whose preview must lead back to `list`. */
async function bring(list, start, lines) {
  await open('/import');
  await page.setInputFiles('input[type=file]', { name: 'old.csv', mimeType: 'text/csv', buffer: Buffer.from(lines.join('\n')) });
  await page.getByRole('main').getByRole('link', { name: list, exact: true }).waitFor();
  await page.getByRole('button', { name: start }).click();
  await page.locator('h1 + .badge').getByText('Completed', { exact: true }).waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Import', exact: true }).click();
  await page.getByText('Customers and past orders from Shopify').waitFor();
  await page.getByRole('main').getByRole('link', { name: list, exact: true }).waitFor();
}

test('an imported customer has her past order, and is a customer since its day', async () => {
  const [name, email, number] = [`Ana ${run}`, `ana-${run}@example.com`, `#OLD-${run}`];
  await visit({ bypassCSP: true });
  await signIn();
  await bring('Customers', 'Import 1 customer', [
    'First Name,Last Name,Email,Accepts Email Marketing,Total Spent,Total Orders',
    `Ana,${run},${email},yes,18.00,1`,
  ]);
  await bring('Past orders', 'Import 1 past order', [
    'Name,Email,Financial Status,Fulfillment Status,Currency,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price',
    `${number},${email},paid,fulfilled,EUR,18.00,2020-02-20 12:00:00 +0000,1,Tote bag,18.00`,
  ]);

  await open('/customers');
  await page.getByRole('link', { name }).click();
  await page.getByText(/Customer since .*Feb.* 2020/).waitFor();
  await page.locator('.figure', { hasText: /^Orders\s*1\s*Last order/ }).waitFor();
  const contact = page.getByRole('region', { name: 'Contact' });
  await contact.getByText('From the old shop').waitFor();
  await contact.getByRole('button', { name: 'Edit' }).click();
  await dialog().getByLabel('Tags').fill('linen');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await contact.getByText('linen', { exact: true }).waitFor();
  await assertAccessible('an imported customer');

  await page.getByRole('link', { name: number }).click();
  await page.getByText('Tote bag').waitFor();
});

test('a table of codes and balances waits for its kind, and its columns can be assigned', async () => {
  const table = `Code,Balance,Email,Loppuu\nCARD${run}XY,20.00,holder-${run}@example.com,2099-12-31`;
  await visit({ bypassCSP: true });
  await signIn();
  await open('/import');
  await page.setInputFiles('input[type=file]', { name: 'cards.csv', mimeType: 'text/csv', buffer: Buffer.from(table) });

  await page.getByText('The table can be read in several ways.').waitFor();
  await page.getByLabel('What the table does').selectOption({ label: 'Adds reviews' });
  await page.getByText('Reviews need a product, stars and a date.').waitFor();

  await page.getByLabel('What the table does').selectOption({ label: 'Adds gift cards' });
  await page.getByLabel('Loppuu').selectOption({ label: 'Valid until' });
  await page.getByRole('button', { name: 'Import 1 gift card' }).waitFor();
  await assertAccessible('the columns of gift cards');
});
