// An agent's way from the application to the statement, and the agent's own stock, on a phone.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, loseResponses, open, page, signIn, visit } from './browser.mjs';
import { PASSWORD, button, expectFailures, fill, fillAddress, follow, newEmail, orderPath } from './buyer.mjs';
import { press, product, register, see, unique } from './buyer.mjs';
import { api, avoidMidnight, builtReport, cny, home, signInApi } from './shop.mjs';

const OPTIONS = { ...PHONE, bypassCSP: true, reducedMotion: 'reduce' };
const ANY_VERSION = { 'if-match': '*' };
/** The number that `fillAddress` enters. */
const BUYERS_PHONE = '13800000000';

let earlier;
before(async () => {
  await signInApi();
  await avoidMidnight();
  const { levels, cap_bps, without_tax, self_purchase, freeze_days } = await api('GET', '/config/commission');
  const { applications_open, withdrawals } = await api('GET', '/config/agents');
  earlier = { rates: { levels, cap_bps, without_tax, self_purchase, freeze_days }, rules: { applications_open, withdrawals } };
  await api('PUT', '/config/commission', { levels: [{ level: 1, rate_bps: 1_000 }], freeze_days: 0 }, ANY_VERSION);
  const rules = { channels: ['wallet', 'bank_transfer'], min_minor: 500, fee_bps: 100 };
  await api('PATCH', '/config/agents', { enabled: true, applications_open: true, withdrawals: rules }, ANY_VERSION);
});
after(async () => {
  await api('PUT', '/config/commission', earlier.rates, ANY_VERSION);
  await api('PATCH', '/config/agents', earlier.rules, ANY_VERSION);
});

const step = name => page.getByRole('button', { name, exact: true }).first().click();
const tab = name => page.getByRole('navigation', { name: 'Agent portal' }).getByRole('link', { name }).click();
const toPortal = fragment => page.goto(`${home}/agent#${fragment}`);
const hasBalance = (name, amount) => page.getByRole('group', { name }).getByText(amount).waitFor();
const hasSum = (name, amount) => page.locator(`dt:text-is("${name}") + dd`).getByText(amount, { exact: true }).waitFor();

async function enter(email) {
  await fill('E-mail', email);
  await fill('Password', PASSWORD);
  await step('Sign in');
}

async function signOut() {
  await page.goto(`${home}/account`);
  await press('Sign out');
  await button('New here?').waitFor();
}

/** Returns a customer with money in the wallet. Orders that are paid with `mock` would earn nothing. */
async function newCustomer(name) {
  const { customer } = await api('POST', '/auth/register', { email: newEmail(), password: PASSWORD, name });
  await api('POST', `/wallets/${customer.id}/adjust`, { amount: cny(60_000), reason: 'opening balance' });
  return customer;
}

/** Takes a step on a page of the console. */
async function asStaff(path, name, verb, fields = async () => {}) {
  await page.goto(`${home}/console/#${path}`);
  await open(path);
  await step(name);
  await fields();
  await dialog().getByRole('button', { name: verb }).last().click();
  await dialog().waitFor({ state: 'detached' });
}

async function payShipAndReceive(amount) {
  await page.getByRole('radio', { name: 'Wallet' }).check();
  await press(`Place order for ${amount}`);
  await press(`Pay ${amount}`);
  await see('We’re packing your order');
  const [address, path] = [page.url(), orderPath()];
  await asStaff(path, 'Ship', /^Ship/, async () => {
    await dialog().getByLabel('Carrier').selectOption('ZTO Express');
    await fill('Tracking number', unique().replace('-', ''));
  });
  await page.goto(address);
  await press('I’ve received my order');
  await button('I’ve received my order').waitFor({ state: 'detached' });
  return path.split('/')[2];
}

async function begin() {
  await visit(OPTIONS);
  page.on('dialog', question => question.accept());
  await signIn();
}

/** Repeats a write whose responses were all lost, after a reload. */
async function loseAndRepeat(path, name) {
  await loseResponses(path, () => press(name), page.getByText('it won’t be carried out twice'));
  expectFailures(/ERR_FAILED/);
  await page.reload();
  await press('Try again');
}

test('an invitation becomes a commission, which is reduced, released and withdrawn, and the statement adds up', async () => {
  const [tea, email] = [await product(), newEmail()];
  await begin();
  await page.goto(`${home}/account`);
  await register(email);
  await follow('Become an agent');
  await hasSum('Level 1 · your buyers', '10%');
  await press('Send application');
  await see('We have your application');
  const own = {
    authorization: `Bearer ${(await api('POST', '/auth/customer/login', { email, password: PASSWORD })).access_token}`,
  };
  const { id } = await api('GET', '/me/agent', undefined, own);
  await api('PATCH', `/agents/${id}`, { status: 'ACTIVE' }, ANY_VERSION);
  // An order to the agent's own number stays frozen until staff accept it, which leaves time for the refund.
  await api('PATCH', '/me/profile', { phone: BUYERS_PHONE }, own);
  await page.reload();
  await hasSum('Level 1 · your buyers', '10%');
  const invitation = new URL(await page.getByText('?invite=').textContent());
  await assertAccessible('the overview');
  await signOut();

  await page.goto(home + tea.path + invitation.search);
  await page.getByRole('spinbutton', { name: 'Quantity' }).fill('3');
  await press('Add to cart');
  await see('Added to cart');
  await page.goto(`${home}/account?next=checkout`);
  await enter((await newCustomer('Grace')).email);
  await see('Delivery address');
  await fillAddress();
  const order_no = await payShipAndReceive('¥300.00');
  await signOut();
  await page.goto(`${home}/agent`);
  await see('This is the portal for our agents');
  await enter(email);
  await hasBalance('Frozen', '¥30.00');
  await builtReport('/reports/sales?metrics=units');
  await tab('Sales');
  await page.locator('dt', { hasText: '3 × <i>Tea' }).waitFor();
  await assertAccessible('sales');
  await tab('Team');
  await see('G***');
  await page.getByText('Invite someone to your team').click();
  await see(`/agent${invitation.search}`);

  await api('POST', '/refunds', { order_no, lines: [{ line_id: 1, quantity: 1 }] });
  await tab('Commissions');
  await see('In review');
  await page.locator('main summary').click();
  await page.locator('dt', { hasText: '<i>Tea' }).waitFor();
  await see('¥30.00 ¥20.00');
  await assertAccessible('commissions');
  const [commission] = (await api('GET', `/commissions?order_no=${order_no}`)).data;
  await asStaff(`/commissions/${commission.id}`, 'Accept commission', /Accept/);
  await page.getByText('Added to balance').first().waitFor();

  await toPortal('withdrawals');
  await fill('Amount', '20.01');
  await see('You can withdraw up to ¥20.00 now');
  await fill('Amount', '4.99');
  await see('Withdraw at least ¥5.00');
  await fill('Amount', '7.50');
  await page.getByRole('radio', { name: 'Bank transfer' }).check();
  await fill('Account number or IBAN', 'DE89 3704 0044 0532 0130 0');
  await see('This IBAN is incomplete');
  await fill('Account number or IBAN', '6222020200112233445');
  await fill('Bank', 'Example Bank');
  await hasSum('You receive', '¥7.43');
  await assertAccessible('a withdrawal');
  await press('Request withdrawal');
  await hasSum('Account number or IBAN', '6222020200112233445');
  await loseAndRepeat('/withdrawals', 'Confirm withdrawal');
  await hasSum('Available', '¥12.50');
  assert.ok(await page.getByLabel('The same account as last time (****3445)').isChecked());
  const [withdrawal, ...others] = (await api('GET', `/withdrawals?agent_id=${id}`)).data;
  assert.deepEqual([withdrawal.payout.amount, others], [743, []]);
  await asStaff(`/withdrawals/${withdrawal.id}`, 'Approve', 'Approve ¥7.43');
  await asStaff(`/withdrawals/${withdrawal.id}`, 'Record as paid out', 'Confirm ¥7.43', () => fill('Reference', unique()));

  await toPortal('statements');
  const sums = { 'Opening balance': '¥0.00', Released: '¥20.00', Reversed: '¥0.00', 'Paid out': '−¥7.50' };
  for (const [name, amount] of Object.entries({ ...sums, 'Closing balance': '¥12.50' })) await hasSum(name, amount);
  await assertAccessible('a statement');
  const [file] = await Promise.all([page.waitForEvent('download'), press('CSV')]);
  const lines = readFileSync(await file.path(), 'utf8')
    .trim()
    .split(/\r?\n/);
  const rows = lines.slice(1).map(line => line.split(','));
  assert.deepEqual([rows.reduce((sum, row) => sum + Number(row[4]), 0), Number(rows.at(-1)[5])], [12.5, 12.5]);

  await api('POST', '/refunds', { order_no, lines: [{ line_id: 1, quantity: 2 }] });
  for (const name of ['Overview', 'Withdrawals']) {
    await tab(name);
    await see('You owe ¥7.50');
  }
});

test('a restock at the price of the tier is delivered once and counted, and the stock check finds no difference', async () => {
  const [tea, customer, tier] = [await product(), await newCustomer('Tea corner'), unique()];
  const list = await api('POST', '/price-lists', { code: tier, name: tier, agent_tiers: [tier] });
  await api('PUT', `/price-lists/${list.id}/prices`, { prices: [{ sku_id: tea.sku, price_minor: 6_000 }] }, ANY_VERSION);
  const { id } = await api('POST', '/agents', { customer_id: customer.id, tier });
  const { name } = await api('GET', `/skus/${tea.sku}`);
  await begin();
  await page.goto(`${home}/agent#stock`);
  await enter(customer.email);
  await follow('Order stock');
  await Promise.all([page.waitForResponse(/products\?q=/), fill('Find a product', name.split(' ')[1])]);
  await page.getByRole('listitem').filter({ hasText: name }).first().getByRole('button').click();
  await see('Your price: ¥60.00 each');
  await step('Add');
  await fillAddress();
  await page.getByRole('spinbutton').fill('10');
  await button('Place order for ¥600.00').waitFor();
  await assertAccessible('a restock');
  await payShipAndReceive('¥600.00');

  await toPortal('stock');
  await see('Available: 10 · Reserved: 0');
  await follow('New delivery');
  await page.getByRole('spinbutton').fill('15');
  await see('You can deliver at most 10');
  assert.ok(await button('Reserve for delivery').isDisabled());
  await page.getByRole('spinbutton').fill('3');
  await loseAndRepeat(`/agents/${id}/deliveries`, 'Reserve for delivery');
  await button('Mark as shipped').waitFor();
  await assertAccessible('deliveries');
  await press('Mark as shipped');
  await page.locator('.badge', { hasText: 'Shipped' }).waitFor();
  await step('Stock');
  await see('Available: 7 · Reserved: 0');
  await step('Count');
  await fill('Counted units', '6');
  await step('Save');
  await see('Available: 6 · Reserved: 0');

  let check = await api('POST', '/stock/checks', {});
  while (check.status === 'RUNNING') check = await api('GET', `/stock/checks/${check.id}`);
  assert.deepEqual([check.status, check.diffs], ['MATCHED', []]);
});

test('an invitation outlasts a shop that cannot write', async () => {
  const agent = await api('POST', '/agents', { customer_id: (await newCustomer('Ada')).id });
  const buyer = await newCustomer('Grace');
  await visit(OPTIONS, '/account');
  await enter(buyer.email);
  await button('Sign out').waitFor();

  const hasCode = route => route.request().postData()?.includes('invite_code');
  await page.route('**/api/v2/**', route => (hasCode(route) ? route.fulfill({ status: 507, json: {} }) : route.continue()));
  await page.goto(`${home}/cart?invite=${agent.invite_code}`);
  await see('Your cart is empty');
  expectFailures(/507/);

  await page.unrouteAll({ behavior: 'wait' });
  await page.goto(`${home}/cart`);
  await see('Your cart is empty');
  assert.equal((await api('GET', `/customers/${buyer.id}`)).referrer_id, agent.id);
});
