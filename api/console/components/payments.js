// What the pages of payments, refunds and reconciliations have in common.

import { useList, useResource } from '../lib/api.js';
import { ago, money, time } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { paymentStatuses, refundStatuses, shownStatus } from '../lib/payments.js';
import { href } from '../../browser/lib/router.js';
import { may, session } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { usePost } from './actions.js';
import { Badge, Copy, Icon, Money, OrderNo, statusBadge, Time } from '../../browser/components/basic.js';
import { logEntry } from './log-entry.js';
import { negative } from './bill.js';
import { paymentMethods } from './choices.js';
import { Card, Pairs } from './page.js';
import { Banner } from './state.js';

/** @typedef {import('../../browser/types').Refund} Refund */
/** @typedef {import('../lib/payments.js').Statuses} Statuses */

/** @param {string} method */
export const methodName = method => paymentMethods()[method]?.name ?? method;

export const methodFilter = (methods = Object.keys(paymentMethods())) => ({
  id: 'provider',
  label: t('Payment method'),
  type: 'one',
  options: methods.map(one => [one, methodName(one)]),
});

/** @param {string | null} no */
export const orderLink = no =>
  no && html`
    <a href=${href(`/orders/${no}`)}>
      <${OrderNo} of=${no} />
    </a>
  `;

/** Returns the page of a document that moves money. @param {string} id */
export const pageOfDocument = id =>
  href(
    {
      pay_: `/payments/${id.slice(4)}`,
      ref_: `/refunds/${id}`,
      com_: `/commissions/${id}`,
      wdr_: `/withdrawals/${id}`,
      adj_: '/withdrawals/adjustments',
    }[id.slice(0, 4)] ?? `/reconciliations/${id}`,
  );

/** @param {import('../../browser/types').PaymentAttempt} payment */
export const paymentBadge = ({ status, in_transit }) =>
  statusBadge(
    { ...paymentStatuses(), IN_TRANSIT: [t('With the buyer’s bank'), 'info', 'half'] },
    in_transit ? 'IN_TRANSIT' : status,
  );

/** A number to paste at a provider. @param {string} text @param {string} [label] that of the button */
export const copyable = (text, label) => html`
  <span class="line copyable">
    <span class="mono">${text}</span>
    <${Copy} text=${text} label=${label} />
  </span>
`;

/** Returns the columns of a list of payments or refunds. @param {Statuses} statuses @param {import('./table.js').Column[]} own */
export const moneyColumns = (statuses, own) =>
  /** @type {import('./table.js').Column[]} */ ([
    {
      id: 'at',
      label: t('Date'),
      tight: true,
      phone: 'title',
      cell: row => html`
        <${Time} at=${row.created_at} exact />
        <span class="only-phone">
          ${' · '}
          <${OrderNo} of=${row.order_no} short />
        </span>
      `,
    },
    { id: 'order', label: t('Order'), tight: true, cell: row => orderLink(row.order_no) },
    ...own,
    {
      id: 'status',
      label: t('Status'),
      tight: true,
      phone: 'state',
      cell: row =>
        row.calls?.last_error && !row.calls.next_at ? html`
          <${Badge} tone="bad" glyph="alert">
            ${t('Needs attention')}
          <//>
        ` : (
          statusBadge(statuses, shownStatus(row))
        ),
    },
    {
      id: 'amount',
      label: t('Amount'),
      end: true,
      tight: true,
      phone: 'end',
      cell: row => html`<b class="strong">${money(row.amount)}</b>`,
    },
  ]);

/** A line of a card. @param {{ icon: string, name: any, to?: string, note?: any, badge?: any, amount: import('../../browser/types').Money }} props */
export const MoneyRow = ({ icon, name, to, note, badge, amount }) => html`
  <div class="card-part line" data-gap="l">
    <${Icon} name=${icon} />
    <span class="two-lines">
      <b class="strong">${to ? html`<a href=${to}>${name}</a>` : name}</b>
      <small class="faint">${note}</small>
    </span>
    <span class="end money-end">
      ${badge}
      <b class="strong">
        <${Money} of=${amount} />
      </b>
    </span>
  </div>
`;

/** @param {Refund} refund */
export const refundReason = ({ cause, reason, lines, payouts }) =>
  reason ||
  {
    REQUEST: '',
    // Without units, it pays what a won dispute or a removal has left owing.
    CANCELLATION:
      lines.length && lines.every(line => !line.quantity) ? t('For items that the buyer does not keep') : t('Order cancelled'),
    SURPLUS: payouts.some(one => one.bounced) ? t('Money came back') : t('Surplus payment'),
    EXTERNAL: t('Refund at the provider'),
    CHARGEBACK: payouts.some(one => one.bounced) ? t('After a won dispute') : t('Dispute lost'),
  }[cause];

/** @param {Refund} refund */
export const refundRow = refund => html`
  <${MoneyRow}
    key=${refund.id}
    icon="undo-2"
    name=${t('Refund')}
    to=${pageOfDocument(refund.id)}
    note=${[time(refund.created_at), refundReason(refund)].filter(Boolean).join(' · ')}
    badge=${statusBadge(refundStatuses(), shownStatus(refund))}
    amount=${negative(refund.amount)}
  />
`;

/** Returns the payments or refunds of an order, the oldest first. @param {string} path @param {string} [order_no] @returns {any[] | undefined} */
export const useOfOrder = (path, order_no) =>
  useList(!!order_no && may('payments:read') && path, { order_no }).data?.data.toReversed();

/** The figures of a refund or of its preview. @param {{ of: Refund }} props */
export function RefundFigures({ of: { amount, shipping, tax, withheld, left, coupons_returned, gifts_kept } }) {
  const row = (/** @type {string} */ label, /** @type {import('../../browser/types').Money} */ part) =>
    part.amount !== 0 && [label, money(part)];
  return html`
    <${Pairs}
      end
      of=${[
        [t('Refund to the buyer'), html`<b class="strong">${money(amount)}</b>`],
        row(t('Of which shipping'), shipping.amount),
        row(t('Of which tax'), tax),
        row(withheld.amount > 0 ? t('Withheld for a kept gift') : t('Paid for a returned gift'), negative(withheld)),
        coupons_returned.length > 0 && [t('Coupon given back'), coupons_returned.join(comma())],
        gifts_kept && [t('Gifts kept for free'), gifts_kept.reduce((sum, one) => sum + one.quantity, 0)],
        [t('Left to refund'), money(left)],
      ]}
    />
  `;
}

/** Reports failed calls to the provider. @param {{ of: import('../../browser/types').PaymentAttempt | Refund, canRedeliver?: boolean }} props */
export function CallNotice({ of: { id, calls }, canRedeliver = true }) {
  const { busy, post, failure } = usePost();
  if (!calls?.last_error) return null;
  // A payment stops after one call only if the provider has answered, and the shop cannot book the answer.
  const isUnbookable = id.startsWith('pay_') && calls.count === 1;
  const advice = isUnbookable ? t('If the provider collected another amount, refund it there, then close this payment.') : '';
  if (calls.next_at)
    return html`
      <${Banner}
        tone="warn"
        text=${t('The call to the provider failed. Next attempt: {time}.', { time: ago(calls.next_at) })}
        detail=${calls.last_error}
      />
    `;
  return html`
    <${Banner}
      tone="bad"
      text=${`${t('The shop has stopped calling the provider about this.')} ${advice}`}
      detail=${calls.last_error}>
      ${canRedeliver && may('payments:write') && html`
        <button type="button" disabled=${busy} onClick=${() => post(`/lanes/dead-letters/${id}/redeliver`, t('Queued again'))}>
          ${t('Send again')}
        </button>
      `}
    <//>
    ${failure}
  `;
}

/** The name of a member of staff, as far as the person may know it. @param {{ id: string }} props */
export function Principal({ id }) {
  const me = session.value?.staff;
  const isStaff = id.startsWith('stf_');
  const { data } = useResource(isStaff && id !== me?.id && may('staff:read') && `/staff/${id}`);
  return html`<span title=${id}>${id === me?.id ? me.name : (data?.name ?? (isStaff ? t('Staff') : t('A program')))}</span>`;
}

/** @param {{ of: import('../../browser/types').PaymentAttempt | Refund | import('../../browser/types').Reversal | import('../../browser/types').Commission, more?: any[] }} props */
export const RecordCard = ({ of, more = [] }) => html`
  <${Card}
    title=${t('Record')}
    end=${
      may('payments:read') && html`
        <a class="small" href=${href('/ledger/entries', { order_no: of.order_no })}>
          ${t('Postings')}
        </a>
      `
    }>
    <${Pairs}
      end
      of=${[
        [t('Order'), orderLink(of.order_no)],
        ...more,
        [t('Updated'), html`<${Time} at=${of.updated_at} exact />`],
        logEntry(of.log_index),
      ]}
    />
  <//>
`;

/** Returns the day or the hours that a reconciliation covers. @param {import('../../browser/types').Reconciliation} one */
export const coveredTime = ({ date, from, to }) =>
  date ? time(date, { dateStyle: 'medium', timeZone: 'UTC' }) : `${time(from)} – ${time(to, { timeStyle: 'short' })}`;
