// The work that waits for staff, each kind with a link to its list.

import { get, useResource } from '../../lib/api.js';
import { ago, money, now, number, time } from '../../lib/format.js';
import { t } from '../../lib/i18n.js';
import { TO_SHIP, UNPAID } from '../../lib/orders.js';
import { href } from '../../lib/router.js';
import { may } from '../../lib/session.js';
import { lastError, useStuckMessages } from '../../lib/stuck-messages.js';
import { html, useEffect, useState } from '../../lib/ui.js';
import { Icon } from '../../components/basic.js';
import { withoutRefunds } from './overlap.js';

/** @typedef {import('../../types').Refund} Refund */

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

/** Time for which a parcel is a task after its latest event. A lost or returned parcel keeps its status permanently. */
const TROUBLE_MS = 7 * 24 * 3_600_000;

function useTroubledParcels() {
  const query = { status_in: 'EXCEPTION,RETURNING,RETURNED,LOST' };
  /** @type {import('../../types').Parcel[]} */
  const parcels = useResource('/shipments', query).data?.data ?? [];
  const n = parcels.filter(one => now.value - Date.parse(one.updated_at) < TROUBLE_MS).length;
  return {
    count: n || undefined,
    label: t('recent delivery problem|recent delivery problems', { n }),
    to: href('/shipments/parcels', query),
    icon: 'package',
  };
}

/** @param {import('../../types').Tasks} counts @param {Refund[]} failed */
const useFulfilmentTasks = (
  { aftersales_to_review: review, aftersales_to_inspect: inspect, aftersales_overdue: overdue, aftersales_unpaid: unpaid },
  failed,
) => [
  useTask('/shipments/late', { limit: 10 }, 'triangle-alert', n => t('order shipping late|orders shipping late', { n })),
  useTroubledParcels(),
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
  useTask(may('stock:read') && '/stock/alerts', { status: 'OPEN', limit: 10 }, 'bell', n => t('stock alert|stock alerts', { n })),
];

/**
 * Returns the tasks with refunds and statements, and the latest day that was reconciled, if all statements match.
 * @param {import('../../types').Tasks} counts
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
  const tasks = [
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
    {
      ...useTask(mayRead && '/lanes/dead-letters', {}, 'globe', n => t('stopped provider call|stopped provider calls', { n })),
      to: href('/lanes'),
    },
  ];
  return { tasks, failed: failed.listed, matchedDay: statements.isDone && matched?.date };
}

/** @param {import('../../types').Tasks} counts @param {Refund[]} failed */
function useOrdersToRefund({ to_refund: all, refunds_to_pay: owed }, failed) {
  const query = { status_in: 'REFUNDING' };
  const orders = useResource(!!all && '/orders', query).data?.data ?? [];
  const byHand = useResource(!!all && !!owed && '/refunds', { to_pay: 1 }).data?.data ?? [];
  const n = withoutRefunds(all, orders, [...failed, ...byHand]);
  return { count: n, label: t('order to refund|orders to refund', { n }), to: href('/orders', query), icon: 'undo-2' };
}

/** Reads the losses of the last 30 days only once, because the report is too much work for every new order. */
function useLosses() {
  const [totals, setTotals] = useState(/** @type {import('../../types').LossTotal[]} */ ([]));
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

/** @param {{ of: import('../../types').Tasks }} props */
export function Tasks({ of }) {
  const { tasks, failed, matchedDay } = useMoneyTasks(of);
  const stuck = useStuckMessages();
  const { data: warnings } = useResource('/warnings');
  const noFees = warnings?.data.find((/** @type {import('../../types').Warning} */ one) => one.code === 'NO_SHIPPING_FEES');
  const noAddress = warnings?.data.some((/** @type {import('../../types').Warning} */ one) => one.code === 'NO_PUBLIC_URL');
  const names = warnings?.data.length - Number(!!noFees) - Number(noAddress) || undefined;
  /** @type {{ count?: number, label: string, more?: any, to?: string, icon: string }[]} */
  const rows = [
    {
      count: of.reversals_to_review,
      label: t('dispute or outside refund|disputes or outside refunds', { n: of.reversals_to_review }),
      to: href('/reversals', { flagged: 1 }),
      icon: 'credit-card',
    },
    {
      count: of.to_ship,
      label: t('order to ship|orders to ship', { n: of.to_ship }),
      more: of.to_ship_since && t('oldest: {time}', { time: ago(of.to_ship_since) }),
      to: href('/orders', { status_in: TO_SHIP }),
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
      count: of.low_stock,
      label: t('variant low in stock|variants low in stock', { n: of.low_stock }),
      to: may('stock:read') ? href('/stock', { low: 1 }) : undefined,
      icon: 'boxes',
    },
    {
      count: of.on_hold,
      label: t('order on hold|orders on hold', { n: of.on_hold }),
      to: href('/orders', { status_in: 'ON_HOLD' }),
      icon: 'pause',
    },
    useOrdersToRefund(of, failed),
    ...tasks,
    {
      count: of.webhooks_failing || undefined,
      label: t('failing webhook|failing webhooks', { n: of.webhooks_failing }),
      to: href('/webhooks'),
      icon: 'webhook',
    },
    useLosses(),
    {
      count: names,
      label: t('name to check|names to check', { n: names }),
      more: warnings?.has_more && t('and more'),
      to: href('/warnings'),
      icon: 'tag',
    },
  ].filter(row => row.count !== undefined);
  return html`
    <ul class="tasks">
      ${noFees && html`
        <li>
          <a href=${href('/settings/shipping')}>
            <${Icon} name="circle-alert" />
            <span class="strong bad">${t('Buyers can’t order: no shipping fees in {currency}', { currency: noFees.value })}</span>
            <${Icon} name="chevron-right" size="s" />
          </a>
        </li>
      `}
      ${noAddress && html`
        <li>
          <a href=${href('/settings')}>
            <${Icon} name="circle-alert" />
            <span class="strong warn">${t('E-mails have no links: enter the shop’s public address')}</span>
            <${Icon} name="chevron-right" size="s" />
          </a>
        </li>
      `}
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
