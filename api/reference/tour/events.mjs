// Finding events, and their schemas.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function events(tour) {
  const { data } = await tour.call('listEvents', undefined, { query: { type: 'order.order.paid', limit: 1 } });
  Object.assign(tour.ids, { event_id: data[0].id, type: 'wallet.balance.adjusted', version: '1' });
  await tour.call('getEvent');
  await tour.call('listEventTypes');
  await tour.call('getEventSchema');
}
