// The latest messages about an order, or to a customer.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { Card } from '../../components/page.js';
import { isPlanned, mediumNames, messageStatuses, obstacle, sceneName } from './words.js';

const MESSAGES_SHOWN = 5;

/** @param {{ query: Record<string, string> }} props */
export function MessagesCard({ query }) {
  const mayRead = may('notifications:read');
  /** @type {import('../../../browser/types').Notification[]} */
  const all = useResource(mayRead && '/notifications', query).data?.data ?? [];
  const shown = all.filter(one => one.customer_id && one.medium !== 'INBOX' && !isPlanned(one)).slice(0, MESSAGES_SHOWN);
  if (!shown.length) return null;
  return html`
    <${Card}
      flush
      title=${t('Messages')}
      end=${
        html`<a class="small" href=${href('/notifications', query)}>
          ${t('All')}
        </a>`
      }>
      <ul>
        ${shown.map(one => html`
          <li class="card-part small" key=${one.id}>
            <div class="line" data-wrap>
              <a class="strong" href=${href(`/notifications/${one.id}`)}>
                ${sceneName(one.scene)}
              </a>
              <span class="push">${statusBadge(messageStatuses(), one.status)}</span>
            </div>
            <p class="dim">
              ${mediumNames()[one.medium]} · <${Time} at=${one.send_at} />
            </p>
            ${obstacle(one) && html`<p class="dim">${obstacle(one)}</p>`}
          </li>
        `)}
      </ul>
    <//>
  `;
}
