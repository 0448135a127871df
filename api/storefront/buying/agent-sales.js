// The sales of an agent's own buyers: by month, and the best products of a month.

import { Select } from '../../browser/components/fields.js';
import { money, monthOptions, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Sums } from './agent-parts.js';
import { get } from './api.js';
import { Loaded, Notice } from './page.js';

const DAY_MS = 86_400_000;
const MONTHS = 12;
const BEST_PRODUCTS = 10;

/** @param {{ path: string, period: any }} props */
function BestProducts({ path, period: { from, to } }) {
  const range = new URLSearchParams({ from, to });
  return html`
    <${Loaded} load=${() => get(`${path}&${range}&dim=product`)}>
      ${(/** @type {{ rows: any[] }} */ { rows }) => {
        const best = rows.filter(row => !row.rest && row.figures.units > 0).slice(0, BEST_PRODUCTS);
        const lines = best.map(({ keys, figures }) => [`${number(figures.units)} × ${keys[0].name}`, money(figures.net_sales)]);
        return lines.length ? html`<${Sums} rows=${lines} />` : html`<p class="dim">${t('Nothing here yet.')}</p>`;
      }}
    <//>
  `;
}

/** @param {{ path: string, report: any, months: string[][] }} props `months` has the newest first. */
function Report({ path, report, months }) {
  const [total] = report.totals;
  const periodOf = (/** @type {string} */ wanted) => total.periods.find((/** @type {any} */ one) => one.from.startsWith(wanted));
  const begun = months.filter(([value]) => Date.parse(periodOf(value).from) <= Date.now());
  const [month, setMonth] = useState((begun[0] ?? months[0])[0]);
  const rows = begun.map(([value, label]) => [label, money(periodOf(value).figures.net_sales)]);
  return html`
    ${report.building && html`<${Notice} text=${t('These figures are still being calculated. Please come back later.')} />`}
    <section class="panel">
      <h2>${t('Sales by month')}</h2>
      <p class="dim">${t('Paid orders of your own buyers, less discounts and refunds, without tax and shipping.')}</p>
      <${Sums} rows=${rows} total=${[t('Total'), money(total.figures.net_sales)]} />
    </section>
    <section class="panel">
      <h2>${t('Best products')}</h2>
      <div class="narrow">
        <${Select} label=${t('Month')} value=${month} options=${begun} onInput=${setMonth} />
      </div>
      <${BestProducts} key=${month} path=${path} period=${periodOf(month)} />
    </section>
  `;
}

/** @param {import('./agent-parts.js').TabProps} props */
export function Sales({ agent, currency }) {
  // The shop's date can be ahead of the browser's, but never more than a day ahead of UTC.
  const [day] = useState(() => new Date(Date.now() + DAY_MS).toISOString().slice(0, 10));
  // A day earlier, because the shop's month can begin after that of UTC.
  const since = new Date(Date.parse(agent.created_at) - DAY_MS).toISOString();
  const months = monthOptions(day.slice(0, 7), since.slice(0, 7)).slice(0, MONTHS);
  const path = `/me/agent/sales?currency=${currency}`;
  return html`
    <${Loaded} load=${() => get(`${path}&interval=month&from=${months[months.length - 1][0]}-01&to=${day}`)}>
      ${(/** @type {any} */ report) => html`<${Report} path=${path} report=${report} months=${months} />`}
    <//>
  `;
}
