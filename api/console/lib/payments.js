// Events and statuses of payments, refunds and reconciliations.

import { t } from '../../browser/lib/i18n.js';

/** @param {string} kind @param {string} names */
const events = (kind, names) => names.split(' ').map(name => `payment.${kind}.${name}`);

export const PAYMENT_EVENTS = [
  ...events('attempt', 'created opened changed failed closed'),
  ...events('payment', 'confirmed surplus refunded'),
];
export const REFUND_EVENTS = events('refund', 'requested rejected approved processing succeeded failed changed');
export const REVERSAL_EVENTS = events('reversal', 'suspected refunded failed inquired dismissed disputed lost won changed');
export const RECONCILIATION_EVENTS = events('reconciliation', 'created changed closed');

/** Methods that need an account at their provider. */
export const PROVIDERS = ['wechat', 'alipay', 'stripe', 'paypal', 'unionpay'];
/** Methods for which the shop calls a provider. */
const ONLINE = [...PROVIDERS, 'mock'];
/** Whether staff receive and pay back the money themselves. */
export const isManual = (/** @type {string | null | undefined} */ method) =>
  /^(bank_transfer|cash_on_delivery|manual_)/.test(method ?? '');
/** Includes the methods of apps. @param {string} method */
export const isOnline = method => ONLINE.includes(method) || method.startsWith('app_');

/** @typedef {import('../../browser/components/basic.js').Statuses} Statuses */

/** @returns {Statuses} */
export const paymentStatuses = () => ({
  CREATED: [t('Starting'), '', 'wait'],
  PENDING: [t('Awaiting payment'), '', 'wait'],
  CAPTURED: [t('Paid'), 'good', 'full'],
  PARTIALLY_REFUNDED: [t('Partly refunded'), 'info', 'half'],
  REFUNDED: [t('Refunded'), '', 'stop'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  CLOSED: [t('Abandoned'), '', 'stop'],
});

/** Includes those of payouts. @returns {Statuses} */
export const refundStatuses = () => ({
  REQUESTED: [t('To approve'), 'warn', 'wait'],
  REJECTED: [t('Rejected'), '', 'stop'],
  UNDONE: [t('Undone'), '', 'stop'],
  APPROVED: [t('To pay out'), 'info', 'wait'],
  PENDING: [t('To pay out'), 'info', 'wait'],
  DEFERRED: [t('Waits for dispute'), 'warn', 'wait'],
  PROCESSING: [t('With the provider'), 'info', 'half'],
  SUCCEEDED: [t('Refunded'), 'good', 'full'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  ABNORMAL: [t('Held by the provider'), 'bad', 'alert'],
});

/** Whether a refund waits for the result of a dispute. @param {{ status: string, payouts?: { deferred?: boolean }[] }} refund */
export const isDeferred = ({ status, payouts }) => status === 'APPROVED' && !!payouts?.some(one => one.deferred);

/**
 * Returns the status that staff see. Nobody has rejected the refund of a dispute that was won after all.
 * @param {Parameters<typeof isDeferred>[0] & { cause?: string }} refund
 */
export function shownStatus(refund) {
  if (refund.status === 'REJECTED' && refund.cause === 'CHARGEBACK') return 'UNDONE';
  return isDeferred(refund) ? 'DEFERRED' : refund.status;
}

/** @returns {Statuses} */
export const reversalStatuses = () => ({
  SUSPECTED: [t('Amount unknown'), 'bad', 'alert'],
  REFUNDED: [t('Refunded'), '', 'stop'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  INQUIRY: [t('Inquiry'), 'warn', 'wait'],
  DISMISSED: [t('Inquiry closed'), 'good', 'full'],
  OPEN: [t('Disputed'), 'bad', 'alert'],
  LOST: [t('Dispute lost'), 'bad', 'stop'],
  WON: [t('Dispute won'), 'good', 'full'],
});

/** @param {{ provisional: boolean }} reconciliation @returns {Statuses} */
export const reconciliationStatuses = ({ provisional }) => ({
  RUNNING: [t('Comparing'), 'info', 'half'],
  AWAITING_FILE: [t('Awaiting file'), 'warn', 'wait'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  DIFFERENCES: [t('Differences'), 'bad', 'alert'],
  MATCHED: provisional ? [t('No differences so far'), 'info', 'half'] : [t('Books match'), 'good', 'half'],
  UNCONFIRMED: [t('Needs a second person'), 'warn', 'wait'],
  CLOSED: [t('Day closed'), 'good', 'full'],
});
