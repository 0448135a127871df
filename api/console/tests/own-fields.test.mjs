// Own fields, from their definition in the console to the buyer's pages.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import { PASSWORD, expectFailures, fill, newEmail, see } from './buyer.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

before(signInApi);
after(async () => {
  const own = (await api('GET', '/fields?limit=200')).data.filter(one => one.key.endsWith(run));
  for (const { id } of own) await api('PATCH', `/fields/${id}`, { archived: true }, { 'if-match': '*' });
});

const OPTIONS = { bypassCSP: true, reducedMotion: 'reduce', ...PHONE };
const field = name => page.getByLabel(name, { exact: true });
const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();

test('a merchant defines and fills fields, and buyers see the public one', async () => {
  await api('POST', '/fields', { on: 'variant', key: `shelf_${run}`, type: 'integer', label: 'Shelf', max: 9 });
  const variants = [{ code: `KNIFE-${run}`, price: cny(8_000), on_hand: 5 }];
  const { id, slug } = await api('POST', '/products', { title: `Knife ${run}`, status: 'ACTIVE', hidden: true, variants });

  await visit(OPTIONS);
  await signIn();
  await open('/settings/fields');
  await press('New field');
  await fill('Name', 'Steel');
  await field('Type').selectOption('choice');
  await fill('Choices, one per line', '<b>Carbon</b>\nStainless');
  await field('Who sees it').selectOption('PUBLIC');
  await fill('Name in files and conditions', `steel_${run}`);
  await assertAccessible('a new field');
  await press('Save', dialog());
  await said('Saved');

  await open(`/products/${id}`);
  await field('Steel').selectOption('<b>Carbon</b>');
  await fill('Shelf', '10');
  await press('Save');
  await field('Shelf').and(page.locator('[aria-invalid]')).waitFor();
  expectFailures(/400/);
  await fill('Shelf', '0');
  await press('Save');
  await page.getByRole('region', { name: 'Unsaved changes' }).waitFor({ state: 'detached' });
  assert.deepEqual((await api('GET', `/products/${id}`)).variants[0].fields, { [`shelf_${run}`]: 0 });

  await visit(OPTIONS, `/p/${slug}?lang=en`);
  await see('<b>Carbon</b>');
  assert.doesNotMatch(await page.content(), new RegExp(`Shelf|shelf_${run}`));
});

test('a customer registers with a required field, and staff change it', async () => {
  const key = `trade_${run}`;
  await api('POST', '/fields', { on: 'customer', key, type: 'text', label: 'Trade', access: 'BUYER', required: true });
  await api('POST', '/fields', { on: 'customer', key: `since_${run}`, type: 'date', label: 'Member since' });

  await visit(OPTIONS, '/account?lang=en#profile');
  await press('New here? Create an account');
  await field('Trade').waitFor();
  for (const [name, text] of Object.entries({ Name: 'Ada', 'E-mail': newEmail(), Password: PASSWORD })) await fill(name, text);
  await press('Create account');
  await see('Please fill this in');
  expectFailures(/400/);

  await fill('Trade', 'Cook');
  const [response] = await Promise.all([page.waitForResponse('**/auth/register'), press('Create account')]);
  const { customer } = await response.json();
  await field('Phone').waitFor();
  assert.equal(await field('Trade').inputValue(), 'Cook');
  await assertAccessible('the profile');

  // West of Greenwich, the day must not become the one before.
  await visit({ ...OPTIONS, timezoneId: 'America/Los_Angeles' });
  await signIn();
  await open(`/customers/${customer.id}`);
  await press('Enter values');
  await fill('Trade', 'Baker');
  await fill('Member since', '1964-02-29');
  await press('Save', dialog());
  await page.getByText(/Feb 29, 1964|29 Feb 1964/).waitFor();
  assert.deepEqual((await api('GET', `/customers/${customer.id}`)).fields, { [key]: 'Baker', [`since_${run}`]: '1964-02-29' });
});

test('a buyer limits a number, and the limit outlasts the next filter', async () => {
  const key = `blade_${run}`;
  await api('POST', '/fields', { on: 'product', key, type: 'integer', label: 'Blade', access: 'PUBLIC' });
  for (const [length, Handle] of [
    [8, 'Oak'],
    [9, 'Ash'],
    [20, 'Oak'],
  ]) {
    const variants = [{ code: `BLADE-${length}-${run}`, price: cny(8_000), on_hand: 5 }];
    const title = `Cleaver${run} ${length}`;
    const product = { title, status: 'ACTIVE', variants, attributes: { Handle }, fields: { [key]: length } };
    const { log_index } = await api('POST', '/products', product);
    // A page of results waits only briefly for the index of the search.
    for (let tries = 0; (await api('GET', '/search/products?limit=1')).as_of_index < log_index; tries += 1)
      assert.ok(tries < 200, 'the search lacks the product');
  }

  await visit({}, `/search?q=Cleaver${run}&lang=en`);
  await page.getByRole('group', { name: 'Blade' }).getByLabel('Maximum').fill('10');
  await press('Show products');
  await page.waitForURL(/range=10/);

  await page.getByRole('checkbox', { name: 'Oak' }).click();
  await field('Remove Handle: Oak').waitFor();
  await field('Remove Blade: ≤ 10').waitFor();
  assert.deepEqual(await page.locator('.tile b[dir]').allTextContents(), [`Cleaver${run} 8`]);
});
