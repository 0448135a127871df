// Staff issue a gift card, which pays a part of an order. The order is then refunded to a new card.

import { place } from './selling.mjs';

/** @param {import('./recorder.mjs').Recorder} tour */
export async function giftCards(tour) {
  const { currency } = (await place(tour)).totals.grand_total;
  const { id, code } = await tour.call('issueGiftCard', { amount: { amount: 500, currency }, email: 'buyer@example.com' });
  tour.ids.gift_card_id = id;
  await tour.call('changeGiftCard', { note: 'For a late parcel' });
  await tour.call('adjustGiftCard', { amount_minor: 500, reason: 'A second late parcel' });
  await tour.call('resendGiftCard', {});
  await tour.call('checkGiftCard', { code }, { key: '' });

  await tour.call('payOrderWithGiftCard', { code });
  await tour.call('getGiftCard');
  await tour.call('listGiftCards');

  await tour.send('payOrder', { provider: 'balance' });
  await tour.send('createRefund', { order_no: tour.ids.order_no, amount: { amount: 100, currency }, to: 'GIFT_CARD' });
  await tour.call('listOrderGiftCards');
}
