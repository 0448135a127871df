// A buyer reviews a shipped product, and staff moderate the review.

import { placePaid } from './selling.mjs';

/** @param {import('./recorder.mjs').Recorder} tour @param {string} buyer @param {Blob} picture */
export async function reviews(tour, buyer, picture) {
  const { ids } = tour;
  const own = { key: buyer };
  await tour.call('replaceReviewSettings', { enabled: true, needs_approval: true, review_days: 60 });
  await placePaid(tour);
  await tour.send('shipOrder', {});

  const { order_no } = ids;
  const [{ product_id }] = (await tour.call('getReviewable', undefined, own)).products;
  const { hash } = await tour.call('uploadReviewPhoto', undefined, { ...own, file: ['tea.jpg', picture], query: { order_no } });
  const review = { order_no, product_id, rating: 4, text: 'Mild and sweet.', pictures: [hash] };
  ids.review_id = (await tour.call('writeReview', review, own)).id;

  await tour.call('rejectReview', { reason: 'OFF_TOPIC' });
  await tour.call('publishReview');
  await tour.call('replyToReview', { text: 'Thank you!' });
  await tour.call('getReview');
  ids.slug = product_id;
  await tour.call('listStorefrontReviews', undefined, { key: '' });
  await tour.call('deleteReview', undefined, own);
}
