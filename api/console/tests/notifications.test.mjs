// A merchant changes a template, and finds the e-mail of an order in the log. The console's policy stays in force.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { context, dialog, open, page, said, signIn, trouble, visit } from './browser.mjs';
import { fill, press, see } from './buyer.mjs';
import { api, cny, email, run, signInApi } from './shop.mjs';

test('an edited template is previewed, sent and restored', async () => {
  await signInApi();
  const { language } = (await api('GET', '/notification-templates')).data[0];
  await visit();
  await signIn();
  await open(`/notifications/templates/order.paid/EMAIL/${language}`);
  const mail = page.frameLocator('iframe');
  await fill('Text of the message', '{{nmae}}');
  await see('There is no variable “nmae” here');
  assert.match(trouble.pop(), /400/);
  await fill('Text of the message', '# <b style="color:red">Thanks</b> ');
  await page.getByRole('button', { name: 'Name', exact: true }).click();
  const heading = mail.getByRole('heading', { name: /^<b style="color:red">Thanks<\/b> \S/ });
  await heading.waitFor();
  // Evaluating inside the frame would leave Playwright's listeners there, which the sandbox reports as blocked scripts.
  const fontSize = await page.locator('iframe').evaluate(({ contentDocument }) => {
    const headings = [...contentDocument.querySelectorAll('h1, h2')];
    return getComputedStyle(headings.find(one => one.textContent.includes('Thanks'))).fontSize;
  });
  assert.equal(fontSize, '24px');
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await said('Saved');

  const customer = await api('POST', '/customers', { name: 'Mia', email: `mia-${run}@example.com` });
  await api('POST', `/wallets/${customer.id}/adjust`, { amount: cny(900), reason: 'opening balance' });
  const variants = [{ code: `CUP-${run}`, price: cny(900), on_hand: 50 }];
  const product = await api('POST', '/products', { title: `Cup ${run}`, status: 'ACTIVE', variants });
  const items = [{ sku_id: product.variants[0].sku_id, quantity: 1 }];
  const { order_no } = await api('POST', '/orders', { user_id: customer.id, items });
  await open(`/orders/${order_no}`);
  await api('POST', `/orders/${order_no}/pay`, { provider: 'balance' });
  await page.getByRole('link', { name: 'Payment confirmation' }).click();
  await see('Message sent');
  await heading.waitFor();
  const [tab] = await Promise.all([context.waitForEvent('page'), mail.getByRole('link').last().click()]);
  await tab.waitForURL(/^http/);
  await tab.close();

  await page.getByRole('link', { name: 'Payment confirmation' }).click();
  await press('Back to the default');
  await press('Delete my text');
  await see('Default text');
});

test('Today leads to the failed messages, and all pages of them are resent', async () => {
  await signInApi();
  const [sent] = (await api('GET', '/notifications?limit=1')).data;
  const result = 'the mail server accepts no mail from this account: 550 5.4.5';
  const data = [{ ...sent, status: 'FAILED', is_missed: true, result, result_code: 'ACCOUNT_REFUSED' }];
  await visit();
  await page.route(/api.*notifications\?.*status=FAILED/, route => route.fulfill({ json: { data, has_more: false } }));
  await page.route('**/resend-failed', route => route.fulfill({ json: { resent: 2, next_before: sent.id } }), { times: 1 });
  await signIn();
  await page.getByRole('link', { name: '1 message didn’t arrive' }).click();
  await see('The mail server refuses this account');

  await press('Resend failed messages');
  const lastPage = page.waitForRequest(request => !!request.postData()?.includes(sent.id));
  await press('Send again');
  await lastPage;
  await said('2 messages are being sent again');
});

test('a new mail server has the owner as its recipient, and offers OAuth for Microsoft', async () => {
  await visit();
  await signIn();
  await open('/notifications/channels');
  await press('Set up e-mail');
  assert.equal(await dialog().getByLabel('E-mail', { exact: true }).inputValue(), email);
  assert.equal(await dialog().getByLabel('Client ID').count(), 0);

  await fill('Mail server', 'smtp.office365.com');
  await dialog().getByLabel('Client ID').waitFor();
});
