// The steps about an agent's money: corrections, withdrawals with their review, and a statement.

/** @param {number} amount */
const cny = amount => ({ amount, currency: 'CNY' });

/** @param {import('./recorder.mjs').Recorder} tour @param {string} colleague The token of a member of finance. */
export async function withdrawals(tour, colleague) {
  const earlier = { ...tour.ids };
  const other = { key: colleague };
  const customer = (await tour.send('createAccount', { name: 'Wu Tea Room', kind: 'customer' })).response;
  const agent_id = (await tour.send('createAgent', { customer_id: customer.id })).response.id;
  tour.ids.agent_id = agent_id;
  const bonus = { amount: cny(100_000), reason: 'Commissions from the former shop' };
  await tour.send('changeRefundSettings', { wallet_approval_above_minor: 200_000 });
  await tour.call('adjustAgentBalance', bonus);
  const large = { amount: cny(150_000), reason: 'Bonus for the autumn fair' };
  await tour.create('adjustAgentBalance', 'balance_adjustment_id', large);
  await tour.call('rejectBalanceAdjustment', { reason: 'Paid with the salary' }, other);
  await tour.create('adjustAgentBalance', 'balance_adjustment_id', large);
  await tour.call('approveBalanceAdjustment', undefined, other);
  await tour.send('changeRefundSettings', { wallet_approval_above_minor: 5_000 });

  const account = { number: '6222020200112233445', name: 'Wu Lan', bank: 'China Merchants Bank' };
  const request = { agent_id, amount: cny(20_000), channel: 'bank_transfer', account };
  await tour.call('getWithdrawalTerms');
  await tour.create('createWithdrawal', 'withdrawal_id', request);
  await tour.call('cancelWithdrawal');
  await tour.create('createWithdrawal', 'withdrawal_id', request);
  await tour.call('rejectWithdrawal', { reason: 'The name differs from that in the contract' }, other);
  await tour.create('createWithdrawal', 'withdrawal_id', request);
  await tour.call('confirmWithdrawalAccount');
  await tour.call('approveWithdrawal', undefined, other);
  await tour.call('markWithdrawalFailed', { reason: 'The bank was closed' }, other);
  await tour.call('retryWithdrawal', undefined, other);
  await tour.call('markWithdrawalPaid', { reference: 'Statement 120, line 3' }, other);
  await tour.call('resumePayouts', { note: 'Compared with the bank: nothing was paid since the backup' });

  await tour.call('getAgentBalance');
  await tour.call('getAgentStatement', undefined, { query: { limit: 2 } });
  tour.ids.balance_entry_id = (await tour.call('listBalanceEntries', undefined, { query: { limit: 1 } })).data[0].id;
  Object.assign(tour.ids, earlier);
}
