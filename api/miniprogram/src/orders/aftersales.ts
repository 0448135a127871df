// What a buyer can request after a purchase, and where a request stands.

import type { Aftersale, CaseStatus, CaseType, Order, Returnable, ReturnableLine } from '@sdk';
import { t } from '@/lib/texts';
import { hasEnded } from './status';

export type CaseKind = { type: CaseType; shipped: boolean; label: string; help: string; reasons: string[] };

export const REASON_CHARS_MAX = 500;

const faults = () => [t('Poor quality'), t('Arrived damaged'), t('Not as described')];
const kinds = (): CaseKind[] => [
  {
    type: 'RETURN_REFUND',
    shipped: true,
    label: t('Return and refund'),
    help: t('Send the items back to get a refund'),
    reasons: [t('No longer wanted'), t('Wrong item sent'), ...faults()],
  },
  {
    type: 'REFUND_ONLY',
    shipped: true,
    label: t('Refund only'),
    help: t('The items did not arrive, or the shop has agreed to a refund'),
    reasons: [t('Not received'), t('Items missing'), t('Agreed with shop')],
  },
  {
    type: 'EXCHANGE',
    shipped: true,
    label: t('Exchange'),
    help: t('Send the items back for new ones or another variant'),
    reasons: [t('Chose wrong variant'), t('Wrong item sent'), ...faults()],
  },
  {
    type: 'CLAIM',
    shipped: true,
    label: t('Compensation'),
    help: t('Keep the items and get a partial refund'),
    reasons: faults(),
  },
  {
    type: 'REFUND_ONLY',
    shipped: false,
    label: t('Refund before shipping'),
    help: t('Cancel items that have not been shipped'),
    reasons: [t('No longer wanted'), t('Ordered by mistake'), t('Shipping too slow')],
  },
];

export function caseStandings(): Record<CaseStatus, { label: string; text: string }> {
  const refunding = { label: t('Refund pending'), text: t('The shop is refunding you') };
  const approved = { label: t('Request approved'), text: t('The shop is working on it') };
  return {
    REQUESTED: { label: t('Waiting for shop'), text: t('Your request is sent. The result will appear here.') },
    APPROVED: approved,
    REPLACEMENT_RESERVED: approved,
    AWAITING_RETURN: {
      label: t('Send items back'),
      text: t('The shop has agreed. Send the parcel, then enter its tracking number.'),
    },
    IN_TRANSIT: { label: t('Return in transit'), text: t('The shop will deal with your return once it arrives') },
    RECEIVED: { label: t('Return received'), text: t('The shop is checking the items') },
    INSPECTED: { label: t('Return checked'), text: t('Your refund or replacement is coming soon') },
    REFUNDING: refunding,
    // The shop still owes the money.
    REFUND_FAILED: refunding,
    REFUNDED: { label: t('Refund complete'), text: t('The money is on its way back to you') },
    REPLACEMENT_SHIPPED: { label: t('Replacement shipped'), text: t('Track it in the replacement order') },
    REJECTED: { label: t('Request declined'), text: t('See the case history below for the reason') },
    CANCELLED: { label: t('Request withdrawn'), text: t('This request has been withdrawn') },
    CLOSED: { label: t('Case closed'), text: t('This request has ended') },
  };
}

export const kindOf = ({ type, shipped }: Aftersale): CaseKind =>
  kinds().find(kind => kind.type === type && kind.shipped === shipped) ?? kinds()[0];

/** A closed case shows the result that it had. */
export function caseStanding({ status, history, waived }: Aftersale): { label: string; text: string } {
  if (waived) return { label: t('Return complete'), text: t('You no longer have to pay for these items') };

  const before = history[history.length - 2]?.status;
  const hadResult = status === 'CLOSED' && ['REJECTED', 'REFUNDED', 'REPLACEMENT_SHIPPED'].includes(before);
  return caseStandings()[hadResult ? before : status];
}

export function linesFor({ lines }: Returnable, { type, shipped }: CaseKind): (ReturnableLine & { max: number })[] {
  const fitting = lines.filter(line => (type === 'EXCHANGE' ? line.exchanges.length : !line.gift || type !== 'CLAIM'));
  return fitting.map(line => ({ ...line, max: shipped ? line.shipped : line.unshipped })).filter(line => line.max);
}

export function kindsFor(returnable: Returnable, order: Order): CaseKind[] {
  if (returnable.obstacle) return [];

  const hasMoneyLeft = !hasEnded(order) || order.replaces;
  const isRefundable = (line: ReturnableLine) => hasMoneyLeft && (!line.gift || returnable.withheld);
  return kinds().filter(kind => linesFor(returnable, kind).some(line => kind.type === 'EXCHANGE' || isRefundable(line)));
}
