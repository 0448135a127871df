// The sales of the next seven days, and how far earlier forecasts were off.

import { useResource } from '../../lib/api.js';
import { home, money, number, percent, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Chart, Legend } from '../../components/chart.js';
import { Segments } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { Definition, ReportFigure } from './figures.js';
import { ReportFrame } from './frame.js';
import { GoodsChoice, goodsQuery } from './goods.js';
import { chosenCurrency } from './range.js';

/** @typedef {import('../../../browser/types').ForecastSeries} Series */

/** Days of history in the chart. A phone has room for fewer. */
const SHOWN_DAYS = innerWidth < 640 ? 14 : 35;
/** Days of history without which the server makes no forecast. */
const KNOWN_DAYS_MIN = 14;

/** Writes a value of a series. A forecast has no cents, and fractions of a unit only where it is small. @param {Series} series */
const writer =
  ({ currency }) =>
  (/** @type {number} */ value) =>
    currency ? money({ amount: value, currency }, { whole: true }) : number(value, { maximumFractionDigits: value < 10 ? 1 : 0 });

/** Returns nothing if both ends read the same, which would feign certainty. @param {Series} series @param {{ low: number, high: number }} estimate */
function rangeText(series, { low, high }) {
  const [from, to] = [low, high].map(writer(series));
  return from === to ? undefined : `${from} – ${to}`;
}

/** The shop's currency comes first, also while only another one has sales. @param {Series[]} all */
const currenciesOf = all => [...new Set([home.value, ...all.flatMap(one => one.currency ?? [])])];

/** @param {{ date: string }} day */
const dayText = ({ date }) => time(date, { weekday: 'short', day: 'numeric', month: 'short', timeZone: 'UTC' });

const aboutRange = () => t('In about four cases of five, sales end up within this range.');
const aboutForecast = () =>
  t(
    'The average of the last eight weeks, adjusted for the day of the week. Recent days count more. It knows nothing of seasons, holidays or campaigns.',
  );

export default function Forecast() {
  const query = { ...goodsQuery(), as_of: route.value.query.as_of };
  const report = useResource('/reports/forecast', query);
  return html`
    <${ReportFrame}
      title=${t('Forecast')}
      note=${report.data?.units.total ? undefined : t('The next seven days')}
      path="/reports/forecast"
      query=${query}
      report=${report}
      currencies=${currenciesOf(report.data?.net_sales ?? [])}
      without=${['range', 'compare']}
      tools=${html`<${GoodsChoice} />`}>
      ${(/** @type {import('../../../browser/types').ForecastReport} */ data) => html`<${Week} ...${data} />`}
    <//>
  `;
}

/** @param {import('../../../browser/types').ForecastReport} props */
function Week({ name, units, net_sales }) {
  const currency = chosenCurrency(currenciesOf(net_sales));
  const amounts = net_sales.find(one => one.currency === currency && one.total);
  const series = (route.value.query.figure === 'net_sales' && amounts) || units;
  if (!units.total)
    return html`
      <${Card}>
        <${Empty} icon="clock" title=${t('Too few days for a forecast')}>
          ${units.known_days >= KNOWN_DAYS_MIN
            ? t('Too few days of the last eight weeks had sales.')
            : t('A forecast needs {needed} days on which the goods were on sale. Days so far: {n}.', {
                needed: KNOWN_DAYS_MIN,
                n: units.known_days,
              })}
        <//>
      <//>
    `;
  /** @param {string} label @param {Series} one */
  const figure = (label, one) =>
    one.total && html`
      <${ReportFigure}
        name=${label}
        about=${`${aboutForecast()} ${aboutRange()}`}
        value=${one.total.expected}
        show=${writer(one)}
        note=${
          rangeText(one, one.total)
            ? t('probably {range}', { range: rangeText(one, one.total) })
            : t('too little data for a range')
        }
      />
    `;
  const kinds = [
    ['', t('Units sold')],
    ['net_sales', t('Net sales')],
  ];
  return html`
    <div class="figures">
      ${figure(t('Expected units'), units)}
      ${amounts && figure(t('Expected net sales'), amounts)}
      <${ReportFigure}
        name=${t('Usual error')}
        about=${t(
          'Each of up to 12 past weeks was forecast from the days before it. This is the sum of the errors, as a share of what really sold (WAPE).',
        )}
        value=${series.error?.wape}
        show=${(/** @type {number} */ part) => percent(part, 0)}
        note=${
          series.tested_weeks
            ? t('measured on {n} week|measured on {n} weeks', { n: series.tested_weeks })
            : t('not measured yet')
        }
      />
    </div>
    <${Card}
      title=${name ?? t('All products')}
      end=${
        amounts && html`
          <${Segments}
            label=${t('Forecast')}
            value=${series.currency ? 'net_sales' : ''}
            options=${kinds}
            onInput=${(/** @type {string} */ kind) => setQuery({ figure: kind })}
          />
        `
      }>
      <${ForecastChart} series=${series} />
    <//>
    <div class="beside">
      <${Days} series=${series} />
      <${Trust} series=${series} />
    </div>
  `;
}

/** @param {{ series: Series }} props */
function ForecastChart({ series }) {
  const [past, { days }] = [series.history.slice(-SHOWN_DAYS), series];
  const sold = series.currency ? t('Net sales') : t('Units sold');
  const gap = past.map(() => null);
  return html`
    <div class="stack" data-gap="s">
      <${Chart}
        label=${t('Sales of the last weeks, and the forecast of seven days with its range')}
        height=${260}
        at=${[...past, ...days].map(day => Date.parse(day.date) / 1000)}
        periods=${[...past, ...days].map(dayText)}
        series=${[
          { name: sold, values: past.map(day => day.actual) },
          {
            name: t('Forecast'),
            values: [...gap, ...days.map(day => day.expected)],
            band: [...gap, ...days.map(day => [day.low, day.high])],
          },
        ]}
        format=${writer(series)}
        clock=${{ day: 'numeric', month: 'short', timeZone: 'UTC' }}
      />
      <${Legend}
        of=${[
          [sold, 'series-1'],
          [t('Forecast with its probable range'), 'series-2'],
        ]}
      />
      ${past.some(day => day.actual === null) && html`
        <p class="small faint">${t('Days without stock are left out: they do not show what buyers wanted.')}</p>
      `}
    </div>
  `;
}

/** @param {{ series: Series }} props */
const Days = ({ series }) => html`
  <${Card} title=${t('Day by day')} flush>
    <table class="table" data-plain>
      <thead>
        <tr>
          <th scope="col">${t('Date')}</th>
          <th scope="col" class="end tight">
            <${Definition} name=${t('Forecast')} about=${aboutForecast()} />
          </th>
          <th scope="col" class="end tight">
            <${Definition} name=${t('Probable range')} about=${aboutRange()} />
          </th>
        </tr>
      </thead>
      <tbody>
        ${series.days.map(day => html`
          <tr key=${day.date}>
            <td>${dayText(day)}</td>
            <td class="end tight strong">${writer(series)(day.expected)}</td>
            <td class="end tight dim">${rangeText(series, day) ?? '–'}</td>
          </tr>
        `)}
      </tbody>
    </table>
  <//>
`;

/** The error from which on a forecast is called rough. */
const ROUGH = 0.3;

/** @param {{ series: Series }} props */
function Trust({ series: { error, baseline_error, tested_weeks: n } }) {
  const [own, simple] = [error?.wape, baseline_error?.wape];
  const lines = [
    own == null
      ? t('There are no past weeks with sales to test this forecast on yet.')
      : t(
          'In the last week, this forecast was off by {error}.|In the last {n} weeks, this forecast of a week was off by {error} on average.',
          { n, error: percent(own, 0) },
        ),
    simple != null && t('Simply expecting the same as the week before was off by {error}.', { error: percent(simple, 0) }),
    own != null && own >= ROUGH && t('These sales vary a lot, so plan with the range rather than with one number.'),
    t('Add what you know of campaigns and holidays yourself.'),
  ];
  return html`
    <${Card} title=${t('How reliable is it?')}>
      <div class="stack small" data-gap="s">
        ${lines.map(line => line && html`<p>${line}</p>`)}
      </div>
    <//>
  `;
}
