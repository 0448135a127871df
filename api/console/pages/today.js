// Key figures of the day, and open tasks.

import { useResource } from '../lib/api.js';
import { money, now, number, time, today } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { AFTER_PAYMENT, NOT_CANCELLED } from '../lib/orders.js';
import { href, route, setQuery } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../lib/ui.js';
import { Icon, Money, OrderNo, Thumb, Time } from '../components/basic.js';
import { Chart, Legend } from '../components/chart.js';
import { Segments } from '../components/fields.js';
import { Card, Figure, Meter, Page, UnloadedCard } from '../components/page.js';
import { Empty, Ghost, Loading } from '../components/state.js';
import { ListedBadge } from './order/status.js';
import { Protections } from './today/protections.js';
import { Tasks } from './today/tasks.js';

/** @typedef {import('../types').LiveSales} LiveSales */

/** Names of the periods, and how times are shown on the chart. */
const spans = () =>
  /** @type {Record<string, { label: string, since: string, per: string, clock?: Intl.DateTimeFormatOptions }>} */ ({
    hour: { label: t('Hour'), since: t('in the last hour'), per: t('per minute') },
    day: { label: t('Day'), since: t('since midnight'), per: t('per 20 minutes') },
    week: {
      label: t('Week'),
      since: t('in the last 7 days'),
      per: t('per 3 hours'),
      clock: { weekday: 'short', hour: '2-digit' },
    },
    month: { label: t('Month'), since: t('in the last 30 days'), per: t('per day'), clock: { day: 'numeric', month: 'short' } },
  });

export default function Today() {
  const span = spans()[route.value.query.span ?? ''] ? route.value.query.span : 'day';
  const { data, error } = useResource('/reports/live', { span });
  const { data: tasks } = useResource('/reports/tasks');
  const { since, per, clock } = spans()[span];
  if (error)
    return html`
      <${Page} title=${t('Today')}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  const live = /** @type {LiveSales | undefined} */ (data);
  const figures = live?.figures;

  /** @param {string} name @param {(of: LiveSales['figures']) => number} read @param {(value: number) => string} show @param {string} [to] */
  const figure = (name, read, show, to) => {
    const [value, before] = live ? [read(live.figures), read(live.earlier)] : [0, 0];
    return html`
      <${Figure}
        name=${name}
        href=${to}
        value=${live ? show(value) : html`<${Ghost} width=${70} />`}
        move=${
          before > 0 &&
          number((value - before) / before, { style: 'percent', signDisplay: 'exceptZero', maximumFractionDigits: 0 })
        }
        tone=${value > before ? 'good' : value < before ? 'bad' : undefined}
        note=${before > 0 ? t('vs one week earlier') : since}
      />
    `;
  };
  /** The orders that a figure counts. @param {string} states */
  const rows = states => (span === 'day' ? href('/orders', { status_in: states, created_gte: today() }) : undefined);
  const inShop = (/** @type {number} */ amount) =>
    money({ amount, currency: figures?.revenue.currency ?? 'CNY' }, { whole: true });

  return html`
    <${Page}
      title=${t('Today')}
      note=${time(now.value, { weekday: 'long', day: 'numeric', month: 'long' })}
      call=${{ path: '/reports/live', query: { span } }}
      actions=${
        html`<${Segments}
          label=${t('Time range')}
          value=${span}
          onInput=${(/** @type {string} */ next) => setQuery({ span: next })}
          options=${Object.entries(spans()).map(([key, { label }]) => [key, label])}
        />`
      }>
      <${Protections} />
      <${FirstSteps} />
      <div class="figures">
        ${figure(t('Orders'), of => of.orders, number, rows(NOT_CANCELLED))}
        ${figure(t('Revenue'), of => of.revenue.amount, inShop, rows(AFTER_PAYMENT))}
        ${figure(t('Average order'), of => of.average.amount, inShop)}
        ${figure(t('Customers'), of => of.customers, number)}
      </div>
      ${live?.test && html`
        <p class="small dim">
          ${live.test.revenue.amount
            ? t('Not included: {n} test order for {amount}.|Not included: {n} test orders for {amount}.', {
                n: live.test.orders,
                amount: money(live.test.revenue),
              })
            : t('Not included: {n} test order.|Not included: {n} test orders.', { n: live.test.orders })}
        </p>
      `}

      <div class="beside even">
        <${Card} title=${t('Orders over time')} note=${per}>
          ${live ? html`
            <${Chart}
              height=${252}
              label=${t('Orders, compared with one week earlier')}
              at=${live.at}
              clock=${clock}
              series=${[
                { name: t('This period'), values: live.now, fill: true },
                { name: t('One week earlier'), values: live.before, past: true },
              ]}
            />
            <${Legend}
              of=${[
                [t('This period'), 'series-1'],
                [t('One week earlier'), 'series-past'],
              ]}
            />
          ` : html`
            <${Loading} rows=${9} />
          `}
        <//>
        <${Card} title=${t('Waiting for you')} flush>
          ${tasks ? html`<${Tasks} of=${tasks} />` : html`<${Loading} rows=${3} />`}
        <//>
      </div>

      <div class="today-end">
        <${Latest} />
        <${Card} title=${t('Best sellers')} note=${since} flush>
          ${live ? html`
            <ul class="ranks">
              ${live.best.map(one => html`
                <li key=${one.sku_id}>
                  <a href=${href(one.product_id ? `/products/${one.product_id}` : `/stock/${one.sku_id}`)}>
                    <${Thumb} of=${one.picture} name=${one.name} />
                    <span class="two-lines">
                      <b>${one.name}</b>
                      <small class="faint">${t('{n} sold', { n: one.units })}</small>
                    </span>
                    <span class="small">
                      <${Money} of=${one.revenue} />
                    </span>
                  </a>
                </li>
              `)}
            </ul>
            ${!live.best.length && html`
              <${Empty}
                icon="tag"
                title=${
                  live.figures.orders
                    ? t('No sales in {currency} in this period', { currency: live.figures.revenue.currency })
                    : t('Nothing sold yet')
                }
              />
            `}
          ` : html`
            <${Loading} />
          `}
        <//>
        <${Card} title=${t('From order to parcel')} note=${since}>
          ${live && html`
            <ol class="funnel">
              ${
                /** @type {[string, number][]} */ ([
                  [t('Ordered'), live.funnel.placed],
                  [t('Paid'), live.funnel.paid],
                  [t('Shipped'), live.funnel.shipped],
                ]).map(([name, count]) => html`
                  <li key=${name}>
                    <span class="cut">${name}</span>
                    <b>${number(count)}</b>
                    <small>
                      ${live.funnel.placed
                        ? number(count / live.funnel.placed, { style: 'percent', maximumFractionDigits: 0 })
                        : ''}
                    </small>
                    <${Meter} part=${live.funnel.placed ? count / live.funnel.placed : 0} label=${name} />
                  </li>
                `)
              }
            </ol>
          `}
        <//>
      </div>
    <//>
  `;
}

/** The request for the latest orders, which two parts of the page share. */
const LATEST = { limit: 6, expand: 'customer' };

/** What to do first in a shop that has not sold anything yet. */
function FirstSteps() {
  const { data: orders } = useResource('/orders', LATEST);
  const isNew = orders?.data.length === 0 && may('catalog:write');
  const { data: products } = useResource(isNew && '/products', { status_in: 'ACTIVE', limit: 1 });
  /** @type {import('../types').NotificationChannel[] | undefined} */
  const channels = useResource(isNew && may('notifications:read') && '/notification-channels').data?.data;
  if (!isNew || !products) return null;
  const steps = [
    { done: products.data.length > 0, icon: 'tag', label: t('Add your first product and publish it'), to: href('/products/new') },
    { icon: 'upload', label: t('Or import products from a spreadsheet or another shop'), to: href('/import') },
    { icon: 'credit-card', label: t('Choose how buyers pay'), to: href('/settings/checkout') },
    { icon: 'truck', label: t('Set your shipping fees'), to: href('/settings/shipping') },
    { icon: 'percent', label: t('Enter your tax rates'), to: href('/settings/tax') },
    {
      done: channels?.some(one => one.service === 'SMTP' && one.status === 'ACTIVE' && !one.paused),
      icon: 'bell',
      label: t('Set up e-mail, so that buyers get confirmations'),
      to: href('/notifications/channels'),
    },
    { icon: 'users', label: t('Give your colleagues access'), to: href('/staff') },
    { icon: 'store', label: t('View the shop'), to: '/' },
  ];
  return html`
    <${Card} title=${t('First steps')} flush>
      <ul class="tasks">
        ${steps.map(({ done, icon, label, to }) => html`
          <li key=${icon}>
            <a href=${to}>
              <${Icon} name=${done ? 'circle-check' : icon} />
              <span>${label}</span>
              <${Icon} name="chevron-right" size="s" />
            </a>
          </li>
        `)}
      </ul>
    <//>
  `;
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
            ${data.data.map((/** @type {import('../types').Order} */ order) => html`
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
