// The values that a field can have, in words, as the forms of the console have them.

import { caseKinds } from '../../../browser/lib/fulfilment.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { alertTypes, figureNames } from '../../lib/stock-control.js';
import { paymentMethods } from '../../components/choices.js';
import { cardSources } from '../../components/gift-cards.js';
import { trackingServices } from '../../components/tracking-services.js';
import { payoutChannels } from '../agents/money-words.js';
import { selfPurchases } from '../agents/names.js';
import { messageServices } from '../notifications/services.js';
import { allScenes, mediumNames } from '../notifications/words.js';
import { types } from '../promotion/types.js';

/** @param {Record<string, any>} table @param {string | number} part @returns {Record<string, string>} */
const column = (table, part) => Object.fromEntries(Object.entries(table).map(([value, row]) => [value, row[part]]));

const providers = () => column({ ...paymentMethods(), ...trackingServices() }, 'name');
const caseTypes = () => column(caseKinds(), 'title');
const instalments = () => ({ DEPOSIT: t('Deposit'), BALANCE: t('Rest after the deposit') });

const scenes = () => ({
  ...column(allScenes(), 0),
  NATIVE: t('QR code'),
  PAGE: t('Computer browsers'),
  H5: t('Phone browsers'),
  JSAPI: t('Inside WeChat or Alipay'),
  APP: t('Your own app'),
  CARD: t('Payment card'),
  BALANCE: t('Wallet'),
  OFFLINE: t('Outside the shop'),
});

/** @type {Record<string, () => Record<string, string>>} */
const CHOICES = {
  allocation: () => ({ GET_LINES: t('The units that buyers get'), SPREAD: t('All units, in proportion') }),
  auto_approve_types: caseTypes,
  by: () => ({ QUANTITY: t('Quantity'), WEIGHT: t('Weight') }),
  cause: () => ({
    REQUEST: t('On request'),
    CANCELLATION: t('Order cancelled'),
    EXPIRED: t('Expired'),
    SURPLUS: t('Surplus payment'),
    EXTERNAL: t('Refund at the provider'),
    CHARGEBACK: t('Dispute lost'),
    PRICE: t('Discount no longer earned'),
    REWARD: t('Reward no longer earned'),
    GIFT_CARD: t('Disputed gift card'),
    NOT_NEW: t('No longer a new customer'),
  }),
  channel: () => column(payoutChannels(), 0),
  channels: () => column(payoutChannels(), 0),
  class: () => ({
    MISSING_LOCAL: t('Missing in the shop'),
    MISSING_REMOTE: t('Missing at the provider'),
    AMOUNT: t('Amounts differ'),
    STATUS: t('Statuses differ'),
    DUPLICATE: t('Listed twice'),
  }),
  covers: () => ({ ITS_LINES: t('Charge the fee of the other products'), PARCEL: t('Ship the whole order free') }),
  figure: figureNames,
  flags: () => ({
    FREQUENT: t('Many requests'),
    HIGH_RATE: t('Many orders with cases'),
    REUSED_PHOTO: t('Reused photo'),
    COMPENSATED: t('Already compensated'),
    PAYMENT_REVERSED: t('Disputed'),
    EARLIER_REVERSAL: t('Earlier dispute'),
    MANY_UNSHIPPED: t('Many unshipped orders'),
    DEPOSIT_RETURNED: t('Includes the deposit'),
    THRESHOLD_LOST: t('Discount no longer earned'),
    HIGHER_SHIPPING: t('Higher shipping fee'),
    LEVEL_LOST: t('Level no longer earned'),
    COMMISSION_PAID_OUT: t('Commission already withdrawn'),
    LOST_GOODS: t('Goods that did not come back'),
    DISPUTED_CARD: t('Disputed gift card'),
  }),
  fulfilment_status: () => ({
    UNFULFILLED: t('Not shipped'),
    PARTIALLY_SHIPPED: t('Partly shipped'),
    SHIPPED: t('Shipped'),
    DELIVERED: t('Delivered'),
  }),
  further_languages: () => shopLanguages,
  instalment: instalments,
  kind: () => ({
    ...instalments(),
    PAYMENT: t('Payment'),
    REFUND: t('Refund'),
    REVERSAL: t('Reversal'),
    DISPUTE: t('Dispute'),
    PRODUCTS: t('Products'),
    PRICES: t('Prices'),
    STOCK: t('Stock'),
    PHONE: t('Code by SMS'),
    WECHAT: t('WeChat'),
    WECHAT_UNION: t('WeChat, in all connected apps'),
    ALIPAY: t('Alipay'),
    OIDC: t('Single sign-on'),
    OFFICIAL_ACCOUNT: t('Official account'),
    MINI_PROGRAM: t('Mini program'),
  }),
  language: () => shopLanguages,
  medium: mediumNames,
  missed: () => ({
    FORFEIT: t('Keep the deposit'),
    FORFEIT_ALWAYS: t('Always keep the deposit'),
    REFUND: t('Refund the deposit'),
  }),
  mode: () => ({ MANUAL: t('A fixed number of units'), DYNAMIC: t('Calculated from sales') }),
  payment_methods: providers,
  payment_provider: providers,
  payment_status: () => ({ UNPAID: t('Unpaid'), PARTIALLY_PAID: t('Partly paid'), PAID: t('Paid'), REFUNDED: t('Refunded') }),
  provider: providers,
  refund_status: () => ({ NONE: t('None'), PARTIAL: t('Partly refunded'), PENDING: t('To refund'), FULL: t('Refunded') }),
  registration: () => ({ REGISTERED: t('Registered'), GUEST: t('Guest') }),
  rounding: () => ({
    HALF_UP: t('Up: 0.5 becomes 1'),
    HALF_DOWN: t('Down: 0.5 becomes 0'),
    HALF_EVEN: t('To even: 0.5 becomes 0, 1.5 becomes 2'),
  }),
  scene: scenes,
  scenes,
  self_purchase: selfPurchases,
  service: () => ({ ...providers(), ...column(messageServices(), 'name') }),
  source: () => ({
    ...cardSources(),
    DOWNLOAD: t('Downloaded statement'),
    UPLOAD: t('Uploaded statement'),
    QUERY: t('Live queries'),
    MOVEMENTS: t('from movements'),
    HOLDERS: t('from documents'),
  }),
  stage: () => ({
    PRICE: t('Price'),
    ITEM: t('Discount on items'),
    ORDER: t('Discount on the order'),
    SHIPPING: t('Shipping'),
    GIFT: t('Gift'),
    PRESALE: t('Presale'),
  }),
  strategy: () => ({
    PRIORITY: t('With the highest priority'),
    NEAREST: t('Nearest to the buyer'),
    MOST_STOCK: t('With the most stock'),
  }),
  tax_calculation: () => ({
    LINE_ITEM_LEVEL: t('Once per line'),
    UNIT_PRICE_LEVEL: t('For each unit'),
    RATE_LEVEL: t('Once per tax rate'),
  }),
  thresholds: () => ({
    SEQUENTIAL: t('The amount after all earlier discounts'),
    PARALLEL: t('The amount before order discounts'),
  }),
  to: () => ({ ORIGINAL: t('The original payment'), WALLET: t('The customer’s wallet'), GIFT_CARD: t('A new gift card') }),
  type: () => ({ ...column(types(), 'name'), ...caseTypes(), ...column(alertTypes(), 0) }),
};

/** Returns the value itself unless it is one of the field's choices. @param {string} field @param {string} value */
export function choiceName(field, value) {
  const names = Object.hasOwn(CHOICES, field) ? CHOICES[field]() : {};
  return Object.hasOwn(names, value) ? names[value] : value;
}
