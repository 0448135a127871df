// The steps about webhooks.

import { inDays } from './recorder.mjs';

/** @param {import('./recorder.mjs').Recorder} tour @param {string} url A server that accepts every request. */
export async function webhooks(tour, url) {
  const made = await tour.create('createWebhook', 'webhook_id', {
    name: 'ERP',
    url,
    types: ['order.*'],
    permissions: ['orders:read'],
  });
  await tour.call('pingWebhook');
  const attempt = await tour.call('testWebhook', { type: 'order.order.paid' });
  await tour.call('listWebhookAttempts', undefined, { query: { limit: 1 } });
  await tour.call('rotateWebhookSecret');
  await tour.call('changeWebhook', { status: 'PAUSED' });
  await tour.call('resumeWebhook');
  await tour.call('getWebhook');
  await tour.call('listWebhooks');
  await tour.send('changeWebhook', { status: 'PAUSED' });
  await tour.call('replayWebhook', { from_index: made.start_index - 100 });

  const { test: _, ...event } = JSON.parse(attempt.request.body);
  event.id = `evt_${event.index}_${event.sub}`;
  const { created_at, updated_at, log_index } = made;
  const parked = {
    id: made.id.replace('whk_', 'whd_'),
    webhook_id: made.id,
    status: 'PARKED',
    events: [{ id: event.id, previous_id: null }],
    event,
    attempts: 14,
    last_error: 'status 500',
    next_attempt_at: inDays(1),
    expires_at: null,
    version: 12,
    log_index,
    created_at,
    updated_at,
  };
  tour.ids.parked_delivery_id = parked.id;
  tour.describe('listParkedDeliveries', {
    response: { data: [parked], has_more: false, next_cursor: null, as_of_index: log_index },
  });
  tour.describe('getParkedDelivery', { response: parked });
  tour.describe('redeliverParkedDelivery', {
    response: JSON.parse(JSON.stringify(attempt).replaceAll(attempt.event_id, event.id)),
  });
  await tour.call('deleteWebhook');
}
