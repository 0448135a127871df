// Orders that wait for parcels, the oldest first: all of them, or the late ones.

import { now } from '../../browser/lib/format.js';
import { contentsOf } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { hasRecipient } from '../../browser/lib/orders.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { OrderNo, Time } from '../../browser/components/basic.js';
import { locationFilters, locationName, useLocations } from '../components/locations.js';
import { NoteMark, PrintButtons } from '../components/shipping.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { Underpriced } from '../components/underpriced.js';
import { MaybeSent } from './order/additions.js';
import { ListedBadge } from './order/status.js';
import { BatchDialog } from './shipments/batch.js';
import { ShipmentsPage } from './shipments/frame.js';

/** @typedef {import('./order/ship.js').Pending} Pending */

/** Hours after which an order is late, unless the filter says otherwise. The server has the same default. */
const LATE_HOURS = 48;

export default function Shipments() {
  const isLate = route.value.path === '/shipments/late';
  const path = isLate ? '/shipments/late' : '/shipments/pending';
  const locations = useLocations();
  const filters = [
    ...locationFilters(locations),
    isLate && {
      id: 'hours',
      label: t('Waiting longer than'),
      type: 'one',
      options: [12, 24, 48, 72].map(n => [String(n), t('{n} hour|{n} hours', { n })]),
    },
  ];
  return html`
    <${ShipmentsPage} path=${path}>
      <${Underpriced} />
      <${DataTable}
        id="pending"
        label=${t('Orders to ship')}
        path=${path}
        count=${false}
        rowKey=${(/** @type {Pending} */ row) => row.order.id}
        link=${(/** @type {Pending} */ row) => href(`/orders/${row.order.order_no}`)}
        filters=${filters.filter(Boolean)}
        tools=${
          may('shipments:write') && html`<span class="small faint">${t('Select orders to print their papers or ship them.')}</span>`
        }
        columns=${columns(locations)}
        actions=${
          may('shipments:write') &&
          ((/** @type {Pending[]} */ rows, /** @type {() => void} */ clear) => html`<${Bulk} rows=${rows} clear=${clear} />`)
        }
        empty=${
          html`<${Empty} icon="circle-check" title=${isLate ? t('Nothing is late') : t('Everything is shipped')}>
            ${isLate
              ? t('Orders appear here when they have waited for more than {n} hours.', { n: LATE_HOURS })
              : t('Orders appear here when they are ready to ship.')}
          <//>`
        }
      />
    <//>
  `;
}

/** @param {ReturnType<typeof useLocations>} locations */
const columns = locations =>
  [
    {
      id: 'no',
      label: t('Order'),
      tight: true,
      phone: 'title',
      cell: (/** @type {Pending} */ row) => html`<${OrderNo} of=${row.order.order_no} />`,
    },
    {
      id: 'since',
      label: t('Ready since'),
      tight: true,
      phone: 'end',
      cell: (/** @type {Pending} */ { waiting_since: at }) => html`
        <span class=${now.value - Date.parse(at) > LATE_HOURS * 3_600_000 ? 'bad strong' : ''}>
          <${Time} at=${at} />
        </span>
      `,
    },
    {
      id: 'recipient',
      label: t('Recipient'),
      cut: true,
      width: '18%',
      cell: (/** @type {Pending} */ { order }) => (hasRecipient(order) ? `${order.address?.name} · ${order.address?.city}` : '–'),
    },
    {
      id: 'items',
      label: t('Items'),
      cut: true,
      width: '40%',
      phone: 'sub',
      cell: (/** @type {Pending} */ row) => html`
        <${NoteMark} of=${row.order} />
        ${row.order.adds_to && html`<${MaybeSent} first=${row.order.adds_to} />`}
        ${contentsOf(
          row.order,
          row.parcels.flatMap(one => one.lines),
        )}
      `,
    },
    locations.length > 1 && {
      id: 'from',
      label: t('Ship from'),
      cut: true,
      width: '18%',
      cell: (/** @type {Pending} */ row) =>
        [...new Set(row.parcels.map(parcel => locationName(locations, parcel.location_id)))].join(' · '),
    },
    {
      id: 'method',
      label: t('Shipping method'),
      tight: true,
      off: true,
      cell: (/** @type {Pending} */ row) => row.order.shipping_method?.name,
    },
    {
      id: 'status',
      label: t('Status'),
      tight: true,
      phone: 'state',
      cell: (/** @type {Pending} */ row) => html`<${ListedBadge} order=${row.order} />`,
    },
  ].filter(Boolean);

/** @param {{ rows: Pending[], clear: () => void }} props */
function Bulk({ rows, clear }) {
  const [pending, setPending] = useState(/** @type {Pending[] | null} */ (null));
  return html`
    <${PrintButtons} unshipped size="s" ids=${rows.map(row => row.order.order_no)} location=${route.value.query.location_id} />
    <${Button} icon="truck" size="s" onClick=${() => setPending(rows)}>
      ${t('Ship {n}', { n: rows.length })}
    <//>
    ${pending && html`<${BatchDialog} pending=${pending} onClose=${clear} />`}
  `;
}
