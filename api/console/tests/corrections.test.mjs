// Orders that staff correct: removed items, money that arrives in parts, and a price that was wrong.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, trouble, visit } from './browser.mjs';
import { add, checkOut, fill, orderPath, product, see } from './buyer.mjs';
import { api, cny, run, signInApi } from './shop.mjs';

const WITH_AXE = { bypassCSP: true, reducedMotion: 'reduce' };

before(() => signInApi());

const press = (name, within = page) => within.getByRole('button', { name, exact: true }).first().click();

/** Returns an order with cash on delivery for a pot at 30.00 and a cup at 10.00, and the product of the cup. */
async function onDelivery(tag) {
  const create = (title, price) =>
    api('POST', '/products', {
      title: `${title} ${tag}${run}`,
      status: 'ACTIVE',
      variants: [{ code: `${title}-${tag}${run}`, price: cny(price), on_hand: 5 }],
    });
  const [pot, cup] = [await create('Pot', 3_000), await create('Cup', 1_000)];
  const { id } = await api('POST', '/accounts', { name: `Buyer ${tag}${run}`, kind: 'customer' });
  const items = [pot, cup].map(one => ({ sku_id: one.variants[0].sku_id, quantity: 1 }));
  return { cup, order: await api('POST', '/orders', { user_id: id, items, payment_provider: 'cash_on_delivery' }) };
}

for (const [screen, options] of Object.entries({ desk: {}, phone: PHONE }))
  test(`on a ${screen}, a broken cup is removed and the rest is paid in two parts`, async () => {
    const { order } = await onDelivery(screen);
    await visit({ ...WITH_AXE, ...options });
    await signIn();
    await open(`/orders/${order.order_no}`);
    await press('Remove items');
    await dialog().getByRole('spinbutton', { name: /^Cup/ }).fill('1');
    await dialog().getByText('No longer charged').waitFor();
    await assertAccessible('the removal of items');
    await press('Remove', dialog());
    await page.getByText('1 removed: pack 0').waitFor();

    const confirm = async (amount, reference) => {
      await press('More actions');
      await press('Confirm payment');
      await dialog().getByLabel('Amount received').fill(amount);
      await dialog().getByLabel('Reference').fill(reference);
      await press('Confirm ¥15.00', dialog());
    };
    await confirm('15.00', 'R-1');
    await page.getByText('Partly paid').waitFor();
    await confirm('15.00', 'R-1');
    await dialog().getByText('This payment is already recorded').waitFor();
    await dialog().getByLabel('Reference').fill('R-2');
    await press('Confirm ¥15.00', dialog());
    await dialog().waitFor({ state: 'detached' });
    const paid = await api('GET', `/orders/${order.order_no}`);
    assert.deepEqual([paid.status, paid.receipts.map(one => one.amount.amount)], ['PAID', [1_500, 1_500]]);
  });

for (const [screen, options] of Object.entries({ desk: {}, phone: PHONE }))
  test(`on a ${screen}, a cup is added to a confirmed order, and another one after its payment`, async () => {
    const { order, cup } = await onDelivery(`more-${screen}`);
    await visit({ ...WITH_AXE, ...options });
    await signIn();
    await open(`/orders/${order.order_no}`);
    await press('Edit order');
    await dialog().getByRole('button', { name: 'Increase' }).last().click();
    await press('Save', dialog());
    await press('Save for ¥50.00', dialog());
    await dialog().waitFor({ state: 'detached' });

    await api('POST', `/orders/${order.order_no}/confirm-payment`, { provider: 'cash_on_delivery' });
    await press('Add items');
    await dialog().getByLabel('Add a product').fill(cup.title);
    await dialog().getByRole('button', { name: cup.title }).click();
    await press('Add items', dialog());
    await dialog().getByText('The buyer pays ¥10.00 more').waitFor();
    await assertAccessible('the addition of items');
    await press('Add for ¥10.00', dialog());
    await page.getByText('These items were added to another order.').waitFor();
    assert.match(trouble.splice(0).join(), /409/, 'the totals had to be confirmed');

    await page.goto(await page.getByRole('textbox', { name: 'Link to pay' }).inputValue());
    await page.getByText('These items were added to your earlier order.').waitFor();
    await page.getByText('It has a link of its own.').waitFor();
    assert.equal(await page.getByRole('link', { name: 'Original order' }).count(), 0, 'this browser cannot open it');
  });

test('the list of orders to ship asks about an addition whose first order has left', async () => {
  const { order, cup } = await onDelivery('left');
  const path = `/orders/${order.order_no}`;
  await api('POST', `${path}/confirm-payment`, { provider: 'cash_on_delivery' });
  const added = await api('POST', `${path}/lines:add`, { items: [{ sku_id: cup.variants[0].sku_id, quantity: 1 }] });
  await api('POST', `/orders/${added.order_no}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `${path}/ship`, {});

  await visit();
  await signIn();
  // Other tests have filled the first pages.
  await page.route('**/shipments/pending?*', route =>
    route.continue({ url: `${route.request().url()}&order_no=${added.order_no}` }),
  );
  await open('/shipments');
  await see(`Already sent with ${order.short_no}?`);
});

test('a change of a price shows the unpaid orders that keep the old one', async () => {
  const { cup } = await onDelivery('price');
  await visit(WITH_AXE);
  await signIn();
  for (const path of [`/stock/${cup.variants[0].sku_id}`, `/products/${cup.id}`]) {
    await open(path);
    await page.getByLabel('Price', { exact: true }).fill(String(100 + path.length));
    await page.getByText('1 unpaid order keeps its old price').waitFor();
    await assertAccessible(path);
    await press('Save');
    await said('Saved');
    await page.getByText('1 unpaid order keeps its old price').waitFor({ state: 'detached' });
  }
});

test('a guest moves an order to another province, and later sees what the shop has removed', async () => {
  const [tea, cup] = [await product(), await product(5, 1_000)];
  await visit(WITH_AXE, '');
  for (const item of [tea, cup]) await add(item);
  await checkOut();
  await page.getByText('Cash on delivery').click();
  await page.getByRole('button', { name: /^Place order/ }).click();
  await press('Change address');
  await page.getByLabel('Province or state').selectOption({ label: 'Jiangsu' });
  await fill('City', 'Nanjing');
  await assertAccessible('another address');
  await press('Save');
  await page.locator('address').getByText('Nanjing').waitFor();
  const { amount_due } = await api('POST', `${orderPath()}/lines:remove`, { lines: [{ line_id: 2, quantity: 1 }] });
  await see('1 removed');
  await see(`Please pay ¥${(amount_due.amount / 100).toFixed(2)} on delivery.`);
});
