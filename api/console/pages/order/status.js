// The status of an order, which has other words if none of its goods needs shipping.

import { t } from '../../../browser/lib/i18n.js';
import { hasRecipient } from '../../../browser/lib/orders.js';
import { may } from '../../lib/session.js';
import { useSkus } from '../../lib/skus.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** Whether no goods of an order need shipping, and none were sent. @param {Order | false | undefined} order */
export function useNeedsNoParcel(order) {
  const isUnsent = order && !order.replaces && !order.shipments && !order.history.some(one => one.shipment?.tracking_no);
  // A bundle can need shipping for its components, which its own SKU does not show.
  const ids = isUnsent && !order.shipping_method && may('stock:read') ? order.lines.map(line => line.sku_id) : [];
  const skus = useSkus(ids);
  return ids.length > 0 && ids.every(id => skus[id]?.needs_shipping === false);
}

/** @returns {Record<string, string | undefined>} */
const labels = () => ({
  CONFIRMED: t('To fulfil, unpaid'),
  PAID: t('To fulfil'),
  SHIPPED: t('Fulfilled'),
  DELIVERED: t('Fulfilled'),
});

/** @param {{ order: Order, needsNoParcel: boolean, bare?: boolean }} props */
export const OrderBadge = ({ order, needsNoParcel, bare }) => html`
  <${Badge} of=${order.status} bare=${bare}>
    ${needsNoParcel ? labels()[order.status] : undefined}
  <//>
`;

/** Reads SKUs only for the few rows that may need other words: not for plain orders. @param {{ order: Order, bare?: boolean }} props */
export function ListedBadge({ order, bare }) {
  const isPlain = !order.address && !order.lines[0]?.line_id;
  const needsNoParcel = useNeedsNoParcel(
    order.status in labels() && !isPlain && !hasRecipient(order) && !order.shipping_method && order,
  );
  return html`<${OrderBadge} order=${order} needsNoParcel=${needsNoParcel} bare=${bare} />`;
}
