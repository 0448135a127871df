// The tour opens no WebSocket. The example of each one shows a frame as its response.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function sockets(tour) {
  await tour.call('createSocketTicket');
  const { order_no, log_index: index, status, status_text, updated_at } = tour.examples.placeOrder.response;
  const data = { order_no, status, status_text, updated_at };
  const trace_id = '7ab67f4ccf82dfe69e2505029a2c91fc';
  const response = { event: 'order_status_updated', data, trace_id, index, version: 1, resume_after: index };
  tour.describe('openSocket', { query: { ticket: 'wt_xxxx', mode: 'orders' }, status: 101, response });
  for (const name of ['openStatusSocket', 'openStatusSocketWithoutPrefix'])
    tour.describe(name, { query: { token: 'cu_xxxx' }, status: 101, response });
}
