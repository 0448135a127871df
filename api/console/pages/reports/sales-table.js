// The groups of a report of sales or of a drill, with their total. Each number leads to its rows.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Empty } from '../../components/state.js';
import { useCategoryTree } from './categories.js';
import { keyName } from './dimensions.js';
import { Change, Definition, drillHref, salesFigures, salesText, valueOf } from './figures.js';

/** @typedef {import('../../../browser/types').SalesRow} SalesRow */

/** A phone has room only for the main figure, and for the base of the tax. @param {string} metric @param {string} main */
const figureClass = (metric, main) => (metric === main || metric === 'taxable' ? 'end' : 'end not-phone');

/** Returns the columns of a table of sales. @param {string[]} more */
export const columnsWith = (...more) => [
  ...new Set(['orders', 'units', 'gross_sales', 'discounts', 'returns', 'net_sales', ...more]),
];

/** @param {{ metrics: string[], main: string }} props */
export function FigureHeads({ metrics, main }) {
  const terms = salesFigures();
  return metrics.map(metric => html`
    <th class=${figureClass(metric, main)}>
      <${Definition} ...${terms[metric]} />
    </th>
  `);
}

/** @param {{ row?: any, metrics: string[], main: string, link?: (metric: string) => string | undefined }} props */
export function FigureCells({ row, metrics, main, link }) {
  const terms = salesFigures();
  return metrics.map(metric => {
    const value = row?.figures[metric];
    const text = salesText(terms[metric], value, row?.currency);
    return html`
      <td class=${figureClass(metric, main)}>
        ${link && valueOf(value) ? html`
          <a class="drill" href=${link(metric)}>
            ${text}
          </a>
        ` : html`
          <span class=${valueOf(value) ? undefined : 'faint'}>${text}</span>
        `}
        ${metric === main && row?.compared && html`
          <div>
            <${Change} value=${value} before=${row.compared.figures[metric]} lessIsBetter=${terms[metric].lessIsBetter} />
          </div>
        `}
      </td>
    `;
  });
}

const NoSales = () => html`
  <${Empty} icon="chart-column" title=${t('No sales in this period')}>
    ${t('An order counts as a sale once it is paid.')}
  <//>
`;

/**
 * @param {{ head: string, rows: SalesRow[], total?: SalesRow, metrics: string[], main: string,
 *   link?: (cell: string, name: string, metric: string) => string | undefined }} props
 * The bars show the figure `main`.
 */
export function SalesTable({ head, rows, total, metrics, main, link = drillHref }) {
  const { path, remark } = useCategoryTree(rows.some(row => row.keys.some(key => key.dim === 'category')));
  if (!rows.length) return html`<${NoSales} />`;
  const size = (/** @type {any} */ row) => (row.rest ? 0 : Math.max(0, valueOf(row.figures[main]) ?? 0));
  // The row of shipping fees has none of the figures of goods.
  const hasFees = metrics.some(metric => ['shipping', 'taxable', 'tax', 'total_sales'].includes(metric));
  const shown = rows.filter(row => hasFees || !row.keys.some(key => key.id === 'shipping'));
  const most = Math.max(...rows.map(size), 1);
  return html`
    <div class="table-box">
      <table class="table">
        <thead>
          <tr>
            <th>${head}</th>
            <${FigureHeads} metrics=${metrics} main=${main} />
          </tr>
        </thead>
        <tbody>
          ${shown.map(row => {
            const name = row.rest ? t('All others') : row.keys.map(key => path(key.id) || keyName(key)).join(' / ');
            const to = (/** @type {string} */ metric) => link(row.cell, name, metric);
            return html`
              <tr>
                <td class="group">
                  <a class="row" href=${to(main)}>
                    ${name}
                  </a>
                  ${row.keys.map(
                    key =>
                      key.code && html`
                        ${' '}
                        <span class="sub">${key.code}</span>
                      `,
                  )}
                  ${row.keys.map(key => remark(key.id))}
                  ${size(row) > 0 && html`<i class="share" style=${{ width: `${(size(row) / most) * 100}%` }}></i>`}
                </td>
                <${FigureCells} ...${{ row, metrics, main }} link=${to} />
              </tr>
            `;
          })}
        </tbody>
        <tfoot>
          <tr>
            <td>${t('Total')}</td>
            <${FigureCells} row=${total} metrics=${metrics} main=${main} />
          </tr>
        </tfoot>
      </table>
    </div>
  `;
}
