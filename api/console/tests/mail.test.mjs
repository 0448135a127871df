// Buyers and staff follow the links in their e-mails. `agora dev` sends none, and shows them in its log of messages.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { PHONE, assertAccessible, dialog, open, page, said, signIn, visit } from './browser.mjs';
import {
  PASSWORD,
  add,
  expectFailures,
  fill,
  fillAddress,
  newEmail,
  orderPath,
  press,
  product,
  register,
  see,
  unique,
} from './buyer.mjs';
import { api, cny, home, signInApi } from './shop.mjs';

before(() => signInApi());

/** Waits for the latest e-mail of a scene to an address, and returns its HTML. */
async function mailTo(address, scene) {
  for (const deadline = Date.now() + 20_000; Date.now() < deadline; await sleep(50)) {
    const { data } = await api('GET', `/notifications?medium=EMAIL&status=SENT&scene=${scene}`);
    const message = data.find(one => one.recipient === address);
    if (message) return (await api('GET', `/notifications/${message.id}`)).content.html;
  }
  assert.fail(`${address} has received no ${scene}`);
}

/** Shows an e-mail in the present tab, and clicks the link that has a token. */
async function openLink(address, scene) {
  const html = await mailTo(address, scene);
  await page.goto('about:blank');
  // A blank page may load no logo from this computer.
  await page.setContent(html.replace(/<img[^>]*>/g, ''));
  await page.locator('a[href*="#"]').first().click();
  await page.waitForURL(url => url.origin === home);
}

test('a guest follows the order from its e-mail on another device, registers, and resets the password', async () => {
  const [tea, email] = [await product(), newEmail()];
  await visit({}, '');
  await add(tea);
  await page.goto(`${home}/checkout`);
  await fill('E-mail', email);
  await fillAddress();
  await fill('Note for the shop (optional)', 'Ring twice\nBack door');
  await press('Place order for ¥112.00');
  await press('Pay ¥112.00');
  await see('We’re packing your order');
  const order = orderPath();
  assert.equal(await page.locator('p', { hasText: 'Ring twice' }).innerText(), 'Ring twice\nBack door');

  await visit({ ...PHONE, bypassCSP: true }, '');
  const connected = page.waitForEvent('websocket').then(socket => socket.waitForEvent('framereceived'));
  await openLink(email, 'order.paid');
  await see('We’re packing your order');
  await connected;
  await page.evaluate(() => (globalThis.wasNotReloaded = true));
  await api('POST', `${order}/ship`, { carrier: 'SF Express', tracking_no: 'SF-4712' });
  await page.getByText('SF-4712').first().waitFor({ timeout: 5_000 });
  assert.ok(await page.evaluate(() => globalThis.wasNotReloaded));

  await page.goto(`${home}/account`);
  await register(email);
  await see('Confirm your e-mail address to see');
  await see(`We have sent a link to ${email}`);
  await page.goto(`${home}/account#profile`);
  await page.waitForFunction(() => {
    const tab = document.querySelector('.tabs [aria-current][href="#profile"]');
    return tab && tab.getBoundingClientRect().right <= innerWidth;
  });
  await openLink(email, 'auth.verify_email');
  await press('Confirm address');
  await see('Your e-mail address is confirmed');

  await visit({ bypassCSP: true }, '/account');
  await page.getByRole('link', { name: 'Forgot your password' }).click();
  await see('Reset your password');
  await fill('E-mail', email);
  await press('Send link');
  await see('we have sent a link');
  await assertAccessible('#forgot');
  await openLink(email, 'auth.password_reset');
  await fill('New password', `another ${PASSWORD}`);
  await assertAccessible('#password');
  await press('Save and sign in');
  await page.getByRole('link', { name: '<i>Tea' }).click();
  await see('SF-4712');
  await api('POST', '/auth/customer/login', { email, password: `another ${PASSWORD}` });
});

test('a reset shows the details of an unverified account, and keeps them only on request', async () => {
  for (const isKept of [false, true]) {
    const email = newEmail();
    const { customer } = await api('POST', '/auth/register', { email, password: PASSWORD, name: 'Ada' });
    const address = { name: 'Ada', country: 'DE', city: 'Berlin', postal_code: '10115', line1: 'Weg 2' };
    await api('POST', `/customers/${customer.id}/addresses`, { address });
    await api('POST', '/auth/customer/password-reset', { email });

    await visit({ ...(isKept && PHONE), bypassCSP: true }, '');
    await openLink(email, 'auth.password_reset');
    await see('Weg 2');
    await page.getByLabel('They are mine').setChecked(isKept);
    await fill('New password', PASSWORD);
    await assertAccessible('#password');
    await press('Save and sign in');
    await page.waitForURL(/#orders/);
    assert.equal((await api('GET', `/customers/${customer.id}`)).addresses.length, Number(isKept));
  }
});

test('a request for a sold-out product counts once its link is used', async context => {
  const protect = isOn => api('PATCH', '/config/stock', { requests_need_confirmation: isOn }, { 'if-match': '*' });
  await protect(true);
  context.after(() => protect(false));
  const email = newEmail();
  const variants = [{ code: unique(), price: cny(100) }];
  const pen = await api('POST', '/products', { title: 'Pen', status: 'ACTIVE', variants });
  const demand = async () => (await api('GET', `/stock/demand?sku_id=${pen.variants[0].sku_id}`)).data.length;

  await visit({ ...PHONE, bypassCSP: true }, `/p/${pen.id}`);
  await fill('E-mail', email);
  await press('Tell me when it is back');
  await see('One more step');
  await openLink(email, 'stock.confirm');
  await see('Back-in-stock e-mails');
  assert.equal(await demand(), 0);

  await press('Tell me when it is back');
  await see('Confirmed.');
  await assertAccessible('#notify');
  assert.equal(await demand(), 1);
});

test('an invited member of staff chooses a password, and the link works once', async () => {
  const email = newEmail();
  await visit();
  await signIn();
  await open('/staff');
  await press(/^Add$/);
  await dialog().getByLabel('Name').fill('Ada');
  await dialog().getByLabel('E-mail', { exact: true }).fill(email);
  await press('Send invitation');
  await said('Invitation sent');

  await visit({}, '');
  await openLink(email, 'auth.invitation');
  const link = page.url();
  const { name } = await api('GET', '/settings');
  await page.locator('.brand', { hasText: name }).waitFor();
  await fill('Password', PASSWORD);
  await press('Save and sign in');
  await page.locator('.app').waitFor();

  await visit({}, link.slice(home.length));
  await see('The link has expired');
  expectFailures(/410/);
});

test('a visitor subscribes, returns to a cart on another device, and is unsubscribed', async running => {
  const tea = await product();
  const email = newEmail();
  await visit({ ...PHONE, bypassCSP: true }, '');
  await page.goto(home);
  await fill('Newsletter', email);
  await press('Subscribe');
  await page.getByText('open the link in our e-mail to confirm').waitFor();
  await openLink(email, 'newsletter.confirm');
  await press('Confirm my subscription');
  await see('Thank you. You are subscribed.');
  await assertAccessible('a confirmed subscription');

  const steps = [
    { action: 'WAIT', duration: '1s' },
    { action: 'MESSAGE_BUYER', title: 'Still thirsty?', text: 'It waits.' },
  ];
  const { id } = await api('POST', '/automations', { name: 'Quick reminder', trigger: 'cart.abandoned', steps });
  running.after(() => api('DELETE', `/automations/${id}`, undefined, { 'if-match': '*' }));
  await add(tea);
  await page.goto(`${home}/checkout`);
  await fill('E-mail', email);
  await page.keyboard.press('Tab');
  await mailTo(email, 'cart.reminder');

  await visit({}, '');
  await openLink(email, 'cart.reminder');
  await page.waitForURL(url => url.pathname === '/cart');
  await see('<i>Tea');

  await visit({ bypassCSP: true });
  await signIn();
  await open(`/automations/${id}`);
  await see('Carts restored');
  await assertAccessible('a cart reminder');
  await open('/newsletter');
  await page.getByText(email).click();
  await see('Text of the e-mail');
  await assertAccessible('a subscriber');
  await press('Unsubscribe');
  await said('Unsubscribed');
});
