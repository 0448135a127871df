// An agent's withdrawal, from the task to its payment by hand.

import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, page, said, signIn, visit } from './browser.mjs';
import { PASSWORD, fill, follow, newEmail, press, see, unique } from './buyer.mjs';
import { api, cny, signInApi } from './shop.mjs';

before(signInApi);

const confirm = name => dialog().getByRole('button', { name }).click();

test('a withdrawal is a task, warns of a changed account, and is paid by hand', async () => {
  const limits = { min_minor: null, max_minor: null, daily_limit_minor: null, approval_above_minor: null };
  await api(
    'PATCH',
    '/config/agents',
    { withdrawals: { channels: ['wallet', 'bank_transfer'], ...limits } },
    { 'if-match': '*' },
  );
  const name = `<i>${unique()}`;
  const { customer, access_token } = await api(
    'POST',
    '/auth/register',
    { email: newEmail(), password: PASSWORD, name },
    { authorization: '' },
  );
  const agent = await api('POST', '/agents', { customer_id: customer.id });
  await api('POST', `/agents/${agent.id}/adjust`, { amount: cny(50_000), reason: 'bonus' });
  const request = number =>
    api(
      'POST',
      '/withdrawals',
      { amount: cny(20_000), channel: 'bank_transfer', account: { number, name: 'Wu Lan' } },
      { authorization: `Bearer ${access_token}` },
    );
  const first = await request('6222020200112233445');
  await api('POST', `/withdrawals/${first.id}/approve`, {});
  await api('POST', `/withdrawals/${first.id}/mark-paid`, { reference: 'T-1' });
  await request('6222020200998877665');

  await visit({ ...PHONE, bypassCSP: true });
  await signIn();
  await page.getByRole('link', { name: /withdrawals? to approve/ }).click();
  await page.getByRole('row').filter({ hasText: name }).getByText('Account changed').click();
  await see('Earlier account');
  await see('Send nothing yet');
  await assertAccessible('a withdrawal');
  await press('Approve');
  await confirm(/^Approve/);
  await see('to the account below');
  await see('6222020200998877665');
  for (const what of ['Payee’s name', 'Payee’s account', 'Amount', 'Payout number'])
    await page.getByRole('button', { name: `Copy: ${what}` }).waitFor();
  await press('Record as paid out');
  await fill('Reference', 'T-2');
  await confirm(/^Confirm/);
  await said('Paid out');
  await see('T-2');
  await follow('Audit trail');
  await see('Paid out to the agent');
  await see('Withdrawal approved');
});

test('an owner confirms for the agent an account that somebody else has entered', async context => {
  const protect = new_payees_confirmed => api('PATCH', '/config/agents', { new_payees_confirmed }, { 'if-match': '*' });
  await protect(true);
  context.after(() => protect(false));
  const name = unique();
  const account = await api('POST', '/accounts', { name, kind: 'customer' });
  const agent = await api('POST', '/agents', { customer_id: account.id });
  await api('POST', `/agents/${agent.id}/adjust`, { amount: cny(5_000), reason: 'bonus' });
  const { secret } = await api('POST', '/api-keys', { name, permissions: ['agents:read', 'agents:write'] });
  const body = { agent_id: agent.id, amount: cny(5_000), channel: 'bank_transfer', account: '6222020200112233445' };
  await api('POST', '/withdrawals', body, { authorization: `Bearer ${secret}` });

  await visit({ bypassCSP: true });
  await signIn();
  await page.getByRole('link', { name: /withdrawals? to approve/ }).click();
  await page.getByRole('row').filter({ hasText: name }).getByText('To approve').click();
  await see('Somebody else has entered this new account');
  await press('Confirm for the agent');
  await confirm(/^Confirm/);
  await said('Payee’s account confirmed');
  await press('Approve');
  await confirm(/^Approve/);
  await see('to the account below');
});
