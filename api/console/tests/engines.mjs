// A sale and its return in the engines that the other tests do not use.

import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { before, test } from 'node:test';
import { api, cny, email, home, password, run, signInApi } from './shop.mjs';
import { ENGINES, start } from './webdriver.mjs';

const PHOTO = resolve(import.meta.dirname, '../../../node/src/demo/pictures/icon.webp');

before(() => signInApi());

for (const [name, engine] of Object.entries(ENGINES)) {
  test(`in ${name}, an order is paid, shipped, returned and refunded`, async context => {
    const code = `${name}${run}`.toUpperCase();
    const parcel = `${code}1`;
    const { slug, variants } = await api('POST', '/products', {
      title: `Tea ${code}`,
      status: 'ACTIVE',
      variants: [{ code, price: cny(20_000), on_hand: 10 }],
    });
    const onHand = async () => (await api('GET', `/skus/${variants[0].sku_id}/stock`)).on_hand;
    const { driver, see, press, follow, fill, choose, upload } = await start(context, engine);

    await driver.get(`${home}/p/${slug}?lang=en`);
    await press('Add to cart');
    await see('Added to cart');
    await driver.get(`${home}/checkout`);
    await fill('E-mail', `${code}@example.com`);
    await fill('Name', 'Test buyer');
    await fill('Phone', '138 0000 0000');
    await choose('Province or state', 'Zhejiang');
    await fill('City', 'Hangzhou');
    await fill('Street address', '18 Example Road');
    await press('Place order for ¥200.00');
    await press('Pay ¥200.00');
    await see('We’re packing your order');
    const ofBuyer = await driver.getCurrentUrl();
    const ofStaff = `${home}/console/#${new URL(ofBuyer).pathname.replace('/o/', '/orders/')}`;

    await driver.get(ofStaff);
    await fill('E-mail', email);
    await fill('Password', password);
    await press('Sign in');
    await press('Ship');
    await choose('Carrier', 'ZTO Express');
    await fill('Tracking number', parcel);
    await press('Ship 1 unit');
    await follow(parcel);
    await press('Update status');
    await fill('Description', 'Left with the porter');
    await press('Update status');
    await see('Left with the porter');
    assert.equal(await onHand(), 9);

    await driver.get(ofBuyer);
    await see('Your order has arrived');
    await press('Return or exchange');
    await fill('Tea', '1');
    await see('you get ¥200.00 back');
    await fill('Reason', 'I ordered <b>too much');
    await upload(PHOTO);
    await see('Photo 1');
    await press('Send request');
    await see('In review');

    await driver.get(ofStaff);
    await follow('Return and refund');
    await see('Photo 1 from the buyer');
    await press('Approve');
    await press('Receive return');
    await press('Receive return');
    await press('Inspect');
    await press('Finish inspection');
    await press('Refund');
    await press('Refund ¥200.00');
    await see('Refunded');

    await driver.get(ofBuyer);
    await see('We have refunded ¥200.00');
    assert.equal(await onHand(), 10);
    await driver.quit();
  });
}
