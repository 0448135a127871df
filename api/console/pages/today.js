// The figures of the shop's day, and open tasks.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { money, now, time } from '../../browser/lib/format.js';
import { lang, loadWords, t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useEffect, useMemo, useState } from '../../browser/lib/ui.js';
import { Icon, Money, OrderNo, Time } from '../../browser/components/basic.js';
import { Bars } from '../components/chart.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Empty, Fault, Loading } from '../components/state.js';
import { ListedBadge } from './order/status.js';
import {
  buyerFigures,
  chosenTotal,
  CurrencyChoice,
  DropBanners,
  HourChart,
  IncompleteBanner,
  isIncomplete,
  reportHref,
  SalesFigures,
  term,
} from './today/figures.js';
import { Tasks } from './today/tasks.js';

const BEST_SELLERS = 5;
/** Number of orders from which best sellers are read only once a minute. */
const MANY_ORDERS = 5_000;

export default function Today() {
  const { data, error } = useResource('/reports/live');
  const { data: tasks } = useResource('/reports/tasks');
  const drops = useResource('/reports/drops', { open: 1 }).data?.data;
  const live = /** @type {import('../../browser/types').LiveSales | undefined} */ (data);
  const day = live?.today;
  // Visits and the passing of time cause no hint.
  useRefreshEvery(isIncomplete(live) ? 2_000 : 60_000);
  if (error)
    return html`
      <${Page} title=${t('Today')}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  return html`
    <${Page}
      title=${t('Today')}
      note=${time(now.value, { weekday: 'long', day: 'numeric', month: 'long' })}
      call=${{ path: '/reports/live' }}
      actions=${
        html`
          <${CurrencyChoice} day=${day} />
          <a class="btn" href=${href('/reports/live', { currency: route.value.query.currency })}>
            <${Icon} name="monitor" size="s" />
            ${t('Live view')}
          </a>
        `
      }>
      <${DropBanners} drops=${drops} />
      <${Beginning} />
      ${isIncomplete(live) && html`<${IncompleteBanner} />`}
      <${SalesFigures} day=${day} />
      <p class="small faint">
        ${t('Paid orders since midnight, beside yesterday up to the same time.')} ${live?.test && t('Test payments count too.')}
      </p>

      <div class="today">
        <${Card} title=${t('Net sales by hour')}>${day ? html`<${HourChart} day=${day} height=${252} />` : html`<${Loading} rows=${9} />`}<//>
        <div class="stack">
          <${Card} title=${t('Waiting for you')} flush>
            ${tasks ? html`<${Tasks} of=${tasks} />` : html`<${Loading} rows=${3} />`}
          <//>
          <${Card} title=${t('Buyers today')}>${live ? html`<${Pairs} end of=${buyerFigures(live.buyers_today)} />` : html`<${Loading} />`}<//>
        </div>
        <div class="stack">
          <${Latest} />
          <${BestSellers} day=${day} />
        </div>
      </div>
    <//>
  `;
}

/** Divides today's net sales by variant. @param {{ day?: import('../../browser/types').SalesToday }} props */
function BestSellers({ day }) {
  const total = chosenTotal(day);
  const orders = total?.figures.orders ?? 0;
  // Each response has a new token, also if nothing was sold.
  const state = orders < MANY_ORDERS ? JSON.stringify(total?.figures) : Math.floor(now.value / 60_000);
  const cell = useMemo(() => total?.cell, [state, total?.currency]);
  const query = { cell, level: 'sku', metrics: 'units,returned_units,net_sales', limit: BEST_SELLERS + 1 };
  const { data, error } = useResource(orders > 0 && '/reports/drill', query);
  /** @type {import('../../browser/types').SalesRow[] | undefined} */
  const rows = total && !orders ? [] : data?.rows;
  const best = rows?.flatMap(({ keys: [{ name }], figures: { units = 0, returned_units = 0, net_sales }, cell: own }) =>
    units > returned_units && net_sales
      ? {
          name,
          value: Math.max(0, net_sales.amount),
          shown: html`
            <span class="faint">${t('{n} sold', { n: units - returned_units })}</span> ${money(net_sales)}
          `,
          href: href('/reports/drill', { cell: own, name, report: '/reports', view: 'range=today' }),
        }
      : [],
  );
  return html`
    <${Card}
      label=${t('Best sellers')}
      title=${term('best', t('Best sellers'))}
      end=${
        html`<a class="small" href=${reportHref('/reports', { dim: 'sku', currency: total?.currency })}>
          ${t('Report')}
        </a>`
      }>
      ${error ? html`
        <${Fault} error=${error} />
      ` : !best ? html`
        <${Loading} />
      ` : best.length ? html`
        <${Bars} of=${best.slice(0, BEST_SELLERS)} />
      ` : html`
        <${Empty} icon="tag" title=${t('Nothing sold yet')} />
      `}
    <//>
  `;
}

/** The request for the latest orders, which two parts of the page share. */
const LATEST = { limit: 6, expand: 'customer' };

/** Leads an empty shop to its first screen. Shows the checklist, unless a shop sells without having been set up. */
function Beginning() {
  const isNew = useResource('/orders', LATEST).data?.data.length === 0;
  const setup = useResource(may('settings:write') && '/setup').data;
  const isUnused = isNew && setup?.set_up_at === null;
  const isEmpty = useResource(isUnused && '/products', { limit: 1 }).data?.data.length === 0 && isUnused;
  const hasList = !!setup && (isNew || !!setup.set_up_at || !!route.value.query.checklist);
  const hasOffer = !!setup?.protections.some((/** @type {import('../../browser/types').Protection} */ one) => one.is_offered);
  const protections = useLater(hasOffer || !!route.value.query.checklist, () => import('./today/protections.js'));
  const checklist = useLater(hasList, () => import('./today/checklist.js'));
  const isAtRisk = useResource(may('cluster:read') && '/cluster/reachability').data?.problems.length > 0;
  const reachability = useLater(isAtRisk || (isNew && hasList), () => import('./shop/reachability.js'));
  useEffect(() => {
    if (isEmpty && !sessionStorage.getItem('agora.welcomed')) location.replace('#/welcome');
  }, [isEmpty]);
  return html`
    ${reachability && html`<${reachability.default} />`}
    ${protections && html`<${protections.Protections} isEmpty=${isEmpty} />`}
    ${checklist && html`<${checklist.default} isNew=${isNew} />`}
  `;
}

/** Returns a module that most visits do not need, once it is loaded. @param {boolean} isNeeded @param {() => Promise<any>} load */
function useLater(isNeeded, load) {
  const [code, setCode] = useState(/** @type {any} */ (null));
  useEffect(() => {
    if (isNeeded) Promise.all([load(), loadWords(lang.value, 'all')]).then(([loaded]) => setCode(loaded));
  }, [isNeeded]);
  return isNeeded && code;
}

/** The latest orders. New ones appear immediately, since nobody works in this list. */
function Latest() {
  const { data } = useResource('/orders', LATEST);
  return html`
    <${Card}
      title=${t('Latest orders')}
      end=${
        html`<a class="small" href="#/orders">
          ${t('All orders')}
        </a>`
      }
      flush>
      ${data ? html`
        <table class="table" data-plain>
          <tbody>
            ${data.data.map((/** @type {import('../../browser/types').Order} */ order) => html`
              <tr key=${order.order_no}>
                <td class="tight">
                  <a class="row" href=${href(`/orders/${order.order_no}`)}>
                    <${OrderNo} short of=${order.order_no} />
                  </a>
                </td>
                <td class="cut">${order.customer?.name ?? order.lines[0]?.name}</td>
                <td class="end tight">
                  <${Money} of=${order.totals.grand_total} />
                </td>
                <td class="tight not-phone">
                  <${ListedBadge} order=${order} bare />
                </td>
                <td class="end tight faint">
                  <${Time} at=${order.created_at} />
                </td>
              </tr>
            `)}
          </tbody>
        </table>
        ${!data.data.length && html`<${Empty} icon="shopping-bag" title=${t('No orders yet')} />`}
      ` : html`
        <${Loading} />
      `}
    <//>
  `;
}
