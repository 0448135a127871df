// The table of a SKU's movements.

import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { isTechnical } from '../../lib/technical.js';
import { html } from '../../../browser/lib/ui.js';
import { actorName } from '../../components/actor.js';
import { Icon, Time } from '../../../browser/components/basic.js';
import { Index } from '../../components/log-entry.js';
import { locationFilters, locationName, useLocations } from '../../components/locations.js';
import { orderLink } from '../../components/payments.js';
import { DataTable } from '../../components/table.js';
import { pageOfCase } from '../aftersales/words.js';

/** @typedef {import('../../../browser/types').Movement} Movement */

/** Label, icon and tone of each type of movement. @returns {Record<string, string[]>} */
const movementKinds = () => ({
  RECEIVED: [t('Received'), 'package-open', 'good'],
  RETURNED: [t('Returned'), 'undo-2', 'good'],
  ADJUSTED: [t('Adjusted'), 'clipboard-check'],
  COUNTED: [t('Stocktake'), 'clipboard-check'],
  SHIPPED: [t('Shipped'), 'truck'],
  RESERVED: [t('Reserved'), 'shopping-bag'],
  RELEASED: [t('Released'), 'undo-2'],
  TAKEN_OVER: [t('Still reserved'), 'shopping-bag'],
  EXPECTED: [t('Incoming'), 'clock'],
  NO_LONGER_EXPECTED: [t('No longer incoming'), 'clock'],
  DISPATCHED: [t('Transfer shipped'), 'arrow-left-right'],
  ARRIVED: [t('Transfer received'), 'arrow-left-right', 'good'],
  ARRIVED_DAMAGED: [t('Damaged in transit'), 'triangle-alert', 'warn'],
  LOST: [t('Lost'), 'triangle-alert', 'warn'],
  RECEIVED_DAMAGED: [t('Received damaged'), 'triangle-alert', 'warn'],
  DAMAGED: [t('Damaged'), 'triangle-alert', 'warn'],
  REPAIRED: [t('For sale again'), 'rotate-ccw', 'good'],
  SET_ASIDE: [t('Set aside as personalised'), 'circle-x'],
  WRITTEN_OFF: [t('Written off'), 'trash-2'],
  SAFETY_SET: [t('Safety stock'), 'shield-check'],
});

/** @param {{ sku: string }} props */
export function Movements({ sku }) {
  const locations = useLocations();
  const kinds = movementKinds();
  /** @param {Movement} row */
  const kind = ({ type, location_id }) => {
    const [label, icon, tone = ''] = kinds[type];
    return html`
      <span class=${`line ${tone}`}>
        <${Icon} name=${icon} size="s" />
        <span class="two-lines">
          ${label}
          ${locations.length > 1 && html`<small class="faint">${locationName(locations, location_id)}</small>`}
        </span>
      </span>
    `;
  };
  /** Unlike the available units of the SKU, these include its safety stock. @param {Movement} row */
  const available = ({ post }) => html`
    <span class="only-phone">${t('{n} not reserved', { n: post.available })}</span>
    <span class="not-phone">${number(post.available)}</span>
  `;
  /** @param {Movement} row */
  const why = row => html`
    <span class="two-lines">
      <span class="cut" title=${row.reason}>
        ${cause(row, sku)}
      </span>
      ${row.actor && html`<small class="faint">${actorName(row)}</small>`}
    </span>
  `;
  /** @type {import('../../components/table.js').Column[]} */
  const columns = [
    { id: 'at', label: t('When'), tight: true, phone: 'sub', cell: row => html`<${Time} at=${row.time} exact />` },
    { id: 'kind', label: t('Type'), tight: true, phone: 'title', cell: kind },
    { id: 'delta', label: t('Change'), end: true, tight: true, phone: 'end', cell: change },
    { id: 'post', label: t('On hand'), end: true, tight: true, cell: row => number(row.post.on_hand) },
    { id: 'available', label: t('Not reserved'), end: true, tight: true, phone: 'state', cell: available },
    { id: 'why', label: t('Why'), cut: true, width: '50%', cell: why },
    ...(isTechnical()
      ? [
          {
            id: 'index',
            label: t('Log'),
            end: true,
            tight: true,
            off: true,
            cell: (/** @type {any} */ row) => html`<${Index} of=${row.log_index} />`,
          },
        ]
      : []),
  ];
  return html`
    <${DataTable}
      id="movements"
      label=${t('Stock movements')}
      path="/stock/movements"
      sort="-time"
      rowKey="version"
      fixed=${{ sku_id: sku }}
      count=${false}
      limit=${25}
      filters=${[
        { id: 'type', label: t('Type'), options: Object.entries(kinds).map(([type, [label]]) => [type, label]) },
        ...locationFilters(locations),
      ]}
      columns=${columns}
    />
  `;
}

/** A reservation takes units from those that are available, although none leaves the shelf. @param {Movement} row */
function change({ pre, post, quantity = 0 }) {
  const units = post.on_hand - pre.on_hand || pre.reserved - post.reserved;
  if (!units) return html`<span class="faint">${number(quantity)}</span>`;
  return html`<b class=${units > 0 ? 'good strong' : 'strong'}>${number(units, { signDisplay: 'always' })}</b>`;
}

/** @param {Movement} row @param {string} sku_id */
function cause({ order_no, transfer_id, reservation_id, aftersale_id, check_id, reason }, sku_id) {
  if (transfer_id) return html`<a href=${href(`/stock/transfers/${transfer_id}`)}>${t('Transfer')}</a>`;
  if (reservation_id) return html`<a href=${href('/stock/reservations', { sku_id })}>${t('Reservation')}</a>`;
  if (aftersale_id) return html`<a href=${pageOfCase(aftersale_id)}>${t('After-sales')}</a>`;
  if (check_id) return html`<a href=${href(`/stock/checks/${check_id}`)}>${t('Stock check')}</a>`;
  return order_no ? orderLink(order_no) : reason;
}
