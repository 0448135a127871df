// The report of sales, from a month's figure down to an order.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, open, page, signIn, trouble, visit } from './browser.mjs';
import { button, newEmail, press, see, unique } from './buyer.mjs';
import { api, builtReport, cny, signInApi } from './shop.mjs';

before(signInApi);

/** Creates a category with two products, for ¥30 and ¥50. */
async function catalogue(parent_id) {
  const category = await api('POST', '/categories', { name: `<i>${unique()}`, status: 'HIDDEN', parent_id });
  const product = async price => {
    const [title, code] = [`<b>${unique()}`, unique()];
    const body = { title, status: 'ACTIVE', category_ids: [category.id], variants: [{ code, price: cny(price), on_hand: 9 }] };
    return { title, code, price, sku_id: (await api('POST', '/products', body)).variants[0].sku_id };
  };
  return { category, tea: await product(3_000), pot: await product(5_000) };
}

const report = (query = '') => builtReport(`/reports/sales?currency=CNY&${query}`);

const minor = text => Number(text.replace('−', '-').replace(/[^\d-]/g, ''));
const netSales = () => page.locator('.figure').filter({ hasText: 'Net sales' }).locator('.value');
const lastTable = () => page.getByRole('table').last();

/** Follows a link to the level with this title, and checks that its rows, its total and its figure are the same net sales. */
async function descend(link, level, expected) {
  await link.click();
  await page.locator('.report[aria-busy="false"]').getByRole('heading', { name: level, exact: true }).waitFor();
  const amounts = async part => (await lastTable().locator(`${part} td:last-child`).allTextContents()).map(minor);
  const sum = (await amounts('tbody')).reduce((all, one) => all + one, 0);
  assert.deepEqual(
    [sum, ...(await amounts('tfoot')), minor(await netSales().textContent())],
    [expected, expected, expected],
    level,
  );
}
const row = name => lastTable().getByRole('link', { name, exact: true });

test('last month’s sales lead to a category, a product and an order, with the same sum on each level', async context => {
  const { category, tea, pot } = await catalogue();
  await visit({ bypassCSP: true }, '/console/#/reports?range=last_month');
  await signIn();
  // The month is kept in the address as dates, so the test also passes while a month ends.
  await button('Last month').click();
  const [from, to] = await Promise.all(['From', 'To'].map(name => page.getByLabel(name, { exact: true }).inputValue()));
  await press('Apply');
  assert.match(from, /-01$/);

  const numbers = [unique(), unique()];
  const line = ({ title, code, price }, quantity) => ({ name: title, sku_code: code, quantity, unit_price_minor: price });
  for (const [number, day, total_minor, lines] of [
    [numbers[0], '10', 11_000, [line(tea, 2), line(pot, 1)]],
    [numbers[1], '20', 3_000, [line(tea, 1)]],
  ]) {
    const placed_at = `${from.slice(0, 8)}${day}T12:00:00Z`;
    const order = { source: 'reports', number, placed_at, payment_status: 'PAID', shipping_status: 'SHIPPED', currency: 'CNY' };
    const { id } = await api('POST', '/past-orders', { ...order, total_minor, lines });
    context.after(() => api('DELETE', `/past-orders/${id}`, undefined, { 'if-match': '*' }));
  }
  const month = (await report(`from=${from}&to=${to}`)).totals[0].figures.net_sales.amount;
  await open(`/reports?from=${from}&to=${to}&currency=CNY&all=1`);
  await row(category.name).waitFor();
  await netSales()
    .getByText((month / 100).toLocaleString('en', { minimumFractionDigits: 2 }))
    .waitFor();
  await see('This report includes imported orders');
  await assertAccessible('/reports');

  await descend(netSales().getByRole('link'), 'Categories', month);
  await descend(row(category.name), 'Products', 14_000);
  await assertAccessible('the products of a category');
  await descend(row(tea.title), 'SKUs', 9_000);
  await descend(lastTable().getByRole('link').first(), 'Orders', 9_000);
  await row(numbers[0]).click();
  await page.getByRole('heading', { level: 1, name: numbers[0] }).waitFor();
  await page.goBack();
  await descend(page.getByRole('navigation', { name: 'Levels of the report' }).getByText(category.name), 'Products', 14_000);

  await press('Export');
  const [file] = await Promise.all([page.waitForEvent('download'), press('CSV')]);
  assert.match(readFileSync(await file.path(), 'utf8'), new RegExp(`${tea.title}.*,90\\.00,`));
});

test('a figure of tax opens its orders, with the shipping that explains it', async context => {
  const [number, lines] = [unique(), [{ name: 'Tea', quantity: 1, unit_price_minor: 8_000 }]];
  const order = { source: 'reports', number, placed_at: '2019-03-10T12:00:00Z', payment_status: 'PAID', currency: 'CNY', lines };
  const { id } = await api('POST', '/past-orders', { ...order, shipping_minor: 500, tax_minor: 850, total_minor: 9_350 });
  context.after(() => api('DELETE', `/past-orders/${id}`, undefined, { 'if-match': '*' }));
  await report();
  await visit({}, '/console/#/reports/tax?from=2019-03-01&to=2019-03-31');
  await signIn();
  await page.getByLabel('Include imported orders').click();
  await page.locator('.figure').getByRole('link', { name: '¥8.50' }).click();
  await page.getByRole('row', { name: new RegExp(`${number}.*¥80.00.*¥5.00.*¥8.50`) }).waitFor();
  await lastTable().getByRole('button', { name: 'Shipping' }).waitFor();
});

test('the range and the comparison stay from one report to the next, by tab, menu and palette', async () => {
  await report();
  await visit({}, '/console/#/reports?range=last_month&compare=previous_year&dim=sku');
  await signIn();
  const menu = page.locator('.side-group[data-open=true]');
  const arrive = async (path, name) => {
    await page.getByRole('heading', { level: 1, name }).waitFor();
    assert.equal(new URL(page.url()).hash, `#/reports/${path}?range=last_month&compare=previous_year`);
  };
  assert.equal(await menu.getByRole('link').count(), 4);
  await page.getByRole('navigation', { name: 'Reports' }).getByText('Tax report').click();
  await arrive('tax', 'Tax report');
  await menu.getByText('Stock planning').click();
  await arrive('forecast', 'Forecast');
  await button('Search or jump to').click();
  await page.keyboard.type('Visitor report');
  await page.getByRole('dialog').getByText('Visitor report', { exact: true }).click();
  await arrive('visitors', 'Visitor report');
  assert.equal(await menu.locator('[aria-current]').innerText(), 'Audience');
  await button('Previous year').waitFor();
});

test('on a phone, a new sale less its refund leads to its order, and the earlier report lacks both', async () => {
  const { category, tea } = await catalogue();
  const { as_of_index } = await report();
  const { id: user_id } = await api('POST', '/accounts', { name: unique(), kind: 'customer' });
  const { order_no } = await api('POST', '/orders', { user_id, items: [{ sku_id: tea.sku_id, quantity: 3 }] });
  await api('POST', `/orders/${order_no}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `/orders/${order_no}/ship`, {});
  await api('POST', '/refunds', { order_no, lines: [{ line_id: 1, quantity: 1 }] });
  // Seven days have the order also if midnight passes.
  const address = `/reports?range=7d&category=${category.id}`;
  const net = (await report(`category=${category.id}`)).totals[0].figures.net_sales.amount;
  assert.ok(net > 0);

  await visit({ ...PHONE, bypassCSP: true }, `/console/#${address}&as_of=${as_of_index}`);
  await signIn();
  await see('No sales in this period');
  await press('Show the latest figures');
  await row(category.name).waitFor();
  await assertAccessible('/reports on a phone');
  await button('Net sales').first().click();
  await page.getByText('Gross sales less discounts and returns').waitFor();
  await page.keyboard.press('Escape');

  await descend(row(category.name), 'Products', net);
  await descend(page.getByRole('group', { name: 'Show' }).getByText('Orders'), 'Orders', net);
  await lastTable().getByText('Refund', { exact: true }).waitFor();
  await assertAccessible('the orders of a category on a phone');
  await lastTable().getByRole('link').first().click();
  await page.waitForURL(`**/orders/${order_no}`);

  await open('/reports/tax');
  await see('By tax rate');
  await button('Untaxed sales').waitFor();
  assert.equal(await page.getByLabel('Include imported orders').isChecked(), false);
  await assertAccessible('/reports/tax on a phone');
});

test('an analyst of a category is told which, sees its rows with their paths, and has no page without figures', async () => {
  const parent = await catalogue();
  const child = await catalogue(parent.category.id);
  const { id: user_id } = await api('POST', '/accounts', { name: unique(), kind: 'customer' });
  const items = [parent, child].map(({ tea }) => ({ sku_id: tea.sku_id, quantity: 1 }));
  const { order_no } = await api('POST', '/orders', { user_id, items });
  await api('POST', `/orders/${order_no}/confirm-payment`, { provider: 'bank_transfer' });
  await api('POST', `/orders/${order_no}/ship`, {});
  const report_scope = { category_ids: [parent.category.id] };
  const analyst = await api('POST', '/staff', { email: newEmail(), name: 'Analyst', role: 'ANALYST', report_scope });
  await report();

  await visit({}, '/console/#/reports');
  await signIn(analyst.email, analyst.password);
  await see(`Reports limited to: ${parent.category.name}`);
  await row(`${parent.category.name} › ${child.category.name}`).waitFor();
  const remarked = lastTable().getByRole('cell').filter({ hasText: 'Only its own products' });
  assert.deepEqual(await remarked.getByRole('link').allTextContents(), [parent.category.name]);
  const links = await page.locator('.side-group[data-open=true]').getByRole('link').allInnerTexts();
  assert.deepEqual(links, ['Reports', 'Audience', 'Stock planning']);
  await open('/reports/customers');
  assert.equal(await page.getByRole('link', { name: 'Visitor report' }).count(), 0);
});

test('a month is compared with all of a longer one, and a range that is too long names the limit', async () => {
  await report();
  await visit({}, '/console/#/reports?from=2025-11-01&to=2025-11-30');
  await signIn();
  await page.getByText(/^(1 Oct – 31 Oct|Oct 1 – Oct 31,) 2025$/).waitFor();
  await see('The compared period is longer');

  await open('/reports?from=1980-01-01&to=2025-11-30');
  await see('Choose a period of at most 30 years');
  assert.equal(await button('Try again').count(), 0);
  assert.match(trouble.splice(0).join(), /status of 400/);
});
