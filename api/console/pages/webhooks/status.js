// The state of a webhook, and the result of an attempt, in words.

import { t } from '../../lib/i18n.js';
import { statusBadge } from '../../components/basic.js';

/** @typedef {import('../../types').Webhook} Webhook */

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

/** @param {import('../../types').WebhookAttempt} attempt */
export function resultBadge({ result, response }) {
  const label = response ? `HTTP ${response.status}` : t('No response');
  return statusBadge({ SUCCEEDED: [label, 'good', 'full'], FAILED: [label, 'bad', 'alert'] }, result);
}

/** Says why the shop has disabled a webhook, and what to do. @param {Webhook} webhook */
export const faultOf = ({ disabled_reason: reason }) =>
  reason &&
  {
    FAILING: t('Nothing could be delivered for three days. Repair the server, then resume.'),
    GONE: t('The server answered 410, so it wants no more events. Change the address, then resume.'),
    RESTORED: t(
      'The shop was restored from a backup, and a copy contacts nobody. If this is the real shop, an owner can resume.',
    ),
    ACCESS_LOST: t('The person or key that manages it has lost its permissions. Whoever resumes it takes over.'),
    SECRET_UNREADABLE: t('The nodes can no longer read its secret. Replace the secret, then resume.'),
  }[reason];
