// What is behind a number of a report: its categories, products, SKUs and orders. Each level adds up to the number.

import { useResource } from '../../lib/api.js';
import { money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { placeOf } from '../../lib/places.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge, Time } from '../../../browser/components/basic.js';
import { Segments } from '../../../browser/components/fields.js';
import { Card, Page } from '../../components/page.js';
import { customerName } from '../../components/past-orders.js';
import { Empty } from '../../components/state.js';
import { ROWS_MAX, dimensions } from './dimensions.js';
import { ReportFigure, chosenMetric, salesFigures, salesText } from './figures.js';
import { ReportBody, ReportExport } from './frame.js';
import { periodText } from './range.js';
import { FigureCells, FigureHeads, SalesTable, columnsWith } from './sales-table.js';

const PATH = '/reports/drill';
/** Figures that most orders lack. Their drill lists only the rows that have them, so no other column would add up. */
const RARE = ['returns', 'returned_units', 'discounts', 'coupon_discounts'];
/** Figures that net sales explain only together with shipping. */
const WITH_SHIPPING = ['taxable', 'tax', 'total_sales'];

/** Returns the names and cells of the levels above this one. @returns {string[][]} */
const chosenTrail = () => [...new URLSearchParams(route.value.query.trail)];

/** @returns {Record<string, string>} */
const steps = () => ({
  RETURN: t('Refund'),
  TAX_CORRECTION: t('Tax corrected'),
  PLACED: t('Ordered'),
  BEGAN_PAYMENT: t('Paying'),
  PAID: t('Paid'),
  SHIPPED: t('Shipped'),
  COMPLETED: t('Completed'),
  DISPATCHED: t('Shipped'),
  DELIVERED: t('Delivered'),
  ATTEMPT_CAPTURED: t('Paid'),
  ATTEMPT_FAILED: t('Failed'),
  ATTEMPT_CLOSED: t('Closed'),
  CART_CHECKED_OUT: t('Ordered'),
  COUPON_REDEEMED: t('Redeemed'),
});

export default function Drill() {
  const { cell, level, cursor, name = t('Sales'), report: origin = '/reports', view } = route.value.query;
  const [main, trail] = [chosenMetric('metric', 'net_sales'), chosenTrail()];
  const query = { cell, level, nonzero: RARE.includes(main) ? main : undefined };
  const report = useResource(PATH, { ...query, cursor, limit: ROWS_MAX });
  /** @param {string[][]} above @param {Record<string, string>} more */
  const address = (above, more) =>
    href(PATH, { metric: main, report: origin, view, trail: String(new URLSearchParams(above)), ...more });
  /** @param {any} data */
  const content = data => {
    const [total, isOrders] = [data.totals[0], data.level === 'orders'];
    const rows = [total, ...((isOrders ? data.orders : data.rows) ?? [])];
    const fees = WITH_SHIPPING.includes(main) && rows.some(row => row?.figures?.shipping?.amount) ? ['shipping'] : [];
    const metrics = query.nonzero ? [main] : columnsWith(...fees, main);
    const levels = [...(level || !isOrders ? [['', t('In groups')]] : []), ['orders', t('Orders')]];
    const turn = (/** @type {string | undefined} */ next) => () => {
      setQuery({ cursor: next }, { replace: false });
      scrollTo(0, 0);
    };
    const foot = html`
      <span>${t('The total covers all pages.')}</span>
      <button type="button" class="btn push" data-size="s" disabled=${!cursor} onClick=${turn(undefined)}>
        ${t('First page')}
      </button>
      <button type="button" class="btn" data-size="s" disabled=${!data.has_more} onClick=${turn(data.next_cursor)}>
        ${t('Next')}
      </button>
    `;
    return html`
      ${total && html`
        <div class="figures">
          ${(RARE.includes(main)
            ? [main]
            : [...new Set([main, 'net_sales', ...fees, 'orders', 'units', 'total_sales'])].slice(0, 4)
          ).map(metric => {
            const term = salesFigures()[metric];
            return html`
              <${ReportFigure}
                ...${term}
                value=${total.figures[metric]}
                show=${(/** @type {any} */ figure) => salesText(term, figure, total.currency)}
              />
            `;
          })}
        </div>
      `}
      <${Card}
        flush
        title=${{ category: t('Categories'), product: t('Products'), sku: t('SKUs') }[String(data.level)] ?? t('Orders')}
        foot=${(cursor || data.has_more) && foot}
        end=${
          levels.length > 1 && html`
            <${Segments}
              label=${t('Show')}
              value=${isOrders ? 'orders' : ''}
              options=${levels}
              onInput=${(/** @type {string} */ next) => setQuery({ level: next, cursor: undefined })}
            />
          `
        }>
        ${isOrders ? html`
          <${Orders}
            orders=${data.orders}
            total=${total}
            metrics=${metrics.filter(one => one !== 'orders' || one === main)}
            main=${main}
          />
        ` : html`
          <${SalesTable}
            head=${dimensions()[data.level]}
            rows=${data.rows}
            ...${{ total, metrics, main }}
            link=${(/** @type {string[]} */ ...[below, label, metric]) =>
              address([...trail, [name, cell]], { cell: below, name: label, metric })
            }
          />
        `}
      <//>
    `;
  };
  return html`
    <${Page}
      title=${name}
      note=${report.data ? periodText(report.data) : '\u00a0'}
      call=${{ path: PATH, query }}
      actions=${report.data && html`<${ReportExport} path=${PATH} query=${query} name=${`sales-${report.data.level}`} />`}>
      <nav class="report-trail" aria-label=${t('Levels of the report')}>
        <ol>
          <li>
            <a href=${href(origin, Object.fromEntries(new URLSearchParams(view)))}>${t(placeOf(origin)?.label ?? 'Reports')}</a>
          </li>
          ${trail.map(([label, above], n) => html`
            <li>
              <a href=${address(trail.slice(0, n), { cell: above, name: label })}>${label}</a>
            </li>
          `)}
          <li aria-current="page">${name}</li>
        </ol>
      </nav>
      <${ReportBody} report=${report}>${content}<//>
    <//>
  `;
}

/** @param {{ orders: import('../../../browser/types').DrilledOrder[], total?: any, metrics: string[], main: string }} props */
function Orders({ orders, total, metrics, main }) {
  if (!orders.length) return html`<${Empty} title=${t('No orders')} />`;
  const [isSales, hasMinutes] = [orders.some(one => one.figures), orders.some(one => one.minutes !== undefined)];
  const hasBuyers = orders.some(one => one.customer?.name || one.customer?.email);
  return html`
    <div class="table-box">
      <table class="table">
        <thead>
          <tr>
            <th>${t('Order')}</th>
            ${hasBuyers && html`<th>${t('Customer')}</th>`}
            <th>${t('Time')}</th>
            ${isSales ? html`
              <${FigureHeads} metrics=${metrics} main=${main} />
            ` : html`
              <th class="end">${hasMinutes ? t('Minutes') : t('Amount')}</th>
            `}
          </tr>
        </thead>
        <tbody>
          ${orders.map(row => html`
            <tr>
              <td>
                <a class="row" href=${href(row.order_no ? `/orders/${row.order_no}` : `/orders/past/${row.past_order_id}`)}>
                  ${row.number}
                </a>${' '}
                ${row.step !== 'SALE' && html`<${Badge}>${steps()[row.step] ?? row.step}<//>`}${' '}
                ${row.past_order_id && html`<span class="sub nowrap">${t('Past order')}</span>`}
              </td>
              ${hasBuyers && html`<td dir="auto">${row.customer && customerName(row.customer)}</td>`}
              <td>
                <${Time} at=${row.at} exact />
              </td>
              ${isSales ? html`
                <${FigureCells} ...${{ row, metrics, main }} />
              ` : html`
                <td class="end">${hasMinutes ? number(row.minutes ?? 0) : row.amount && money(row.amount)}</td>
              `}
            </tr>
          `)}
        </tbody>
        ${total && html`
          <tfoot>
            <tr>
              <td colspan=${hasBuyers ? 3 : 2}>${t('Total')}</td>
              <${FigureCells} row=${total} metrics=${metrics} main=${main} />
            </tr>
          </tfoot>
        `}
      </table>
    </div>
  `;
}
