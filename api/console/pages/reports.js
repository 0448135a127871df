// The report of sales: the main figures, their course, the way from gross to total sales, and a breakdown.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { route, setQuery } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Card } from '../components/page.js';
import { Fault, Loading } from '../components/state.js';
import { Filters, ROWS_MAX, chosenFilters, dimensions, offeredDimensions } from './reports/dimensions.js';
import { Change, Definition, DrillLink, SalesFigure, chosenMetric, salesFigures } from './reports/figures.js';
import { Choice, ReportExport, ReportFrame } from './reports/frame.js';
import { ImportedNote } from './reports/imported.js';
import { IntervalChoice, PeriodChart } from './reports/period-chart.js';
import { chosenCurrency, reportQuery } from './reports/range.js';
import { SalesTable, columnsWith } from './reports/sales-table.js';

const PATH = '/reports/sales';
/** Number of rows that a breakdown has at first. */
const FIRST_ROWS = 10;

export default function Reports() {
  const query = { ...reportQuery(), ...chosenFilters() };
  const report = useResource(PATH, query);
  const currencies = report.data?.totals.map((/** @type {any} */ one) => one.currency) ?? [];
  const total = report.data?.totals[currencies.indexOf(chosenCurrency(currencies))];
  return html`
    <${ReportFrame} title=${t('Sales report')} path=${PATH} ...${{ query, report, currencies }} tools=${html`<${Filters} />`}>
      ${() => html`
        <div class="figures">
          ${['total_sales', 'net_sales', 'orders', 'average_order'].map(metric => html`
            <${SalesFigure} metric=${metric} total=${total} />
          `)}
        </div>
        <${ImportedNote} filters=${chosenFilters()} currency=${total.currency} />
        <div class="beside">
          <${Course} total=${total} />
          <${GrossToTotal} total=${total} />
        </div>
        <${Breakdown} query=${query} currency=${total.currency} />
      `}
    <//>
  `;
}

/** @param {{ total: any }} props */
function Course({ total: { periods, currency, compared } }) {
  const [metric, terms] = [chosenMetric('metric', 'total_sales'), salesFigures()];
  const point = (/** @type {any} */ period) => period && { ...period, value: period.figures[metric] };
  const options = Object.entries(terms).map(([id, { name }]) => [id, name]);
  return html`
    <${Card}
      title=${t('Over time')}
      end=${
        html`
          <${Choice} name="metric" label=${t('Figure')} value=${metric} options=${options} />
          <${IntervalChoice} />
        `
      }>
      <${PeriodChart}
        name=${terms[metric].name}
        metric=${metric}
        currency=${terms[metric].isCount ? undefined : currency}
        periods=${periods.map(point)}
        compared=${periods.map((/** @type {any} */ period) => point(period.compared))}
        comparedRange=${compared}
      />
    <//>
  `;
}

/** @param {{ total: any }} props */
function GrossToTotal({ total: { figures, compared, cell } }) {
  const terms = salesFigures();
  return html`
    <${Card} flush title=${t('From gross to total sales')}>
      <div class="table-box">
        <table class="table">
          <tbody>
            ${['gross_sales', 'discounts', 'returns', 'net_sales', 'shipping', 'tax', 'total_sales'].map(metric => {
              const [{ name, about, lessIsBetter }, value] = [terms[metric], figures[metric]];
              return html`
                <tr data-sum=${metric === 'net_sales' || metric === 'total_sales' || undefined}>
                  <td>
                    <${Definition} name=${name} about=${about} />
                  </td>
                  <td class="end">
                    <${DrillLink} ...${{ cell, name, metric }}>
                      ${money(lessIsBetter ? { ...value, amount: 0 - value.amount } : value)}
                    <//>
                  </td>
                  ${compared && html`
                    <td class="end tight">
                      <${Change} ...${{ value, lessIsBetter }} before=${compared.figures[metric]} />
                    </td>
                  `}
                </tr>
              `;
            })}
          </tbody>
        </table>
      </div>
    <//>
  `;
}

/** @param {{ query: Record<string, any>, currency: string }} props */
function Breakdown({ query: ofPage, currency }) {
  const [names, { dim, second, all }, main] = [dimensions(), route.value.query, chosenMetric('sort', 'net_sales')];
  const first = Object.hasOwn(names, dim) ? dim : 'category';
  const dims = [first, ...(Object.hasOwn(names, second) && second !== first ? [second] : [])];
  const metrics = columnsWith(main);
  const query = { ...ofPage, interval: undefined, dim: dims.join(','), sort: `-${main}`, currency };
  const { data, error, old } = useResource(PATH, { ...query, limit: all ? ROWS_MAX : FIRST_ROWS });
  const others = offeredDimensions(dims).filter(([id]) => id !== first);
  const hasRest = data?.rows.at(-1)?.rest;
  const notes = [
    data?.rows_overlap && t('A sale can be in several rows, so the rows add up to more than the total.'),
    dims.includes('category') && t('A product counts once: in the first of its categories that this report covers.'),
    dims.some(one => ['category', 'product', 'sku', 'tax_rate'].includes(one)) &&
      t('An order counts in each of its rows, and once in the total.'),
    data?.orders_unknown && t('The period has too many orders to count them for each row.'),
    hasRest && all && t('The export has all rows.'),
  ].filter(Boolean);
  const foot = html`
    ${hasRest && !all && html`
      <button type="button" class="btn" data-size="s" onClick=${() => setQuery({ all: 1 })}>
        ${t('Show more')}
      </button>
    `}
    <span>${notes.join(' ')}</span>
    <span class="push">
      <${ReportExport}
        label=${t('Export table')}
        path=${PATH}
        query=${query}
        name=${['sales', ...dims, ofPage.from, ofPage.to].join('-')}
      />
    </span>
  `;
  return html`
    <${Card}
      flush
      title=${t('Sales in detail')}
      foot=${data?.rows.length > 0 && foot}
      end=${
        html`
          <${Choice} name="dim" label=${t('Group by')} value=${first} options=${offeredDimensions(dims)} />
          <${Choice}
            name="second"
            label=${t('Then group by')}
            value=${dims[1] ?? ''}
            options=${[['', t('No second grouping')], ...others.map(([id, name]) => [id, `+ ${name}`])]}
          />
          <${Choice}
            name="sort"
            label=${t('Sort by')}
            value=${main}
            options=${Object.entries(salesFigures()).map(([id, { name }]) => [id, `↓ ${name}`])}
          />
        `
      }>
      ${error && html`<${Fault} error=${error} />`}
      ${!error && !data && html`<${Loading} />`}
      ${data && html`
        <div class="report" aria-busy=${old}>
          <${SalesTable}
            head=${dims.map(one => names[one]).join(' / ')}
            rows=${data.rows}
            total=${data.totals[0]}
            ...${{ metrics, main }}
          />
        </div>
      `}
    <//>
  `;
}
