// Channels for notifications. The demo shop only previews messages, so nothing is sent.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function channels(tour) {
  const settings = { host: 'smtp.example.com', username: 'shop', password: 'xxxxxxxxxxxx', from_address: 'shop@example.com' };
  const mail = { service: 'SMTP', name: 'Mail', status: 'DISABLED', staff_recipients: ['orders@example.com'], settings };
  await tour.create('createNotificationChannel', 'notification_channel_id', mail);
  await tour.call('changeNotificationChannel', { settings: { reply_to: 'help@example.com' } });
  await tour.call('getNotificationChannel');
  await tour.call('resumeNotificationChannel');
  tour.describe('checkNotificationChannel', {
    body: { recipient: 'ada@example.com' },
    response: { accepted: true, receipt: '250 2.0.0 Ok: queued', delivered: false },
  });
  await tour.call('deleteNotificationChannel');
}
