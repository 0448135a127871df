// The figures of the shop's day, which Today and the live page share.

import { digits, money, number, percent, time } from '../../../browser/lib/format.js';
import { lang, loadWords, t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Chart, Legend } from '../../components/chart.js';
import { Segments } from '../../../browser/components/fields.js';
import { Menu } from '../../components/menu.js';
import { Figure } from '../../components/page.js';
import { Banner, Ghost } from '../../components/state.js';

/** @typedef {import('../../../browser/types').LiveSales} LiveSales */
/** @typedef {import('../../../browser/types').SalesToday} SalesToday */

/** @type {Intl.DateTimeFormatOptions} */
export const HOUR = { hour: '2-digit', minute: '2-digit' };

/** Returns the number in a count, an amount or a ratio. @param {any} figure @returns {number | null} */
export const valueOf = figure => (typeof figure === 'number' ? figure : (figure?.amount ?? figure?.value ?? null));

/** Writes a change as a percentage. @param {number} now @param {number} then not zero */
export function changeText(now, then) {
  const part = (now - then) / Math.abs(then);
  if (Math.abs(part) >= 10) return part > 0 ? '>999%' : '<\u2212999%';
  return number(part, { style: 'percent', signDisplay: 'exceptZero', maximumFractionDigits: Math.abs(part) < 0.1 ? 1 : 0 });
}

/** Returns the sales in the chosen currency. @param {SalesToday} [day] */
export const chosenTotal = day => day?.totals.find(one => one.currency === route.value.query.currency) ?? day?.totals[0];

/** @param {{ day?: SalesToday }} props */
export const CurrencyChoice = ({ day }) =>
  !!day?.totals[1] && html`
    <${Segments}
      label=${t('Currency')}
      value=${chosenTotal(day)?.currency}
      options=${day.totals.map(one => [one.currency, one.currency])}
      onInput=${(/** @type {string} */ currency) => setQuery({ currency })}
    />
  `;

/** Loads a definition when it is opened, because a first visit has no room for them. @param {{ id: string }} props */
function LoadedDefinition({ id }) {
  const [text, setText] = useState('');
  useEffect(() => {
    Promise.all([import('./definitions.js'), loadWords(lang.value, 'all')]).then(
      ([{ definition }]) => setText(definition(id)),
      () => setText(t('Can’t reach the server')),
    );
  }, []);
  return html`<p class="pad definition">${text}</p>`;
}

/** @param {string} id @param {string} name */
export const term = (id, name) => html`
  <${Menu} look="term" label=${name}>
    <${LoadedDefinition} id=${id} />
  <//>
`;

/** @param {string} path @param {Record<string, string | undefined>} [query] */
export const reportHref = (path, query) => href(path, { range: 'today', ...query });

/** @param {{ day?: SalesToday }} props */
export function SalesFigures({ day }) {
  const total = chosenTotal(day);
  const currency = total?.currency ?? '';
  const names = {
    total_sales: t('Total sales'),
    net_sales: t('Net sales'),
    orders: t('Orders'),
    average_order: t('Average order'),
  };
  return html`
    <div class="figures day-figures">
      ${Object.entries(names).map(([metric, name]) => {
        const [value, before] = [total?.figures, total?.yesterday].map((/** @type {any} */ all) => valueOf(all?.[metric]));
        const show = (/** @type {number | null} */ n) =>
          n === null ? '–' : metric === 'orders' ? number(n) : money({ amount: Math.round(n), currency });
        const change = value !== null && before ? value - before : null;
        return html`
          <${Figure}
            name=${term(metric, name)}
            value=${total ? html`<a href=${reportHref('/reports', { metric, currency })}>${show(value)}</a>` : html`<${Ghost} width=${70} />`}
            move=${value !== null && !!before && changeText(value, before)}
            tone=${change ? (change > 0 ? 'good' : 'bad') : undefined}
            note=${before !== null ? t('yesterday {value}', { value: `${day?.estimated ? '≈' : ''}${show(before)}` }) : '\u00a0'}
          />
        `;
      })}
    </div>
  `;
}

/** Returns the name and the linked value of each figure about buyers. @param {LiveSales['buyers_today']} buyers @returns {[any, any][]} */
export const buyerFigures = buyers =>
  [
    ['visitors', t('Visitors'), 'visitors'],
    ['conversion', t('Conversion rate'), 'visitors'],
    ['payment_success', t('Payment success rate'), 'payments'],
    ['open_carts', t('Open carts'), 'visitors'],
    ['registrations', t('Registrations'), 'customers'],
  ].map(([id, name, report]) => {
    const one = /** @type {any} */ (buyers)?.[id];
    const text = typeof one === 'number' ? number(one) : typeof one?.value === 'number' ? percent(one.value) : '–';
    return [term(id, name), html`<a href=${reportHref(`/reports/${report}`)}>${text}</a>`];
  });

/** @param {{ day: SalesToday, height: number }} props */
export function HourChart({ day, height }) {
  const { currency, hours, hours_yesterday } = chosenTotal(day) ?? day.totals[0];
  const [from, to] = [day.from, day.to].map(at => Date.parse(at) / 1000);
  const at = Array.from({ length: Math.ceil((to - from) / 3600) }, (_, n) => from + n * 3600);
  const amount = (/** @type {typeof hours[0] | undefined} */ hour) => hour?.figures.net_sales?.amount ?? null;
  // Hours are matched by the clock, because a day can have 23 or 25.
  const before = at.map(start => amount(hours_yesterday.find(hour => time(hour.from, HOUR) === time(start * 1000, HOUR))));
  return html`
    <${Chart}
      height=${height}
      label=${t('Net sales by hour')}
      empty=${t('Nothing sold yet')}
      at=${at}
      periods=${at.map(start => [start, start + 3600].map(one => time(one * 1000, HOUR)).join('–'))}
      format=${(/** @type {number} */ n) => money({ amount: n, currency }, { whole: n % 10 ** digits(currency) === 0 })}
      series=${[
        { name: t('Today'), values: at.map((_, n) => amount(hours[n])), bars: true },
        { name: t('Yesterday'), values: before, past: true },
      ]}
    />
    <${Legend}
      of=${[
        [t('Today'), 'series-1'],
        [t('Yesterday'), 'series-past'],
      ]}
    />
  `;
}

/** @param {LiveSales} [live] */
export const isIncomplete = live => !!live && (!live.today || live.today.building);

export const IncompleteBanner = () => html`
  <${Banner} tone="warn" text=${t('The shop’s history is still being read, so figures are incomplete. This page updates itself.')} />
`;

/** @param {import('../../../browser/types').SalesDrop} drop */
export const dropTitle = drop =>
  drop.metric === 'ORDERS' ? t('Far fewer orders than usual') : t('Far more payments fail than usual');

/** @param {{ drops?: import('../../../browser/types').SalesDrop[] }} props */
export const DropBanners = ({ drops = [] }) =>
  drops.map(drop => html`
    <${Banner} key=${drop.id} tone="bad" text=${dropTitle(drop)} detail=${t('Since {time}', { time: time(drop.since) })}>
      <a class="nowrap" href="#/reports/drops">
        ${t('Details')}
      </a>
    <//>
  `);
