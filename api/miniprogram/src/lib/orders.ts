// The groups into which a buyer's orders are sorted.

import { t } from './texts';

export const orderGroups = () => [
  { label: t('All'), icon: '', statuses: '' },
  { label: t('To pay'), icon: 'i-wallet', statuses: 'CREATED,PAYING,DEPOSIT_PAID,AWAITING_BALANCE' },
  { label: t('To ship'), icon: 'i-package', statuses: 'PAID,CONFIRMED,ON_HOLD' },
  { label: t('To receive'), icon: 'i-truck', statuses: 'PARTIALLY_SHIPPED,SHIPPED,DELIVERED' },
  { label: t('Completed'), icon: '', statuses: 'COMPLETED,CLOSED' },
];

export const OPEN_CASES = 'REQUESTED,AWAITING_RETURN,IN_TRANSIT,RECEIVED,INSPECTED,REFUNDING,REFUND_FAILED';
