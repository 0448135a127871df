// The log of messages to buyers and staff.

import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { statusBadge, Time } from '../../browser/components/basic.js';
import { orderLink } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { MessagesPage, useChannels } from './notifications/frame.js';
import { allScenes, mediumNames, messageStatuses, obstacle, recipientText, sceneName, optionsOf } from './notifications/words.js';

/** @typedef {import('../../browser/types').Notification} Message */

/** @param {Message} message */
const recipient = message => html`
  <span class="two-lines">
    <span>
      ${recipientText(message)}
      ${!message.recipient && html`<span class="only-phone">${` · ${mediumNames()[message.medium]}`}</span>`}
    </span>
    ${obstacle(message) && html`<span class="sub">${obstacle(message)}</span>`}
  </span>
`;

export default function Notifications() {
  const { channels } = useChannels();
  const [statuses, media] = [messageStatuses(), mediumNames()];
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    { id: 'scene', label: t('Type of message'), tight: true, phone: 'title', cell: one => sceneName(one.scene) },
    { id: 'recipient', label: t('Sent to'), cut: true, width: '45%', phone: 'sub', cell: recipient },
    { id: 'medium', label: t('Sent by'), tight: true, cell: one => media[one.medium] },
    { id: 'order', label: t('Order'), tight: true, cell: one => one.order_no && orderLink(one.order_no) },
    { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: one => statusBadge(statuses, one.status) },
    { id: 'at', label: t('When'), tight: true, phone: 'end', cell: one => html`<${Time} at=${one.send_at} />` },
  ];
  const empty =
    channels && !channels.some(one => one.status === 'ACTIVE') ? html`
      <${Empty}
        icon="bell"
        title=${t('The shop sends no messages yet')}
        action=${
          html`<a class="btn" data-kind="main" href=${href('/notifications/channels')}>
            ${t('Set up e-mail')}
          </a>`
        }>
        ${t('Buyers expect a confirmation of their order, and need e-mail to reset a password.')}
      <//>
    ` : html`
      <${Empty} icon="bell" title=${t('No messages yet')}>
        ${t('The next order causes the first ones. They stay here for 30 days.')}
      <//>
    `;
  return html`
    <${MessagesPage} path="/notifications">
      <${DataTable}
        id="notifications"
        label=${t('Message log')}
        path="/notifications"
        count=${false}
        link=${(/** @type {Message} */ one) => href(`/notifications/${one.id}`)}
        filters=${[
          { id: 'status', label: t('Status'), type: 'one', options: optionsOf(statuses) },
          { id: 'scene', label: t('Type of message'), type: 'one', options: optionsOf(allScenes()) },
          { id: 'medium', label: t('Sent by'), type: 'one', options: Object.entries(media) },
          { id: 'order_no', label: t('Order'), type: 'exact' },
          { id: 'customer_id', label: t('Customer'), type: 'exact' },
        ]}
        ...${{ columns, empty }}
      />
    <//>
  `;
}
