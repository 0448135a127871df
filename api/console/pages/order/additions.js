// The notices that link an order and those that add items to it.

import { useResource } from '../../lib/api.js';
import { t } from '../../lib/i18n.js';
import { isToShip } from '../../lib/orders.js';
import { href } from '../../lib/router.js';
import { html } from '../../lib/ui.js';
import { OrderNo } from '../../components/basic.js';
import { Banner } from '../../components/state.js';
import { OrderBadge } from './status.js';

/** @typedef {import('../../types').Order} Order */

/** @param {{ order: Order }} props */
export const AdditionNotices = ({ order }) =>
  (order.adds_to ? [order.adds_to] : order.additions)?.map(no => html`<${Linked} key=${no} order=${order} no=${no} />`);

/** @param {{ order: Order, no: string }} props */
function Linked({ order, no }) {
  const { data: other } = useResource(`/orders/${no}`);
  const areReady = other && [order, other].every(one => isToShip(one) && one.payment_status === 'PAID');
  const haveOneAddress = JSON.stringify(order.address) === JSON.stringify(other?.address);
  const advice = haveOneAddress
    ? t('Pack both together, and ship each with the same tracking number.')
    : t('Their addresses differ.');
  return html`
    <${Banner}
      text=${order.adds_to ? t('These items were added to another order.') : t('Items were added to this order.')}
      detail=${areReady && advice}>
      <a class="nowrap" href=${href(`/orders/${no}`)}>
        <${OrderNo} of=${no} />
      </a>
      ${other && html`<${OrderBadge} order=${other} />`}
    <//>
  `;
}
