// Export and erasure of personal data.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function privacy(tour) {
  const { account_id } = tour.ids;
  const password = 'a password for a short time';
  await tour.call('replacePrivacySettings', { invoice_years: 10, cart_days: 30 });
  const leaving = { email: 'leaving@example.com', name: 'Example Customer' };
  // With the tour's cookies, the registration would end the session of its buyer.
  const cookies = new Map();
  const own = { key: (await tour.call('registerCustomer', { ...leaving, password }, { cookies })).access_token, cookies };
  await tour.call('exportOwnData', undefined, own);
  await tour.call('eraseOwnAccount', { current_password: password }, own);
  await tour.create('createCustomer', 'account_id', leaving);
  await tour.call('exportPersonalData');
  await tour.create('eraseCustomer', 'erasure_id');
  await tour.until('getErasure', erasure => erasure.completed_at);
  tour.ids.account_id = account_id;
}
