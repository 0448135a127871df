// The words of stock alerts and stock checks.

import { t } from '../../browser/lib/i18n.js';

/** @returns {import('./payments.js').Statuses} */
export const alertTypes = () => ({
  LOW: [t('Low stock'), 'warn', 'half'],
  OUT: [t('Sold out'), 'bad', 'alert'],
  BACK: [t('Back in stock'), 'good', 'full'],
});

/** @returns {import('./payments.js').Statuses} */
export const checkStatuses = () => ({
  RUNNING: [t('Comparing'), 'info', 'half'],
  MATCHED: [t('Books match'), 'good', 'full'],
  DIFFERENCES: [t('Differences'), 'bad', 'alert'],
  FAILED: [t('Failed'), 'bad', 'alert'],
  REPAIR_REQUESTED: [t('Repair requested'), 'warn', 'wait'],
  REPAIRED: [t('Records repaired'), 'good', 'full'],
});

export const figureNames = () => ({
  on_hand: t('On hand'),
  reserved: t('Reserved'),
  safety: t('Safety stock'),
  damaged: t('Damaged'),
  incoming: t('Incoming'),
  in_transit: t('In transit'),
  received: t('Received'),
  adjusted: t('Adjusted'),
  shipped: t('Shipped'),
  movements: t('Stock movements'),
});
