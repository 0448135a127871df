// The words for actors and their decisions.

import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge } from '../../../browser/components/basic.js';

/** Interval between reads, in ms. Decisions are in the leader's memory, so the feed does not report them. */
export const POLL_MS = 2_000;

/** @returns {Record<string, string>} */
export const kinds = () => ({
  sku: 'SKU',
  order: t('Order'),
  account: t('Account'),
  claim: t('Unique names'),
  document: t('Other records'),
  quota: t('Quotas'),
});

/** @returns {import('../../lib/payments.js').Statuses} */
const results = () => ({
  WAITING: [t('Waiting'), 'warn', 'wait'],
  GRANTED: [t('Granted'), 'good', 'full'],
  REFUSED: [t('Refused'), '', 'alert'],
  NOT_NOW: [t('Asked to wait'), 'warn', 'half'],
  OVERLOADED: [t('Queue full'), 'bad', 'alert'],
});

/** @param {number} us */
export const waitText = us => number(us / 1_000, { style: 'unit', unit: 'millisecond', maximumFractionDigits: 2 });

/** @param {import('../../../browser/types').ActorCommand} one */
export const decision = ({ command, result, reason }) => html`
  <span class="line" data-wrap>
    <code>${command}</code>
    ${statusBadge(results(), result ?? 'WAITING')}
    ${reason && html`<code>${reason}</code>`}
  </span>
`;
