// After-sales cases in the words of staff.

import { money } from '../../../browser/lib/format.js';
import { giftBalanceOf, outcomeOf } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */

/** @returns {import('../../lib/payments.js').Statuses} */
export const caseStatuses = () => ({
  REQUESTED: [t('Awaiting decision'), 'warn', 'wait'],
  REJECTED: [t('Rejected'), '', 'stop'],
  CANCELLED: [t('Withdrawn'), '', 'stop'],
  AWAITING_RETURN: [t('Awaiting return'), 'info', 'wait'],
  IN_TRANSIT: [t('Being returned'), 'info', 'half'],
  RECEIVED: [t('To inspect'), 'warn', 'half'],
  INSPECTED: [t('Inspected'), 'info', 'half'],
  REFUNDING: [t('Refund pending'), 'info', 'half'],
  REFUND_FAILED: [t('Refund failed'), 'bad', 'alert'],
  REFUNDED: [t('Refunded'), 'good', 'full'],
  REPLACEMENT_SHIPPED: [t('Replacement shipped'), 'good', 'full'],
  CLOSED: [t('Closed'), '', 'full'],
});

export const CASE_EVENTS = ['created', 'changed', ...Object.keys(caseStatuses())].map(
  name => `aftersale.case.${name.toLowerCase()}`,
);

/** @param {Case} one */
export const caseBadge = one => statusBadge(caseStatuses(), outcomeOf(one));

/** Returns the page of a case, beside the other cases of its order. @param {string} id @param {string} [order_no] */
export const pageOfCase = (id, order_no) => href('/aftersales', { view: 'all', order_no, case: id });

/** @returns {Record<string, string>} */
const flagTexts = () => ({
  FREQUENT: t('This buyer has made many requests within a month.'),
  HIGH_RATE: t('Many of this buyer’s recent orders have cases.'),
  REUSED_PHOTO: t('One of the photos is from another order, or from your catalogue.'),
  COMPENSATED: t('The buyer has already received money for these items.'),
  PAYMENT_REVERSED: t('This order was disputed, or refunded at its provider: check what the buyer has got back.'),
  EARLIER_REVERSAL: t('Another recent order of this buyer was disputed, or refunded at its provider.'),
  MANY_UNSHIPPED: t('This buyer has so many cancelled or unshipped orders that the earlier ones were not checked.'),
  DEPOSIT_RETURNED: t('This refund includes the deposit. To keep it, reject the request and cancel the order.'),
  THRESHOLD_LOST: t(
    'After all requests for this order, the kept items may not have earned its discount, special price or free shipping.',
  ),
  HIGHER_SHIPPING: t(
    'The shipping fee would have been higher for the new items, or no shipping method delivers them to this address. The exchange charges no shipping.',
  ),
  LEVEL_LOST: t('This refund lowers the buyer’s growth points, and a later order may owe its prices to them.'),
  COMMISSION_PAID_OUT: t('An agent has already withdrawn commission for these items.'),
  LOST_GOODS: t('Items are missing from this return. You may have a claim against the carrier.'),
});

/** @param {Case} one */
const commissionText = ({ commission_paid_out: paid, commission_unrecoverable: lost }) =>
  paid &&
  lost &&
  t('Withdrawn: {paid}. Left as the agent’s debt after this case: {lost}.', { paid: money(paid), lost: money(lost) });

/** @param {Case} one @returns {Record<string, string | undefined>} */
const flagDetails = one => ({
  COMMISSION_PAID_OUT: commissionText(one),
  THRESHOLD_LOST:
    one.kept_benefit &&
    t('Ordered alone, they would have cost {amount} more. If you approve, you give that away.', {
      amount: money(one.kept_benefit),
    }),
});

/** @param {Case} one */
export const flagBanner = one =>
  one.flags.map(flag => html`<${Banner} key=${flag} tone="warn" text=${flagTexts()[flag]} detail=${flagDetails(one)[flag]} />`);

/** Says why a step is missing, and who can take it. @returns {Record<string, string>} */
export const obstacleTexts = () => ({
  OWN_REQUEST: t('You opened this case, so somebody else has to approve it.'),
  OWN_APPROVAL: t('You approved this exchange, so the warehouse, another manager or an owner has to inspect the items.'),
  OWN_REJECTION_OR_APPEAL: t(
    'You rejected this case or appealed, so only somebody else in support, a manager or an owner can reject or close it.',
  ),
  APPEAL_POSSIBLE: t('While the buyer can appeal, only an owner can close this case.'),
  APPEALED: t('Only the buyer or an owner can withdraw an appeal.'),
});

/** Says why a refund differs from the value of its items, as a row of `Pairs`. @param {Case} one */
export function giftRow(one) {
  const amount = giftBalanceOf(one);
  return (
    amount !== 0 && [amount < 0 ? t('Withheld for a kept gift') : t('Paid for a returned gift'), money({ ...one.amount, amount })]
  );
}

/** Returns who pays whom, as rows of `Pairs`. @param {Case} one */
export function moneyOfCase(one) {
  const { amount, surcharge, shipping, status, waived } = one;
  const strong = (/** @type {import('../../../browser/types').Money} */ value) => html`<b class="strong">${money(value)}</b>`;
  if (waived) return [[t('No longer charged'), strong(waived)]];
  if (!amount.amount && !surcharge.amount) return [giftRow(one) || [t('Price difference'), t('None')]];
  return [
    giftRow(one),
    amount.amount > 0 && [
      status === 'REQUESTED' ? t('Refund if approved') : t('Amount'),
      html`
        ${strong(amount)}
        ${shipping && ` · ${t('with shipping')}`}
      `,
    ],
    surcharge.amount > 0 && !['REJECTED', 'CANCELLED'].includes(outcomeOf(one)) && [t('The buyer pays'), strong(surcharge)],
  ];
}
