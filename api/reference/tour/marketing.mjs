// The steps of a product feed, of a subscriber, and of that subscriber's abandoned cart.

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

const email = 'reader@example.com';
const example = { token: 'the-token-of-the-link' };

/** Waits for an e-mail, and returns the token of its link. @param {Recorder} tour @param {string} scene */
async function tokenOf(tour, scene) {
  const isSent = (/** @type {{ data: { recipient: string }[] }} */ page) => page.data[0]?.recipient === email;
  const { data } = await tour.until('listNotifications', isSent, { query: { scene, status: 'SENT', limit: 1 } });
  tour.ids.notification_id = data[0].id;
  return /#\w+=(\S+)/.exec((await tour.call('getNotification')).content.text)?.[1];
}

/** @param {Recorder} tour */
export async function marketing(tour) {
  const earlier = { ...tour.ids };
  await tour.create('createProductFeed', 'product_feed_id', { service: 'GOOGLE', language: 'en' });
  await tour.call('changeProductFeed', { own_brand: 'Leaf' });
  for (const step of ['getProductFeed', 'listProductFeedGaps', 'deleteProductFeed']) await tour.call(step);

  await tour.call('replaceNewsletterSettings', { enabled: true });
  await tour.call('requestSubscription', { email });
  await tour.call('confirmSubscription', { token: await tokenOf(tour, 'newsletter.confirm') });
  tour.ids.subscriber_id = (await tour.call('listSubscribers', undefined, { query: { email } })).data[0].id;
  await tour.call('getSubscriber');

  const steps = [
    { action: 'WAIT', duration: '1s' },
    { action: 'MESSAGE_BUYER', title: 'Still thirsty?', text: 'We have saved your cart.' },
  ];
  await tour.create('createAutomation', 'automation_id', { name: 'Carts', trigger: 'cart.abandoned', steps });
  await tour.create('openCart', 'cart_id', { email, lines: [{ sku_id: tour.ids.sku_id, quantity: 1 }] });
  await tour.call('restoreCart', { token: await tokenOf(tour, 'cart.reminder') });
  tour.ids.cart_reminder_id = (await tour.call('listCartReminders')).data[0].id;
  await tour.send('deleteAutomation');

  await tour.call('endSubscription', {});
  tour.describe('unsubscribeFromOffers', { query: example, file: 'one-click.txt', status: 202, response: {} });
  tour.describe('openOffersUnsubscribePage', {
    query: example,
    status: 200,
    response: { page: `/account#unsubscribe=${example.token}` },
  });
  Object.assign(tour.ids, earlier);
}
