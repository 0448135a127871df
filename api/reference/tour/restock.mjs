// The steps about "Tell me when it is back". They are described, because no product of the tour is sold out.

/** @param {import('./recorder.mjs').Recorder} tour */
export function restock(tour) {
  const { sku_id } = tour.ids;
  const token = '0b7e6a52-5d0c-4f0e-9a55-3c1f8d2e7b41';
  tour.describe('requestRestockMail', { body: { sku_id, email: 'customer@example.com', token }, status: 202, response: {} });
  tour.describe('confirmRestockRequests', { body: { token: 'the-token-of-the-link' }, status: 202, response: {} });
  tour.describe('withdrawRestockRequests', { body: { token }, status: 202, response: {} });
  const query = { token: 'exampleToken' };
  tour.describe('unsubscribeFromRestockMails', { query, file: 'one-click.txt', status: 202, response: {} });
  tour.describe('openUnsubscribePage', { query, status: 200, response: { page: '/account#stop=exampleToken' } });
  const data = [{ sku_id, sku_code: 'OOL-100', name: 'Oolong, 100 g', waiting: 12, since: new Date().toISOString() }];
  tour.describe('listStockDemand', { status: 200, response: { data, is_exact: true, as_of_index: 420 } });
}
