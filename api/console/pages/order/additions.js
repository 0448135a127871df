// The notices that link an order and those that add items to it.

import { useResource } from '../../lib/api.js';
import { nameWithValues } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { isToShip, shortNumber } from '../../../browser/lib/orders.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { OrderNo } from '../../../browser/components/basic.js';
import { Banner } from '../../components/state.js';
import { OrderBadge } from './status.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** @param {{ order: Order }} props */
export const AdditionNotices = ({ order }) =>
  (order.adds_to ? [order.adds_to] : order.additions)?.map(no => html`<${Linked} key=${no} order=${order} no=${no} />`);

/** @param {{ order: Order, no: string }} props */
function Linked({ order, no }) {
  const { data: other } = useResource(`/orders/${no}`);
  const areReady = other && [order, other].every(isToShip);
  const differ = areReady && JSON.stringify(order.address) !== JSON.stringify(other.address);
  const isHeld = order.adds_to && order.status === 'ON_HOLD';
  const isLeftBehind = order.adds_to && isToShip(order) && other && other.fulfilment_status !== 'UNFULFILLED';
  const advice =
    (isHeld && t('Check the first order before you release this one. Its shipping fee may not cover a parcel of its own.')) ||
    (isLeftBehind && t('The first order has left. Check whether these items were in its parcel.')) ||
    (differ && t('Their addresses differ.'));
  return html`
    <${Banner}
      text=${order.adds_to ? t('These items were added to another order.') : t('Items were added to this order.')}
      detail=${advice}>
      <a class="nowrap" href=${href(`/orders/${no}`)}>
        <${OrderNo} of=${no} />
      </a>
      ${other && html`<${OrderBadge} order=${other} />`}
    <//>
  `;
}

/** Marks an addition in a list of work once its first order has left. @param {{ first: string }} props */
export function MaybeSent({ first }) {
  const { data } = useResource(`/orders/${first}`);
  if (!data || data.fulfilment_status === 'UNFULFILLED') return null;
  return html`<b class="warn">${t('Already sent with {no}?', { no: data.short_no ?? shortNumber(first) })} </b>`;
}

/**
 * The items of paid additions that a parcel from a location contains.
 * @param {{ added: import('../../../browser/types').PendingOrder['added'], location: string }} props
 */
export function AddedItems({ added = [], location }) {
  const items = added.filter(one => one.location_id === location).map(one => `${one.quantity} × ${nameWithValues(one)}`);
  if (!items.length) return null;
  return html`<${Banner} tone="warn" text=${t('Also pack these added items')} detail=${items.join(' · ')} />`;
}

/**
 * Returns the numbers of the additions that `AddedItems` shows, for the request that ships them.
 * @param {import('../../../browser/types').PendingOrder['added']} added @param {string} location
 */
export const additionsAt = (added, location) =>
  added && [...new Set(added.filter(one => one.location_id === location).map(one => one.order_no))];
