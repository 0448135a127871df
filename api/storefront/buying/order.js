// `/o/{order_no}`: progress, payment and contents of an order. The page updates itself. A guest's token
// is in the fragment of the address, which browsers send to nobody, so the page can be bookmarked.

import { Icon } from '../../console/components/basic.js';
import { money, time } from '../../console/lib/format.js';
import { t } from '../../console/lib/i18n.js';
import { html, useEffect, useState } from '../../console/lib/ui.js';
import { Address } from './address.js';
import { customer, get, ignore, resume, send } from './api.js';
import { Items, Totals } from './bill.js';
import { guestOrders, keepGuestOrder } from './memory.js';
import { statusOf } from './order-status.js';
import { Failure, Loaded, Notice, link, starter, useAction } from './page.js';
import { Due } from './pay.js';
import { paymentMethod } from './payment.js';
import { Refunds } from './refunds.js';

/** Intervals between reads. They grow while the order does not change. */
const POLL_MS_MIN = 1_500;
const POLL_MS_MAX = 15_000;

const no = location.pathname.split('/')[2];
const path = `/orders/${no}`;
const token = guestOrders().find(one => one.no === no)?.token ?? /^#(ot_[\w.-]+)$/.exec(location.hash)?.[1];

/** Reads the order with all its refunds. Its own list omits those of surplus payments. */
async function read() {
  const order = await get(path, token);
  // Only orders that were refunded or went to a provider can have any.
  const mayHaveRefunds = order.refunds || order.payments?.length || stepTo(order, 'PAYING');
  return { ...order, refunds: mayHaveRefunds ? (await get(`/refunds?order_no=${no}&limit=200`, token)).data : [] };
}

async function load() {
  if (!token) await resume();
  const order = (token || customer.value) && (await read().catch(ignore(400, 401, 403, 404)));
  if (order && token) {
    keepGuestOrder(no, token);
    history.replaceState(null, '', `#${token}`);
  }
  return order;
}

/** Keeps an order and its refunds current while the page is visible. @param {any} first */
function useLiveOrder(first) {
  const [order, setOrder] = useState(first);
  const [isLive, setLive] = useState(true);
  const reload = async () => {
    const next = await read().catch(() => null);
    setLive(!!next);
    if (next) setOrder((/** @type {any} */ known) => (next.version >= known.version ? next : known));
  };
  useEffect(() => {
    // No status is final: a late payment revives an expired order, or is refunded.
    let isWanted = true;
    const poll = (/** @type {number} */ pause) =>
      setTimeout(async () => {
        if (!isWanted) return;
        if (document.hidden) return poll(POLL_MS_MIN);
        await reload();
        poll(Math.min(POLL_MS_MAX, pause * 1.1));
      }, pause);
    poll(POLL_MS_MIN);
    return () => void (isWanted = false);
  }, [order.version]);
  return { order, reload, isLive };
}

/** @param {any} order @param {string[]} statuses */
const stepTo = (order, ...statuses) => order.history.find((/** @type {any} */ step) => statuses.includes(step.status));

/** @param {{ order: any }} props */
function Stages({ order }) {
  const stages = [
    ['receipt-text', t('Ordered'), order.created_at],
    ['credit-card', stepTo(order, 'CONFIRMED') ? t('Confirmed') : t('Paid'), stepTo(order, 'PAID', 'CONFIRMED')?.time],
    ['truck', t('In transit'), stepTo(order, 'SHIPPED')?.time],
    ['house', t('Delivered'), stepTo(order, 'DELIVERED', 'COMPLETED')?.time],
  ];
  const reached = stages.findLastIndex(([, , when]) => when);
  return html`
    <ol class="stages-buyer" style=${{ '--reached': reached / (stages.length - 1) }}>
      ${stages.map(([icon, label, when], n) => html`
        <li data-done=${n <= reached || undefined} aria-current=${n === reached ? 'step' : undefined}>
          <span>
            <${Icon} name=${icon} />
          </span>
          <b>${label}</b>
          <small>${when && time(when)}</small>
        </li>
      `)}
    </ol>
  `;
}

/** Returns what happens to the money of a cancelled order. @param {any} order */
function refundText({ refund_due, payment_status }) {
  if (refund_due) return t('We’ll pay {amount} back to you.', { amount: money(refund_due) });
  if (payment_status === 'PARTIALLY_PAID') return t('The deposit is not refunded.');
  return payment_status === 'REFUNDED' ? t('Your payment has been refunded.') : t('Nothing was charged.');
}

/** @param {{ first: any, bank: string, methods: string }} props */
function Order({ first, bank, methods }) {
  const { order, reload, isLive } = useLiveOrder(first);
  const { isBusy, problem, on } = useAction();
  /** Returns the props of a button. @param {string} step @param {string} [question] */
  const act = (step, question) => ({
    'aria-busy': isBusy,
    onClick: on(async () => {
      if (!question || confirm(question)) await send('POST', `${path}/${step}`, {}, token).then(reload);
    }),
  });
  const isCancelled = ['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(order.status);
  const isFinal = ['CANCELLED', 'CLOSED', 'REFUNDED'].includes(order.status);
  const provider = order.receipts?.at(-1)?.provider ?? (!stepTo(order, 'PAYING') && order.payment_provider);
  const losesDeposit = order.payment_status === 'PARTIALLY_PAID' && !order.deposit_refundable;
  const question = losesDeposit ? t('Cancel this order? You will lose your deposit.') : t('Cancel this order?');
  const { carrier, tracking_no } = stepTo(order, 'SHIPPED')?.shipment ?? {};
  const shipment = [order.shipping_method?.name, carrier, tracking_no].filter(Boolean).join(' · ');
  return html`
    <div class="status">
      <header>
        <p class="dim">${t('Order {no}', { no: order.order_no })}</p>
        <h1 class="big" aria-live="polite">
          ${statusOf(order).heading}
        </h1>
      </header>
      ${isCancelled ? (
        !order.refunds.length && html`<${Notice} text=${refundText(order)} />`
      ) : html`
        <${Stages} order=${order} />
        <${Due} ...${{ order, token, bank, methods }} onChange=${reload} />
      `}
      <${Refunds} of=${order.refunds} order=${order} />
      <${Failure} of=${problem} />
      <div class="halves-buyer">
        <section>
          <h2>${t('Your items')}</h2>
          <${Items} bill=${order} />
          <${Totals} bill=${order} />
        </section>
        <section>
          ${shipment && html`
            <div>
              <h2>${t('Your parcel')}</h2>
              <p class="dim">${shipment}</p>
            </div>
          `}
          ${order.address && html`
            <div>
              <h2>${t('Delivery address')}</h2>
              <${Address} of=${order.address} />
            </div>
          `}
          ${provider && html`
            <div>
              <h2>${t('Payment method')}</h2>
              <p class="dim">${paymentMethod(provider, order).title}</p>
            </div>
          `}
          ${order.note && html`
            <div>
              <h2>${t('Your note')}</h2>
              <p class="dim">${order.note}</p>
            </div>
          `}
          <div class="btn-row">
            ${order.allowed_transitions.includes('COMPLETED') && html`
              <button class="btn" data-kind="main" ...${act('confirm-receipt')}>
                ${t('I’ve received my order')}
              </button>
            `}
            ${!isCancelled && order.fulfilment_status === 'UNFULFILLED' && html`
              <button class="btn" ...${act('cancel', question)}>
                ${t('Cancel order')}
              </button>
            `}
            <a class="btn" href=${link('/')}>
              ${t('Continue shopping')}
            </a>
          </div>
          ${!isFinal &&
            (isLive ? html`
              <span class="live">${t('This page updates itself')}</span>
            ` : html`
              <${Notice} tone="warn" text=${t('This page may be out of date. We’re trying to reconnect.')} />
            `)}
          ${token && html`
            <p class="small faint">
              ${t('Bookmark this page to find your order again. Anyone with its address can see and cancel the order.')}
            </p>
          `}
        </section>
      </div>
    </div>
  `;
}

const Missing = () => html`
  <div class="empty">
    <${Icon} name="search" />
    <h1>${t('Order not found')}</h1>
    <p>${t('Sign in to the account that placed it. If you ordered as a guest, use the same browser or your bookmark.')}</p>
    <div class="btn-row">
      <a class="btn" href=${link('/account')}>
        ${t('Your account')}
      </a>
    </div>
  </div>
`;

export const start = starter(props => html`
  <${Loaded} load=${load}>${(/** @type {any} */ order) => (order ? html`<${Order} first=${order} ...${props} />` : html`<${Missing} />`)}<//>
`);
