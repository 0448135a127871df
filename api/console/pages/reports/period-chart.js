// The chart of one figure in the periods of a report, with the compared range as a dashed line.

import { clock, digits, money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Chart, Legend } from '../../components/chart.js';
import { DrillLink, drillHref, valueOf } from './figures.js';
import { Choice } from './frame.js';
import { intervals, periodText } from './range.js';

/** Maximum number of periods that are drawn as bars. */
const BARS_MAX = 31;

export function IntervalChoice() {
  const { options, chosen } = intervals();
  return html`<${Choice} name="interval" label=${t('Interval')} value=${chosen} options=${options} />`;
}

/**
 * @typedef {{ from: string, to: string, value: any, cell?: string }} Period
 * @param {{ name: string, periods: Period[], compared?: (Period | undefined)[], comparedRange?: { from: string, to: string },
 *   currency?: string, format?: (value: number) => string, metric?: string, empty?: string }} props
 * A value is a count, a ratio or, with `currency`, an amount. A click on a period with a `cell` opens its rows.
 * `comparedRange` can have days without a counterpart, such as the 31st. `empty` is shown while all values are zero.
 */
export function PeriodChart({ name, periods, compared = [], comparedRange, currency, format = number, metric, empty }) {
  const [hasTable, setHasTable] = useState(false);
  if (!periods.length) return null;
  const earlier = compared.filter(one => !!one);
  const span = (/** @type {Period[]} */ all) => periodText({ from: all[0].from, to: all[all.length - 1].to });
  const length = (/** @type {{ from: string, to: string }} */ one) => Date.parse(one.to) - Date.parse(one.from);
  const drawn = earlier.reduce((sum, one) => sum + length(one), 0);
  const values = periods.map(one => (Date.parse(one.from) > clock() ? null : valueOf(one.value)));
  const bars = periods.length <= BARS_MAX;
  const hours = Math.max(...periods.map(length)) / 3_600_000;
  const byHour = { hour: '2-digit', minute: '2-digit', weekday: periods.length > 25 ? 'short' : undefined };
  const amount = (/** @type {number} */ value, whole = false) =>
    currency
      ? money({ amount: Math.round(value), currency }, { whole: whole && value % 10 ** digits(currency) === 0 })
      : format(value);
  /** @param {Period} [period] */
  const cellOf = period => {
    const value = valueOf(period?.value);
    return html`
      <td class="end">
        <${DrillLink} cell=${period?.cell} ...${{ name, metric }}>
          ${value === null ? '–' : amount(value)}
        <//>
      </td>
    `;
  };
  return html`
    <div class="stack" data-gap="s">
      <${Chart}
        label=${t('{name} in {period}', { name, period: span(periods) })}
        empty=${empty ?? t('Nothing in this period')}
        height=${238}
        at=${periods.map(one => Date.parse(one.from) / 1000)}
        series=${[
          { name, values, bars, fill: !bars },
          ...(earlier.length
            ? [
                {
                  name: t('Compared period'),
                  past: true,
                  token: 'ink-3',
                  values: periods.map((_, n) => valueOf(compared[n]?.value)),
                },
              ]
            : []),
        ]}
        format=${(/** @type {number} */ value) => amount(value, true)}
        clock=${hours < 3 ? byHour : hours > 200 ? { month: 'short', year: 'numeric' } : { day: 'numeric', month: 'short' }}
        periods=${periods.map(periodText)}
        hrefOf=${(/** @type {number} */ n) => drillHref(periods[n].cell, name, metric)}
      />
      <div class="line" data-wrap>
        <${Legend} of=${[[span(periods), 'series-1'], ...(comparedRange ? [[periodText(comparedRange), 'ink-3']] : [])]} />
        <button
          type="button"
          class="btn end"
          data-kind="quiet"
          data-size="s"
          aria-expanded=${hasTable}
          onClick=${() => setHasTable(!hasTable)}>
          ${t('Show as a table')}
        </button>
      </div>
      ${comparedRange && drawn < length(comparedRange) && html`
        <p class="small dim">
          ${t('The compared period is longer. The rest of it counts in its totals, but is not in the chart.')}
        </p>
      `}
      ${hasTable && html`
        <div class="table-box report-periods" tabindex="0" role="group" aria-label=${name}>
          <table class="table">
            <thead>
              <tr>
                <th>${t('Period')}</th>
                <th class="end">${name}</th>
                ${earlier.length > 0 && html`<th class="end">${t('Compared period')}</th>`}
              </tr>
            </thead>
            <tbody>
              ${periods.map((one, n) => html`
                <tr>
                  <td>${periodText(one)}</td>
                  ${cellOf(one)}
                  ${earlier.length > 0 && cellOf(compared[n])}
                </tr>
              `)}
            </tbody>
          </table>
        </div>
      `}
    </div>
  `;
}
