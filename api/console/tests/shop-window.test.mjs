// What a visitor meets before ordering: pictures, suggestions, the address and the contact form, and their weight.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, loseResponses, open, page, said, signIn, visit } from './browser.mjs';
import { beginToBuy, button, expectFailures, fill, follow, orderPath, press, product, see, unique } from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

const ANY = { 'if-match': '*' };
const FIRST_VISIT_BYTES_MAX = 40_000;

before(signInApi);

test('a first visit loads at most 40 KB besides its pictures, also with the typeface that is downloaded', async t => {
  const look = await api('GET', '/config/look');
  t.after(() => api('PUT', '/config/look', look, ANY));
  await api('PUT', '/config/look', { ...look, typeface: 'FIGTREE' }, ANY);

  await visit({}, '/');
  await page.waitForLoadState('networkidle');
  const loaded = await page.evaluate(() => performance.getEntries().map(one => [one.name, one.encodedBodySize ?? 0]));
  const bytes = loaded.filter(([name]) => !name.includes('/media/')).reduce((sum, [, size]) => sum + size, 0);
  t.diagnostic(`${bytes} bytes`);
  assert.ok(bytes <= FIRST_VISIT_BYTES_MAX, JSON.stringify(loaded));
  await assertAccessible('/');
});

// Shopify/dawn#3874
test('pictures are swiped and enlarged, also after choosing another variant', async () => {
  const { logo, icon } = await api('GET', '/config/look');
  const variants = ['S', 'L'].map(size => ({ code: unique(), price: cny(900), on_hand: 5, options: [size] }));
  variants[1].picture = icon;
  const media = [{ hash: logo }, { hash: icon }];
  const { slug } = await api('POST', '/products', { title: unique(), status: 'ACTIVE', options: ['Size'], variants, media });
  const shows = number => page.locator(`.gallery:has([data-ready]) #picture-${number}[aria-current]`).waitFor();

  await visit(PHONE, `/p/${slug}`);
  await shows(1);
  const touch = await page.context().newCDPSession(page);
  const { y } = await page.locator('.slides').boundingBox();
  for (const [type, ...xs] of [['touchStart', 350], ['touchMove', 200], ['touchMove', 40], ['touchEnd']])
    await touch.send('Input.dispatchTouchEvent', { type, touchPoints: xs.map(x => ({ x, y: y + 100 })) });
  await shows(2);

  await follow('L');
  await page.waitForURL(/sku=/);
  await shows(2);
  await page.locator('.slides').tap();
  await dialog().tap();
  assert.ok((await page.locator('[data-zoomed] img').boundingBox()).width > 2 * PHONE.viewport.width);
  await assertAccessible('an enlarged picture');
  await press('Next picture');
  await shows(1);
  await press('Close');
  await assertAccessible(slug);
});

// Shopify/dawn#1372, #2199 and #1431
test('suggestions follow the text, fit a phone, and are chosen with the keys', async () => {
  await visit(PHONE, '/cart');
  const field = page.locator('[name=q]');
  const option = name => page.getByRole('option', { name }).first();
  await field.fill('qqqzzz');
  await option('No products found').waitFor();
  await field.fill('lidd');
  await option(/lidded.*¥/i).waitFor();
  assert.ok((await page.getByRole('listbox').boundingBox()).x >= 0);
  await assertAccessible('suggestions');

  await field.fill('');
  assert.equal(await page.getByRole('option').count(), 0);
  await field.fill('lidded');
  await option(/lidded/i).waitFor();
  await field.press('ArrowDown');
  await field.press('Enter');
  await page.waitForURL(/\/p\/.*lidded/);
});

test('a word that a phone’s keyboard is still composing gets suggestions', async () => {
  await visit(PHONE, '/cart');
  await page.locator('[name=q]').focus();
  const keyboard = await page.context().newCDPSession(page);
  await keyboard.send('Input.imeSetComposition', { text: 'lidd', selectionStart: 4, selectionEnd: 4 });
  await page.getByRole('option', { name: 'lidded' }).first().waitFor();
});

// woocommerce/woocommerce#11031, furious-luke/django-address#194, angelleye/paypal-woocommerce#371
test('a street without a number is questioned but accepted, with company and second line', async () => {
  await beginToBuy(await product(), PHONE);
  await fill('Street address', 'Mill Lane');
  await fill('Company at this address', '<i>Tea Ltd');
  await fill('Apartment, floor, building', 'Rose Cottage');
  await press('Place order');
  await see('Is the house number missing?');
  await assertAccessible('/checkout');

  await page.getByLabel('This address has no house number').check();
  await press('Place order');
  await page.waitForURL(/\/o\//);
  await see(/<i>Tea Ltd.*Mill Lane, Rose Cottage/);
  assert.equal((await api('GET', orderPath())).address.company, '<i>Tea Ltd');
});

test('a Chinese buyer chooses city and district, and types one that is not listed', async () => {
  const list = name => page.locator(`select[name=${name}]`);
  await beginToBuy(await product(), PHONE);
  await page.goto(`${home}/checkout?lang=zh`);
  assert.equal(await list('city').inputValue(), 'Hangzhou');
  await list('city').selectOption('杭州市');
  await list('district').selectOption('西湖区');
  await assertAccessible('/checkout');

  await list('region').selectOption('CN-13');
  assert.deepEqual([await list('city').inputValue(), await page.getByLabel('区县').inputValue()], ['', '']);
  await list('city').selectOption('保定市');
  await list('district').selectOption('其他');
  await fill('区县', '雄安新区');
  await page.locator('button[form=checkout]').click();
  await page.waitForURL(/\/o\//);

  const { region, city, district } = (await api('GET', orderPath())).address;
  assert.deepEqual([region, city, district], ['CN-13', '保定市', '雄安新区']);
});

test('a rule for a German state makes the checkout list the states by name', async t => {
  const zones = [{ regions: ['DE-BY'], first_fee_minor: 900 }];
  const { id } = await api('POST', '/shipping-templates', { code: unique(), by: 'QUANTITY', zones });
  t.after(() => api('DELETE', `/shipping-templates/${id}`, undefined, ANY));

  await beginToBuy(await product());
  await page.getByLabel('Country or region').selectOption('DE');
  assert.deepEqual(await page.getByLabel('Province or state').selectOption({ label: 'Bayern' }), ['DE-BY']);
});

test('a message outlasts a lost response and a reload, and staff get it once', async () => {
  const text = `<b>${unique()}`;
  await visit(PHONE, '/');
  await follow('Write to us');
  await fill('Name', 'Test buyer');
  await fill('E-mail', 'buyer@example.com');
  await fill('Your message', text);
  await loseResponses('/enquiries', () => press('Send message'), page.getByRole('alert'));
  expectFailures(/ERR_FAILED/);
  await assertAccessible('/contact');
  await page.reload();
  await press('Send message');
  await see('We have received your message');

  await visit({});
  await signIn();
  await open('/enquiries');
  await assertAccessible('/enquiries');
  const entry = page.getByRole('article').filter({ hasText: text });
  assert.match(await entry.getByRole('link').getAttribute('href'), /^mailto:buyer@example.com\?/);
  await entry.getByRole('button', { name: 'Mark as done' }).click();
  await entry.waitFor({ state: 'detached' });
});

test('a name is translated in the console, and a black SVG logo gets a light header', async t => {
  const { names } = await api('GET', '/words/zh-CN/names');
  t.after(() => api('PUT', '/words/zh-CN/names', { names }, ANY));
  await visit({});
  await signIn();
  await open('/shop/words/names?lang=zh-CN');
  await fill('Express delivery', '次日达');
  await press('Save');
  await said('Saved');
  await assertAccessible('/shop/words/names');
  assert.match(await (await fetch(`${home}${(await product()).path}?lang=zh`)).text(), /次日达/);

  await open('/shop');
  const buffer = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 30 10"><path d="M0 0h28v9H0z"/></svg>');
  await page.getByLabel('Logo', { exact: true }).setInputFiles({ name: 'logo.svg', mimeType: 'image/svg+xml', buffer });
  await press('Use a light header');
  await button('Use a light header').waitFor({ state: 'detached' });
});
