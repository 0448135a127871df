// Scenes, media, statuses and failures of messages, in words.

import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';

/** @typedef {import('../../../browser/types').Notification} Message */

/** The name of each scene and when it occurs, by audience. @returns {Record<string, Record<string, string[]>>} */
export const scenesByAudience = () => ({
  BUYER: {
    'order.confirmed': [t('Order confirmation'), t('An order is paid, or will be paid by transfer or on delivery.')],
    'order.bank_details': [t('Transfer instructions'), t('The buyer chooses bank transfer.')],
    'order.reminder': [t('Payment reminder'), t('The time to pay is running out.')],
    'order.paid': [t('Payment confirmation'), t('The whole amount has arrived.')],
    'order.shipped': [t('Shipping confirmation'), t('A parcel is shipped.')],
    'order.completed': [t('Completion notice'), t('The buyer has received the order.')],
    'order.cancelled': [t('Cancellation notice'), t('A confirmed order is cancelled or expires.')],
    'refund.succeeded': [t('Refund confirmation'), t('Money is paid back.')],
    'order.vat_kept': [t('VAT not refunded'), t('In the EU, staff keep the tax after a late check of a VAT ID.')],
    'invoice.issued': [t('Invoice by e-mail'), t('An invoice or a credit note is issued. It is attached.')],
    'aftersale.updated': [t('After-sales update'), t('A request is made, decided or closed.')],
    'review.request': [t('Review request'), t('An automation asks the buyer for a review.')],
    'automation.buyer': [t('Message from an automation'), t('An automation writes to the buyer.')],
    'gift_card.issued': [t('Gift card code'), t('A gift card is paid for, or you issue one.')],
    'stock.back': [t('Back-in-stock notice'), t('A product that the buyer waits for is available again.')],
    'commission.credited': [t('Commission credited'), t('Commissions reach an agent’s balance. At most once an hour.')],
    'balance.corrected': [t('Balance corrected'), t('You correct an agent’s balance, or a refund leaves the agent in debt.')],
    'withdrawal.reviewed': [t('Agent’s withdrawal update'), t('A withdrawal is decided, paid, or must be confirmed in WeChat.')],
    'agent.reviewed': [t('Decision on an application'), t('You approve or reject an applicant as an agent.')],
  },
  STAFF: {
    'order.new': [t('New order alert'), t('An order is confirmed, or its buyer changes it afterwards.')],
    'order.changed': [t('Changed order alert'), t('A buyer cancels or changes a confirmed order.')],
    'automation.staff': [t('Automation alert'), t('An automation notifies staff.')],
    'stock.low': [t('Low stock alert'), t('A product is running out, or sold out.')],
    'aftersale.requested': [t('After-sales alert'), t('A return, an exchange or a refund is requested.')],
    'dispute.opened': [t('Dispute alert'), t('A buyer disputes a payment.')],
    'withdrawal.requested': [t('Agent’s withdrawal alert'), t('An agent requests a withdrawal.')],
    'agent.applied': [t('Application alert'), t('A customer applies to become an agent.')],
    'ops.alert': [t('Failure alert'), t('A payment, import, webhook or message keeps failing.')],
    'ops.status': [t('Status update'), t('Staff publish an update on the status page.')],
  },
  MAILBOX: {
    'auth.password_reset': [t('Link to reset a password'), t('Somebody has forgotten their password.')],
    'auth.invitation': [t('Invitation to an account'), t('You create an account for somebody.')],
    'auth.verify_email': [t('Confirmation of an address'), t('A buyer registers.')],
    'auth.change_email': [t('Confirmation of a new address'), t('Somebody changes their e-mail address.')],
    'auth.email_changed': [t('Notice to the old address'), t('The new address is confirmed.')],
    'order.link': [t('Link to an order'), t('A guest asks for the link to their order.')],
    'order.payment_link': [t('Link to pay'), t('Staff send a buyer the link to pay an order.')],
    'revocation.received': [t('Withdrawal from an order'), t('A consumer withdraws, and gets this receipt.')],
    'revocation.declined': [t('Reply to a withdrawal'), t('Staff close a consumer’s withdrawal, and say why.')],
    'newsletter.confirm': [t('Confirmation of a subscription'), t('Somebody signs up for the newsletter.')],
    'cart.reminder': [t('Cart reminder'), t('An automation finds an abandoned cart.')],
    'stock.confirm': [t('Confirmation of a back-in-stock request'), t('Somebody asks to hear when a product is back.')],
  },
  PHONE: {
    'auth.code': [t('Code for signing in'), t('A buyer signs in with a mobile number.')],
  },
});

/** @returns {Record<string, string>} */
export const audienceNames = () => ({
  BUYER: isInUse('AGENTS') ? t('To buyers and agents') : t('To buyers'),
  STAFF: t('To staff'),
  MAILBOX: t('About accounts'),
  PHONE: t('Signing in by SMS'),
});

/** @param {Record<string, unknown[]>} table each row begins with its name */
export const optionsOf = table => Object.entries(table).map(([value, [name]]) => [value, name]);

/** @returns {Record<string, string[]>} */
export const allScenes = () => Object.assign({}, ...Object.values(scenesByAudience()));

/** @param {string} scene */
export const isAboutAgents = scene => /^(agent|balance|commission|withdrawal)\./.test(scene);

/** @param {string} scene */
export const sceneName = scene => allScenes()[scene]?.[0] ?? scene;

/** @returns {Record<string, string>} */
export const mediumNames = () => ({
  EMAIL: t('E-mail'),
  SMS: t('SMS'),
  WECHAT: t('WeChat messages'),
  ALIPAY: t('Alipay messages'),
  DINGTALK: t('DingTalk'),
  WECOM: t('WeCom'),
  SLACK: 'Slack',
  INBOX: t('Inbox on the site'),
});

/** @returns {import('../../lib/payments.js').Statuses} */
export const messageStatuses = () => ({
  PENDING: [t('Not sent yet'), '', 'wait'],
  SENT: [t('Message sent'), 'good', 'full'],
  FAILED: [t('Not accepted'), 'bad', 'alert'],
  DEAD_LETTER: [t('Failed for good'), 'bad', 'alert'],
  DROPPED: [t('Skipped'), '', 'stop'],
});

/** @returns {Record<NonNullable<Message['result_code']>, string>} */
const faults = () => ({
  OUTDATED: t('It no longer applied when its turn came.'),
  CREATED_BEFORE_RESTORE: t('It was created before the shop was restored from a backup.'),
  LATE: t('It couldn’t be sent within 24 hours.'),
  ADDRESS_UNCONFIRMED: t('Staff have changed the buyer’s address. An owner must check it, and send the code again.'),
  NO_CHANNEL: t('No channel in use sends this message.'),
  NO_ADDRESS: t('The recipient has no valid address or number.'),
  NO_TEMPLATE: t('The service needs an approved template. Enter it under Templates.'),
  NO_CONSENT: t('The buyer hasn’t agreed to another message in the mini program.'),
  VALUE_REFUSED: t('A value doesn’t fit its field of the template at WeChat.'),
  NO_PUBLIC_URL: t('The shop has no public address for the link. Enter it in the settings.'),
  PASSWORD_REFUSED: t('The mail server didn’t accept the username and password.'),
  ACCOUNT_REFUSED: t('The mail server refuses this account. Check its sending limit and the sender’s address.'),
  APP_REFUSED: t('Microsoft didn’t accept the app. Check its secret and its permissions.'),
  NOT_DELIVERED: t('The mobile network didn’t deliver it. A new signature must first be registered there.'),
  SENDER_REFUSED: t('The mail server doesn’t let this account send from this address.'),
  RECIPIENT_REFUSED: t('The mail server didn’t accept the recipient’s address.'),
  NOT_ENCRYPTED: t('The connection couldn’t be encrypted. Check the port and the encryption.'),
  UNREACHABLE: t('The service can’t be reached. Check its address.'),
  SECRET_UNREADABLE: t('This cluster can’t decrypt the keys, as happens after a restore. Enter them again.'),
  RESTORED: t('The channel is paused, because the shop was restored from a backup.'),
});

/** @param {Message['result_code']} code */
export const failureText = code => (code ? faults()[code] : t('The service didn’t accept the message.'));

/** A reminder is planned with its order, and removed when it is due if the order is paid. @param {Message} message */
export const isPlanned = ({ scene, status, result }) => scene === 'order.reminder' && status === 'PENDING' && !result;

/** Returns why a message has not been sent, if there is a reason. @param {Message} message */
export function obstacle(message) {
  if (isPlanned(message)) return t('It is sent only if the order is still unpaid by then.');
  if (message.status === 'SENT' || !message.result) return '';

  // No service has seen a dropped message.
  return message.status === 'DROPPED' && !message.result_code ? message.result : failureText(message.result_code);
}

/** @param {Message} message */
export const recipientText = ({ recipient, customer_id, medium }) =>
  (!isMiniProgram(medium) && recipient) || (customer_id ? t('Customer') : t('Staff'));

/** Whether a medium sends only the templates of its platform. @param {string} medium */
export const isMiniProgram = medium => medium === 'WECHAT' || medium === 'ALIPAY';
