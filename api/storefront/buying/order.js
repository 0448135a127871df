// `/o/{order_no}`: progress, payment and contents of an order. The page updates itself. A guest's token
// is in the fragment of the address, which browsers send to nobody, so the page can be bookmarked.

import { Icon } from '../../console/components/basic.js';
import { clock, money, time } from '../../console/lib/format.js';
import { t } from '../../console/lib/i18n.js';
import { html, useEffect, useState } from '../../console/lib/ui.js';
import { Address } from './address.js';
import { customer, get, ignore, resume, send } from './api.js';
import { Items, Totals } from './bill.js';
import { guestOrders, keepGuestOrder } from './memory.js';
import { statusOf } from './order-status.js';
import { Countdown, Failure, Loaded, Notice, link, starter, useAction } from './page.js';
import { paymentMethod } from './payment.js';

/** Intervals between reads. They grow while the order does not change. */
const POLL_MS_MIN = 1_500;
const POLL_MS_MAX = 15_000;
/** Later deadlines are shown as a date. */
const COUNTDOWN_MS_MAX = 3_600_000;

const no = location.pathname.split('/')[2];
const path = `/orders/${no}`;
const token = guestOrders().find(one => one.no === no)?.token ?? /^#(ot_[\w.-]+)$/.exec(location.hash)?.[1];

async function load() {
  if (!token) await resume();
  const order = (token || customer.value) && (await get(path, token).catch(ignore(400, 401, 403, 404)));
  if (order && token) {
    keepGuestOrder(no, token);
    history.replaceState(null, '', `#${token}`);
  }
  return order;
}

/** Keeps an order current while the page is visible. @param {any} first */
function useLiveOrder(first) {
  const [order, setOrder] = useState(first);
  const [isLive, setLive] = useState(true);
  const update = (/** @type {any} */ next) =>
    setOrder((/** @type {any} */ known) => (next.version > known.version ? next : known));
  const isFinal = ['CANCELLED', 'CLOSED'].includes(order.status);
  useEffect(() => {
    let isWanted = !isFinal;
    const poll = (/** @type {number} */ pause) =>
      setTimeout(async () => {
        if (!isWanted) return;
        if (document.hidden) return poll(POLL_MS_MIN);
        const next = await get(path, token).catch(() => null);
        setLive(!!next);
        if (next) update(next);
        poll(Math.min(POLL_MS_MAX, pause * 1.1));
      }, pause);
    poll(POLL_MS_MIN);
    return () => void (isWanted = false);
  }, [order.version]);
  return { order, update, isLive, isFinal };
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

/** @typedef {(step: string, body: object, question?: string) => object} Act returns the props of a button */

/** @param {{ order: any, bank: string, act: Act }} props */
function Payment({ order, bank, act }) {
  const { status, deadlines = {}, payment_provider: provider = 'balance', amount_due: due = order.totals.grand_total } = order;
  const amount = money(due);
  const terms = order.deposit_refundable
    ? t('If you don’t pay the balance in time, we refund your deposit.')
    : t('If you cancel or don’t pay the balance in time, you lose your deposit.');
  if (status === 'DEPOSIT_PAID') {
    const { amount: balance, from, until } = order.payments[1];
    return html`
      <${Notice}
        text=${`${t('Pay the balance of {amount} here between {from} and {until}.', { amount: money(balance), from: time(from), until: time(until) })} ${terms}`}
      />
    `;
  }
  if (provider === 'cash_on_delivery')
    return order.amount_due && html`<${Notice} text=${t('Please pay {amount} on delivery.', { amount })} />`;
  if (status !== 'CREATED' && status !== 'AWAITING_BALANCE') return null;
  const until = Date.parse(status === 'CREATED' ? order.expire_time : deadlines.balance_until);
  const kind = order.payments?.[status === 'CREATED' ? 0 : 1]?.kind;
  const label =
    kind === 'DEPOSIT'
      ? t('Pay deposit of {amount}', { amount })
      : kind
        ? t('Pay balance of {amount}', { amount })
        : t('Pay {amount}', { amount });
  return html`
    <section class="pay-now">
      <div>
        ${until - clock() < COUNTDOWN_MS_MAX ? html`
          <b>${t('Pay within')}</b>
          <${Countdown} until=${until} />
        ` : html`
          <b>${t('Pay by {time}', { time: time(until) })}</b>
        `}
        <p class="small dim">${kind ? terms : t('We’ll hold your items until then.')}</p>
      </div>
      ${provider === 'bank_transfer' ? html`
        <div>
          <b>${t('Transfer {amount}', { amount })}</b>
          <p class="as-typed">${bank}</p>
          <p>${t('Reference: {no}', { no: order.order_no })}</p>
        </div>
      ` : html`
        <button
          class="btn"
          data-kind="main"
          data-size="l"
          ...${act('pay', { provider, kind, expected_total: order.totals.grand_total })}>
          ${label}
        </button>
      `}
    </section>
  `;
}

/** Returns what happens to the money of a cancelled order. @param {any} order */
function refundText({ refund_due, payment_status }) {
  if (refund_due) return t('We’ll pay {amount} back to you.', { amount: money(refund_due) });
  if (payment_status === 'PARTIALLY_PAID') return t('The deposit is not refunded.');
  return payment_status === 'REFUNDED' ? t('Your payment has been refunded.') : t('Nothing was charged.');
}

/** @param {{ first: any, bank: string }} props */
function Order({ first, bank }) {
  const { order, update, isLive, isFinal } = useLiveOrder(first);
  const { isBusy, problem, on } = useAction();
  /** @type {Act} */
  const act = (step, body, question) => ({
    'aria-busy': isBusy,
    onClick: on(async () => {
      if (!question || confirm(question)) update(await send('POST', `${path}/${step}`, body, token));
    }),
  });
  const isCancelled = ['CANCELLED', 'REFUNDING'].includes(order.status);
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
      ${isCancelled ? html`
        <${Notice} text=${refundText(order)} />
      ` : html`
        <${Stages} order=${order} />
        <${Payment} order=${order} bank=${bank} act=${act} />
      `}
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
          ${order.payment_provider && html`
            <div>
              <h2>${t('Payment method')}</h2>
              <p class="dim">${paymentMethod(order.payment_provider, order).title}</p>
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
              <button class="btn" data-kind="main" ...${act('confirm-receipt', {})}>
                ${t('I’ve received my order')}
              </button>
            `}
            ${!isCancelled && order.fulfilment_status === 'UNFULFILLED' && html`
              <button class="btn" ...${act('cancel', {}, question)}>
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

export const start = starter(({ bank }) => html`
  <${Loaded} load=${load}>${(/** @type {any} */ order) => (order ? html`<${Order} first=${order} bank=${bank} />` : html`<${Missing} />`)}<//>
`);
