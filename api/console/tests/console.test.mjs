// Browser tests of the console, against a running node:
//
//   agora dev                                                        prints the address, e-mail and password
//   apt-get install -y chromium-headless-shell fonts-noto-cjk && npm install
//   AGORA=http://127.0.0.1:8081 AGORA_EMAIL=… AGORA_PASSWORD=… npm test
//
// They create products, customers and orders. Use a shop for trying things out, not a real one.
// playwright-core does not include a browser. Set CHROMIUM to use another one than Debian's.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, beforeEach, test } from 'node:test';
import { assertAccessible, context, dialog, open, page, PHONE, said, settled, signIn, trouble, visit } from './browser.mjs';
import { api, email, home, password, prepare, run } from './shop.mjs';

let shop;

before(async () => {
  shop = await prepare();
});
beforeEach(async () => {
  await visit();
  await signIn();
});

test('a wrong password is explained, and a session survives a reload until the person signs out', async () => {
  await page.getByRole('button', { name: email }).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByLabel('E-mail').fill(email);
  await page.getByLabel('Password', { exact: true }).fill('not the password');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('alert').getByText('don’t match').waitFor();
  assert.match(trouble.splice(0).join(), /401/, 'the browser reports the rejected request');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.locator('.app').waitFor();
  await page.reload();
  await page.locator('.app').waitFor();
  assert.deepEqual(
    await page.evaluate(() => Object.keys(localStorage).filter(name => /token|secret|password/i.test(name))),
    [],
    'no secret is stored where scripts can read it',
  );
});

test('filters are part of the URL and survive a reload and "back"', async () => {
  await open('/orders');
  await page.getByRole('button', { name: 'Status' }).click();
  await page.getByRole('checkbox', { name: 'Cancelled' }).check();
  await page.keyboard.press('Escape');
  await page.waitForURL(/status_in=CANCELLED/);
  await page.locator('.table-box[aria-busy="false"] tbody tr', { hasText: 'Cancelled' }).first().waitFor();
  const first = page.locator('tbody a.row').first();
  const address = await first.getAttribute('href');
  await first.click();
  await page.locator('.steps').waitFor();
  await page.goBack();
  await page.reload();
  await settled();
  assert.equal(await page.locator('tbody a.row').first().getAttribute('href'), address);
  assert.deepEqual([...new Set(await page.locator('tbody .badge').allInnerTexts())], ['Cancelled']);
});

test('an order is shipped with its tracking number', async () => {
  await open(`/orders/${shop.orders[2]}`);
  await page.getByRole('button', { name: 'Ship', exact: true }).click();
  await dialog().getByLabel('Carrier').selectOption('ZTO Express');
  await dialog().getByLabel('Tracking number').fill(`zt-４２ ${run}`);
  await page.keyboard.press('Enter');
  await said('Shipped');
  await page.locator('.card', { hasText: 'Shipment' }).getByText(`ZT42${run}`).waitFor();
  await page.getByRole('link', { name: 'Next order to ship' }).waitFor();
  assert.deepEqual(await page.locator('.steps [data-done] b').allInnerTexts(), ['Ordered', 'Paid', 'Shipped']);
  assert.equal((await api('GET', `/shipments?order_no=${shop.orders[2]}`)).data[0].carrier, 'zto');
});

test('an order can be paid, and cancelled with a refund', async () => {
  await open(`/orders/${shop.orders[10]}`);
  await page.getByRole('button', { name: 'Pay from wallet' }).click();
  await dialog().getByRole('button', { name: 'Pay ¥88.00' }).click();
  await page.locator('h1 + .badge', { hasText: 'To ship' }).waitFor();
  await page.getByRole('button', { name: 'More actions' }).click();
  await page.getByRole('button', { name: 'Cancel order' }).click();
  await dialog().getByLabel('Reason').fill('ordered twice');
  await dialog().getByRole('button', { name: 'Cancel order' }).click();
  await page.locator('.card', { hasText: 'Payment' }).getByText('−¥88.00').waitFor();
});

test('staff place an order for a customer', async () => {
  await open('/orders/new');
  await page.getByLabel('Find a customer').fill(`Li Lei ${run}`);
  await page.getByRole('button', { name: `Li Lei ${run}` }).click();
  await page.getByLabel('Add a product').fill(`JAS-${run}`);
  await page.getByRole('button', { name: `JAS-${run}` }).click();
  await page.getByRole('button', { name: 'Increase' }).click();
  await page.getByLabel('Payment method').selectOption('Wallet');
  await page.getByLabel('Delivery address').selectOption('Collected in person');
  await page.getByRole('button', { name: 'Place order for ¥98.00' }).click();
  await page.getByText('2 units').waitFor();
  await page.locator('h1 + .badge', { hasText: 'To ship' }).waitFor();
});

test('a customer who is not known yet is added with the order', async () => {
  await open('/orders/new');
  await page.locator('input:focus').waitFor();
  // A barcode scanner presses Enter before the results are there.
  await page.keyboard.type(`JAS-${run}`);
  await page.keyboard.press('Enter');
  await page.getByRole('listitem').getByText(`茉莉龙珠 ${run}`, { exact: true }).waitFor();
  await page.getByLabel('Find a customer').fill(`New ${run}`);
  await page.getByRole('button', { name: `Add “New ${run}”` }).click();
  await dialog().getByRole('button', { name: 'Add' }).click();
  await page.getByText('Wallet: ¥0.00').waitFor();
  await page.getByLabel('Delivery address').selectOption('Collected in person');
  await page.getByLabel('Payment method').selectOption('Wallet');
  await page.getByRole('button', { name: 'Place order for ¥49.00' }).click();
  await page.getByRole('alert').getByText('The balance is only ¥0.00').waitFor();
  assert.match(trouble.splice(0).join(), /409/);
  await page.getByLabel('Payment method').selectOption('The buyer chooses');
  await page.getByRole('button', { name: 'Place order for ¥49.00' }).click();
  await page.locator('h1 + .badge', { hasText: 'Awaiting payment' }).waitFor();
});

test('if two people edit a product, both versions are shown', async () => {
  const path = `/products/${shop.product.id}`;
  await open(path);
  await page.getByLabel('Name', { exact: true }).fill(`Mine ${run}`);
  const { version } = await api('GET', path);
  await api('PATCH', path, { title: `Theirs ${run}` }, { 'if-match': `"v${version}"` });
  await page.keyboard.press('Control+s');
  await dialog().getByText(`Theirs ${run}`).waitFor();
  assert.match(trouble.splice(0).join(), /412/);
  await dialog().getByText(`Mine ${run}`).waitFor();
  await dialog().getByRole('button', { name: 'Save mine' }).click();
  await said('Saved');
  assert.equal((await api('GET', path)).title, `Mine ${run}`);
  await page.getByRole('heading', { name: `Mine ${run}` }).waitFor();

  // Changes of different fields do not exclude each other.
  await page.getByRole('textbox', { name: 'Description' }).fill('Also mine.');
  const { version: next } = await api('GET', path);
  await api('PATCH', path, { tags: ['theirs'] }, { 'if-match': `"v${next}"` });
  await page.keyboard.press('Control+s');
  await page.getByRole('region', { name: 'Unsaved changes' }).waitFor({ state: 'detached' });
  trouble.splice(0);
  const { description, tags } = await api('GET', path);
  assert.deepEqual([description, tags], ['Also mine.', ['theirs']]);
});

test('a product is created with its variants, gets a new price and is published', async () => {
  await open('/products/new');
  await page.getByLabel('Name', { exact: true }).fill(`Clay cup ${run}`);
  await page.getByRole('button', { name: 'Add options' }).click();
  await page.getByLabel('Option 1', { exact: true }).fill('Colour');
  await page.getByLabel('Add a value to Colour').fill('red');
  await page.keyboard.press('Enter');
  await page.getByLabel('SKU of red').fill(`CUP-${run}`);
  await page.getByLabel('Price of red', { exact: true }).fill('12.50');
  await page.getByLabel('Units on hand of red').fill('7');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.waitForURL(/prd_/);
  await page.getByRole('link', { name: '7 available' }).waitFor();
  await page.getByLabel('Price of red', { exact: true }).fill('13');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('region', { name: 'Unsaved changes' }).waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Publish' }).click();
  await page.locator('h1 + .badge', { hasText: 'Active' }).waitFor();
  assert.equal((await api('GET', `/skus/by-code/CUP-${run}`)).price.amount, 1_300);
});

test('a removed variant is no longer for sale', async () => {
  const price = { amount: 900, currency: 'CNY' };
  const variants = ['tall', 'flat'].map(shape => ({ code: `${shape}-${run}`, options: [shape], price }));
  const jug = await api('POST', '/products', { title: `Jug ${run}`, status: 'ACTIVE', options: ['Shape'], variants });
  await open(`/products/${jug.id}`);
  await page.getByRole('button', { name: 'Remove flat' }).click();
  await page.getByRole('button', { name: 'Save' }).click();
  await said('Saved');
  assert.equal((await api('GET', `/skus/by-code/flat-${run}`)).sellable, false);
  assert.equal((await api('GET', `/skus/by-code/tall-${run}`)).sellable, true);
});

test('errors are shown at their fields, in the language of the person', async () => {
  await page.evaluate(() => localStorage.setItem('agora.lang', 'zh-CN'));
  await page.reload();
  await page.locator('.app').waitFor();
  await open('/products/new');
  await page.locator('input:focus').waitFor();
  await page.keyboard.type(`月光白 ${run} `);
  await page.keyboard.press('Control+s');
  await page.getByText('请填写此项').waitFor();
  // The price gets the focus in the next frame.
  await page.locator('[inputmode=decimal]:focus').waitFor();
  await page.keyboard.type('12.5');
  await page.getByLabel('编码', { exact: true }).fill(`JAS-${run}`);
  await page.keyboard.press('Control+s');
  await page.getByText(`“JAS-${run}”已被使用`).waitFor();
  assert.match(trouble.splice(0).join(), /409/);
  // Without a code, the product gets one of its own.
  await page.getByLabel('编码', { exact: true }).fill('');
  await page.keyboard.press('Control+s');
  await page.waitForURL(/prd_/);
  await page.getByRole('link', { name: /可售/ }).waitFor();
  assert.match(await page.getByLabel('编码', { exact: true }).inputValue(), /^[A-Z\d]{4}-[A-F\d]{6}$/);
});

test('a photo of 48 megapixels is scaled down before it is uploaded', async () => {
  await open('/products/new');
  const bytes = await page.evaluate(async () => {
    const canvas = new OffscreenCanvas(8064, 6048);
    canvas.getContext('2d').fillRect(0, 0, 100, 100);
    return [...new Uint8Array(await (await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.1 })).arrayBuffer())];
  });
  const uploaded = page.waitForResponse(response => response.url().includes('/files?'));
  await page.setInputFiles('.media input[type=file]', { name: 'large.jpg', mimeType: 'image/jpeg', buffer: Buffer.from(bytes) });
  assert.equal((await (await uploaded).json()).width, 4619);
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
});

test('a picture stays as it is within the limits, stays transparent beyond them, and survives a failing canvas', async () => {
  const results = await page.evaluate(async () => {
    const { productPicture } = await import('/console/lib/photos.js');
    const blank = async (width, height, type) => {
      const canvas = new OffscreenCanvas(width, height);
      canvas.getContext('2d');
      return canvas.convertToBlob({ type });
    };
    const sent = async file => {
      const result = await productPicture(file);
      if (result === file) return 'unchanged';
      const picture = await createImageBitmap(result);
      const corner = new OffscreenCanvas(1, 1).getContext('2d');
      corner.drawImage(picture, 0, 0);
      return `${result.type} ${picture.width}×${picture.height}, alpha ${corner.getImageData(0, 0, 1, 1).data[3]}`;
    };
    const padded = async (width, height) => new Blob([await blank(width, height), new Uint8Array(10 << 20)]);
    const photo = await blank(30, 20, 'image/jpeg');
    const all = [];
    for (const file of [await blank(5000, 4000), await padded(30, 20), await padded(20, 17000), photo])
      all.push(await sent(file));
    OffscreenCanvas.prototype.getContext = () => null;
    return [...all, await sent(photo)];
  });
  const converted = ['image/webp 30×20, alpha 0', 'image/png 20×17000, alpha 0', 'image/jpeg 30×20, alpha 255'];
  assert.deepEqual(results, ['unchanged', ...converted, 'unchanged']);
});

test('a picture is uploaded and shown in lists', async () => {
  const path = `/products/${shop.jasmine.id}`;
  await open(path);
  const buffer = await page.screenshot({ clip: { x: 0, y: 0, width: 200, height: 200 } });
  await page.setInputFiles('.media input[type=file]', { name: 'tea.png', mimeType: 'image/png', buffer });
  await page.getByLabel('What image 1 shows').fill('A bowl of tea');
  await page.getByRole('button', { name: 'Save' }).click();
  await said('Saved');
  assert.equal((await api('GET', path)).media[0].alt, 'A bowl of tea');
  await open('/products');
  const picture = page.getByRole('row', { name: `茉莉龙珠 ${run}` }).locator('img');
  await page.waitForFunction(one => one.complete && one.naturalWidth > 0, await picture.elementHandle());
});

test('stock is received and corrected, and its movements add up', async () => {
  await open(`/stock/${shop.jasmine.variants[0].sku_id}`);
  await page.getByRole('button', { name: 'Change stock' }).click();
  await dialog().getByLabel('Units').fill('5');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await said('Saved. 25 on hand.');
  await page.getByRole('button', { name: 'Change stock' }).click();
  await dialog().getByRole('button', { name: 'Remove units' }).click();
  await dialog().getByLabel('Units').fill('2');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await dialog().getByText('Choose a reason').waitFor();
  await dialog().getByLabel('Reason').selectOption('Damaged');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await page.locator('.levels dd', { hasText: '23' }).first().waitFor();
  await page.getByRole('button', { name: 'Change stock' }).click();
  await dialog().getByRole('button', { name: 'Stocktake' }).click();
  await dialog().getByLabel('Units counted').fill('19');
  await page.keyboard.press('Enter');
  await said('Saved. 19 on hand.');
  assert.equal((await api('GET', `/stock/movements?sort=-time&sku_id=${shop.jasmine.variants[0].sku_id}`)).data[0].delta, -4);
  await page.getByText('adds up').waitFor();
});

test('a delivery of several products is received together', async () => {
  await open('/stock');
  await page.getByRole('button', { name: 'Receive a delivery' }).click();
  for (const [size, units] of [
    ['50', '6'],
    ['100', '4'],
  ]) {
    await dialog().getByLabel('Add a product').fill(`GRN-${run}-${size}`);
    await page.keyboard.press('Enter');
    await dialog().getByLabel(`${size} g`).fill(units);
  }
  await dialog().getByRole('button', { name: 'Add 10 units' }).click();
  await said('10 units received');
  const [last, other] = (await api('GET', '/stock/movements?sort=-time&type_in=RECEIVED&limit=2')).data;
  assert.deepEqual([last.log_index, last.delta + other.delta], [other.log_index, 10]);
});

test('a category is created, moved and hidden', async () => {
  const [gifts, tea] = [`Gifts ${run}`, `Tea ${run}`];
  await open('/categories');
  await page.getByRole('button', { name: 'New category' }).click();
  await dialog().getByLabel('Name').fill(gifts);
  await page.keyboard.press('Enter');
  const row = page.getByRole('row', { name: gifts });
  await row.waitFor();
  await page.getByRole('button', { name: `Actions for ${gifts}` }).click();
  await page.getByRole('button', { name: 'Move' }).click();
  await dialog().getByLabel('Into').selectOption(shop.category.id);
  await dialog().getByRole('button', { name: 'Move' }).click();
  await said('Moved');
  const found = (await api('GET', `/categories?parent_id=${shop.category.id}`)).data.map(one => one.name);
  assert.ok(found.includes(gifts), `${gifts} is in ${tea}`);
  await page.getByRole('button', { name: `Actions for ${gifts}` }).click();
  await page.getByRole('button', { name: 'Hide' }).click();
  await row.getByText('Hidden').waitFor();
});

test('Chinese text is found in lists and by the command palette', async () => {
  await open('/stock');
  await page.getByRole('searchbox').fill('茉莉');
  await page.waitForURL(/q=/);
  await page.getByRole('link', { name: `茉莉龙珠 ${run}` }).waitFor();
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill(`龙珠 ${run}`);
  await page.getByRole('option', { name: `茉莉龙珠 ${run}` }).waitFor();
  await page.getByRole('combobox').fill('茉');
  await page.getByRole('option', { name: /茉莉/ }).first().waitFor();
  await page.getByRole('combobox').fill(`龙珠 ${run}`);
  await page.getByRole('option', { name: `茉莉龙珠 ${run}`, selected: true }).waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { level: 1, name: `茉莉龙珠 ${run}` }).waitFor();
});

test('the axes of charts have round numbers and times', async () => {
  const ticks = await page.evaluate(async () => {
    const { amountTicks, timeTicks } = await import('/console/components/chart.js');
    // 2026-12-22T11:25:00Z is 19:25 in the shop.
    const from = 1_797_938_700.5;
    const clock = seconds => new Date((seconds + 8 * 3_600) * 1_000).toISOString().slice(8, 16);
    return [
      amountTicks(0, 63, 5),
      amountTicks(0, 1, 4, true),
      amountTicks(-3, 0.9, 4),
      timeTicks(from, from + 1_500, 5).map(clock),
      timeTicks(from, from + 3 * 86_400, 4).map(clock),
    ];
  });
  assert.deepEqual(ticks, [
    [0, 20, 40, 60],
    [0, 1],
    [-3, -2, -1, 0],
    ['22T19:30', '22T19:35', '22T19:40', '22T19:45', '22T19:50'],
    ['23T00:00', '24T00:00', '25T00:00'],
  ]);
});

test('the console can be used by keyboard alone', async () => {
  await page.keyboard.press('g');
  await page.keyboard.press('o');
  await page.getByRole('heading', { level: 1, name: 'Orders' }).waitFor();
  await settled();
  await page.keyboard.press('j');
  await page.keyboard.press('j');
  const address = await page.locator('tr.here a.row').getAttribute('href');
  await page.keyboard.press('Enter');
  await page.locator('.steps').waitFor();
  assert.ok(page.url().endsWith(address));
  await page.keyboard.press('?');
  await dialog().getByText('Next or previous row').waitFor();
  await page.keyboard.press('Escape');
  await dialog().waitFor({ state: 'detached' });
  await page.keyboard.press('g');
  await page.keyboard.press('s');
  await settled();
  await page.keyboard.press('/');
  assert.equal(await page.evaluate(() => document.activeElement?.getAttribute('type')), 'search');
});

test('on a phone, every page is reachable and an order opens', async () => {
  await visit(PHONE);
  await signIn();
  await page.getByRole('link', { name: 'Orders' }).last().tap();
  await settled();
  await page.locator('tbody tr').first().tap();
  await page.locator('.steps').waitFor();
  await page.getByRole('button', { name: 'More', exact: true }).tap();
  await page.getByRole('link', { name: 'System' }).tap();
  await page.getByRole('link', { name: 'Cluster' }).tap();
  await page.getByRole('heading', { level: 1, name: 'Cluster' }).waitFor();
});

test('the language changes immediately and is remembered', async () => {
  await open('/orders');
  await page.getByRole('button', { name: email }).click();
  await page.getByRole('button', { name: '简体中文' }).click();
  await page.getByRole('heading', { level: 1, name: '订单' }).waitFor();
  await page.reload();
  await page.getByRole('heading', { level: 1, name: '订单' }).waitFor();
});

test('"back" returns to the same place in a long list', async () => {
  await open('/orders');
  await settled();
  const row = page.locator('tbody a.row').nth(45);
  await row.scrollIntoViewIfNeeded();
  const depth = await page.evaluate(() => scrollY);
  assert.ok(depth > 1_000);
  await row.click();
  await page.locator('.steps').waitFor();
  await page.goBack();
  await row.waitFor();
  await page.waitForFunction(wanted => scrollY === wanted, depth);
});

test('people see only what their role allows', async () => {
  const who = { email: `packer-${run}@example.com`, name: 'Packer', role: 'WAREHOUSE' };
  const { password: secret } = await api('POST', '/staff', who);
  await visit();
  await signIn(who.email, secret);
  await open('/orders');
  await settled();
  const places = await page.getByRole('navigation', { name: 'Console' }).first().getByRole('link').allInnerTexts();
  assert.ok(places.some(name => name.startsWith('Orders')) && !places.some(name => /Staff|System/.test(name)), String(places));
});

test('the menu shows the places of one entry, the palette finds settings, and technical details are a choice', async () => {
  await visit({ viewport: { width: 1366, height: 650 } });
  await signIn();
  await open('/shipments');
  await settled();
  const links = page.getByRole('navigation', { name: 'Console' }).first().getByRole('link');
  const names = String(await links.allInnerTexts());
  assert.ok(names.includes('After-sales') && !names.includes('Accounting'), names);
  const { y, height } = await links.filter({ hasText: 'Settings' }).boundingBox();
  assert.ok(y + height < 650);
  assert.equal(await page.locator('.index, .pulse').count(), 0);
  await page.locator('.person').click();
  await page.getByText('Show technical details').click();
  await page.locator('.pulse .index').waitFor();

  const listed = name => page.locator('.settings-index').getByText(name, { exact: true });
  await links.filter({ hasText: 'System' }).click();
  await listed('Maintenance').waitFor();
  assert.equal(await listed('Staff').count(), 0);
  await links.filter({ hasText: 'Settings' }).click();
  await listed('Staff').waitFor();
  assert.equal(await listed('Maintenance').count(), 0);

  await page.getByLabel('Search the settings').fill('s3 Restore');
  await listed('Backups').click();
  await page.locator('.back', { hasText: 'System' }).waitFor();
  await page.keyboard.press('Control+k');
  await dialog().getByRole('combobox').fill('smtp');
  await page.getByRole('option', { name: /^E-mail and other channels/ }).click();
  await page.waitForURL('**/notifications/channels');

  await page.keyboard.press('Control+k');
  await dialog().getByRole('combobox').fill('vat');
  await page.getByRole('option', { name: /^Tax/ }).click();
  await page.getByLabel('Prices include tax').waitFor();
});

test('a file is checked row by row, and imported while the page may be closed', async () => {
  await open('/import');
  const rows = [
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty',
    `mug-${run},Blue mug ${run},Size,small,MUG-${run}-S,9.90,5`,
    `mug-${run},,,large,MUG-${run}-L,12.90,4`,
    `plate-${run},Plate ${run},Title,Default Title,PLATE-${run},expensive,1`,
  ];
  const choose = (name, lines) =>
    page.setInputFiles('input[type=file]', { name, mimeType: 'text/csv', buffer: Buffer.from(lines.join('\n')) });
  await choose('shop.csv', rows);
  const problem = page.getByRole('row', { name: /expensive/ });
  await problem.waitFor();
  assert.match(await problem.innerText(), /^4\s+Variant Price/);
  await page.getByLabel(/currency/i).selectOption('CNY');
  await page.getByRole('button', { name: /^Import \d/ }).click();
  const status = page.locator('h1 + .badge');
  await status.getByText('Completed').waitFor();
  await page.getByRole('row', { name: /expensive/ }).waitFor();
  assert.equal((await api('GET', `/skus/by-code/MUG-${run}-S`)).price.amount, 990);
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save failed rows' }).click();
  assert.match(readFileSync(await (await saved).path(), 'utf8'), /PLATE-.*expensive/);

  await open('/import');
  await choose(`stock-${run}.csv`, ['SKU,Stock', `MUG-${run}-S,8`]);
  await page.getByRole('button', { name: 'Import 1 change' }).click();
  await status.getByText('Completed').waitFor();
  const { id } = await api('GET', `/skus/by-code/MUG-${run}-S`);
  assert.equal((await api('GET', `/skus/${id}/stock`)).on_hand, 8);
  await open('/import');
  await page
    .getByRole('row', { name: `stock-${run}.csv` })
    .getByText('Completed')
    .waitFor();
});

test('the columns of an unknown table are assigned by hand', async () => {
  await open('/import');
  const buffer = Buffer.from(`name,default_code,Cena ${run}\nFrame ${run},FRAME-${run},85.25\n`);
  await page.setInputFiles('input[type=file]', { name: 'own.csv', mimeType: 'text/csv', buffer });
  await page.getByLabel(`Cena ${run}`).selectOption('price');
  await page.getByLabel(/^Which currency/).selectOption('CNY');
  await page.getByRole('button', { name: 'Import 1 product' }).click();
  await page.locator('h1 + .badge').getByText('Completed').waitFor();
  assert.equal((await api('GET', `/skus/by-code/FRAME-${run}`)).price.amount, 8525);
});

test('each market of an import gets its currency, and the product keeps its title for search engines', async () => {
  await open('/import');
  const buffer = Buffer.from(
    `Handle,Title,Variant Price,Price / Sweden,Price / Japan,SEO Title\nring-${run},Ring ${run},80,949,12000,Silver\n`,
  );
  await page.setInputFiles('input[type=file]', { name: 'markets.csv', mimeType: 'text/csv', buffer });
  await page.getByLabel(/^Which currency/).selectOption('CNY');
  await page.getByLabel('Currency · Sweden').selectOption('sweden=SEK');
  await page.getByRole('cell', { name: 'SEK 949.00' }).waitFor();
  await page.getByLabel('Currency · Japan').selectOption('japan=JPY');
  await page.getByRole('cell', { name: 'Prices for Japan in JPY' }).waitFor();
  await page.getByRole('button', { name: 'Import 1 product' }).click();
  await page.locator('h1 + .badge').getByText('Completed').waitFor();
  assert.equal((await api('GET', '/imports?limit=1')).data[0].answers.markets, 'japan=JPY,sweden=SEK');

  await open(`/products/${(await api('GET', `/products/ring-${run}`)).id}`);
  assert.equal(await page.getByLabel('Title in search results').inputValue(), 'Silver');
  await page.getByRole('button', { name: 'Change the code' }).click();
  await page.getByLabel('New code').fill(`RING-${run}`);
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  assert.equal((await api('GET', `/skus/by-code/ring-${run}`)).sku_code, `RING-${run}`);
});

test('an import explains problems in Chinese, and writes sale prices to a price list', async () => {
  await page.evaluate(() => localStorage.setItem('agora.lang', 'zh-CN'));
  await page.reload();
  await open('/import');
  const rows = [
    'ID,Type,SKU,Name,Published,Regular price,Sale price,Stock',
    `1${Date.now()},simple,BOWL-${run},Bowl ${run},1,20.00,15.00,3`,
    `2${Date.now()},simple,JUG-${run},Jug ${run},1,很贵,,3`,
  ];
  await page.setInputFiles('input[type=file]', { name: 'woo.csv', mimeType: 'text/csv', buffer: Buffer.from(rows.join('\n')) });
  await page.getByLabel(/币种|货币/).selectOption('CNY');
  await page.getByRole('row', { name: /很贵/ }).getByText('这不是有效的价格。此行不会导入。').waitFor();
  await page.getByRole('button', { name: /^导入 ?\d/ }).click();
  await page.locator('h1 + .badge').getByText('已完成').waitFor();
  const { id } = await api('GET', `/skus/by-code/BOWL-${run}`);
  assert.equal((await api('GET', `/prices/resolve?sku_id=${id}`)).price.amount, 1500);
});

const everyPage = () => [
  '/',
  '/orders',
  '/orders/new',
  `/orders/${shop.orders[0]}`,
  `/orders/${shop.orders[1]}`,
  '/products',
  '/products/new',
  `/products/${shop.product.id}`,
  '/import',
  '/categories',
  '/stock',
  `/stock/${shop.sku}`,
  '/customers',
  `/customers/${shop.customer.id}`,
  '/cluster',
  '/backups',
  '/changes',
  '/staff',
  '/settings',
  '/settings/all',
  '/system',
  '/me',
  '/components',
  '/nowhere',
];

for (const look of ['light', 'dark']) {
  for (const [device, options] of /** @type {[string, object][]} */ ([
    ['desk', {}],
    ['phone', PHONE],
  ])) {
    test(`every page is accessible and fits, ${look}, ${device}`, async () => {
      await visit({ colorScheme: look, reducedMotion: 'reduce', bypassCSP: true, ...options });
      await page.getByRole('heading', { level: 1 }).waitFor();
      await assertAccessible('the sign-in page');
      await signIn();
      for (const address of everyPage()) {
        await open(address);
        await page.waitForTimeout(100); // Charts are drawn after their data has arrived.
        await assertAccessible(address);
      }
      const { slug } = await api('GET', `/products/${shop.product.id}`);
      for (const address of ['/', `/search?q=${run}`, `/search?q=nothing-${run}`, `/p/${slug}`]) {
        await page.goto(home + address);
        await assertAccessible(address);
      }
    });
  }
}

/** Bytes of everything that a first visit transfers, without pictures. */
async function transferred(visitor) {
  await visit({ locale: 'zh-CN' }, null);
  const network = await context.newCDPSession(page);
  const pictures = new Set();
  let bytes = 0;
  network.on('Network.responseReceived', ({ requestId, type }) => type === 'Image' && pictures.add(requestId));
  network.on('Network.loadingFinished', ({ requestId, encodedDataLength: size }) => {
    if (!pictures.has(requestId)) bytes += size;
  });
  await network.send('Network.enable');
  await visitor();
  // The change feed is always waiting for an answer, so the network never rests.
  await page.waitForTimeout(1_000);
  return bytes;
}

test('a first visit loads less than 150 KB', async context => {
  const file = await fetch(`${home}/console/app.js`);
  if (!file.headers.get('content-encoding')) return context.skip('only nodes compress files');
  const shopPage = await transferred(() => page.goto(home));
  const today = await transferred(async () => {
    await page.goto(`${home}/console/`);
    await page.locator('[type=email]').fill(email);
    await page.locator('[type=password]').fill(password);
    await page.keyboard.press('Enter');
    await page.locator('.chart svg').waitFor();
  });
  context.diagnostic(`storefront ${shopPage} bytes, console ${today} bytes`);
  assert.ok(shopPage < 150_000 && today < 150_000, `storefront ${shopPage}, console ${today}`);
});
