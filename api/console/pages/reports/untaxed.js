// The paid orders that lack tax because their place had no rate, and their correction in bulk.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { taxObstacles, taxPlaceName } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card, Page } from '../../components/page.js';
import { Banner, Empty } from '../../components/state.js';
import { ReportBody, ReportExport } from './frame.js';

/** @typedef {import('../../../browser/types').UntaxedOrder} UntaxedOrder */
/** @typedef {import('../../../browser/types').UntaxedSalesReport} UntaxedSalesReport */

const PATH = '/reports/untaxed-sales';
/** Number of orders in one request. */
const BATCH = 20;

/** @param {{ orders: UntaxedOrder[], onClose: () => void }} props */
function CorrectAll({ orders, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const write = async () => {
    let corrected = 0;
    for (let at = 0; at < orders.length; at += BATCH) {
      const order_nos = orders.slice(at, at + BATCH).map(one => one.order_no);
      corrected += (await send('POST', '/orders/correct-tax', { order_nos })).corrected.length;
    }
    return corrected;
  };
  return html`
    <${ActionDialog}
      title=${t('Correct {n} order|Correct {n} orders', { n: orders.length })}
      note=${t('The difference is booked today, and invoices are replaced. You may have to amend earlier tax returns.')}
      verb=${t('Correct tax')}
      ready
      ...${{ busy, problem, onClose }}
      onRun=${() => run(write, n => t('{n} order corrected|{n} orders corrected', { n }))}>
      <p>${t('Buyers pay nothing more. Export the list first, because corrected orders leave it.')}</p>
    <//>
  `;
}

/** @param {string} head @param {{ label: unknown, total: UntaxedOrder['total'], missing_tax: UntaxedOrder['total'] }[]} rows */
const table = (head, rows) => html`
  <table class="table">
    <thead>
      <tr>
        <th>${head}</th>
        <th class="end">${t('Total')}</th>
        <th class="end">${t('Missing tax')}</th>
      </tr>
    </thead>
    <tbody>
      ${rows.map(row => html`
        <tr>
          <td class="wrap">${row.label}</td>
          <td class="end">${money(row.total)}</td>
          <td class="end">${row.missing_tax.amount ? money(row.missing_tax) : '–'}</td>
        </tr>
      `)}
    </tbody>
  </table>
`;

/** @param {UntaxedOrder} order */
const orderLabel = ({ order_no, number, month, place, obstacle }) => html`
  <div>
    <a href=${href(`/orders/${order_no}`)}>${number}</a>
  </div>
  <div class="small dim">
    ${month} · ${taxPlaceName(place)}
  </div>
  ${obstacle && obstacle !== 'NO_POLICY' && html`<div class="small warn">${taxObstacles()[obstacle]}</div>`}
`;

/** @param {UntaxedSalesReport} report */
function lists({ months, orders }) {
  if (!orders.length)
    return html`
      <${Card} label=${t('Orders')}>
        <${Empty} icon="circle-check" title=${t('No sales with missing tax were found')} />
      <//>
    `;

  const hasMore = months.reduce((sum, month) => sum + month.count, 0) > orders.length;
  return html`
    ${orders[0].obstacle === 'NO_POLICY' && html`
      <${Banner}
        tone="warn"
        text=${taxObstacles().NO_POLICY}
        detail=${t('They tell which of these sales are tax-free, and how much tax the others lack.')}>
        <a href=${href('/settings/country')}>${t('Country')}</a>
      <//>
    `}
    <${Card} flush title=${t('By month')}>
      ${table(
        t('Month'),
        months.map(one => ({ ...one, label: `${one.month} · ${t('{n} order|{n} orders', { n: one.count })}` })),
      )}
    <//>
    <${Card}
      flush
      title=${t('Orders')}
      note=${hasMore && t('The first {n} are shown.', { n: orders.length })}
      foot=${t('To take an order off this list without a correction, give it the tag tax-checked.')}>
      ${table(
        t('Order'),
        orders.map(one => ({ ...one, label: orderLabel(one) })),
      )}
    <//>
  `;
}

export default function UntaxedSales() {
  const query = { from: route.value.query.from };
  const report = useResource(PATH, query);
  const [chosen, setChosen] = useState(/** @type {UntaxedOrder[] | null} */ (null));
  const ready = report.data?.orders.filter((/** @type {UntaxedOrder} */ one) => !one.obstacle) ?? [];
  const isPartial = report.data?.complete === false;
  const actions = html`
    <${ReportExport} path=${PATH} query=${query} />
    ${ready.length > 0 && may('payments:write') && html`
      <button type="button" class="btn" data-kind="main" onClick=${() => setChosen(ready)}>
        ${t('Correct {n} order|Correct {n} orders', { n: ready.length })}
      </button>
    `}
  `;
  return html`
    <${Page}
      width="narrow"
      back=${['/reports/tax', t('Tax report')]}
      title=${t('Sales with missing tax')}
      note=${t('These orders had no rate for their place, or your own rate instead of that of their destination.')}
      call=${{ path: PATH, query }}
      actions=${actions}>
      ${isPartial && html`
        <${Banner} tone="warn" text=${t('There are too many orders to check at once. Choose a later day to see the rest.')} />
      `}
      ${(isPartial || query.from) && html`
        <${Text} type="date" label=${t('From')} value=${query.from} onInput=${(/** @type {string} */ from) => setQuery({ from })} />
      `}
      <${ReportBody} report=${report}>${lists}<//>
      ${chosen && html`<${CorrectAll} orders=${chosen} onClose=${() => setChosen(null)} />`}
    <//>
  `;
}
