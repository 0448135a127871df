// The shop's day on a whole screen. Passers-by may see it, so it has nothing about any buyer.

import { get, heard, isTemporary } from '../../lib/api.js';
import { clock, money, number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';
import { may, session } from '../../lib/session.js';
import { html, useEffect, useRef, useState } from '../../../browser/lib/ui.js';
import { Badge, Icon, Money, OrderNo, Time } from '../../../browser/components/basic.js';
import { Card, Figure, UnloadedCard } from '../../components/page.js';
import { Banner, Empty, Fault, Loading } from '../../components/state.js';
import {
  buyerFigures,
  chosenTotal,
  CurrencyChoice,
  DropBanners,
  HOUR,
  HourChart,
  IncompleteBanner,
  isIncomplete,
  SalesFigures,
  term,
} from '../today/figures.js';

const REFRESH_MS = 2_000;
const DROPS_REFRESH_MS = 30_000;
/** Age from which figures are no longer called live. */
const STALE_MS = 7_000;
const TIMEOUT_MS = 15_000;
const ROWS = 6;
const WITH_SECONDS = { ...HOUR, second: /** @type {const} */ ('2-digit') };

/**
 * Reads a resource again and again while the page is visible, one request at a time. The last response outlasts a
 * failure. After a slow response, it pauses `rest` times as long, so that a list cannot keep a busy node at work.
 * @param {string | false} path @param {Record<string, any>} query
 * @returns {{ data?: any, at?: number, error?: any }} `at` is the time of which the data is true.
 */
function usePolled(path, query, { everyMs = REFRESH_MS, rest = 4 } = {}) {
  const [state, setState] = useState({});
  const latest = useRef(query);
  latest.current = query;
  useEffect(() => {
    if (!path) return;
    let [timer, isBusy, isWanted] = [0, false, true];
    const read = async () => {
      if (document.hidden || isBusy) return;
      clearTimeout(timer);
      isBusy = true;
      const began = performance.now();
      try {
        const { body } = await get(path, latest.current, AbortSignal.timeout(TIMEOUT_MS));
        setState({ data: body, at: clock() - Math.max(heard.value.staleMs, body.today?.lag_ms ?? 0) });
      } catch (error) {
        setState(before => (isTemporary(error) ? { ...before, error } : { error }));
      }
      isBusy = false;
      const tookMs = performance.now() - began;
      if (isWanted) timer = window.setTimeout(read, Math.max(everyMs - tookMs, Math.min(tookMs * rest, TIMEOUT_MS)));
    };
    read();
    document.addEventListener('visibilitychange', read);
    return () => {
      isWanted = false;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', read);
    };
  }, [path]);
  return state;
}

const toggleFullScreen = () =>
  document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen();

export default function Live() {
  const { data, at, error } = usePolled('/reports/live', { span: 'hour' }, { rest: 0 });
  const drops = usePolled(!!data && '/reports/drops', { open: 1 }, { everyMs: DROPS_REFRESH_MS }).data?.data;
  const [, tick] = useState(0);
  useEffect(() => {
    document.title = `${t('Live view')} · Agora`;
    const timer = setInterval(() => document.hidden || tick(clock()), 1_000);
    return () => {
      clearInterval(timer);
      if (document.fullscreenElement) document.exitFullscreen();
    };
  }, []);
  const live = /** @type {import('../../../browser/types').LiveSales | undefined} */ (data);
  const day = live?.today;
  const total = chosenTotal(day);
  const isStale = !!at && clock() - at > STALE_MS && !isIncomplete(live);
  return html`
    <main class="wall" data-stale=${isStale || undefined}>
      <header class="line" data-wrap>
        <a
          class="btn"
          data-kind="quiet"
          data-shape="square"
          href=${may('orders:read') ? '#/' : '#/reports'}
          aria-label=${t('Back')}>
          <${Icon} name="arrow-left" />
        </a>
        <h1 class="cut">${session.value?.shop?.name ?? t('Live view')}</h1>
        ${live && !isIncomplete(live) && html`
          <${Badge} tone=${isStale ? 'warn' : 'good'} glyph="full">
            ${isStale ? t('Out of date') : t('Live now')}
          <//>
        `}
        <time>${time(clock(), WITH_SECONDS)}</time>
        <${CurrencyChoice} day=${day} />
        ${document.fullscreenEnabled && html`
          <button type="button" class="btn not-phone" onClick=${toggleFullScreen}>
            <${Icon} name="monitor" size="s" />
            ${document.fullscreenElement ? t('Exit full screen') : t('Full screen')}
          </button>
        `}
      </header>
      ${isStale && html`
        <${Banner}
          tone="bad"
          text=${t('These figures are from {time}. The page keeps trying to get newer ones.', {
            time: time(at, { weekday: 'short', ...WITH_SECONDS }),
          })}
        />
      `}
      ${isIncomplete(live) && html`<${IncompleteBanner} />`}
      <${DropBanners} drops=${drops} />
      ${!live ? html`
        <${UnloadedCard} error=${error} rows=${9} />
      ` : html`
        <${SalesFigures} day=${day} />
        <div class="figures day-figures" data-minor>
          <${Figure}
            name=${term('last_hour', t('Orders in the last hour'))}
            value=${total ? `${day?.estimated ? '≈' : ''}${number(total.last_hour.orders ?? 0)}` : '–'}
            note=${total?.last_hour.net_sales && money(total.last_hour.net_sales)}
          />
          ${buyerFigures(live.buyers_today)
            .slice(0, 3)
            .map(([name, value]) => html`
              <${Figure} name=${name} value=${value} />
            `)}
        </div>
        <div class="wall-end">
          <${Card} title=${t('Net sales by hour')}>
            ${day ? html`
              <${HourChart} day=${day} height=${Math.max(220, Math.round(innerWidth < innerHeight ? 0 : innerHeight * 0.37))} />
            ` : html`
              <${Loading} rows=${9} />
            `}
          <//>
          <${LatestSales} key=${route.value.query.currency} cell=${total?.cell} />
          ${may('stock:read') && html`<${LowestStock} />`}
        </div>
        <p class="small faint">${t('Paid orders since midnight, beside yesterday up to the same time.')}</p>
      `}
    </main>
  `;
}

/** @param {{ title: string, polled: ReturnType<typeof usePolled>, rows?: any[], empty: any }} props */
const ListCard = ({ title, polled: { error }, rows, empty }) => html`
  <${Card} title=${title}>
    ${rows?.length ? html`<ul class="wall-list">${rows}</ul>` : rows ? empty : error ? html`<${Fault} error=${error} />` : html`<${Loading} />`}
  <//>
`;

/** @param {{ cell?: string }} props */
function LatestSales({ cell }) {
  const polled = usePolled(!!cell && '/reports/drill', { cell, level: 'orders', metrics: 'total_sales', limit: ROWS });
  const rows = polled.data?.orders.map((/** @type {import('../../../browser/types').DrilledOrder} */ one) => html`
    <li key=${one.number + one.step + one.at}>
      <span class="two-lines">
        <span class="cut">${one.order_no ? html`<${OrderNo} short of=${one.order_no} />` : one.number}</span>
        <small class="faint">
          <${Time} at=${one.at} />
          ${one.step === 'RETURN' && ` · ${t('Refund')}`}
        </small>
      </span>
      <b>
        <${Money} of=${one.figures?.total_sales} />
      </b>
    </li>
  `);
  const empty = html`<${Empty} icon="shopping-bag" title=${t('Nothing sold yet')} />`;
  return html`<${ListCard} title=${t('Latest sales')} ...${{ polled, rows, empty }} />`;
}

function LowestStock() {
  const polled = usePolled('/stock', { low: 1, sort: 'available', limit: ROWS });
  const rows = polled.data?.data.map((/** @type {import('../../../browser/types').StockLevel} */ one) => html`
    <li key=${one.sku_id}>
      <span class="two-lines">
        <span class="cut">${one.name}</span>
        <small class="faint cut">${one.sku_code}</small>
      </span>
      <b class=${one.available ? 'nowrap' : 'nowrap bad'}>
        ${one.available ? t('{n} available', { n: one.available }) : t('Sold out')}
      </b>
    </li>
  `);
  const empty = html`<${Empty} icon="boxes" title=${t('Nothing is low in stock')} />`;
  return html`<${ListCard} title=${t('Lowest stock')} ...${{ polled, rows, empty }} />`;
}
