// The statuses and events of transfers and reservations.

import { t } from '../../../browser/lib/i18n.js';

/** @typedef {import('../../lib/payments.js').Statuses} Statuses */

/** @returns {Statuses} */
export const transferStatuses = () => ({
  CREATED: [t('To ship'), 'info', 'wait'],
  IN_TRANSIT: [t('In transit'), 'info', 'half'],
  PARTIALLY_RECEIVED: [t('Partly received'), 'warn', 'half'],
  RECEIVED: [t('Received'), 'good', 'full'],
  CANCELLED: [t('Cancelled'), '', 'stop'],
});

/** Label and icon of each step in the history of a transfer. @returns {Record<string, string[]>} */
export const transferSteps = () => ({
  created: [t('Transfer created'), 'plus'],
  shipped: [t('Transfer shipped'), 'truck'],
  partially_received: [t('Transfer partly received'), 'package-open'],
  received: [t('Transfer received'), 'check'],
  cancelled: [t('Transfer cancelled'), 'x'],
});

/** @returns {Statuses} */
export const reservationStatuses = () => ({
  HELD: [t('Reserved'), 'info', 'wait'],
  COMMITTED: [t('Sold'), 'good', 'full'],
  RELEASED: [t('Released'), '', 'stop'],
  EXPIRED: [t('Expired'), '', 'stop'],
});

export const TRANSFER_EVENTS = Object.keys(transferSteps()).map(step => `inventory.transfer.${step}`);
export const RESERVATION_EVENTS = ['held', 'extended', 'committed', 'released', 'expired'].map(
  step => `inventory.reservation.${step}`,
);

/** Returns the labels of their events, by type. */
export const moveEventNames = () =>
  Object.fromEntries([
    ...Object.entries(transferSteps()).map(([step, [label]]) => [`inventory.transfer.${step}`, label]),
    ...Object.entries(reservationStatuses()).map(([status, [label]]) => [
      `inventory.reservation.${status.toLowerCase()}`,
      `${t('Reservation')} · ${label}`,
    ]),
    ['inventory.reservation.extended', t('{what} changed', { what: t('Reservation') })],
  ]);
