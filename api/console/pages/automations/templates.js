// Automations to start from. Each is the body of a request, in the language of the console.

import { digits, home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';

/** @returns {Record<string, { about: string, automation: import('../../../browser/types').NewAutomation }>} */
export const templates = () => ({
  review: {
    about: t('Holds an order above an amount until you have checked it.'),
    automation: {
      name: t('Review large orders'),
      trigger: 'order.ready',
      // The amount means nothing in another currency.
      condition: `cart.total_minor >= ${1_000 * 10 ** Math.max(2, digits(home.value))} or cart.currency != "${home.value}"`,
      steps: [
        { action: 'HOLD' },
        { action: 'MESSAGE_STAFF', title: t('Large order to review'), text: t('Check the order, then release or cancel it.') },
      ],
    },
  },
  cart: {
    about: t('Sends one e-mail that restores the cart, if the buyer has agreed to offers.'),
    automation: {
      name: t('Abandoned cart'),
      trigger: 'cart.abandoned',
      steps: [
        { action: 'WAIT', duration: '4h' },
        {
          action: 'MESSAGE_BUYER',
          title: t('Still thinking it over?'),
          text: t('We have saved your cart, so you can continue where you left off.'),
        },
      ],
    },
  },
  late: {
    about: t('Tells you if an order has not been shipped after two days.'),
    automation: {
      name: t('Late order'),
      trigger: 'order.ready',
      steps: [
        { action: 'WAIT', duration: '2d' },
        { action: 'CHECK', condition: 'order.awaits_shipment or order.status == "ON_HOLD"' },
        { action: 'TAG', tag: t('Late order') },
        { action: 'MESSAGE_STAFF', title: t('Late order'), text: t('Find out why it waits, and tell the buyer.') },
      ],
    },
  },
  rating: {
    about: t('Asks the buyer for a review five days after the delivery.'),
    automation: {
      name: t('Review request'),
      trigger: 'order.delivered',
      steps: [{ action: 'WAIT', duration: '5d' }, { action: 'REQUEST_REVIEW' }],
    },
  },
  stuck: {
    about: t('Tells you if a parcel has not moved for five days.'),
    automation: {
      name: t('Stuck parcel'),
      trigger: 'order.shipped',
      steps: [
        { action: 'WAIT_FOR_STUCK_PARCEL', duration: '5d' },
        { action: 'TAG', tag: t('Stuck parcel') },
        { action: 'MESSAGE_STAFF', title: t('Stuck parcel'), text: t('Ask the carrier where the parcel is.') },
      ],
    },
  },
});
