// The statuses and channels of agents' money, in words.

import { rateText } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { AgentLink } from '../../components/agents.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { paymentMethods } from '../../components/choices.js';

/** @typedef {import('../../lib/payments.js').Statuses} Statuses */
/** @typedef {import('../../../browser/types').Commission} Commission */
/** @typedef {import('../../../browser/types').Withdrawal} Withdrawal */

/** @param {{ agent_id: string, agent_name?: string }} of */
export const agentLink = of => html`<${AgentLink} id=${of.agent_id} name=${of.agent_name} />`;

/** @returns {Statuses} */
export const commissionStatuses = () => ({
  PENDING: [t('Order open'), '', 'wait'],
  FROZEN: [t('Awaiting release'), 'info', 'half'],
  AVAILABLE: [t('Added to balance'), 'good', 'full'],
  REVERSED: [t('Taken back'), '', 'stop'],
});

/** @param {Commission} commission */
export const commissionBadge = ({ status, flagged, voided }) =>
  statusBadge(
    { ...commissionStatuses(), FLAGGED: [t('To review'), 'warn', 'alert'], VOID: [t('Voided'), '', 'stop'] },
    voided ? 'VOID' : flagged ? 'FLAGGED' : status,
  );

/** @param {Commission} commission */
export const levelAndRate = ({ level, rate_bps }) =>
  [level ? t('Level {n}', { n: level }) : t('Agent’s own purchase'), rateText(rate_bps)].join(' · ');

/** @returns {Statuses} */
export const withdrawalStatuses = () => ({
  REQUESTED: [t('To approve'), 'warn', 'wait'],
  APPROVED: [t('To pay by hand'), 'warn', 'half'],
  PAYING: [t('Being paid out'), 'info', 'half'],
  PAID: [t('Paid out'), 'good', 'full'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  REJECTED: [t('Rejected'), '', 'stop'],
  CANCELLED: [t('Cancelled'), '', 'stop'],
});

/** Whether the calls to the provider are no longer repeated. @param {Withdrawal} withdrawal */
export const isStuck = ({ calls }) => !!calls?.last_error && !calls.next_at;

/** @param {Withdrawal} withdrawal */
export function withdrawalBadge(withdrawal) {
  const isHalfApproved = withdrawal.status === 'REQUESTED' && withdrawal.approved_by.length > 0;
  return statusBadge(
    { ...withdrawalStatuses(), STUCK: [t('Stuck'), 'bad', 'alert'], SECOND: [t('Needs second approval'), 'warn', 'half'] },
    isStuck(withdrawal) ? 'STUCK' : isHalfApproved ? 'SECOND' : withdrawal.status,
  );
}

/** @param {string} channel */
export const payoutChannel = channel =>
  channel === 'mock'
    ? { name: t('Demo payout'), icon: 'credit-card' }
    : paymentMethods()[channel === 'wallet' ? 'balance' : channel];

/** @returns {Record<string, [name: string, help: string]>} */
export function payoutChannels() {
  const byHand = t('You send the money, then mark the withdrawal as paid.');
  const helps = {
    wallet: t('Paid into the agent’s wallet in your shop with the approval.'),
    bank_transfer: byHand,
    wechat: t('Sent after the approval. The agent has to sign in with WeChat, and confirm there.'),
    alipay: byHand,
    mock: t('Pays no money. While it is the only channel, demo payments earn commissions.'),
  };
  return Object.fromEntries(Object.entries(helps).map(([channel, help]) => [channel, [payoutChannel(channel).name, help]]));
}

/** @returns {Record<string, string>} */
export const balanceCauses = () => ({
  RELEASED: t('Commission released'),
  REVERSED: t('Commission reversed'),
  WITHDRAWAL_REQUESTED: t('Withdrawal requested'),
  WITHDRAWAL_RETURNED: t('Withdrawal returned to the balance'),
  WITHDRAWN: t('Withdrawal paid'),
  ADJUSTED: t('Agent’s balance corrected'),
  SET_OFF: t('Set off against the agent’s debt'),
});
