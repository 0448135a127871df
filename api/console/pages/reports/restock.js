// What to move between locations, and what to order from suppliers.

import { get, send, useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Select } from '../../../browser/components/fields.js';
import { useLocations } from '../../components/locations.js';
import { Menu } from '../../components/menu.js';
import { Card, Pairs } from '../../components/page.js';
import { Banner, Empty, Reason } from '../../components/state.js';
import { toast } from '../../../browser/components/toast.js';
import { Definition, ReportFigure } from './figures.js';
import { ReportFrame } from './frame.js';
import { GoodsChoice, goodsQuery, LocationChoice, moreRowsText, ROWS_MAX } from './goods.js';

/** @typedef {import('../../../browser/types').RestockReport} Report */
/** @typedef {import('../../../browser/types').RestockAdvice} Advice */
/**
 * A move, which has a `source`, or an order from a supplier. `transferId` is set once it has been followed.
 * @typedef {{ key: string, row: Advice, units: number, transfer: import('../../../browser/types').NewTransfer, source?: string, transferId?: string }} Step
 */

const LEAD_DAYS = [1, 2, 3, 5, 7, 10, 14, 21, 30, 45, 60, 90];
/** Days after a delivery that the server's advice covers. */
const COVERED_DAYS = 7;

/** @param {{ location_name: string | null }} place */
const placeName = place => place.location_name ?? t('Main warehouse');

/** @param {Report} report @returns {Step[]} */
const stepsOf = report =>
  report.data.flatMap(row => {
    const key = `${row.sku_id} ${row.location_id}`;
    const moves = row.moves.map(move => ({
      key: `${key} ${move.location_id}`,
      row,
      units: move.quantity,
      transfer: move.transfer,
      source: placeName(move),
    }));
    return row.delivery ? [...moves, { key, row, units: row.reorder, transfer: row.delivery }] : moves;
  });

const aboutCover = () => t('The available units, divided by the units that are expected to sell on a day.');
const aboutDaily = () => t('What the forecast expects this location to sell on an average day.');

export default function Restock() {
  const { lead_time_days = '7', location_id } = route.value.query;
  const query = { ...goodsQuery(), location_id, lead_time_days };
  const report = useResource('/reports/restock', { ...query, limit: ROWS_MAX });
  const days = [...new Set([...LEAD_DAYS, Number(lead_time_days) || 7])].sort((a, b) => a - b);
  return html`
    <${ReportFrame}
      title=${t('Restock advice')}
      note=${t('Enough for the lead time, which a delivery takes, and for one more week.')}
      path="/reports/restock"
      query=${query}
      report=${report}
      without=${['range', 'compare', 'as_of']}
      tools=${
        html`
          <${Select}
            unseen
            label=${t('Lead time in days')}
            value=${lead_time_days}
            options=${days.map(n => [String(n), t('Lead time: {n} day|Lead time: {n} days', { n })])}
            onInput=${(/** @type {string} */ text) => setQuery({ lead_time_days: text })}
          />
          <${LocationChoice} />
          <${GoodsChoice} />
        `
      }>
      ${(/** @type {Report} */ data) => html`<${Plan} key=${JSON.stringify(query)} report=${data} />`}
    <//>
  `;
}

/** @param {{ report: Report }} props */
function Plan({ report }) {
  const hasSeveral = useLocations().length > 1;
  // A step that was followed keeps its place, so that a second click does not hit the next one.
  const [followed, setFollowed] = useState(/** @type {(Step & { at: number })[]} */ ([]));
  const open = stepsOf(report).filter(step => !followed.some(one => one.key === step.key));
  /** @param {boolean} isMove @param {string} title @param {string} note */
  const list = (isMove, title, note) => {
    const isListed = (/** @type {Step} */ step) => !!step.source === isMove;
    const steps = open.filter(isListed);
    for (const step of followed.filter(isListed).sort((a, b) => a.at - b.at)) steps.splice(step.at, 0, step);
    return (
      steps.length > 0 && html`
        <${Card} title=${title} foot=${may('stock:write') && note} flush>
          <div class="table-box">
            <table class="table as-cards restock" data-plain>
              <thead>
                <tr>
                  <th scope="col">${t('Product')}</th>
                  <th scope="col" class="end tight">
                    <${Definition} name=${t('Stock lasts')} about=${aboutCover()} />
                  </th>
                  <th scope="col" class="end tight">
                    <${Definition} name=${t('Sales per day')} about=${aboutDaily()} />
                  </th>
                  <th scope="col" class="end tight">
                    ${t('Units')}
                  </th>
                  ${may('stock:write') && html`
                    <th scope="col">
                      <span class="unseen">${t('Action')}</span>
                    </th>
                  `}
                </tr>
              </thead>
              <tbody>
                ${steps.map((step, at) => html`
                  <${Row}
                    key=${step.key}
                    step=${step}
                    hasSeveral=${hasSeveral}
                    onFollowed=${(/** @type {string} */ transferId) => setFollowed(all => [...all, { ...step, at, transferId }])}
                  />
                `)}
              </tbody>
            </table>
          </div>
        <//>
      `
    );
  };
  return html`
    ${!report.complete && html`
      <${Banner}
        tone="warn"
        text=${t('There are too many stock movements to read them all. Choose a category for exact advice.')}
      />
    `}
    <div class="figures">
      <${ReportFigure}
        name=${t('Units to reorder')}
        about=${t('Expected sales, units that orders wait for and safety stock, less the stock that you have or expect.')}
        value=${report.reorder_units}
      />
      ${hasSeveral && html`
        <${ReportFigure}
          name=${t('Units to move')}
          about=${t('What one location lacks and another can spare. It is moved before anything is reordered.')}
          value=${report.move_units}
        />
      `}
      <${ReportFigure}
        name=${t('SKUs without a forecast')}
        about=${t('They have been on sale for fewer than 14 days. Only waiting orders and safety stock count for them.')}
        value=${report.skus_without_forecast}
      />
    </div>
    ${list(true, t('Move between locations'), t('The units are reserved until you ship them.'))}
    ${list(
      false,
      t('Order from suppliers'),
      t('Nothing is sent to a supplier. What you mark as ordered is listed under Transfers until it arrives.'),
    )}
    ${!open.length && !followed.length && html`
      <${Card}>
        <${Empty} icon="circle-check" title=${t('Nothing to restock')}>
          ${t('Goods appear here when their stock no longer covers what they are expected to sell.')}
        <//>
      <//>
    `}
    ${moreRowsText(report) && html`<p class="small faint">${moreRowsText(report)}</p>`}
  `;
}

/** @param {{ step: Step, hasSeveral: boolean, onFollowed: (transferId: string) => void }} props */
function Row({ step, hasSeveral, onFollowed }) {
  const { row, source, transferId } = step;
  const { busy, problem, run } = useWrite(() => {});
  const follow = async () => {
    // The advice may have changed since it was read. The shop makes one transfer of requests that cross.
    const { body } = await get('/reports/restock', {
      sku_id: row.sku_id,
      lead_time_days: route.value.query.lead_time_days,
      limit: ROWS_MAX,
    });
    const now = stepsOf(body).find(one => one.key === step.key && one.units >= step.units);
    if (!now) return toast(t('The advice has changed, so nothing was created.'), { isWarning: true });
    onFollowed((await send('POST', '/stock/transfers', { ...now.transfer, lines: step.transfer.lines })).id);
  };
  const place = source ? `${source} → ${placeName(row)}` : hasSeveral && placeName(row);
  return html`
    <tr>
      <td data-phone="title">
        <span class="two-lines">
          <a class="strong" href=${href(`/stock/${row.sku_id}`)}>
            ${row.name}
          </a>
          <span class="sub">${[row.sku_code, place].filter(Boolean).join(' · ')}</span>
        </span>
        <${Reason} of=${problem} />
      </td>
      <td class="end tight" data-phone="sub">
        <span class="only-phone">
          ${t('Stock lasts')}
          ${colon()}
        </span>
        <span class=${(row.days_of_cover ?? Infinity) < row.lead_time_days ? 'bad strong' : ''}>${coverText(row)}</span>
      </td>
      <td class="end tight">
        <a href=${href('/reports/forecast', { sku_id: row.sku_id })} title=${t('Forecast')}>
          ${row.daily_units === null ? '–' : number(row.daily_units, { maximumFractionDigits: row.daily_units < 1 ? 2 : 1 })}
        </a>
      </td>
      <td class="end tight strong" data-phone="end">
        <${Menu} look="term" label=${number(step.units)}>
          <${Calculation} row=${row} />
        <//>
      </td>
      ${may('stock:write') && html`
        <td class="end tight" data-phone="state">
          ${transferId ? html`
            <a class="btn" data-kind="quiet" data-size="s" href=${href(`/stock/transfers/${transferId}`)}>
              <${Icon} name="check" size="s" />
              ${source ? t('Open transfer') : t('Open delivery')}
            </a>
          ` : html`
            <button type="button" class="btn" data-size="s" disabled=${busy} aria-busy=${busy} onClick=${() => run(follow)}>
              ${source ? t('Create transfer') : t('Mark as ordered')}
            </button>
          `}
        </td>
      `}
    </tr>
  `;
}

/** @param {Advice} row */
const coverText = ({ days_of_cover: n }) => (n === null ? '–' : t('{n} day|{n} days', { n }));

/** @param {{ row: Advice }} props */
function Calculation({ row }) {
  /** @type {[string, number][]} */
  const terms = [
    [t('Awaited by orders'), row.awaited],
    [t('Safety stock'), row.safety],
    [t('On hand and not reserved'), -row.unreserved],
    [t('Incoming'), -row.incoming],
    ...row.moves.map(
      move => /** @type {[string, number]} */ ([t('To move from {place}', { place: placeName(move) }), -move.quantity]),
    ),
  ];
  return html`
    <div class="pad">
      <${Pairs}
        end
        of=${[
          [t('Expected sales in {n} days', { n: row.lead_time_days + COVERED_DAYS }), number(row.demand)],
          ...terms.map(([name, units]) => units && [name, number(units, { signDisplay: 'always' })]),
          [html`<b>${t('Units to reorder')}</b>`, html`<b>${number(row.reorder)}</b>`],
        ]}
      />
      <p class="tiny faint">
        ${t('Lead time: {n} day|Lead time: {n} days', { n: row.lead_time_days })}
        ${' · '}
        ${t('A SKU with a dynamic safety stock has its own.')}
      </p>
    </div>
  `;
}
