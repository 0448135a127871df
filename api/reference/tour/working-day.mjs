// The steps of the daily work: a new customer orders by telephone, pays, and the order is packed.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function workingDay(tour) {
  const { ids } = tour;
  const { account_id, address_id, order_no } = ids;
  await tour.create('createCustomer', 'account_id', { email: 'caller@example.com', name: 'Lin Mei' });
  await tour.call('changeCustomerEmail', { email: 'lin.mei@example.com' });
  await tour.create('addCustomerNote', 'customer_note_id', { text: 'Call after six.' });
  for (const name of ['listCustomerNotes', 'getCustomerNote', 'deleteCustomerNote']) await tour.call(name);
  delete ids.customer_note_id;
  const address = { name: 'Lin Mei', country: 'CN', region: 'CN-33', city: 'Hangzhou', line1: '1 Lake Road' };
  ids.address_id = (await tour.call('addCustomerAddress', { address })).id;
  await tour.call('replaceCustomerAddress', { address: { ...address, line1: '7 Lake Road' } });
  await tour.call('deleteCustomerAddress');

  const order = { user_id: ids.account_id, items: [{ sku_id: ids.sku_id, quantity: 1 }], address };
  const manual = { order, discount: { off_bps: 1000, reason: 'Dented tin' }, time_to_pay: '7d' };
  await tour.call('getManualQuote', manual);
  const placed = await tour.create('placeManualOrder', 'order_no', manual);
  // A real link would open the order.
  const url = `https://shop.example/o/${ids.order_no}#${'ot_AaEx'.padEnd(46, 'x')}`;
  tour.describe('getPaymentLink', { status: 200, response: { url, pay_by: placed.expire_time } });
  tour.describe('getOrderLink', { status: 200, response: { url } });
  tour.describe('sendPaymentLink', { status: 202, response: {} });
  await tour.send('confirmPayment', { provider: 'bank_transfer', reference: 'Statement 12, line 4' });
  await tour.call('listReceipts', undefined, { query: { limit: 1 } });
  for (const name of ['printPickingList', 'printPendingSlips'])
    await tour.call(name, undefined, { query: { order_nos: ids.order_no } });
  Object.assign(ids, { account_id, address_id, order_no });
}
