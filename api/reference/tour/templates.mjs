// The steps about the texts of messages.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function templates(tour) {
  const template = { scene: 'order.shipped', medium: 'SMS', language: 'en', body: '{{carrier}} has your parcel: {{link}}' };
  await tour.call('previewNotificationTemplate', template);
  await tour.create('createNotificationTemplate', 'notification_template_id', template);
  await tour.call('replaceNotificationTemplate', { ...template, body: 'Your tea is on its way: {{link}}' });
  await tour.call('getNotificationTemplate');
  await tour.call('listNotificationTemplates', undefined, { query: { language: 'en', scene: template.scene } });
  tour.describe('testNotificationTemplate', {
    body: { channel_id: 'nch_01m7vzb9ad0000000100000006', recipient: '+8613800138000', template },
    status: 200,
    response: { receipt: 'OK', delivered: false },
  });
  await tour.call('deleteNotificationTemplate');
}
