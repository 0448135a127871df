// Reservations, which tills and other programs make. Staff can release them.

import { send, useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { locationName, useLocations } from '../../components/locations.js';
import { orderLink } from '../../components/payments.js';
import { useSkus } from '../../components/skus.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { StockPage } from './frame.js';
import { reservationStatuses } from './statuses.js';

/** @typedef {import('../../../browser/types').Reservation} Reservation */

const PATH = '/stock/reservations';

/** @param {{ of: Reservation }} props */
function Owner({ of: { owner } }) {
  const { data } = useResource(/^acc_\w{26}$/.test(owner) && may('customers:read') && `/accounts/${owner}`);
  return data ? html`<a href=${href(`/customers/${owner}`)}>${data.name}</a>` : owner;
}

/** @param {{ of: Reservation }} props */
function Lines({ of: { lines } }) {
  const skus = useSkus(lines.map(line => line.sku_id));
  return lines.map(line => `${number(line.quantity)} × ${skus[line.sku_id]?.name ?? '…'}`).join(comma());
}

export default function Reservations() {
  const locations = useLocations();
  const [releasing, setReleasing] = useState(/** @type {Reservation | null} */ (null));
  const places = (/** @type {Reservation} */ { units }) =>
    [...new Set(units.map(one => locationName(locations, one.location_id)))].join(comma());
  const next = (/** @type {Reservation} */ row) =>
    row.status === 'HELD' && may('stock:write') ? html`
      <button type="button" class="btn" data-size="s" onClick=${() => setReleasing(row)}>
        ${t('Release units')}
      </button>
    ` : (
      orderLink(row.order_id?.slice(4) ?? null)
    );
  /** @type {import('../../components/table.js').Column[]} */
  const columns = [
    { id: 'owner', label: t('Reserved for'), cut: true, width: '20%', phone: 'title', cell: row => html`<${Owner} of=${row} />` },
    { id: 'lines', label: t('Products'), cut: true, width: '35%', phone: 'sub', cell: row => html`<${Lines} of=${row} />` },
    { id: 'location', label: t('Location'), tight: true, cell: places },
    { id: 'status', label: t('Status'), tight: true, phone: 'end', cell: row => statusBadge(reservationStatuses(), row.status) },
    {
      id: 'until',
      label: t('Until'),
      tight: true,
      cell: row => html`<${Time} exact at=${row.status === 'HELD' ? row.expires_at : row.updated_at} />`,
    },
    { id: 'next', label: t('Details'), end: true, tight: true, phone: 'state', cell: next },
  ];
  return html`
    <${StockPage} call=${{ path: PATH }}>
      <${DataTable}
        id="reservations"
        label=${t('Reservations')}
        path=${PATH}
        count=${false}
        limit=${25}
        filters=${[
          {
            id: 'status',
            label: t('Status'),
            options: Object.entries(reservationStatuses()).map(([status, [label]]) => [status, label]),
          },
          { id: 'sku_id', label: t('Product'), type: 'exact' },
        ]}
        columns=${columns}
        empty=${
          html`<${Empty} icon="clock" title=${t('No reservations yet')}>
            ${t('Tills and other programs can hold units for a short time, before there is an order.')}
          <//>`
        }
      />
      ${releasing && html`
        <${FormDialog}
          danger
          title=${t('Release units')}
          note=${t('The units can then be sold to anybody.')}
          verb=${t('Release units')}
          done=${t('Released')}
          write=${() => send('DELETE', `${PATH}/${releasing.id}`)}
          onClose=${() => setReleasing(null)}>
          ${() => html`
            <p>
              <${Lines} of=${releasing} />
            </p>
          `}
        <//>
      `}
    <//>
  `;
}
