// The steps of a product feed.

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

/** @param {Recorder} tour */
export async function marketing(tour) {
  const earlier = { ...tour.ids };
  await tour.create('createProductFeed', 'product_feed_id', { service: 'GOOGLE', language: 'en' });
  await tour.call('changeProductFeed', { own_brand: 'Leaf' });
  for (const step of ['getProductFeed', 'listProductFeedGaps', 'deleteProductFeed']) await tour.call(step);
  Object.assign(tour.ids, earlier);
}
