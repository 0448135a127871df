// The progress of an order, its deadlines, and its timeline with the notes of staff.

import { send } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { isUnpaid, TO_SHIP } from '../../../browser/lib/orders.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { actorName } from '../../components/actor.js';
import { Index } from '../../components/log-entry.js';
import { Time } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, Pairs, Steps } from '../../components/page.js';
import { Principal, useOfOrder } from '../../components/payments.js';
import { useShortfalls } from '../../components/shortfalls.js';
import { Reason } from '../../components/state.js';
import { Timeline } from '../../../browser/components/timeline.js';

/** @param {number} [index] */
const entryOf = index => index && html`<${Index} of=${index} />`;

/** @typedef {import('../../../browser/types').Order} Order */

/** Returns the step with which the order first got a status. @param {Order} order @param {string} status */
export const step = (order, status) => order.history.find(one => one.status === status);

/** @param {{ order: Order, needsNoParcel: boolean }} props */
export function Progress({ order, needsNoParcel }) {
  const labels = {
    CREATED: t('Ordered'),
    ...(order.payments?.length && { DEPOSIT_PAID: t('Deposit paid') }),
    ...(step(order, 'CONFIRMED') ? { CONFIRMED: t('Confirmed') } : { PAID: t('Paid') }),
    ...(needsNoParcel ? { SHIPPED: t('Fulfilled') } : { SHIPPED: t('Shipped'), DELIVERED: t('Delivered') }),
    COMPLETED: t('Completed'),
  };
  const last = Object.keys(labels).findLastIndex(status => step(order, status));
  const steps = Object.entries(labels).map(([status, label], n) => {
    const when = step(order, status)?.time;
    return { label, state: n <= last ? 'done' : 'next', note: when && html`<${Time} at=${when} exact />` };
  });
  return html`
    <div class="card card-body bare">
      <${Steps} of=${steps} />
    </div>
  `;
}

/** @param {{ order: Order }} props */
export function Deadlines({ order: { deadlines = {}, status, expire_time, replaces } }) {
  const rows = [
    [t('Reserved until'), isUnpaid({ status }) && !replaces && expire_time],
    [t('Accepts a transfer until'), deadlines.transfer_until],
    [t('Balance due from'), deadlines.balance_from],
    [t('Balance due until'), deadlines.balance_until],
    [t('Completes on'), deadlines.confirm_at],
    [t('Closes on'), deadlines.close_at],
  ].filter(([, at]) => at);
  return (
    rows.length > 0 && html`
      <${Card} title=${t('Deadlines')}>
        <${Pairs} end of=${rows.map(([label, at]) => [label, html`<${Time} at=${at} exact />`])} />
      <//>
    `
  );
}

/** @param {Order['history'][number]} entry @param {number} at @param {Order} order @param {boolean} needsNoParcel */
function described(
  { status, change, time, log_index, cause, note, shipment, ...actor },
  at,
  { history, refunds = [] },
  needsNoParcel,
) {
  const made = refunds.filter(one => one.time === time);
  const hasNoMoney = made.length > 0 && made.every(one => !one.amount.amount);
  const isRelease = history[at - 1]?.status === 'ON_HOLD' && TO_SHIP.split(',').includes(status);
  const isResumed = history[at - 1]?.status === 'REFUNDED' && status !== 'REFUNDED';
  const [what, icon, tone] = {
    CREATED: at ? [t('Payment not completed'), 'circle-x'] : [t('Order placed'), 'shopping-bag', 'info'],
    PAYING: [t('Payment started'), 'credit-card'],
    CONFIRMED: [t('Confirmed for cash on delivery'), 'banknote', 'info'],
    DEPOSIT_PAID: [t('Deposit paid'), 'credit-card', 'good'],
    AWAITING_BALANCE: [t('Balance due'), 'clock'],
    PAID: [t('Payment received'), 'credit-card', 'good'],
    ON_HOLD: [t('On hold'), 'pause', 'warn'],
    RELEASED: [t('Hold released'), 'play'],
    RESUMED: [t('Order continues'), 'play'],
    PARTIALLY_SHIPPED: [t('Parcel shipped'), 'truck'],
    SHIPMENT: [t('Parcel shipped'), 'truck'],
    SHIPPED: needsNoParcel ? [t('Fulfilled'), 'check', 'good'] : [t('Shipped'), 'truck', 'good'],
    DELIVERED: [t('Delivered'), 'house', 'good'],
    COMPLETED: [t('Completed'), 'check', 'good'],
    CLOSED: [t('Closed'), 'archive'],
    REFUNDING: [t('To refund'), 'undo-2', 'warn'],
    REFUNDED: [t('Refunded'), 'undo-2'],
    CANCELLED: [cause === 'EXPIRED' ? t('Expired without payment') : t('Cancelled'), 'circle-x'],
    REFUND: [hasNoMoney ? t('Items refunded without money') : t('Partly refunded'), 'undo-2'],
    LINES: [t('Order edited'), 'pencil'],
    REDUCTION: [t('Amount due lowered'), 'pencil'],
    TAX: [t('Tax corrected'), 'percent'],
    ADDRESS: [t('Address changed'), 'pencil'],
    PAYMENT: [t('Payment received'), 'credit-card', 'good'],
  }[isResumed ? 'RESUMED' : (change ?? (isRelease ? 'RELEASED' : status))];
  // The shop adds such a hold to the request of another, such as a buyer's payment.
  const isAutomatic = status === 'ON_HOLD' && !change && history[at - 1]?.log_index === log_index;
  const by = isAutomatic ? undefined : actorName(actor);
  return { what, icon, tone, at: time, by, end: entryOf(log_index), quote: shipment ? shipment.note : note };
}

/** Returns the outcomes of an order's disputes as entries of its timeline. @param {Order} order */
function useDisputes({ reversal_ids, order_no, history }) {
  /** @type {import('../../../browser/types').Refund[]} */
  const refunds = useOfOrder('/refunds', reversal_ids && order_no) ?? [];
  /** @type {import('../../../browser/types').Reversal[]} */
  const reversals = useOfOrder('/reversals', reversal_ids && order_no) ?? [];
  const lost = refunds.filter(one => one.cause === 'CHARGEBACK');
  const won = reversals.filter(one => one.status === 'WON' || (one.status === 'LOST' && one.won_minor));
  return [
    ...lost.map(({ amount, created_at: at }) => ({
      what: t('Dispute lost'),
      detail: money(amount),
      icon: 'circle-alert',
      tone: 'bad',
      at,
      end: entryOf(history.find(one => one.time === at)?.log_index),
      isLoss: true,
    })),
    ...won.map(({ status, amount, won_minor = 0, returned_at, updated_at }) => ({
      what: status === 'WON' ? t('Dispute won') : t('Dispute partly won'),
      detail: amount ? money(status === 'WON' ? amount : { ...amount, amount: won_minor }) : undefined,
      icon: 'check',
      tone: 'good',
      at: returned_at ?? updated_at,
      isLoss: false,
    })),
  ];
}

/** Returns the shortfalls that are no longer open as entries of an order's timeline. @param {Order} order */
const useSettledShortfalls = ({ order_no }) =>
  useShortfalls({ order_no })
    .filter(one => one.status !== 'OPEN')
    .map(({ review, amount, updated_at }) => ({
      what: review ? t('Loss accepted') : t('Possible loss no longer applies'),
      detail: amount?.amount ? money(amount) : undefined,
      icon: 'check',
      by: review && html`<${Principal} id=${review.by} />`,
      at: updated_at,
      quote: review?.note,
    }));

/** @param {Order['history'][number]} entry */
const isRefundStep = ({ status, change }) => (change ? change === 'REFUND' : ['REFUNDING', 'REFUNDED'].includes(status));

/** @param {{ order: Order, needsNoParcel: boolean }} props */
export function History({ order, needsNoParcel }) {
  const [text, setText] = useState('');
  const { busy, problem, run } = useWrite(() => setText(''));
  const notes = (order.staff_notes ?? []).map(note => ({
    what: t('Note'),
    icon: 'file-text',
    by: note.author,
    at: note.time,
    quote: note.text,
  }));
  const until = order.as_of_time ? Date.parse(order.as_of_time) : Infinity;
  const disputes = useDisputes(order).filter(one => Date.parse(one.at) <= until);
  const settled = useSettledShortfalls(order).filter(one => Date.parse(one.at) <= until);
  // The order books a lost dispute as a refund, which nobody has made.
  const steps = order.history.flatMap((one, at) =>
    isRefundStep(one) && disputes.some(dispute => dispute.isLoss && dispute.at === one.time)
      ? []
      : described(one, at, order, needsNoParcel),
  );
  const entries = [...disputes, ...settled, ...steps, ...notes].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  /** @param {Event} event */
  const add = event => {
    event.preventDefault();
    run(() => send('POST', `/orders/${order.order_no}/notes`, { text: text.trim() }), t('Note added'));
  };
  return html`
    <${Card} title=${t('Timeline')}>
      <div class="stack">
        <${Timeline} of=${entries} />
        ${may('orders:write') && !order.as_of_time && html`
          <form class="form-row" onSubmit=${add}>
            <${Text} label=${t('Add a note')} placeholder=${t('Only staff see this.')} value=${text} onInput=${setText} />
            <button class="btn" disabled=${busy || !text.trim()}>
              ${t('Add')}
            </button>
          </form>
        `}
        <${Reason} of=${problem} />
      </div>
    <//>
  `;
}
