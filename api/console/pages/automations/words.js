// The names of the triggers, steps and outcomes of automations.

import { period } from '../../../browser/lib/format.js';
import { colon, t } from '../../../browser/lib/i18n.js';

/** @typedef {import('../../../browser/types').AutomationStep} Step */

export const CART_TRIGGER = 'cart.abandoned';

/** @returns {Record<string, string>} */
export const triggers = () => ({
  'order.placed': t('An order is placed'),
  'order.paid': t('An order is paid'),
  'order.ready': t('An order is ready to ship'),
  'order.shipped': t('An order is shipped'),
  'order.delivered': t('An order is delivered'),
  'order.completed': t('An order is completed'),
  'order.cancelled': t('An order is cancelled or expires'),
  'order.tagged': t('The tags of an order change'),
  [CART_TRIGGER]: t('A cart is abandoned'),
});

const message = () => ({
  help: t('It is sent only if you have set up a channel under Messages.'),
  needs: 'notifications:write',
  blank: { title: '', text: '' },
});

/**
 * `blank` has the fields of a new step.
 * @returns {Record<string, { name: string, icon: string, help?: string, needs?: string, blank?: Partial<Step> }>}
 */
export const actions = () => ({
  WAIT: { name: t('Wait for a time'), icon: 'clock', blank: { duration: '1d' } },
  WAIT_FOR_STUCK_PARCEL: {
    name: t('Wait until a parcel is stuck'),
    icon: 'truck',
    help: t('It continues if a tracked parcel has not moved for this long.'),
    blank: { duration: '5d' },
  },
  CHECK: { name: t('Check a condition'), icon: 'list-filter', blank: { condition: 'order.awaits_shipment' } },
  HOLD: { name: t('Put on hold'), icon: 'pause', help: t('Nobody can ship the order until the hold is released.') },
  RELEASE: { name: t('Release hold'), icon: 'play', help: t('Holds by staff, for disputes and for withdrawals stay.') },
  TAG: { name: t('Add a tag'), icon: 'tag', blank: { tag: '' } },
  UNTAG: { name: t('Remove a tag'), icon: 'tag', blank: { tag: '' } },
  CANCEL: {
    name: t('Cancel order'),
    icon: 'circle-x',
    help: t('Its stock is released, and a payment goes back the way it came. This cannot be undone.'),
  },
  MESSAGE_STAFF: { name: t('Notify staff'), icon: 'bell', ...message() },
  MESSAGE_BUYER: { name: t('Write to the buyer'), icon: 'inbox', ...message() },
  REQUEST_REVIEW: {
    name: t('Ask for a review'),
    icon: 'star',
    help: `${t('It is sent only if the buyer can still review a product. You can edit its text under Messages.')} ${t('By default, e-mail and SMS go only to buyers who accept marketing: see the review settings.')}`,
    needs: 'notifications:write',
  },
  GIVE_COUPON: {
    name: t('Give a coupon'),
    icon: 'ticket',
    help: t(
      'A later message to the buyer contains its code. If the order is later cancelled or fully refunded, the coupon is revoked.',
    ),
    needs: 'promotions:write',
  },
  CALL_WEBHOOK: { name: t('Call a webhook'), icon: 'webhook', needs: 'webhooks:write' },
});

/** @param {Step} step */
export const stepText = ({ action, duration, tag, title }) =>
  [actions()[action].name, duration ? period(duration) : (tag ?? title)].filter(Boolean).join(colon());

/** @returns {import('../../lib/payments.js').Statuses} */
export const runStatuses = () => ({
  WAITING: [t('Waiting'), 'info', 'half'],
  DONE: [t('Done'), 'good', 'full'],
  STOPPED: [t('Stopped'), '', 'wait'],
  FAILED: [t('Failed'), 'bad', 'alert'],
});

/** The reasons of runs, and the obstacles of automations. @returns {Record<string, string>} */
export const reasons = () => ({
  CONDITION_FALSE: t('The condition was not met.'),
  ORDER_CANCELLED: t('The order was cancelled in the meantime.'),
  AUTOMATION_CHANGED: t('The automation was paused, changed or deleted.'),
  NO_STUCK_PARCEL: t('No tracked parcel is under way.'),
  OTHER_HOLD: t('The order is on hold for another reason.'),
  COUPON_LIMIT: t('The buyer has reached the limit of this coupon.'),
  COUPON_SPENT: t('The buyer has used the coupon of a cancelled order. It counts for this one.'),
  BUYER_ERASED: t('The buyer’s data was erased.'),
  REQUESTED: t('Staff have stopped it.'),
  CONDITION_FAILED: t('The condition could not be calculated.'),
  REFUSED: t('The next step was refused.'),
  ACCESS_LOST: t('Its author has lost a permission. Until somebody takes it over, it can only hold orders.'),
  RESTORED: t('After a restore, no run continues until all automations are resumed.'),
  NO_CHANNEL: t('No channel sends its message. Set one up under Messages, and tick the message from an automation.'),
  NO_TEMPLATE: t('WeChat, Alipay or Aliyun needs an approved template for its message. Enter one, or untick the message there.'),
  NO_WEBHOOK: t('Its webhook is deleted or disabled, or may not read orders.'),
  REVIEWS_OFF: t('Reviews are off: buyers neither see nor write any.'),
  NO_COUPONS: t('Its coupons are used up, deleted or not available now.'),
});

/** @param {import('../../../browser/types').ListedAutomation} automation */
export const obstacleText = ({ trigger, obstacle }) =>
  trigger === CART_TRIGGER && obstacle === 'NO_CHANNEL' ? t('The shop can’t send e-mail yet.') : reasons()[obstacle ?? ''];
