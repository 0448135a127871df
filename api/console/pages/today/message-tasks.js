// The tasks about messages that have reached nobody.

import { useResource } from '../../lib/api.js';
import { t } from '../../lib/i18n.js';
import { href } from '../../lib/router.js';
import { may } from '../../lib/session.js';
import { useMissedMessages } from '../../lib/stuck-messages.js';
import { html } from '../../lib/ui.js';
import { Icon } from '../../components/basic.js';

/** @typedef {import('../../types').NotificationChannel} Channel */

/** Whether a mail server has alerts for staff, and no channel has a reader for them. @param {Channel[]} active */
function lacksReader(active) {
  const alerting = active.filter(one => one.scenes.includes('ops.alert'));
  const hasReader = alerting.some(one => one.staff_recipients.length > 0 || !['EMAIL', 'SMS'].includes(one.medium));
  return !hasReader && alerting.some(one => one.service === 'SMTP');
}

/** @param {string | undefined} to @param {string} text */
const task = (to, text) => html`
  <li>
    <a href=${to}>
      <${Icon} name="circle-alert" />
      <span class="strong warn">${text}</span>
      <${Icon} name="chevron-right" size="s" />
    </a>
  </li>
`;

export function MessageTasks() {
  const missed = useMissedMessages();
  /** @type {Channel[]} */
  const channels = useResource(may('notifications:read') && '/notification-channels').data?.data ?? [];
  const active = channels.filter(one => one.status === 'ACTIVE');
  const scenes = active.flatMap(one => one.scenes);
  const omitsCases = scenes.includes('order.new') && !scenes.includes('aftersale.requested');
  const count = t('{n} message didn’t arrive|{n} messages didn’t arrive', { n: missed.length });
  return html`
    ${missed.length > 0 && task(href('/notifications', { status: missed[0].status }), count)}
    ${lacksReader(active) && task(href('/notifications/channels'), t('Nobody gets the e-mails for staff'))}
    ${omitsCases && task(href('/notifications/channels'), t('Announce returns'))}
  `;
}
