// The parcels and the after-sales cases of an order.

import { useList } from '../../lib/api.js';
import { carrierOf, contentsOf, deliveryTime, kindOf, trackingStatuses, unitsOf } from '../../../browser/lib/fulfilment.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { hasOpenCase, isToShip, wholeShipment } from '../../../browser/lib/orders.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { usePost } from '../../components/actions.js';
import { Badge, Copy, Icon, statusBadge } from '../../../browser/components/basic.js';
import { Card } from '../../components/page.js';
import { PrintButtons } from '../../components/shipping.js';
import { Banner, Reason } from '../../components/state.js';
import { caseBadge, pageOfCase } from '../aftersales/words.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** @param {{ icon: string, name: string, to?: string, note: string, children: any }} props */
const Row = ({ icon, name, to, note, children }) => html`
  <div class="card-part line order-row" data-gap="l">
    <${Icon} name=${icon} />
    <span class="two-lines">
      <b class="strong">${to ? html`<a href=${to}>${name}</a>` : name}</b>
      <small class="faint">${note}</small>
    </span>
    <span class="end">${children}</span>
  </div>
`;

/** @param {Order} order */
function readiness(order) {
  const n = unitsOf(order.awaited_stock ?? []);
  const left = order.lines
    .map((line, at) => ({ line_id: at + 1, quantity: line.unshipped_quantity ?? 0 }))
    .filter(line => line.quantity);
  if (order.status === 'ON_HOLD') return t('Nobody can ship the order until the hold is released.');
  if (order.replaces) return t('A replacement is shipped from its case, after the inspection.');
  if (n)
    return t(
      '{n} unit was sold without stock. Receive it before you ship.|{n} units were sold without stock. Receive them before you ship.',
      { n },
    );
  if (left.length) return t('Left to ship: {items}', { items: contentsOf(order, left) });
  return order.allowed_transitions.includes('SHIPPED') ? t('Ready to ship.') : t('Nothing to ship yet.');
}

/** @param {{ order: Order, needsNoParcel: boolean }} props */
export function Parcels({ order, needsNoParcel }) {
  const { data, error } = useList(!!order.shipments && '/shipments', { order_no: order.order_no });
  /** @type {import('../../../browser/lib/fulfilment.js').Shipment[]} */
  const parcels = data?.data.toReversed() ?? [];
  const whole = wholeShipment(order);
  const status = order.fulfilment_status;
  if (needsNoParcel)
    return html`
      <${Card} title=${t('No shipping')}>
        <p>${whole ? t('Marked as fulfilled') : t('Nothing in this order needs a parcel.')}</p>
      <//>
    `;
  const promise = order.delivery_days ? ` · ${deliveryTime(order.delivery_days)}` : '';
  const fallback = order.rates_from?.shipping === 'FALLBACK' ? ` · ${t('The app gave no fee, so your own was used.')}` : '';
  const method = order.shipping_method && `${t('Shipping method')}${colon()}${order.shipping_method.name}${promise}${fallback}`;
  return html`
    <${Card}
      title=${t('Shipment')}
      foot=${
        parcels.length && may('shipments:write') ? html`
          ${method}
          <span class="btn-row push">
            <${PrintButtons} size="s" ids=${parcels.map(one => one.id)} />
          </span>
        ` : (
          method
        )
      }
      end=${status === 'UNFULFILLED' ? html`<${Badge} glyph="wait">${t('Not shipped')}<//>` : html`<${Badge} of=${status} />`}
      flush>
      <${Reason} of=${error} />
      ${parcels.map(one => html`
        <${Row}
          key=${one.id}
          icon="package"
          name=${[carrierOf(one), one.tracking_no].filter(Boolean).join(' · ')}
          to=${href(`/shipments/${one.id}`)}
          note=${contentsOf(order, one.lines)}>
          ${statusBadge(trackingStatuses(), one.tracking.status)}
        <//>
      `)}
      ${whole && html`
        <${Row} icon="truck" name=${whole.carrier ?? t('Shipped')} note=${whole.tracking_no ?? t('No tracking number')}>
          ${whole.tracking_no && html`<${Copy} text=${whole.tracking_no} label=${t('Copy tracking number')} />`}
        <//>
      `}
      ${['UNFULFILLED', 'PARTIALLY_SHIPPED'].includes(status) && html`
        <div class="card-part line" data-wrap>
          <p class="dim small">${readiness(order)}</p>
          ${isToShip(order) && html`
            <span class="end btn-row">
              <${PrintButtons} unshipped size="s" ids=${[order.order_no]} />
            </span>
          `}
        </div>
      `}
    <//>
  `;
}

/** @param {{ order: Order }} props */
export function Cases({ order }) {
  const { data, error } = useList(!!order.aftersales && '/aftersales', { order_no: order.order_no, sort: 'created_at' });
  return (
    order.aftersales && html`
      <${Card}
        title=${t('After-sales')}
        foot=${hasOpenCase(order) && t('The order’s deadlines are paused while a case is open.')}
        flush>
        <${Reason} of=${error} />
        ${data?.data.map((/** @type {import('../../../browser/lib/fulfilment.js').Case} */ one) => html`
          <${Row}
            key=${one.id}
            icon=${kindOf(one).icon}
            name=${kindOf(one).title}
            to=${pageOfCase(one.id, order.order_no)}
            note=${contentsOf(order, one.lines)}>
            ${caseBadge(one)}
          <//>
        `)}
      <//>
    `
  );
}

/** @param {{ order: Order }} props */
export const ReplacementNotice = ({ order: { replaces } }) =>
  replaces && html`
    <${Banner} text=${t('This order is the replacement in an exchange.')}>
      <a href=${pageOfCase(replaces.aftersale_id, replaces.order_no)}>${t('View the case')}</a>
    <//>
  `;

/** @param {{ order: Order }} props */
export function RevocationNotice({ order: { order_no } }) {
  const { data } = useList('/revocations', { order_no, open: 1 });
  const { post, failure } = usePost();
  if (!data?.data.length) return null;

  const isUnconfirmed = data.data.some((/** @type {any} */ one) => one.needs_confirmation);
  return html`
    <${Banner} tone="warn" text=${t('A withdrawal from this order waits for your decision.')}>
      <a href=${href('/aftersales/revocations')}>${t('Withdrawals from orders')}</a>
    <//>
    ${isUnconfirmed && html`
      <div class="btn-row">
        ${may('refunds:write') && html`
          <button type="button" class="btn" onClick=${() => post(`/orders/${order_no}/confirm-revocation`, t('Saved'))}>
            ${t('The buyer confirms the withdrawal')}
          </button>
        `}
        ${may('aftersales:write') && html`
          <button type="button" class="btn" onClick=${() => post(`/orders/${order_no}/keep`, t('Saved'))}>
            ${t('The buyer keeps the order')}
          </button>
        `}
      </div>
    `}
    ${failure}
  `;
}
