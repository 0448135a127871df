// All transfers and expected deliveries.

import { clock, number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { locationFilters, locationName, useLocations } from '../../components/locations.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { StockPage } from './frame.js';
import { NewTransfer } from './new-transfer.js';
import { transferStatuses } from './statuses.js';

/** @typedef {import('../../../browser/types').StockTransfer} Transfer */

const PATH = '/stock/transfers';

/** @param {ReturnType<typeof useLocations>} locations @param {Transfer} transfer */
export const routeOf = (locations, { from_location_id: from, to_location_id: to }) =>
  `${from ? locationName(locations, from) : t('Supplier')} → ${locationName(locations, to)}`;

/** The day of arrival, marked if it has passed. Midnight ends the previous day. @param {Transfer} transfer */
export function expectedDay({ expected_at, allowed_actions }) {
  if (!expected_at) return null;
  const at = Date.parse(expected_at) - 1;
  return html`<span class=${allowed_actions.length && at < clock() ? 'bad strong' : ''}>${time(at, { dateStyle: 'medium' })}</span>`;
}

/** @param {Transfer} transfer */
function progress({ lines }) {
  const sum = (/** @type {'received' | 'quantity'} */ name) => number(lines.reduce((all, line) => all + line[name], 0));
  return `${sum('received')} / ${sum('quantity')}`;
}

export default function Transfers() {
  const locations = useLocations();
  const [adding, setAdding] = useState(false);
  /** @type {import('../../components/table.js').Column[]} */
  const columns = [
    { id: 'route', label: t('Transfer'), cut: true, width: '40%', phone: 'title', cell: row => routeOf(locations, row) },
    { id: 'reference', label: t('Reference'), cut: true, width: '20%', cell: row => row.reference },
    { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: row => statusBadge(transferStatuses(), row.status) },
    { id: 'units', label: t('Received'), end: true, tight: true, phone: 'end', cell: progress },
    { id: 'expected', label: t('Expected arrival'), tight: true, cell: expectedDay },
    { id: 'at', label: t('Date'), tight: true, phone: 'sub', cell: row => html`<${Time} at=${row.created_at} exact />` },
  ];
  return html`
    <${StockPage}
      call=${{ path: PATH }}
      actions=${
        may('stock:write') && html`
          <${Button} icon="plus" kind="main" onClick=${() => setAdding(true)}>
            ${t('New transfer')}
          <//>
        `
      }>
      <${DataTable}
        id="transfers"
        label=${t('Transfers')}
        path=${PATH}
        count=${false}
        link=${(/** @type {Transfer} */ row) => href(`${PATH}/${row.id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To ship'), query: { status_in: 'CREATED' } },
          { label: t('To receive'), query: { status_in: 'IN_TRANSIT,PARTIALLY_RECEIVED' } },
          { label: t('Not arrived'), query: { overdue: '1' } },
        ]}
        filters=${[...locationFilters(locations), { id: 'sku_id', label: t('Product'), type: 'exact' }]}
        columns=${columns}
        empty=${
          html`<${Empty} icon="arrow-left-right" title=${t('No transfers yet')}>
            ${t('Move stock between your locations, or announce a supplier’s delivery.')}
          <//>`
        }
      />
      ${adding && html`<${NewTransfer} onClose=${() => setAdding(false)} />`}
    <//>
  `;
}
