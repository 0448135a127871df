// The work that waits for staff, each kind with a link to its list.

import { get, useResource } from '../../lib/api.js';
import { ago, money, now, number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { UNPAID } from '../../../browser/lib/orders.js';
import { href } from '../../../browser/lib/router.js';
import { may, mayInvoice, maySeeInvoiceCounter } from '../../lib/session.js';
import { lastError, useMissedMessages, useStuckMessages } from '../../lib/stuck-messages.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { withoutPayouts, withoutRefunds } from './overlap.js';

/** @typedef {import('../../../browser/types').Refund} Refund */

/**
 * Returns a task that counts the first page of a list. Without a path, or without rows, it has no count.
 * @param {string | false} path @param {object} query @param {string} icon @param {(n: number | undefined) => string} label
 * @param {Refund[]} refunds those that are tasks themselves
 */
function useTask(path, query, icon, label, refunds = []) {
  const { data: page } = useResource(path, query);
  const listed = page?.data ?? [];
  const count = withoutRefunds(listed.length, listed, refunds);
  return {
    listed,
    count,
    label: label(count),
    more: page?.has_more && t('and more'),
    to: href(path || '', query),
    icon,
    isDone: page && !count,
  };
}

/** Time for which an invoice without its XML is a task. Some can never get one. */
const MISSING_XML_MS = 14 * 24 * 3_600_000;

/** Time for which a parcel is a task after its latest event. A lost or returned parcel keeps its status permanently. */
const TROUBLE_MS = 7 * 24 * 3_600_000;

function useTroubledParcels() {
  const query = { status_in: 'EXCEPTION,RETURNING,RETURNED,LOST' };
  /** @type {import('../../../browser/types').Parcel[]} */
  const parcels = useResource('/shipments', query).data?.data ?? [];
  const hasNotLeft = (/** @type {(typeof parcels)[0]} */ one) => one.tracking.status === 'EXCEPTION' && !one.tracking_no;
  const n = parcels.filter(one => hasNotLeft(one) || now.value - Date.parse(one.updated_at) < TROUBLE_MS).length;
  return {
    count: n || undefined,
    label: t('recent delivery problem|recent delivery problems', { n }),
    to: href('/shipments/parcels', query),
    icon: 'package',
  };
}

/** @param {import('../../../browser/types').Tasks} counts @param {Refund[]} failed */
const useFulfilmentTasks = (
  {
    aftersales_to_review: review,
    aftersales_to_inspect: inspect,
    aftersales_overdue: overdue,
    aftersales_unpaid: unpaid,
    enquiries_open: asked,
    revocations_open: revoked,
    revocations_to_refund: due,
  },
  failed,
) => [
  useTask('/shipments/late', { limit: 10 }, 'triangle-alert', n => t('order shipping late|orders shipping late', { n })),
  useTroubledParcels(),
  { count: asked, label: t('enquiry to answer|enquiries to answer', { n: asked }), to: href('/enquiries'), icon: 'inbox' },
  {
    count: revoked,
    label: t('withdrawal from an order|withdrawals from orders', { n: revoked }),
    to: href('/aftersales/revocations'),
    icon: 'inbox',
  },
  {
    count: due,
    label: t('withdrawal to refund now|withdrawals to refund now', { n: due }),
    to: href('/aftersales', { view: 'due' }),
    icon: 'triangle-alert',
  },
  { count: review, label: t('request to review|requests to review', { n: review }), to: href('/aftersales'), icon: 'inbox' },
  {
    count: inspect,
    label: t('return to inspect|returns to inspect', { n: inspect }),
    to: href('/aftersales', { view: 'inspect' }),
    icon: 'package-open',
  },
  {
    count: overdue,
    label: t('return not arrived|returns not arrived', { n: overdue }),
    to: href('/aftersales', { view: 'overdue' }),
    icon: 'triangle-alert',
  },
  {
    count: unpaid,
    label: t('exchange not paid|exchanges not paid', { n: unpaid }),
    to: href('/aftersales', { view: 'unpaid' }),
    icon: 'clock',
  },
  {
    ...useTask(
      '/aftersales',
      { status_in: 'INSPECTED,REFUND_FAILED', limit: 10 },
      'arrow-left-right',
      n => t('case to settle|cases to settle', { n }),
      failed,
    ),
    to: href('/aftersales', { view: 'settle' }),
  },
  useTask(may('stock:read') && '/stock/transfers', { overdue: 1 }, 'truck', n =>
    t('transfer not arrived|transfers not arrived', { n }),
  ),
];

/** Alerts follow the merchant's own thresholds, so they replace the count by a fixed one. @param {number} count */
function useLowStock(count) {
  const alerts = useTask(may('stock:read') && '/stock/alerts', { status: 'OPEN', limit: 10 }, 'bell', n =>
    t('stock alert|stock alerts', { n }),
  );
  return alerts.count
    ? alerts
    : {
        count,
        label: t('variant low in stock|variants low in stock', { n: count }),
        to: may('stock:read') ? href('/stock', { low: 1 }) : undefined,
        icon: 'boxes',
      };
}

/**
 * Returns the tasks with refunds and statements, and the latest day that was reconciled, if all statements match.
 * @param {import('../../../browser/types').Tasks} counts
 */
function useMoneyTasks({ refunds_to_approve: refunds, refunds_to_pay: owed, credits_to_approve: credits }) {
  const mayRead = may('payments:read');
  const statements = useTask(
    mayRead && '/reconciliations',
    { status_in: 'DIFFERENCES,AWAITING_FILE,FAILED,UNCONFIRMED' },
    'clipboard-check',
    n => t('statement to check|statements to check', { n }),
  );
  const matched = useResource(mayRead && '/reconciliations', { status_in: 'MATCHED,CLOSED', limit: 10 }).data?.data.find(
    (/** @type {any} */ one) => one.date && (one.status === 'CLOSED' || !one.provisional),
  );
  const failed = useTask(mayRead && '/refunds', { status_in: 'FAILED' }, 'circle-alert', n =>
    t('failed refund|failed refunds', { n }),
  );
  const fapiao = useTask(mayInvoice() && '/fapiao-requests', { due: 1, limit: 10 }, 'receipt-text', n =>
    t('fapiao to issue|fapiao to issue', { n }),
  );
  const issued_gte = new Date(now.value - MISSING_XML_MS).toISOString().slice(0, 10);
  const withoutXml = useTask(mayRead && mayInvoice() && '/invoices', { lacks_xml: 1, issued_gte, limit: 10 }, 'file-text', n =>
    t('missing e-invoice|missing e-invoices', { n }),
  );
  const stoppedLabel = (/** @type {number | undefined} */ n) => t('stopped provider call|stopped provider calls', { n });
  const stopped = useTask(mayRead && '/lanes/dead-letters', {}, 'globe', stoppedLabel);
  // Those who approve withdrawals have stuck payouts as a task of their own.
  const calls = may('withdrawals:approve') ? withoutPayouts(stopped.listed) : stopped.count;
  const books = useResource(mayRead && '/ledger/checks', { limit: 3 }).data?.data.find((/** @type {any} */ one) => one.result);
  const differences = books?.result.difference_count || undefined;
  const tasks = [
    {
      count: differences,
      label: t('difference in the books|differences in the books', { n: differences }),
      to: href(`/books/${books?.id}`),
      icon: 'triangle-alert',
    },
    {
      count: refunds,
      label: t('refund to approve|refunds to approve', { n: refunds }),
      to: href('/refunds', { status_in: 'REQUESTED' }),
      icon: 'shield-check',
    },
    {
      count: owed,
      label: t('refund to pay by hand|refunds to pay by hand', { n: owed }),
      to: href('/refunds', { to_pay: 1 }),
      icon: 'undo-2',
    },
    {
      count: may('refunds:approve') ? credits : undefined,
      label: t('credit to approve|credits to approve', { n: credits }),
      to: href('/refunds/credits', { status_in: 'REQUESTED' }),
      icon: 'wallet',
    },
    failed,
    statements,
    { ...fapiao, count: fapiao.count || undefined, to: href('/invoices/fapiao', { due: 1 }) },
    { ...withoutXml, count: withoutXml.count || undefined, to: href('/invoices', { lacks_xml: 1 }) },
    { ...stopped, count: calls, label: stoppedLabel(calls), to: href('/lanes') },
  ];
  return { tasks, failed: failed.listed, matchedDay: statements.isDone && matched?.date };
}

/** @param {import('../../../browser/types').Tasks} counts */
function agentTasks(counts) {
  const { withdrawals_to_approve: requested, withdrawals_to_pay: approved, withdrawals_stuck: stuck } = counts;
  const { adjustments_to_approve: credits, commissions_to_review: flagged, agents_to_approve: applied } = counts;
  const ofPayers = [
    {
      count: stuck,
      label: t('stuck payout|stuck payouts', { n: stuck }),
      to: href('/withdrawals', { stuck: 1 }),
      icon: 'circle-alert',
    },
    {
      count: requested,
      label: t('withdrawal to approve|withdrawals to approve', { n: requested }),
      to: href('/withdrawals', { status_in: 'REQUESTED' }),
      icon: 'shield-check',
    },
    {
      count: approved,
      label: t('withdrawal to pay by hand|withdrawals to pay by hand', { n: approved }),
      to: href('/withdrawals', { status_in: 'APPROVED' }),
      icon: 'banknote',
    },
    {
      count: credits,
      label: t('agent’s credit to approve|agents’ credits to approve', { n: credits }),
      to: href('/withdrawals/adjustments', { status_in: 'REQUESTED' }),
      icon: 'wallet',
    },
  ];
  const ofManagers = [
    {
      count: flagged,
      label: t('commission to review|commissions to review', { n: flagged }),
      to: href('/commissions', { flagged: 1 }),
      icon: 'percent',
    },
    {
      count: applied,
      label: t('application of an agent|applications of agents', { n: applied }),
      to: href('/agents', { status: 'APPLIED' }),
      icon: 'user-plus',
    },
  ];
  const owing = {
    count: counts.agents_owing,
    label: t('agent who owes money|agents who owe money', { n: counts.agents_owing }),
    to: href('/agents', { owing: 1 }),
    icon: 'triangle-alert',
  };
  return [owing, ...(may('withdrawals:approve') ? ofPayers : []), ...(may('agents:write') ? ofManagers : [])];
}

/** @param {import('../../../browser/types').Tasks} counts @param {Refund[]} failed */
function useOrdersToRefund({ to_refund: all, refunds_to_pay: owed }, failed) {
  const query = { status_in: 'REFUNDING' };
  const orders = useResource(!!all && '/orders', query).data?.data ?? [];
  const byHand = useResource(!!all && !!owed && '/refunds', { to_pay: 1 }).data?.data ?? [];
  const n = withoutRefunds(all, orders, [...failed, ...byHand]);
  return { count: n, label: t('order to refund|orders to refund', { n }), to: href('/orders', query), icon: 'undo-2' };
}

function useFailingSinks() {
  /** @type {import('../../../browser/types').Sink[]} */
  const sinks = useResource(may('webhooks:read') && '/sinks').data?.data ?? [];
  const n = sinks.filter(one => one.status === 'DISABLED' || (one.status === 'ACTIVE' && one.failing_since)).length;
  return { count: n || undefined, label: t('failing sink|failing sinks', { n }), to: href('/sinks'), icon: 'database' };
}

function useFailingUpload() {
  const isFailing = !!useResource(may('webhooks:read') && '/config/report-export').data?.failing_since;
  return { count: isFailing ? 1 : undefined, label: t('failing hourly upload'), to: href('/parquet'), icon: 'download' };
}

/** Reads the losses of the last 30 days only once, because the report is too much work for every new order. */
function useLosses() {
  const [totals, setTotals] = useState(/** @type {import('../../../browser/types').LossTotal[]} */ ([]));
  useEffect(() => {
    if (!may('payments:read')) return;
    get('/reports/losses', { limit: 1 }).then(
      ({ body }) => setTotals(body.totals),
      () => {},
    );
  }, []);
  const lost = totals.filter(total => total.with_loss > 0);
  const n = lost.reduce((sum, total) => sum + total.with_loss, 0);
  return {
    count: n || undefined,
    label: t('purchase with a loss in 30 days|purchases with a loss in 30 days', { n }),
    more: lost.length === 1 && money(lost[0].loss),
    to: href('/losses'),
    icon: 'triangle-alert',
  };
}

/** Reads them only once, because each request prices the recent carts. */
function useRefusedCarts() {
  const [n, setCount] = useState(0);
  useEffect(() => {
    if (!may('orders:read')) return;
    get('/carts/refused').then(
      ({ body }) => setCount(body.data.length),
      () => {},
    );
  }, []);
  return {
    count: n || undefined,
    label: t('cart refused by your limits|carts refused by your limits', { n }),
    to: href('/refused-carts'),
    icon: 'ban',
  };
}

/** @param {string} path @param {string} tone @param {string} text @param {object} [query] */
const urgent = (path, tone, text, query) => html`
  <li>
    <a href=${href(path, query)}>
      <${Icon} name="circle-alert" />
      <span class=${`strong ${tone}`}>${text}</span>
      <${Icon} name="chevron-right" size="s" />
    </a>
  </li>
`;

/** @typedef {import('../../../browser/types').NotificationChannel} Channel */

/** Whether a mail server has alerts for staff, and no channel has a reader for them. @param {Channel[]} active */
function lacksReader(active) {
  const alerting = active.filter(one => one.scenes.includes('ops.alert'));
  const hasReader = alerting.some(one => one.staff_recipients.length > 0 || !['EMAIL', 'SMS'].includes(one.medium));
  return !hasReader && alerting.some(one => one.service === 'SMTP');
}

function MessageTasks() {
  const missed = useMissedMessages();
  /** @type {Channel[]} */
  const channels = useResource(may('notifications:read') && '/notification-channels').data?.data ?? [];
  const active = channels.filter(one => one.status === 'ACTIVE');
  const scenes = active.flatMap(one => one.scenes);
  const omitsCases = scenes.includes('order.new') && !scenes.includes('aftersale.requested');
  const withheld = useResource(may('wallets:write') && '/gift-cards', { withheld: 1 }).data?.data.length ?? 0;
  const unsent = t('{n} gift code waits for an owner|{n} gift codes wait for an owner', { n: withheld });
  const count = t('{n} message didn’t arrive|{n} messages didn’t arrive', { n: missed.length });
  return html`
    ${missed.length > 0 && urgent('/notifications', 'warn', count, { status: missed[0].status })}
    ${withheld > 0 && urgent('/gift-cards', 'warn', unsent, { withheld: 1 })}
    ${lacksReader(active) && urgent('/notifications/channels', 'warn', t('Nobody gets the e-mails for staff'))}
    ${omitsCases && urgent('/notifications/channels', 'warn', t('Announce returns'))}
  `;
}

/** @param {{ unrated: import('../../../browser/types').Warning[] }} props */
function TaxTasks({ unrated }) {
  /** @type {Partial<import('../../../browser/types').TaxTasks>} */
  const { untaxed_sales: n, threshold } = useResource(may('payments:read') && '/reports/tax-tasks').data ?? {};
  const settings = useResource(unrated.length > 0 && '/config/tax').data;
  const places = [...new Set(unrated.flatMap(one => one.value.split(', ')))].join(', ').replace('*', t('other countries'));
  const limit = threshold ? money(threshold.limit) : '';
  const amount = threshold ? [threshold.this_year, ...threshold.unconverted].map(sum => money(sum)).join(' + ') : '';
  const mayBeNear = threshold?.status === 'NEAR' || (threshold?.status === 'BELOW' && threshold.unconverted.length > 0);
  return [
    settings &&
      places &&
      urgent(
        settings.policy ? '/settings/tax' : '/settings/country',
        'bad',
        t('You deliver to {places} without a tax rate', { places }),
      ),
    !!n && urgent('/reports/tax/untaxed', 'bad', t('{n} sale may lack tax|{n} sales may lack tax', { n })),
    threshold?.status === 'EXCEEDED' &&
      urgent('/settings/tax', 'bad', t('Sales to other EU countries exceed {limit}: charge their rates', { limit })),
    mayBeNear &&
      urgent('/settings/tax', 'warn', t('Sales to other EU countries: {amount} of the threshold of {limit}', { amount, limit })),
  ];
}

/** @param {{ of: import('../../../browser/types').Tasks }} props */
export function Tasks({ of }) {
  const { tasks, failed, matchedDay } = useMoneyTasks(of);
  const stuck = useStuckMessages();
  const { data: invoices } = useResource(maySeeInvoiceCounter() && '/invoices/counter');
  const { data: warnings } = useResource('/warnings');
  const noFees = warnings?.data.find(
    (/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'NO_SHIPPING_FEES',
  );
  const noAddress = warnings?.data.some(
    (/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'NO_PUBLIC_URL',
  );
  const weights = warnings?.data.filter(
    (/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'NO_WEIGHT',
  ).length;
  const unrated =
    warnings?.data.filter((/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'NO_TAX_RATE') ?? [];
  const oldTable = warnings?.data.find(
    (/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'OLD_TAX_TABLE',
  );
  const noRate = warnings?.data.some(
    (/** @type {import('../../../browser/types').Warning} */ one) => one.code === 'NO_EXCHANGE_RATE',
  );
  const oldTables = oldTable?.value.split(', ').length;
  const names =
    warnings?.data.length -
      unrated.length -
      Number(!!oldTable) -
      Number(!!noFees) -
      Number(noAddress) -
      Number(noRate) -
      weights || undefined;
  /** @type {{ count?: number, label: string, more?: any, to?: string, icon: string }[]} */
  const rows = [
    {
      count: of.reversals_to_review,
      label: t('dispute or outside refund|disputes or outside refunds', { n: of.reversals_to_review }),
      to: href('/reversals', { flagged: 1 }),
      icon: 'credit-card',
    },
    {
      count: of.shortfalls_open,
      label: t('possible loss to decide|possible losses to decide', { n: of.shortfalls_open }),
      to: href('/orders/shortfalls'),
      icon: 'triangle-alert',
    },
    {
      count: of.underpriced,
      label: t('very low price to check before shipping|very low prices to check before shipping', { n: of.underpriced }),
      to: href(`/orders/${of.underpriced_orders?.[0].order_no}`),
      icon: 'triangle-alert',
    },
    {
      count: noRate ? 1 : undefined,
      label: t('exchange rate missing on invoices'),
      to: href('/settings/invoices'),
      icon: 'triangle-alert',
    },
    {
      count: of.to_ship,
      label: t('order to ship|orders to ship', { n: of.to_ship }),
      more: of.to_ship_since && t('oldest: {time}', { time: ago(of.to_ship_since) }),
      to: href('/shipments'),
      icon: 'truck',
    },
    ...useFulfilmentTasks(of, failed),
    {
      count: of.unpaid,
      label: t('unpaid order|unpaid orders', { n: of.unpaid }),
      to: href('/orders', { status_in: UNPAID }),
      icon: 'clock',
    },
    {
      count: of.uncollected,
      label: t('shipped order not paid|shipped orders not paid', { n: of.uncollected }),
      to: href('/orders', { uncollected: 1 }),
      icon: 'wallet',
    },
    {
      count: of.vat_checks_to_review,
      label: t('order with VAT to review|orders with VAT to review', { n: of.vat_checks_to_review }),
      to: href('/vat-checks'),
      icon: 'percent',
    },
    {
      count: of.short_stock,
      label: t('oversold variant|oversold variants', { n: of.short_stock }),
      to: href(`/stock/${of.stock_shortfalls?.[0].sku_id}`),
      icon: 'boxes',
    },
    useRefusedCarts(),
    useLowStock(of.low_stock ?? 0),
    {
      count: of.on_hold,
      label: t('order on hold|orders on hold', { n: of.on_hold }),
      to: href('/orders', { status_in: 'ON_HOLD' }),
      icon: 'pause',
    },
    {
      count: of.automation_runs_failed,
      label: t('failed run of an automation|failed runs of automations', { n: of.automation_runs_failed }),
      to: href('/automations'),
      icon: 'zap',
    },
    {
      count: of.reviews_to_moderate,
      label: t('review to moderate|reviews to moderate', { n: of.reviews_to_moderate }),
      to: href('/reviews', { status: 'PENDING' }),
      icon: 'star',
    },
    useOrdersToRefund(of, failed),
    ...tasks,
    ...agentTasks(of),
    {
      count: of.webhooks_failing || undefined,
      label: t('failing webhook|failing webhooks', { n: of.webhooks_failing }),
      to: href('/webhooks'),
      icon: 'webhook',
    },
    useFailingSinks(),
    useFailingUpload(),
    useLosses(),
    {
      count: oldTables,
      label: t('tax table to renew|tax tables to renew', { n: oldTables }),
      to: href('/settings/tax'),
      icon: 'tag',
    },
    {
      count: names,
      label: t('name to check|names to check', { n: names }),
      more: warnings?.has_more && !weights && t('and more'),
      to: href('/warnings'),
      icon: 'tag',
    },
    {
      count: weights || undefined,
      label: t('product without a weight|products without a weight', { n: weights }),
      more: warnings?.has_more && t('and more'),
      to: href('/warnings'),
      icon: 'truck',
    },
  ].filter(row => row.count !== undefined);
  return html`
    <ul class="tasks">
      ${noFees &&
        urgent('/settings/shipping', 'bad', t('Buyers can’t order: no shipping fees in {currency}', { currency: noFees.value }))}
      ${of.prior_prices_stalled &&
        urgent('/cluster', 'warn', t('Sales lack crossed-out prices: check disk space and the archive'))}
      ${of.payouts_held && urgent('/withdrawals', 'bad', t('Payouts to agents are stopped after a restore'))}
      ${invoices?.is_held && urgent('/settings/invoices', 'bad', t('Invoices are stopped after a restore'))}
      ${noAddress && urgent('/settings', 'warn', t('E-mails have no links: enter the shop’s public address'))}
      <${TaxTasks} unrated=${unrated} />
      <${MessageTasks} />
      ${stuck.length > 0 && html`
        <li>
          <a href=${href('/notifications/channels')}>
            <${Icon} name="circle-alert" />
            <b>${number(stuck.length)}</b>
            <span class="two-lines">
              <span class="strong bad">${t('message waiting to be sent|messages waiting to be sent', { n: stuck.length })}</span>
              ${lastError(stuck) && html`<small class="dim cut">${lastError(stuck)}</small>`}
            </span>
            <${Icon} name="chevron-right" size="s" />
          </a>
        </li>
      `}
      ${rows.map(({ count = 0, label, more, to, icon }) => html`
        <li key=${to ?? icon}>
          <a href=${to}>
            <${Icon} name=${icon} />
            <b>${number(count)}</b>
            <span>${label}</span>
            ${more && html`<span class="dim tiny nowrap">${more}</span>`}
            <${Icon} name="chevron-right" size="s" />
          </a>
        </li>
      `)}
      ${matchedDay && html`
        <li>
          <a href=${href('/reconciliations')}>
            <${Icon} name="circle-check" />
            <span class="cut">
              ${t('Books match for {date}', { date: time(matchedDay, { month: 'short', day: 'numeric', timeZone: 'UTC' }) })}
            </span>
            <${Icon} name="chevron-right" size="s" />
          </a>
        </li>
      `}
    </ul>
  `;
}
