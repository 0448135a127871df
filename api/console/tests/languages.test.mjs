// A merchant uploads a language, and staff and buyers read it. Comments name other shops' reports of each fault.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { before, test } from 'node:test';
import { assertAccessible, dialog, open, page, PHONE, signIn, visit } from './browser.mjs';
import { add, button, expectFailures, fill, press, product, see, unique } from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';
import { factsOf } from '../lib/language-facts.js';

const PRODUCTS = '{n} product|{n} products';
const POLISH = { one: '{n} produkt', few: '{n} produkty', many: '{n} produktów' };
const EMPTY = 'Your cart is empty';

const upload = content =>
  page.setInputFiles('input[type=file]', { name: 'pl.json', mimeType: 'application/json', buffer: Buffer.from(content) });
const cardOf = tag => page.getByRole('region', { name: `(${tag})` });

async function begin() {
  await visit({ bypassCSP: true });
  await signIn();
  await open('/shop/words/languages');
}

async function downloaded(control) {
  const [file] = await Promise.all([page.waitForEvent('download'), control.click()]);
  return JSON.parse(await readFile(await file.path(), 'utf8'));
}

async function addLanguage(context, tag, texts, parent = null) {
  await api('PUT', `/languages/${tag}`, { ...factsOf(tag), tag, parent, texts });
  context.after(() => api('DELETE', `/languages/${tag}`));
}

/** Returns the results of calls of `t` with the storefront's texts of a language. */
async function translated(tag, calls) {
  await visit();
  await button('Sign in').waitFor();
  return page.evaluate(
    async ([tag, calls]) => {
      const { lang, selectArea, t } = await import('/console/lib/i18n.js');
      lang.value = tag;
      await selectArea('storefront');
      return calls.map(call => t(...call));
    },
    [tag, calls],
  );
}

before(signInApi);

test('a template is translated, uploaded, offered, corrected and removed', async context => {
  const { further_languages = null } = await api('GET', '/settings');
  context.after(() => api('PATCH', '/settings', { further_languages }, { 'if-match': '*' }));

  await begin();
  await fill('Language code', 'PL-pl');
  const file = await downloaded(button('Download template'));
  assert.deepEqual([file.tag, file.name, file.formats.decimal], ['pl-PL', 'polski (Polska)', ',']);
  assert.deepEqual(file.texts.storefront[PRODUCTS], { one: '', few: '', many: '', other: '' });

  const markup = `<b>Pusty</b> &amp; 'koszyk'`;
  Object.assign(file.texts.storefront, { [EMPTY]: markup, [PRODUCTS]: { ...POLISH, other: '' }, 'A former text': 'Dawny' });
  // osCommerce/oscommerce2#564
  await upload(`\ufeff${JSON.stringify(file)}`);
  await cardOf('pl-PL').getByText('Storefront: 2 /').waitFor();
  await see('storefront → A former text');
  await cardOf('pl-PL').getByRole('button', { name: 'Offer to buyers' }).click();
  await cardOf('pl-PL').getByText('Offered to buyers').waitFor();
  await assertAccessible('the languages');

  // PrestaShop/PrestaShop#7279
  const buyer = await page.context().newPage();
  await buyer.goto(`${home}/cart?lang=pl-PL`);
  await buyer.getByRole('heading', { name: markup }).waitFor();
  await buyer.getByRole('link', { name: 'Zobacz wszystkie produkty' }).waitFor();

  // magento/magento2#8735
  const again = await downloaded(cardOf('pl-PL').getByRole('button', { name: 'Download' }));
  Object.assign(again.texts.storefront, { [EMPTY]: 'Koszyk jest pusty', Cart: 'Koszyk' });
  await upload(JSON.stringify(again));
  await cardOf('pl-PL').getByText('Storefront: 3 /').waitFor();
  await buyer.reload();
  await buyer.getByRole('heading', { name: 'Koszyk jest pusty' }).waitFor();

  await cardOf('pl-PL').getByRole('button', { name: 'Stop offering' }).click();
  await cardOf('pl-PL').getByRole('button', { name: 'Remove' }).click();
  await dialog().getByRole('button', { name: 'Remove' }).click();
  await cardOf('pl-PL').waitFor({ state: 'detached' });
});

test('corrected texts of the console appear without a reload', async context => {
  await begin();
  context.after(() => api('DELETE', '/languages/en'));

  await upload(JSON.stringify({ tag: 'en', texts: { console: { 'Download template': 'Fetch the form' } } }));
  await button('Fetch the form').waitFor();
});

test('a faulty code or file is explained, and nothing is stored', async () => {
  await begin();
  // medusajs/medusa#10417
  await fill('Language code', 'ptBR');
  await press('Download template');
  await see('Enter a code such as');
  await fill('Language code', 'pt_br');
  assert.equal((await downloaded(button('Download template'))).tag, 'pt-BR');

  const withText = text => JSON.stringify({ tag: 'pl-PL', texts: { storefront: { Cart: 'Koszyk', [PRODUCTS]: text } } });
  for (const [content, reason] of [
    ['{"tag": "pl",}', 'This is not valid JSON'],
    [Buffer.from(withText(POLISH), 'latin1'), 'encoding UTF-8'],
    ['null', 'Begin with a template'],
    [' '.repeat(3_000_000), 'at most 2 MiB'],
    // PrestaShop/PrestaShop#16168
    [withText('{liczba} szt.'), `storefront → ${PRODUCTS}: Use exactly these placeholders: {n}`],
    // shopware/shopware#8758
    [withText({ ...POLISH, many: '' }), 'Fill in these plural forms: many'],
  ]) {
    await upload(content);
    await see(reason);
  }

  expectFailures(/400/);
  assert.ok((await api('GET', '/languages')).data.every(one => one.tag !== 'pl-PL'));
});

// medusajs/medusa#11808, PrestaShop/PrestaShop#9944
test('a number takes the plural form of the language in which the text is written', async context => {
  await addLanguage(context, 'ru', {});

  for (const [tag, expected] of Object.entries({
    pl: ['0 produktów', '1 produkt', '2 produkty', '5 produktów', '201 produktów', '312 produktów', '322 produkty'],
    fr: ['0 produit', '2 produits'],
    ru: ['0 products', '1 product', '21 products'],
  })) {
    const calls = expected.map(text => [PRODUCTS, { n: parseInt(text) }]);
    assert.deepEqual(await translated(tag, calls), expected);
  }
});

// opencart/opencart#2028, PrestaShop/PrestaShop#41385
test('a missing text comes from the parent, and signs in texts and values stay as they are', async context => {
  await addLanguage(context, 'de-LU', { storefront: { 'Place order for {amount}': '{amount} %s% $1' } }, 'de');

  const calls = [['Cart'], ['constructor'], ['Place order for {amount}', { amount: '$& {n}|' }]];
  assert.deepEqual(await translated('de-LU', calls), ['Warenkorb', 'constructor', '$& {n}| %s% $1']);
});

test('staff get the nearest language, and its gaps in English', async context => {
  await addLanguage(context, 'sv', { 'console-start': { 'Sign in': 'Logga in' } });

  for (const [locale, verb, label] of [
    ['sv-FI', 'Logga in', 'Password'],
    ['zh-HK', '登入', '密碼'],
    ['zh-SG', '登录', '密码'],
    ['de-AT', 'Anmelden', 'Passwort'],
    ['it-IT', 'Sign in', 'Password'],
  ]) {
    await visit({ locale });
    await page.getByRole('button', { name: verb, exact: true }).waitFor();
    await page.getByLabel(label, { exact: true }).waitFor();
  }
});

test('the German console fits a phone, and has its manual and decimal commas', async () => {
  await visit(PHONE);
  await signIn();
  await page.evaluate(async () => (await import('/console/lib/i18n.js')).setLang('de'));

  for (const path of ['/orders', '/changes', '/shop/words/languages']) {
    await open(path);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width, path);
  }
  await cardOf('ko').getByText('Von einem Sprachmodell übersetzt').waitFor();

  const { id } = await api('POST', '/products', { title: unique(), variants: [{ code: unique(), price: cny(1_250) }] });
  await open(`/products/${id}`);
  assert.equal(await page.getByRole('textbox', { name: 'Preis', exact: true }).inputValue(), '12,50');

  await press('Hilfe');
  await button('Ein Produkt mit Varianten anlegen').waitFor();
});

test('the preview of an import explains its numbers in German', async () => {
  await visit();
  await signIn();
  await page.evaluate(async () => (await import('/console/lib/i18n.js')).setLang('de'));
  await open('/import');

  const rows = ['12.50', '9.90', '39,90'].map(price => `${unique()};Tee;${price}`);
  const buffer = Buffer.from(['SKU;Name;Preis', ...rows].join('\n'));
  await page.setInputFiles('input[type=file]', { name: 'tee.csv', mimeType: 'text/csv', buffer });
  await page.getByText('Die Preise dieser Datei werden wie 9.90 geschrieben. Die Zeile').waitFor();
  await page.locator('option', { hasText: /^Komma, wie in 9,90 \(.* → / }).waitFor({ state: 'attached' });
});

test('everyday German words find their settings', async () => {
  await visit();
  await signIn();
  await page.evaluate(async () => (await import('/console/lib/i18n.js')).setLang('de'));
  await open('/settings/all');

  const words = {
    '/settings/tax': ['Mehrwertsteuer', 'Umsatzsteuer', 'MwSt', 'Kleinunternehmer', 'OSS'],
    '/settings/payments': ['Vorkasse', 'Überweisung'],
    '/settings/carriers': ['DHL'],
    '/shop/opening': ['Urlaub'],
  };
  for (const [path, all] of Object.entries(words)) {
    for (const word of all) {
      await page.getByRole('searchbox').fill(word);
      await page.waitForURL(url => url.hash.endsWith(`q=${encodeURIComponent(word)}`));
      await page.locator(`.settings-index a[href$="${path}"]`).waitFor();
    }
  }
});

test('a small phone shows all the prescribed words of the order button', async context => {
  const { further_languages = null } = await api('GET', '/settings');
  context.after(() => api('PATCH', '/settings', { further_languages }, { 'if-match': '*' }));
  await api('PATCH', '/settings', { further_languages: ['en', 'nl'] }, { 'if-match': '*' });

  await visit({ viewport: { width: 320, height: 640 } }, '');
  await add(await product());
  await page.goto(`${home}/checkout?lang=nl`);

  const order = button('Bestelling met betalingsverplichting');
  const hidden = await order.evaluate(one => [one.scrollWidth - one.clientWidth, one.scrollHeight - one.clientHeight]);
  assert.deepEqual(hidden, [0, 0]);
});

// craftcms/commerce#442, magento/magento2#6889 and #21650
test('an amount in a German field is read as it was written, and thousands are never cents', async () => {
  await visit({ locale: 'de-DE' });
  await button('Anmelden').first().waitFor();

  const results = await page.evaluate(async () => {
    const { major, minor, withLocalPoint } = await import('/console/lib/format.js');
    const shown = withLocalPoint(major({ amount: 105_095, currency: 'EUR' }));
    return [shown, minor(shown, 'EUR'), minor('1.050', 'EUR')];
  });
  assert.deepEqual(results, ['1050,95', 105_095, undefined]);
});

test('the cart works in English if its texts cannot be loaded', async () => {
  await visit({}, '');
  await page.route(/\/texts\//, route => route.abort());
  await page.goto(`${home}/cart?lang=zh-CN`);

  await see(EMPTY);
  expectFailures(/ERR_FAILED/);
});

test('own words for the limits of prices also name those of withdrawals', async context => {
  const setWords = texts => api('PUT', '/words/en', { texts }, { 'if-match': '*' });
  const { texts = {} } = await api('GET', '/words/en');
  context.after(() => setWords(texts));
  await setWords({ Minimum: 'From', Maximum: 'To', 'Maximum per withdrawal': 'Limit' });

  await visit({}, '/cart?lang=en');
  await see(EMPTY);
  const words = await page.evaluate(async () => {
    const { t } = await import(performance.getEntriesByType('resource').find(one => one.name.includes('/i18n.js')).name);
    return [t('Minimum per withdrawal'), t('Maximum per withdrawal')];
  });
  assert.deepEqual(words, ['From', 'Limit']);
});

test('the reference is translated', async () => {
  await visit({ locale: 'zh-CN' }, '/api-docs');
  await page.getByRole('link', { name: '控制台', exact: true }).first().waitFor();
});
