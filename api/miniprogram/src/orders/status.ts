// The status of orders and parcels in the words of a buyer.

import type { Order, OrderLine, OrderStatus, Refund, TrackingStatus } from '@sdk';
import { labelled, t, withSemicolons } from '@/lib/texts';

type Standing = { label: string; text: string; icon: string };

function standings(): Record<OrderStatus, Standing> {
  const unpaid = { label: t('Awaiting payment'), text: t('Your items are reserved. Please pay soon.'), icon: 'i-wallet' };
  const packing = { label: t('Being packed'), text: t('The shop is preparing your order'), icon: 'i-package' };
  return {
    CREATED: unpaid,
    PAYING: unpaid,
    DEPOSIT_PAID: { ...unpaid, label: t('Deposit received'), text: t('Please note when the balance is due') },
    AWAITING_BALANCE: { ...unpaid, label: t('Balance due') },
    CONFIRMED: packing,
    PAID: packing,
    ON_HOLD: { ...packing, label: t('In review'), text: t('The shop is checking your order') },
    PARTIALLY_SHIPPED: { label: t('Partly shipped'), text: t('The other items will follow'), icon: 'i-truck' },
    SHIPPED: { label: t('On its way'), text: t('The shop has shipped your order'), icon: 'i-truck' },
    DELIVERED: { label: t('Delivered'), text: t('Please check the items, then confirm receipt'), icon: 'i-package-check' },
    COMPLETED: { label: t('Order complete'), text: t('Thank you for shopping with us'), icon: 'i-circle-check' },
    CLOSED: { label: t('Order closed'), text: t('This order has ended'), icon: 'i-circle-x' },
    REFUNDING: { label: t('Refund pending'), text: t('The shop is refunding you'), icon: 'i-rotate-ccw' },
    REFUNDED: { label: t('Refunded'), text: t('The money has been refunded'), icon: 'i-rotate-ccw' },
    CANCELLED: { label: t('Cancelled'), text: t('This order was cancelled'), icon: 'i-circle-x' },
  };
}

export const trackingNames = (): Record<TrackingStatus, string> => ({
  CREATED: t('Shipped'),
  PICKED_UP: t('Picked up'),
  IN_TRANSIT: t('In transit'),
  CUSTOMS: t('At customs'),
  OUT_FOR_DELIVERY: t('Out for delivery'),
  DELIVERED: t('Delivered'),
  EXCEPTION: t('Delivery problem'),
  RETURNING: t('Returning to sender'),
  RETURNED: t('Returned to sender'),
  LOST: t('Lost in transit'),
});

export const hasEnded = ({ status }: Order): boolean => ['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(status);
export const isDue = (order: Order): boolean =>
  ['CREATED', 'PAYING', 'AWAITING_BALANCE'].includes(order.status) && !order.payment_in_transit;
export const hasShipped = (order: Order): boolean => order.fulfilment_status !== 'UNFULFILLED';
export const hasOpenCase = (order: Order): boolean => !!order.aftersales?.some(one => one.open);

/** Only the `wholeRefunds` have a cause, unlike the order's own entries. */
export function standingOf(order: Order, wholeRefunds: Refund[] = []): Standing {
  const { status, refunds, lines, history } = order;
  const all = standings();
  if (wholeRefunds.length && wholeRefunds.every(one => one.cause === 'CHARGEBACK' && one.status === 'SUCCEEDED'))
    all.REFUNDED = {
      ...all.REFUNDED,
      label: t('Charged back'),
      text: t('Your bank or payment provider has returned this money to you.'),
    };

  // Such an order keeps its status while the shop keeps the shipping fee.
  const keepsNothing = lines.every(
    line => line.gift || line.quantity <= (line.refunded_quantity ?? 0) + (line.removed_quantity ?? 0),
  );
  const hasExpired = status === 'CANCELLED' && history[history.length - 1].cause === 'EXPIRED';

  if (refunds?.length && keepsNothing && !hasEnded(order))
    return all[refunds.every(one => one.paid_out) ? 'REFUNDED' : 'REFUNDING'];
  if (status === 'CLOSED' && hasShipped(order) && order.payment_status === 'PAID') return all.COMPLETED;
  if (status === 'PAID' && order.replaces)
    return { ...all.PAID, text: t('The replacement ships once the shop has checked your return') };
  if (status === 'PAID' && order.awaited_stock?.length)
    return { ...all.PAID, text: t('Your order ships once all items are in stock') };
  if (order.payment_in_transit) return { ...all.PAYING, label: t('Confirming payment'), text: t('Please do not pay again') };
  return hasExpired ? { ...all.CANCELLED, text: t('The order was cancelled as it was not paid in time') } : all[status];
}

export function lineNote({ gift, field_entries = [], refunded_quantity, removed_quantity }: Partial<OrderLine>): string {
  const entries = field_entries.map(({ label, text }) => labelled(label, text));
  const notes = [
    gift && t('Gift'),
    ...entries,
    refunded_quantity && t('{n} refunded', { n: refunded_quantity }),
    removed_quantity && t('{n} cancelled', { n: removed_quantity }),
  ];
  return withSemicolons(notes.filter(Boolean));
}
