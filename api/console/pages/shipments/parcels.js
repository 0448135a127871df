// All parcels, the newest first.

import { carrierOf, trackingStatuses, unitsOf } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { orderLink } from '../../components/payments.js';
import { PrintButtons } from '../../components/shipping.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { ShipmentsPage } from './frame.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Shipment} Shipment */

export default function Parcels() {
  const options = Object.entries(trackingStatuses()).map(([status, [label]]) => [status, label]);
  return html`
    <${ShipmentsPage} path="/shipments">
      <${DataTable}
        id="parcels"
        label=${t('Parcels')}
        path="/shipments"
        count=${false}
        search=${t('Whole tracking number')}
        searchAs="tracking_no"
        link=${(/** @type {Shipment} */ one) => href(`/shipments/${one.id}`)}
        filters=${[{ id: 'status', label: t('Status'), options }]}
        columns=${columns()}
        actions=${
          may('shipments:write') && ((/** @type {Shipment[]} */ rows) => html`<${PrintButtons} size="s" ids=${rows.map(one => one.id)} />`)
        }
        empty=${
          html`<${Empty} icon="package" title=${t('No parcels yet')}>
            ${t('Select orders under “To ship”, or ship one from its page.')}
          <//>`
        }
      />
    <//>
  `;
}

/** @returns {import('../../components/table.js').Column[]} */
const columns = () => [
  { id: 'no', label: t('Tracking number'), tight: true, phone: 'title', cell: one => one.tracking_no ?? t('No tracking number') },
  { id: 'carrier', label: t('Carrier'), cut: true, width: '22%', phone: 'sub', cell: carrierOf },
  { id: 'order', label: t('Order'), tight: true, cell: one => orderLink(one.order_no) },
  { id: 'recipient', label: t('Recipient'), cut: true, width: '28%', cell: one => one.recipient ?? '–' },
  { id: 'units', label: t('Quantity'), end: true, tight: true, cell: one => unitsOf(one.lines) },
  { id: 'at', label: t('Date'), tight: true, phone: 'end', cell: one => html`<${Time} at=${one.created_at} />` },
  {
    id: 'status',
    label: t('Status'),
    tight: true,
    phone: 'state',
    cell: one => statusBadge(trackingStatuses(), one.tracking.status),
  },
];
