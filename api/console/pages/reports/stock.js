// What the stock is worth, and how fast it sells.

import { useResource } from '../../lib/api.js';
import { money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Select } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { useCategoryTree } from './categories.js';
import { Definition, DrillLink, ReportFigure } from './figures.js';
import { ReportFrame } from './frame.js';
import { GoodsChoice, goodsQuery, LocationChoice, moreRowsText, ROWS_MAX } from './goods.js';
import { chosenCurrency, chosenRange } from './range.js';

/** @typedef {import('../../../browser/types').StockReport} Report */
/** @typedef {import('../../../browser/types').StockReportTotal} Sums */

/** The groupings, each with its name, and that of the group without a key. @returns {Record<string, string[]>} */
const groupings = () => ({
  category: [t('Category'), t('No category')],
  product: [t('Product'), t('No product')],
  sku: [t('SKU'), '–'],
  location: [t('Location'), t('Main warehouse')],
});

/**
 * @param {string} currency
 * @returns {Record<string, { name: string, about: string, of: (sums: Sums) => number | null, show?: (value: number) => string }>}
 */
const figures = currency => ({
  cost: {
    name: t('Value at cost'),
    about: t('The closing stock at today’s cost per item, which you enter on the page of each SKU.'),
    of: sums => sums.cost_value?.find(one => one.currency === currency)?.amount ?? (sums.skus_without_cost === 0 ? 0 : null),
    show: amount => money({ amount, currency }),
  },
  value: {
    name: t('Value at selling prices'),
    about: t('The closing stock at today’s selling prices. It includes tax if your prices do.'),
    of: sums => sums.retail_value.find(one => one.currency === currency)?.amount ?? 0,
    show: amount => money({ amount, currency }),
  },
  opening: { name: t('Opening stock'), about: t('Units on hand when the period began.'), of: sums => sums.opening_units },
  closing: {
    name: t('Closing stock'),
    about: t(
      'Units on hand at the end of the period, including reserved ones, but not those that are damaged or in transit. Sold units stay in it until they are shipped.',
    ),
    of: sums => sums.closing_units,
  },
  sold: {
    name: t('Units sold'),
    about: t(
      'Units in paid orders, shipped or not, without imported orders. A bundle counts as its components. By location, goods kept in several places count when they are shipped.',
    ),
    of: sums => sums.units_sold,
  },
  turnover: {
    name: t('Turnover'),
    about: t(
      'How often the stock was sold in the period: units sold, divided by the average of opening and closing stock. New goods open with their first stock.',
    ),
    of: sums => sums.turnover.value,
    show: times => `${number(times, { minimumFractionDigits: 2, maximumFractionDigits: 2 })}×`,
  },
  days: {
    name: t('Days of stock'),
    about: t(
      'How long the closing stock lasts if it sells as fast as in this period. For newer goods, the days count from the creation of the SKU, or of a group’s first SKU.',
    ),
    of: sums => sums.days_of_stock.value,
    show: days => number(Math.round(days)),
  },
});

/** @param {Sums} sums */
const withoutCost = ({ skus_without_cost: n = 0 }) =>
  n > 0 && t('without {n} SKU that has no cost|without {n} SKUs that have no cost', { n });

export default function StockValue() {
  const [{ dim: asked, location_id, as_of }, { from, to }] = [route.value.query, chosenRange()];
  const dim = Object.hasOwn(groupings(), asked) ? asked : 'category';
  const query = { from, to, dim, ...goodsQuery(), location_id, as_of };
  const report = useResource('/reports/stock', { ...query, limit: ROWS_MAX });
  /** @type {import('../../../browser/types').Money[]} */
  const values = report.data ? [...report.data.totals.retail_value, ...(report.data.totals.cost_value ?? [])] : [];
  const currencies = [...new Set(values.map(one => one.currency))];
  return html`
    <${ReportFrame}
      title=${t('Stock value')}
      path="/reports/stock"
      query=${query}
      report=${report}
      currencies=${currencies}
      without=${['compare']}
      tools=${
        html`
          <${LocationChoice} />
          <${GoodsChoice} />
        `
      }>
      ${(/** @type {Report} */ data) => html`<${Groups} report=${data} dim=${dim} currency=${chosenCurrency(currencies)} />`}
    <//>
  `;
}

/** @param {{ report: Report, dim: string, currency: string }} props */
function Groups({ report, dim, currency }) {
  const [all, { totals }, [group, unnamed]] = [figures(currency), report, groupings()[dim]];
  const { path, remark } = useCategoryTree(dim === 'category');
  const unpriced =
    totals.unpriced_units &&
    t('without {n} unit that has no price|without {n} units that have no price', { n: totals.unpriced_units });
  const notes = [
    t(
      'Units that are paid but not yet shipped count as sold, and are still in the closing stock. Stock that you received has no column.',
    ),
    moreRowsText(report),
  ];
  /** A group opens its parts. @param {string} key */
  const link = key => {
    if (dim === 'sku') return href(`/stock/${key}`);
    return href('/reports/stock', { ...route.value.query, [`${dim}_id`]: key, dim: dim === 'product' ? 'sku' : 'product' });
  };
  /** @param {import('../../../browser/types').StockReportRow} row */
  const line = row => {
    const name = path(row.key) || (row.name ?? unnamed);
    return html`
      <tr key=${row.key}>
        <td class="group">
          <a class="strong" href=${row.key && link(row.key)}>
            ${name}
          </a>
          ${row.sku_code && html`
            ${' '}
            <span class="dim">${row.sku_code}</span>
          `}
          ${remark(row.key)}
        </td>
        ${Object.values(all).map(figure => {
          const value = figure.of(row);
          return html`
            <td class="end tight" data-label=${figure.name}>
              <${DrillLink} cell=${figure === all.sold && row.cell} name=${name} metric="units">
                ${value === null ? html`<span class="faint">–</span>` : (figure.show ?? number)(value)}
              <//>
              ${figure === all.cost && value !== null && withoutCost(row) && html`
                <div class="tiny faint unvalued-goods">${withoutCost(row)}</div>
              `}
            </td>
          `;
        })}
      </tr>
    `;
  };
  return html`
    <div class="figures stock-figures long-amounts">
      ${[all.cost, all.value, all.closing, all.sold, all.turnover, all.days].map(figure => html`
        <${ReportFigure}
          ...${figure}
          value=${figure.of(totals)}
          cell=${figure === all.sold && totals.cell}
          metric="units"
          note=${(figure === all.value && unpriced) || (figure === all.cost && withoutCost(totals)) || undefined}
        />
      `)}
    </div>
    <${Card}
      title=${t('Value and turnover')}
      end=${
        html`<${Select}
          unseen
          label=${t('Group by')}
          value=${dim}
          options=${Object.entries(groupings()).map(([id, [name]]) => [id, name])}
          onInput=${(/** @type {string} */ next) => setQuery({ dim: next })}
        />`
      }
      foot=${report.data.length > 0 && notes.filter(Boolean).join(' ')}
      flush>
      ${report.data.length ? html`
        <div class="table-box">
          <table class="table units-table" data-plain>
            <thead>
              <tr>
                <th scope="col">${group}</th>
                ${Object.values(all).map(figure => html`
                  <th scope="col" class="end tight">
                    <${Definition} ...${figure} />
                  </th>
                `)}
              </tr>
            </thead>
            <tbody>${report.data.map(line)}</tbody>
          </table>
        </div>
      ` : html`
        <${Empty} icon="boxes" title=${t('No stock in this period')}>
          ${t('Only goods whose stock is counted appear here.')}
        <//>
      `}
    <//>
  `;
}
