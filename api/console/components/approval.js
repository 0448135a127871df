// Requests that a second person has to approve.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { isManual } from '../lib/payments.js';
import { may, session } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { useSetting } from './choices.js';
import { Tabs } from './page.js';

/** Returns whether the person is an owner, and no other member of staff could approve. */
export function useWorksAlone() {
  const me = session.value?.staff;
  /** @type {import('../../browser/types').Staff[] | undefined} */
  const staff = useResource(me?.role === 'OWNER' && '/staff', { limit: 200 }).data?.data;
  const reviewers = staff?.filter(one => ['OWNER', 'FINANCE'].includes(one.role) && one.status === 'ACTIVE');
  return !!reviewers?.every(one => one.id === me?.id || (one.needs_password && !one.identities?.length));
}

/** Returns a check whether a request is the person's own, and somebody else has to approve it. */
export function useNeedsOther() {
  const hasFourEyes = useSetting('/config/refunds')?.four_eyes;
  const mayApproveOwn = useWorksAlone() || (hasFourEyes && session.value?.staff.role === 'OWNER');
  return (/** @type {string | null | undefined} */ requester) => requester === session.value?.staff.id && !mayApproveOwn;
}

/**
 * Returns whether the person has recorded cash or a transfer for an order, and somebody else has to confirm its refund.
 * @param {import('../../browser/types').Order} [order]
 */
export function useIsOwnReceipt(order) {
  const me = session.value?.staff;
  const byHand = order?.receipts?.filter(one => isManual(one.provider)) ?? [];
  const isOwn = order?.history.some(step => step.actor === me?.id && byHand.some(one => one.time === step.time));
  return !!useSetting('/config/refunds')?.four_eyes && me?.role !== 'OWNER' && !!isOwn;
}

export const ownReceiptAdvice = () =>
  t('You recorded this payment, so an owner or somebody else in finance has to confirm that it was paid back.');

export const RefundTabs = () =>
  may('customers:read') && html`
    <${Tabs}
      label=${t('Refunds')}
      of=${[
        ['/refunds', t('Refunds')],
        ['/refunds/credits', t('Wallet credits')],
      ]}
    />
  `;
