// The state of a webhook, and the result of an attempt, in words.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge } from '../../../browser/components/basic.js';

/** @typedef {import('../../../browser/types').Webhook} Webhook */

/** @param {Webhook} webhook */
export const titleOf = ({ name, url }) => name ?? URL.parse(url)?.host ?? url;

/** @param {Webhook} webhook */
export const webhookBadge = ({ status, failing_since: since }) =>
  statusBadge(
    {
      ACTIVE: since ? [t('Failing'), 'warn', 'alert'] : [t('Enabled'), 'good', 'full'],
      PAUSED: [t('Paused'), '', 'stop'],
      DISABLED: [t('Disabled'), 'bad', 'stop'],
    },
    status,
  );

/** @param {import('../../../browser/types').WebhookAttempt} attempt */
export function resultBadge({ result, response }) {
  const label = response ? `HTTP ${response.status}` : t('No response');
  return statusBadge({ SUCCEEDED: [label, 'good', 'full'], FAILED: [label, 'bad', 'alert'] }, result);
}

/** @param {string} type */
export const typeText = type => (type === '*' ? t('All') : type);

/** @returns {import('../../components/table.js').Column} */
export const typesColumn = () => ({
  id: 'types',
  label: t('Events'),
  cut: true,
  width: '28%',
  cell: (/** @type {{ types: string[] }} */ { types }) => html`
    <span class="mono tiny" title=${types.join('\n')}>
      ${types.map(typeText).join(', ')}
    </span>
  `,
});

/** Says why the shop has disabled a webhook or a sink, and what to do. @param {{ disabled_reason?: string | null }} receiver */
export const faultOf = ({ disabled_reason: reason }) =>
  reason &&
  {
    FAILING: t('Nothing could be delivered for three days. Repair the server, then resume.'),
    GONE: t('The server answered 410, so it wants no more events. Change the address, then resume.'),
    RESTORED: t(
      'The shop was restored from a backup, and a copy contacts nobody. If this is the real shop, an owner can resume.',
    ),
    ACCESS_LOST: t('The person or key that manages it has lost its permissions. If you resume it, you become its manager.'),
    SECRET_UNREADABLE: t('The nodes can no longer read its secret. Replace the secret, then resume.'),
  }[reason];
