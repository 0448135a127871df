// The index of the settings, the menu and the palette. Comments name other products' reports of each fault.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { dialog, open, page, signIn, trouble, visit } from './browser.mjs';
import { newEmail, see } from './buyer.mjs';
import { api, signInApi } from './shop.mjs';

const ENTRIES = '.settings-index a';
const MENU = '.side-link';

const pathsOf = links => page.locator(links).evaluateAll(all => all.map(link => link.hash.slice(1)));
const setLang = tag => page.evaluate(async tag => (await import('/console/lib/i18n.js')).setLang(tag), tag);

/** Opens the index as the owner, or as a new person with a role. */
async function begin(role) {
  const email = role && newEmail();
  const person = role && (await api('POST', '/staff', { email, name: role, role }));
  await visit({}, '/console/#/settings/all');
  await signIn(email, person?.password);
}

async function search(text) {
  await page.getByRole('searchbox').fill(text);
  return pathsOf(ENTRIES);
}

/** Returns the pages that the palette offers for a text. */
async function searchPalette(text) {
  await page.locator('.side-search').click();
  await page.locator('#palette-list[role=listbox]').waitFor();
  await dialog().getByRole('combobox').fill(text);
  const paths = await pathsOf('#palette-list a[href]');
  await page.keyboard.press('Escape');
  return paths;
}

before(signInApi);

// RocketChat/Rocket.Chat#16091: a search without a match listed all settings
// hajkmap/Hajk#1158: "(" or "\" in a filter crashed the admin panel
test('a search without a match lists nothing, whatever its characters', async () => {
  await begin();
  for (const text of ['nonsense', '(\\', '.*', '%&q=?#']) {
    assert.deepEqual(await search(text), [], text);
    await see(`No results for “${text}”`);
  }
});

// RocketChat/Rocket.Chat#21029: the setting with the typed name was not listed first
test('the name of a page finds that page first, in every language', async () => {
  await begin();
  await page.getByRole('searchbox').waitFor();
  const misplaced = await page.evaluate(async () => {
    const { languagesWith, setLang } = await import('/console/lib/i18n.js');
    const { findSections } = await import('/console/pages/settings/sections.js');
    const misplaced = [];
    for (const { tag } of languagesWith('console')) {
      await setLang(tag);
      for (const { label } of findSections('')) {
        const first = findSections(label)[0].label;
        if (first !== label) misplaced.push(`${tag}: ${label} finds ${first}`);
      }
    }
    return misplaced;
  });
  assert.deepEqual(misplaced, []);
});

// shopware/shopware#13073: a search did not find the name that the list showed
test('the heading of a topic finds its pages', async () => {
  await begin();
  assert.ok((await search('Extensions')).includes('/settings/themes'));
  assert.ok((await search('Monitoring')).includes('/log'));
  assert.ok(!(await search('tax')).includes('/manufacturers'));
});

// ColorlibHQ/AdminLTE#3398: the search of the menu needed the accents
test('the index and the palette find a page without its accents', async () => {
  await begin();
  await setLang('de');
  await page.getByRole('heading', { name: 'Einstellungen' }).waitFor();
  assert.deepEqual(await search(' PRUFPROTOKOLL '), ['/audit']);
  assert.ok((await searchPalette('buchprufungen')).includes('/books'));
});

// metabase/metabase#49729, magento/magento2#7698: the search offered pages that the role could not open
test('the index and the palette offer a role only its own pages', async () => {
  await begin('WAREHOUSE');
  assert.deepEqual(await search('warehouses'), ['/settings/locations']);
  for (const text of ['backups', 'two-step', 'SMTP', 'webhooks']) {
    assert.deepEqual([await search(text), await searchPalette(text)], [[], []], text);
  }
});

// pagekit/pagekit#883: an entry of the menu led to its first page, although the role could only open the others
// joomla/joomla-cms#19478: a link in the menu led to a 403
test('the menu and the index lead a role to pages that it may read', async () => {
  await begin('FINANCE');
  await open('/settings/all');
  assert.ok((await pathsOf(MENU)).includes('/shop/opening'));
  // These pages also read payments, the catalogue, stock or staff.
  const paths = [...(await search('WeChat')), ...(await search('warehouses')), ...(await search('SSO'))];
  assert.ok(paths.includes('/settings/payments'), String(paths));
  for (const path of ['/shop/opening', ...paths]) {
    await open(path);
    assert.deepEqual(trouble, [], path);
  }
});

// PrestaShop/PrestaShop#42311: the entries of a disabled module stayed in the menu
test('a module that is off is not in the menu, but its address opens it', async () => {
  await visit({}, '/console/#/gift-cards');
  // Other tests use the modules of this shop.
  await page.route('**/reports/tasks', route => route.fulfill({ json: { modules: [] } }));
  await signIn();
  await page.getByRole('heading', { name: 'Gift cards', level: 1 }).waitFor();
  for (const path of ['/promotions', '/products', '/payments']) {
    await open(path);
    assert.doesNotMatch(String(await pathsOf('nav a')), /gift-cards|reviews|reversals|agents/, path);
  }
  assert.deepEqual(await searchPalette('Disputes'), []);
});

// strapi/strapi#12567: signing in lost the address and its query
// bludit/bludit#78: the admin panel's address needed its last slash
test('a bookmarked search survives a missing slash, the sign-in and "back"', async () => {
  await visit({}, '/console#/settings/all?q=smtp');
  await signIn();
  await page.getByRole('searchbox').press('Enter');
  await page.getByLabel('Search the settings').waitFor({ state: 'detached' });
  assert.match(page.url(), /#\/notifications\/channels$/);
  await page.goBack();
  assert.equal(await page.getByRole('searchbox').inputValue(), 'smtp');
  assert.deepEqual(await pathsOf(ENTRIES), ['/notifications/channels']);
});

// Automattic/jetpack#6601: after the settings were rearranged, their bookmarks opened a blank page
// saleor/saleor#3566: a page of settings also marked another entry of the menu
test('an address from before the indexes opens its page, under one entry of the menu', async () => {
  await begin();
  for (const [path, title, entry] of [
    ['/settings', 'General', '/settings/all'],
    ['/staff', 'Staff', '/settings/all'],
    ['/settings/front-end', 'Own front end', '/system'],
    ['/stock/checks', 'Stock checks', '/system'],
    ['/settings/removed', 'Page not found', '/settings/all'],
  ]) {
    await open(path);
    await page.getByRole('heading', { name: title, level: 1 }).waitFor();
    assert.deepEqual(await pathsOf(`${MENU}[aria-current]`), [entry], path);
  }
});
