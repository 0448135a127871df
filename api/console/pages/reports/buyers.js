// The reports on customers, visitors, payments, coupons and shipping, whose responses have one shape.

import { useResource } from '../../lib/api.js';
import { headcount, home, money, number, percent, periods as units } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { Bars } from '../../components/chart.js';
import { paymentMethods } from '../../components/choices.js';
import { Check } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Banner, Empty } from '../../components/state.js';
import { buyerReports } from './buyer-figures.js';
import { Definition, DrillLink, ReportFigure, valueOf, versus } from './figures.js';
import { Choice, ReportFrame } from './frame.js';
import { ImportedNote } from './imported.js';
import { IntervalChoice, PeriodChart } from './period-chart.js';
import { chosenCurrency, periodText, reportQuery } from './range.js';

/**
 * @typedef {import('./buyer-figures.js').BuyerTerm} BuyerTerm
 * @typedef {Record<string, any>} Sums the figures of the range, of a period, or of a group in it
 * @typedef {import('./buyer-figures.js').BuyerReport & { data: any, currency: string }} View
 */

const FUNNEL = ['placed', 'began_payment', 'paid', 'shipped', 'completed'];
const ATTEMPTS = ['captured', 'failed', 'closed', 'payment_success'];
/** Number of rows that a table shows at first. */
const FIRST_ROWS = 10;

/** @param {number} minutes */
function duration(minutes) {
  if (minutes < 1) return t('under 1 min');
  const [unit, length] = minutes < 120 ? ['m', 1] : minutes < 2_880 ? ['h', 60] : ['d', 1_440];
  return units()[unit](Math.round((minutes / Number(length)) * 10) / 10);
}

/** Returns a figure, of an amount that in the chosen currency. @param {View} view @param {Sums | undefined} sums @param {string} id */
function figureIn({ currency }, sums, id) {
  const figure = sums?.[id];
  return Array.isArray(figure) ? (figure.find(one => one.currency === currency) ?? { amount: 0, currency }) : figure;
}

/** @param {BuyerTerm} term @param {any} figure */
function written({ unit, terms, isEstimate }, figure) {
  const value = valueOf(figure);
  if (value === null) return '–';
  if (unit) return unit === 'money' ? money(figure) : duration(value);
  return (isEstimate && value ? '≈\u00a0' : '') + (terms ? percent(value) : number(value));
}

const NotFinal = () => html`<${Badge} glyph="half">${t('Not final')}<//>`;

export default function BuyerReportPage() {
  const { path } = route.value;
  const isPayments = path === '/reports/payments';
  const hasPast = isPayments && !!route.value.query.past;
  const query = { ...reportQuery(), past_orders: hasPast ? 'include' : undefined };
  const whole = useResource(path, query);
  const definition = buyerReports[path.split('/')[2]]();
  const amounts = Object.keys(definition.figures).flatMap(id =>
    [whole.data?.totals[id], whole.data?.compared?.totals[id]].flat(),
  );
  const used = new Set(amounts.flatMap(one => one?.currency ?? []));
  const currencies = [...used].sort((a, b) => Number(b === home.value) - Number(a === home.value));
  const currency = chosenCurrency(currencies);
  // A number must lead only to the orders in its currency.
  const ofCurrency = useResource(currencies.length > 1 && path, { ...query, currency });
  const report = currencies.length > 1 ? ofCurrency : whole;
  const isUncounted =
    useResource(path === '/reports/visitors' && may('settings:read') && '/config/visits').data?.enabled === false;
  const tools = isPayments && html`
    <${Check}
      label=${t('Include imported orders')}
      value=${hasPast}
      onInput=${(/** @type {boolean} */ on) => setQuery({ past: on ? 1 : undefined })}
    />
  `;
  return html`
    <${ReportFrame} title=${definition.title} ...${{ path, query, report, currencies, tools }}>
      ${(/** @type {any} */ data) => html`
        ${isUncounted && html`
          <${Banner} tone="warn" text=${t('Visits are not being counted, so visitors are missing and conversion is too high.')}>
            <a href=${href('/settings/visits')}>${t('Visitor counting')}</a>
          <//>
        `}
        ${currencies.length > 1 && html`
          <p class="small dim">${t('Only orders in {currency} are counted. The export has all currencies.', { currency })}</p>
        `}
        ${['/reports/coupons', '/reports/fulfilment'].includes(path) && html`<${ImportedNote} />`}
        <${Content} view=${{ ...definition, data, currency }} />
      `}
    <//>
  `;
}

/** @param {{ view: View }} props */
function Content({ view }) {
  const { totals, periods, waiting } = view.data;
  const ids = Object.keys(view.figures).filter(id => id in totals);
  if (!ids.length)
    return html`
      <${Card}>
        <${Empty} icon="lock" title=${t('This report needs access to the whole shop')} />
      <//>
    `;
  const hasAny = (/** @type {Sums} */ sums) => ids.some(id => valueOf(figureIn(view, sums, id)));
  const providers = totals.providers?.map((/** @type {Sums} */ one) => ({
    ...one,
    name: paymentMethods()[one.id]?.name ?? one.name,
  }));
  const active = periods.filter(hasAny);
  return html`
    ${view.main
      .map(row => row.filter(id => id in totals))
      .map(
        row =>
          row.length > 0 && html`
            <div class="figures buyer-figures">
              ${row.map(id => html`
                <${MainFigure} view=${view} id=${id} />
              `)}
            </div>
          `,
      )}
    ${totals.placed > 0 && !(totals.captured || totals.failed || totals.closed) && html`
      <${Banner}
        text=${t('No attempts to pay online have ended in this period, so there is no success rate.')}
        detail=${t(
          'An attempt is a payment through a provider, such as by card. Bank transfers and cash that you confirm, and payments from the wallet, count only as paid orders.',
        )}
      />
    `}
    ${waiting?.orders > 0 && html`<${Waiting} ...${waiting} />`}
    ${hasAny(totals) ? html`
      <div class=${'paid' in totals ? 'beside' : undefined}>
        <${Trend} view=${view} />
        ${'paid' in totals && html`<${Funnel} view=${view} />`}
      </div>
      <${FigureTable}
        view=${view}
        title=${t('By payment method')}
        head=${t('Payment method')}
        columns=${['paid_orders', ...ATTEMPTS]}
        rows=${ranked(providers, 'paid_orders')}
      />
      <${FigureTable}
        view=${view}
        title=${t('By coupon')}
        head=${t('Coupons')}
        columns=${view.columns}
        rows=${ranked(totals.batches, 'redemptions')}
      />
      <${FigureTable}
        view=${view}
        title=${t('By period')}
        head=${t('Period')}
        columns=${view.columns}
        rows=${active.map((/** @type {any} */ one) => ({ ...one, name: periodText(one) })).reverse()}
      />
    ` : html`
      <${Card}>
        <${Empty} icon="chart-column" title=${t('Nothing in this period')}>
          ${view.empty}
        <//>
      <//>
    `}
  `;
}

/** @param {Sums[] | undefined} groups @param {string} id */
const ranked = (groups, id) => groups?.toSorted((a, b) => b[id] - a[id]) ?? [];

/** @param {{ view: View, id: string }} props */
function MainFigure({ view, id }) {
  const [term, { totals, compared }] = [view.figures[id], view.data];
  const [value, before] = [figureIn(view, totals, id), figureIn(view, compared?.totals, id)];
  const show = (/** @type {any} */ figure) => written(term, figure);
  const note = html`
    ${versus(value, before, show)}
    <span class="marks">
      ${term.terms && value.denominator > 0 && html`<span>${term.terms({ part: value.numerator, n: value.denominator })}</span>`}
      ${term.isEstimate && valueOf(value) !== null && html`<${Badge}>${t('Estimate')}<//>`}
      ${term.follows && !totals.final && valueOf(value) !== null && html`<${NotFinal} />`}
    </span>
  `;
  return html`<${ReportFigure} ...${{ ...term, value, before, note, show }} cell=${totals.drill[term.ordersOf ?? id]} />`;
}

/** @param {{ view: View }} props */
function Trend({ view }) {
  const { periods, compared } = view.data;
  const ids = Object.keys(view.figures).filter(id => periods.some((/** @type {Sums} */ one) => id in one));
  const valuesOf = (/** @type {string} */ one) => periods.map((/** @type {Sums} */ sums) => valueOf(figureIn(view, sums, one)));
  const id = ids.find(one => one === route.value.query.figure) ?? ids.find(one => valuesOf(one).some(Boolean)) ?? ids[0];
  if (!id) return null;
  const term = view.figures[id];
  /** Times are drawn in hours, so that the axis has round numbers. @param {Sums | null} sums */
  const point = sums => {
    const value = sums && valueOf(figureIn(view, sums, id));
    return (
      sums && {
        from: sums.from,
        to: sums.to,
        cell: sums.drill[term.ordersOf ?? id],
        value: term.unit === 'minutes' && value ? value / 60 : value,
      }
    );
  };
  /** @param {number} value */
  const format = value =>
    number(value, {
      maximumFractionDigits: 1,
      ...(term.terms && { style: 'percent' }),
      ...(term.unit && { style: 'unit', unit: 'hour' }),
    });
  return html`
    <${Card}
      title=${t('Over time')}
      end=${
        html`
          <${Choice} name="figure" label=${t('Figure')} value=${id} options=${ids.map(one => [one, view.figures[one].name])} />
          <${IntervalChoice} />
        `
      }>
      <${PeriodChart}
        name=${term.name}
        metric=${term.metric}
        periods=${periods.map(point)}
        compared=${compared?.periods.map(point)}
        comparedRange=${compared?.totals}
        currency=${term.unit === 'money' ? view.currency : undefined}
        format=${format}
        empty=${term.unit === 'minutes' && valuesOf(id).includes(0) ? t('Under 1 min throughout') : undefined}
      />
    <//>
  `;
}

/** @param {{ view: View }} props */
function Funnel({
  view: {
    data: { totals },
    figures,
  },
}) {
  const steps = FUNNEL.map(id => ({
    name: html`<${Definition} ...${figures[id]} />`,
    value: totals[id],
    shown: html`
      <${DrillLink} cell=${totals.drill[id]} name=${figures[id].name}>
        ${number(totals[id])}
      <//>
      ${totals.placed > 0 && html`<span class="dim">${` · ${percent(totals[id] / totals.placed, 0)}`}</span>`}
    `,
  }));
  return html`
    <${Card} title=${t('Order funnel')} end=${!totals.final && html`<${NotFinal} />`}>
      <div class="stack">
        <${Bars} of=${steps} />
        <p class="tiny faint">${t('How far the orders placed in this period have come since.')}</p>
      </div>
    <//>
  `;
}

/** @param {{ orders: number, exact: boolean, median_minutes: number, oldest_minutes: number }} props */
const Waiting = ({ orders, exact, median_minutes, oldest_minutes }) => html`
  <${Banner}
    text=${t('Orders waiting for their first parcel now: {count}.', { count: headcount({ value: orders, exact }) })}
    detail=${t('Median wait: {median}. Longest: {longest}. They count in the times above once they are shipped.', {
      median: duration(median_minutes),
      longest: duration(oldest_minutes),
    })}>
    ${href('/shipments') && html`<a href=${href('/shipments')}>${t('Shipments')}</a>`}
  <//>
`;

/** @param {{ view: View, title: string, head: string, columns: string[], rows: Sums[] }} props */
function FigureTable({ view, title, head, columns, rows }) {
  const [isWhole, setWhole] = useState(false);
  const ids = columns.filter(id => rows.some(row => id in row));
  if (!ids.length) return null;
  const shown = isWhole ? rows : rows.slice(0, FIRST_ROWS);
  /** A group is as final as the range. @param {Sums} row @param {string} id */
  const canChange = (row, id) => view.figures[id].follows && !(row.final ?? view.data.final) && valueOf(row[id]) !== null;
  const isMarked = shown.some(row => ids.some(id => canChange(row, id)));
  /** @param {Sums} row @param {string} id */
  const cell = (row, id) => {
    const [term, figure] = [view.figures[id], figureIn(view, row, id)];
    return html`
      <td class="end">
        ${figure?.denominator > 0 && html`<small class="faint">${`${number(figure.numerator)} / ${number(figure.denominator)}`}</small>`}
        <${DrillLink} cell=${row.drill[term.ordersOf ?? id]} name=${`${term.name} · ${row.name}`} metric=${term.metric}>
          ${written(term, figure)}
        <//>
        ${canChange(row, id) && html`<sup>*</sup>`}
      </td>
    `;
  };
  const foot = (isMarked || shown.length < rows.length) && html`
    ${isMarked && html`<span class="tiny faint">${`* ${t('Not final: what happens after the period still counts.')}`}</span>`}
    ${shown.length < rows.length && html`
      <button type="button" class="btn push" data-size="s" onClick=${() => setWhole(true)}>
        ${t('Show all {n} rows', { n: rows.length })}
      </button>
    `}
  `;
  return html`
    <${Card} flush title=${title} foot=${foot}>
      <div class="table-box buyer-table">
        <table class="table">
          <thead>
            <tr>
              <th>${head}</th>
              ${ids.map(id => html`
                <th class="end">
                  <${Definition} ...${view.figures[id]} />
                </th>
              `)}
            </tr>
          </thead>
          <tbody>
            ${shown.map(row => html`
              <tr>
                <td>
                  ${view.data.totals.batches && row.id ? html`<a href=${href(`/coupons/batches/${row.id}`)}>${row.name}</a>` : row.name}
                  ${row.code && html`<div class="tiny faint mono">${row.code}</div>`}
                </td>
                ${ids.map(id => cell(row, id))}
              </tr>
            `)}
          </tbody>
        </table>
      </div>
    <//>
  `;
}
