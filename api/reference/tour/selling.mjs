// The steps from a cart to the books.

import { address } from './people.mjs';
import { cny } from './recorder.mjs';

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

let parcels = 0;
const parcel = () => ({ carrier: 'sf', tracking_no: `SF14026839175${String((parcels += 1)).padStart(2, '0')}` });
const firstLine = [{ line_id: 1, quantity: 1 }];

/** @param {Recorder} tour @param {number} quantity */
const purchase = ({ ids }, quantity) => ({
  user_id: ids.account_id,
  items: [{ sku_id: ids.sku_id, quantity }],
  address,
  shipping_method_id: ids.shipping_method_id,
});

/** @param {Recorder} tour @param {object} [more] */
export const place = (tour, more) => tour.create('placeOrder', 'order_no', { ...purchase(tour, 2), ...more });

/** @param {Recorder} tour */
export async function placePaid(tour) {
  const order = await place(tour);
  await tour.call('payOrder', { provider: 'balance', expected_total: order.totals.grand_total });
}

/** @param {Recorder} tour @param {string} buyer */
export async function carts(tour, buyer) {
  const { ids } = tour;
  const own = { key: buyer };
  const guest = await tour.call('openCart', undefined, { key: '' });
  ids.cart_id = guest.id;
  await tour.call('setCartLine', { quantity: 2 }, { key: guest.token });
  await tour.call('getLineQuote', { sku_id: ids.sku_id }, { key: '' });
  await tour.call('addCartLine', { sku_id: ids.sku_id, quantity: 1 }, { key: guest.token });
  ids.cart_id = (await tour.call('openCart', undefined, own)).id;
  await tour.call('mergeCarts', { cart_token: guest.token }, own);
  await tour.call('deleteCartLine', undefined, own);
  await tour.call('setCartLine', { quantity: 2 }, own);
  const { shipping_method_id } = ids;
  const cart = await tour.call('changeCart', { destination: { country: 'CN', region: 'CN-31' }, shipping_method_id }, own);
  await tour.call('getCart', undefined, own);
  const checkout = { email: 'customer@example.com', address, shipping_method_id, payment_provider: 'bank_transfer' };
  await tour.call('checkOutCart', { ...checkout, expected_total: cart.quote.totals.grand_total }, own);
  await tour.call('listMyOrders', undefined, { ...own, query: { limit: 1 } });
  await tour.call('listMyCoupons', undefined, own);
  await tour.create('recordPastOrder', 'past_order_id', {
    source: 'shopify',
    number: '#2001',
    customer_id: ids.account_id,
    placed_at: '2025-11-03T09:30:00Z',
    lines: [{ name: 'Green tea', quantity: 2, unit_price_minor: 4500 }],
    total_minor: 9000,
  });
  await tour.call('listMyPastOrders', undefined, own);
  await tour.call('getMyPastOrder', undefined, own);
  await tour.call('revokeCoupon', { reason: 'Sent by mistake' });
}

/** @param {Recorder} tour */
export async function orders(tour) {
  const { ids } = tour;
  const placed = await place(tour);
  ids.key = crypto.randomUUID();
  tour.describe('getOrderByKey', { response: placed });
  await tour.call('editOrder', { items: purchase(tour, 3).items });
  await tour.call('cancelOrder', { reason: 'Ordered twice' });
  await tour.call('placeOrders', { orders: [purchase(tour, 1)] });

  await place(tour, { payment_provider: 'cash_on_delivery' });
  await tour.send('payOrder', { provider: 'cash_on_delivery' });
  await tour.call('removeOrderLines', { lines: firstLine, reason: 'The customer wants only one' });
  await place(tour, { payment_provider: 'bank_transfer' });
  await tour.call('confirmPayment', { provider: 'bank_transfer', reference: 'Statement 118, line 4' });
  await tour.call('cancelOrder', { reason: 'The customer has moved abroad' });
  await tour.call('confirmRefund', { reference: 'Statement 119, line 2' });

  await placePaid(tour);
  await tour.call('addToOrder', { items: purchase(tour, 1).items });
  await placePaid(tour);
  const paid = await tour.call('getOrder');
  tour.describe('correctOrderTax', { body: { expected_difference_minor: 1435 }, response: paid });
  await tour.call('correctTaxOfOrders', { order_nos: [paid.order_no] });
  await tour.call('holdOrder', { reason: 'The street number is missing' });
  await tour.call('changeOrderAddress', { address: { ...address, line1: '12 Example Road' } });
  await tour.call('releaseOrder');
  await tour.call('addOrderNote', { text: 'Wrap it as a gift.' });
  await tour.call('setOrderTags', { tags: ['gift'] });
  await tour.call('createField', { on: 'order', key: 'packed_by', type: 'text', label: 'Packed by' });
  await tour.call('setOrderFields', { fields: { packed_by: 'Lin' } });
  await tour.call('shipOrder', parcel());
  await tour.call('deliverOrder');
  await tour.call('confirmReceipt');
  await tour.call('closeOrder');

  await placePaid(tour);
  await tour.create('createShipment', 'shipment_id', { order_no: ids.order_no, ...parcel(), lines: firstLine });
  await tour.call('createShipments', { shipments: [{ order_no: ids.order_no, ...parcel() }] });
  await tour.call('voidTracking', { description: 'Your parcel leaves tomorrow.' });
  await tour.call('correctShipment', parcel());
  await tour.call('addTrackingEvent', { status: 'IN_TRANSIT', description: 'Left the sorting centre', place: 'Chengdu' });
  for (const name of ['printLabels', 'printPackingSlips']) await tour.call(name, undefined, { query: { ids: ids.shipment_id } });
  await tour.call('printNewLabel');
  await tour.call('getReturnable');
}

/** @param {Recorder} tour @param {string} colleague The token of a second person, who approves. */
export async function payments(tour, colleague) {
  const { ids } = tour;
  const other = { key: colleague };
  const payByMock = async (name = 'createPayment') => {
    const { order_no, totals } = await place(tour);
    await tour.create(name, 'pay_no', { order_no, provider: 'mock', expected_total: totals.grand_total });
    await tour.until('getPayment', one => one.status === 'CAPTURED');
  };
  await tour.create('createPayment', 'pay_no', { order_no: (await place(tour)).order_no, provider: 'bank_transfer' });
  await tour.call('closePayment');
  delete tour.examples.createPayment;
  await payByMock('createPaymentByAlias');
  await tour.call('reverseMockPayment', { provider_ref: 'dispute-1', status: 'OPEN', reason: 'The goods have not arrived' });
  ids.reversal_id = (
    await tour.until('listReversals', page => page.data.length, { query: { order_no: ids.order_no } })
  ).data[0].id;
  await tour.call('reviewReversal', { note: 'Sent the proof of delivery to the provider' });
  await payByMock();
  await tour.call('getPayment');
  await tour.call('queryPayment');
  await tour.create('createRefund', 'refund_id', { order_no: ids.order_no, lines: firstLine, reason: 'Out of stock' });
  await tour.until('getRefund', one => one.status === 'SUCCEEDED');
  await tour.call('getRefund');
  tour.describe('retryRefund', { response: tour.examples.createRefund.response });

  await tour.call('changeRefundSettings', { four_eyes: true, approval_above_minor: 5_000, wallet_approval_above_minor: 5_000 });
  await place(tour, { payment_provider: 'bank_transfer' });
  await tour.call('confirmPayment', { provider: 'bank_transfer' });
  const refund = { order_no: ids.order_no, amount: cny(6_000), reason: 'Late delivery' };
  await tour.create('createRefund', 'refund_id', refund);
  await tour.call('rejectRefund', { reason: 'The parcel was on time' }, other);
  await tour.create('createRefund', 'refund_id', refund);
  await tour.call('approveRefund', undefined, other);
  await tour.call('confirmPayout', { reference: 'Statement 119, line 7' });
  const credit = { amount: cny(10_000), reason: 'Goodwill' };
  await tour.create('adjustWallet', 'wallet_credit_id', credit);
  await tour.call('rejectWalletCredit', { reason: 'Already refunded' }, other);
  await tour.create('adjustWallet', 'wallet_credit_id', credit);
  await tour.call('approveWalletCredit', undefined, other);
  await tour.call('changeRefundSettings', { four_eyes: false, approval_above_minor: null });
}

/** @param {Recorder} tour @param {Blob} picture */
export async function aftersales(tour, picture) {
  const { ids } = tour;
  /** @param {string} type */
  const open = async type => {
    await placePaid(tour);
    await tour.call('shipOrder', parcel());
    await tour.call('deliverOrder');
    const { order_no } = ids;
    const { hash } = await tour.call('uploadCasePhoto', undefined, { file: ['damage.jpg', picture], query: { order_no } });
    await tour.create('createAftersale', 'aftersale_id', {
      order_no,
      type,
      lines: firstLine,
      reason: 'The bag is torn',
      evidence: [hash],
    });
  };
  const takeBack = async () => {
    await tour.call('approveAftersale', { note: 'Please send it back in its box.' });
    await tour.call('sendReturn', parcel());
    await tour.call('receiveReturn', { note: 'Your parcel has arrived.' });
    await tour.call('inspectReturn', { disposition: 'DAMAGED' });
  };
  await open('RETURN_REFUND');
  await tour.call('getAftersale');
  await tour.call('rejectAftersale', { reason: 'The photo shows no damage.' });
  await tour.call('appealAftersale', { reason: 'The tear is on the back.' });
  await takeBack();
  await tour.call('refundAftersale', { note: 'We are sorry about the bag.' });
  await tour.call('closeAftersale', { note: 'Refunded in full.' });
  await open('EXCHANGE');
  await takeBack();
  await tour.call('shipReplacement', parcel());
  await open('RETURN_REFUND');
  await tour.call('cancelAftersale', { note: 'The customer keeps it.' });
}

/** @param {Recorder} tour */
export async function books(tour) {
  const { ids } = tour;
  await tour.create('startReconciliation', 'reconciliation_id', { provider: 'mock', date: 'today' });
  const day = await tour.until('getReconciliation', one => one.status !== 'RUNNING');
  await tour.call('getReconciliation');
  await tour.call('closeReconciliation', { note: 'Checked against the statement' });
  tour.describe('uploadDailyFile', { file: 'bill.zip', response: { ...day, result: { ...day.result, source: 'UPLOAD' } } });
  ids.difference_id = day.id.replace(/^\w+_/, 'dif_');
  const amounts = { local: cny(26_600), remote: cny(26_000) };
  const of = {
    id: ids.difference_id,
    reconciliation_id: day.id,
    number: ids.pay_no,
    order_no: ids.order_no,
    provider_ref: `mock_${ids.pay_no}`,
  };
  const { created_at, updated_at, log_index } = day;
  const found = {
    class: 'AMOUNT',
    kind: 'PAYMENT',
    line: 14,
    suggested_action: 'SETTLE_AMOUNT',
    created_at,
    updated_at,
    log_index,
  };
  const difference = { ...of, ...found, ...amounts, status: 'OPEN', resolution: null, version: 1 };
  const note = 'The provider has paid the rest';
  tour.describe('getDifference', { response: difference });
  tour.describe('listDifferences', {
    response: { data: [difference], has_more: false, next_cursor: null, as_of_index: log_index },
  });
  const resolution = { by: ids.staff_id, note };
  tour.describe('resolveDifference', { body: { note }, response: { ...difference, status: 'RESOLVED', resolution, version: 2 } });
  await tour.call('search', undefined, { query: { q: 'oolong', limit: 1 } });
  await tour.call('searchProducts', undefined, { query: { q: 'oolong', limit: 1 } });
  await tour.call('listChanges', undefined, { query: { after: tour.examples.placeOrder.response.log_index - 1, limit: 2 } });
}
