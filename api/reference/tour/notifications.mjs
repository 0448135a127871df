// The steps about the log of messages and the inboxes.

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

/** Makes sure that the following orders cause messages. @param {Recorder} tour */
export async function openChannel(tour) {
  const { response } = await tour.send('listNotificationChannels');
  if (response.data.some((/** @type {any} */ one) => one.medium === 'EMAIL' && one.status === 'ACTIVE')) return;
  await tour.send('createNotificationChannel', { service: 'PREVIEW', medium: 'EMAIL', name: 'Preview' });
}

/** @param {Recorder} tour @param {string} buyer @param {string} colleague */
export async function messages(tour, buyer, colleague) {
  const query = { status: 'SENT', scene: 'order.paid', medium: 'EMAIL', limit: 1 };
  await tour.until('listNotifications', page => page.data.length, { query });
  tour.ids.notification_id = (await tour.call('listNotifications', undefined, { query })).data[0].id;
  await tour.call('resendNotification');
  await tour.call('resendFailedNotifications', { since: new Date(Date.now() - 3_600_000).toISOString() });
  // The mail itself is long, and in a preview its link is not masked.
  const inbox = await tour.until('listNotifications', page => page.data.length, { query: { medium: 'INBOX', limit: 1 } });
  tour.ids.notification_id = inbox.data[0].id;
  await tour.call('getNotification');
  for (const [name, key] of [
    ['MyNotifications', buyer],
    ['MyInbox', colleague],
  ]) {
    const page = await tour.call(`list${name}`, undefined, { key, query: { limit: 1 } });
    await tour.call(`count${name}`, undefined, { key });
    await tour.call(`read${name}`, { through_index: page.as_of_index }, { key });
  }
  const consent = { openid: 'oExampleOpenid0000000000000', template_ids: ['exampleTemplateId'] };
  await tour.call('addMyWechatSubscriptions', consent, { key: buyer });
}
