// `/o/{order_no}`: progress, payment, parcels, returns and contents of an order. The page updates itself.

import { Icon } from '../../browser/components/basic.js';
import { deadline, money, time } from '../../browser/lib/format.js';
import { kindsFor, unitsOf } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { hasOpenCase, hasRecipient, shortNumber, wholeShipment } from '../../browser/lib/orders.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Address, AddressEditor, addressIn } from './address.js';
import { send } from './api.js';
import { hasApproved } from './attempt.js';
import { Items, Totals } from './bill.js';
import { Invoices } from './billing.js';
import { CaseRequest } from './case-request.js';
import { CasePanel } from './case.js';
import { OrderCards } from './gift-cards.js';
import { Entries } from './line-name.js';
import { load, mayOpen, path, paysOnly, stepTo, token, useLiveOrder } from './live-order.js';
import { hasNoDelivery, isHeldUp, statusOf } from './order-status.js';
import { Failure, Loaded, Notice, link, starter, useAction } from './page.js';
import { Parcels, TrackingNo } from './parcels.js';
import { Due } from './pay.js';
import { lateTransferText, paymentMethod } from './payment.js';
import { isLikeTransfer } from './scenes.js';
import { AccountRequest, Refunds } from './refunds.js';
import { OrderReviews } from './reviews.js';
import { reportPurchase } from './shop-events.js';
import { OrderWithdrawal, WithdrawalNotice, WithdrawalPeriod } from './withdrawal.js';

/** A notice about another order of the same purchase. @param {{ no: string, label: string, text: (string | false)[] }} props */
function LinkedOrder({ no, label, text }) {
  const sentences = [...text, !mayOpen(no) && t('It has a link of its own. Ask the shop if you don’t have it.')];
  return html`<${Notice} text=${sentences.filter(Boolean).join(' ')}>${mayOpen(no) && html`<a href=${link(`/o/${no}`)}>${label}</a>`}<//>`;
}

/** @param {{ order: any }} props */
function Stages({ order }) {
  if (isHeldUp(order)) return null;
  if (hasNoDelivery(order)) {
    const isNext = ['PAID', 'CONFIRMED'].includes(order.status) && !order.replaces && !order.awaited_stock?.length;
    return isNext && html`<${Notice} text=${t('There is no parcel to wait for. This page shows when we have fulfilled your order.')} />`;
  }
  const stages = [
    ['receipt-text', t('Ordered'), order.created_at],
    ['credit-card', stepTo(order, 'CONFIRMED') ? t('Confirmed') : t('Paid'), stepTo(order, 'PAID', 'CONFIRMED')?.time],
    ['truck', t('In transit'), stepTo(order, 'PARTIALLY_SHIPPED', 'SHIPPED')?.time],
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
function refundText({ refund_due, payment_status, payment_provider, history }) {
  if (refund_due) return t('We’ll pay {amount} back to you.', { amount: money(refund_due) });
  if (payment_status === 'PARTIALLY_PAID') return t('The deposit is not refunded.');
  if (payment_status === 'REFUNDED') return t('Your payment has been refunded.');
  if (hasApproved) return t('This order had already ended, so we have not taken your PayPal payment.');
  return isLikeTransfer(payment_provider) && history.at(-1).cause === 'EXPIRED' ? lateTransferText() : t('Nothing was charged.');
}

/** @param {{ first: any, bank: string, transfers?: string, cash?: string, giftCards?: string, methods: string, regions: string, country: string, destinations: string, billing?: string, reviews?: string }} props */
function Order({ first, bank, transfers, cash, giftCards, methods, regions, country, destinations, billing, reviews }) {
  const { order, reload, reloadAll, catchUp, isLive } = useLiveOrder(first);
  useLayoutEffect(() => reportPurchase(order), [order]);
  const { isBusy, problem, on } = useAction();
  /** What could be returned when the form was opened. */
  const [requesting, setRequesting] = useState(null);
  const [isWithdrawing, setWithdrawing] = useState(false);
  const [isMoving, setMoving] = useState(false);
  const heading = useRef(/** @type {HTMLElement | null} */ (null));
  /** @param {any} returnable */
  const request = (returnable, withdraws = false) => {
    setWithdrawing(withdraws);
    setRequesting(returnable);
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  };
  /** Returns the props of a button. @param {string} step @param {string} [question] */
  const act = (step, question) => ({
    'aria-busy': isBusy,
    onClick: on(async () => {
      if (!question || confirm(question)) await send('POST', `${path}/${step}`, {}, token).then(reload);
    }),
  });
  const isCancelled = ['CANCELLED', 'REFUNDING', 'REFUNDED'].includes(order.status);
  const isFinal = ['CANCELLED', 'CLOSED', 'REFUNDED'].includes(order.status);
  const provider =
    order.receipts?.findLast((/** @type {any} */ one) => one.provider !== 'gift_card')?.provider ??
    (!stepTo(order, 'PAYING') && order.payment_provider);
  const losesDeposit =
    order.deposit_kept_on_cancel || (['DEPOSIT_PAID', 'AWAITING_BALANCE'].includes(order.status) && order.deposit_refundable === false);
  const question = losesDeposit ? t('Cancel this order? You will lose your deposit.') : t('Cancel this order?');
  const { carrier, tracking_no } = wholeShipment(order) ?? {};
  const shipment = [order.shipping_method?.name, carrier].filter(Boolean).join(' · ');
  const { returnable, replaces } = order;
  const isUnshipped = order.fulfilment_status === 'UNFULFILLED';
  const needsStaff = returnable?.lines?.some(
    (/** @type {any} */ line) =>
      line.unshipped > 0 && (line.personalised || returnable.withdrawal?.staff_line_ids.includes(line.line_id)),
  );
  const isBinding = needsStaff && !['CREATED', 'PAYING'].includes(order.status);
  const isOnlyCancelled = isUnshipped && !isBinding && unitsOf(order.lines) === 1;
  const canRequest = returnable && !returnable.obstacle && kindsFor(returnable, order).length > 0 && !isOnlyCancelled;
  const keepsFreeItem = returnable?.lines?.some(
    (/** @type {any} */ line) => !line.unit_value.amount && line.shipped + line.unshipped > 0,
  );
  const canMove = isUnshipped && !isCancelled && order.status !== 'ON_HOLD' && order.isAlone && !paysOnly();
  /** @param {object} address */
  const move = async address => {
    await send('POST', `${path}/address`, { address }, token).finally(reload);
    setMoving(false);
  };
  const requestLabel = isUnshipped ? t('Cancel items') : t('Return or exchange');
  const Request = isWithdrawing ? OrderWithdrawal : CaseRequest;
  const formTitle = isWithdrawing ? t('Withdrawal from your order') : requestLabel;
  const right = returnable?.withdrawal;
  const header = html`
    <header>
      <p class="dim">${t('Order {no}', { no: order.short_no ?? shortNumber(order.order_no) })}</p>
      <h1 class="big" aria-live="polite" tabindex="-1" ref=${heading}>
        ${requesting ? formTitle : statusOf(order).heading}
      </h1>
    </header>
  `;
  if (requesting)
    return html`
      <div class="status">
        ${header}
        <${Request}
          order=${order}
          returnable=${requesting}
          token=${token}
          onClose=${() => request(null)}
          onDone=${() => reloadAll().then(() => request(null))}
        />
      </div>
    `;
  return html`
    <div class="status">
      ${header}
      ${right?.needs_confirmation ? html`
        <${Notice} tone="warn" text=${t('We have received a withdrawal from this order. Did you send it?')} />
        <div class="btn-row">
          <button
            class="btn"
            data-kind="main"
            onClick=${on(() => send('POST', `${path}/confirm-revocation`, {}, token).finally(reloadAll))}>
            ${t('Yes, I sent it')}
          </button>
          <button class="btn" onClick=${on(() => send('POST', `${path}/keep`, {}, token).finally(reloadAll))}>
            ${t('Keep my order')}
          </button>
        </div>
      ` : (
        right?.declared_at && html`<${WithdrawalNotice} at=${right.declared_at} isOpen=${right.is_open} />`
      )}
      ${order.adds_to && html`
        <${LinkedOrder}
          no=${order.adds_to}
          label=${t('Original order')}
          text=${[
            t('These items were added to your earlier order.'),
            isUnshipped && !isCancelled && !order.isAlone && t('To change the address, open that order.'),
          ]}
        />
      `}
      ${order.additions?.map((/** @type {string} */ no) => html`
        <${LinkedOrder}
          key=${no}
          no=${no}
          label=${t('View order')}
          text=${[t('The items that were added later are in an order of their own.')]}
        />
      `)}
      ${replaces && html`
        <${LinkedOrder}
          no=${replaces.order_no}
          label=${t('Original order')}
          text=${[
            isUnshipped && !isCancelled
              ? t('We’ll ship this replacement when we have checked your return.')
              : t('This order is the replacement in an exchange.'),
          ]}
        />
      `}
      ${isCancelled ? (
        !order.refunds.length && html`<${Notice} text=${refundText(order)} />`
      ) : html`
        <${Stages} order=${order} />
        <${Due} ...${{ order, token, bank, transfers, cash, giftCards, methods }} onChange=${reload} onAttemptEnd=${catchUp} />
      `}
      <div class="stack panels">
        ${order.has_gift_cards && !paysOnly() && html`<${OrderCards} order=${order} token=${token} />`}
        ${order.cases.map((/** @type {any} */ one, /** @type {number} */ at) => html`
          <${CasePanel} key=${one.id} one=${one} number=${order.cases.length - at} token=${token} onChange=${reload} />
        `)}
        ${reviews !== undefined && !isUnshipped && !paysOnly() && html`<${OrderReviews} order=${order} />`}
        <${Parcels} of=${order.parcels} order=${order} />
      </div>
      <${AccountRequest} order=${order} />
      <${Refunds} of=${order.refunds} order=${order} />
      ${canRequest && returnable.withheld && keepsFreeItem && html`
        <${Notice}
          text=${t(
            'We have withheld {amount} for free items that your order no longer earns. To get this money, return them or tell us that they never arrived.',
            {
              amount: money(returnable.withheld),
            },
          )}>
          <button type="button" onClick=${() => request(returnable)}>
            ${t('Request this money')}
          </button>
        <//>
      `}
      <${Failure} of=${problem} />
      <div class="halves-buyer">
        <section>
          <h2>${t('Your items')}</h2>
          <${Items} bill=${order} />
          <${Totals} bill=${order} />
        </section>
        <section>
          ${(shipment || tracking_no) && html`
            <div>
              <h2>${tracking_no ? t('Your parcel') : t('Shipping method')}</h2>
              <p class="dim">
                ${shipment}
                ${tracking_no && html`
                  ${shipment && ' · '}
                  <${TrackingNo} carrier=${carrier ?? ''} number=${tracking_no} />
                `}
              </p>
            </div>
          `}
          ${hasRecipient(order) && html`
            <div>
              <h2>${t('Delivery address')}</h2>
              ${isMoving && canMove ? html`
                <${AddressEditor}
                  address=${addressIn(order.address)}
                  regions=${regions}
                  served=${destinations.split(' ').filter(Boolean)}
                  home=${country}
                  onSave=${move}
                  onCancel=${() => setMoving(false)}
                />
              ` : html`
                <${Address} of=${order.address} />
              `}
            </div>
          `}
          ${provider && html`
            <div>
              <h2>${t('Payment method')}</h2>
              <p class="dim">${paymentMethod(provider, order, !hasNoDelivery(order)).title}</p>
              ${hasNoDelivery(order) && order.payment_status === 'PAID' && !isCancelled && html`<p class="good strong">${t('Paid')}</p>`}
            </div>
          `}
          ${billing !== undefined && html`<${Invoices} ...${{ order, token, regions }} offered=${billing} home=${country} />`}
          ${order.fields && html`
            <div class="two-lines">
              <h2>${t('Your details')}</h2>
              <${Entries} of=${order} />
            </div>
          `}
          ${order.note && html`
            <div>
              <h2>${t('Your note')}</h2>
              <p class="dim as-typed">${order.note}</p>
            </div>
          `}
          <div class="btn-row">
            ${order.allowed_transitions.includes('COMPLETED') && !hasOpenCase(order) && !paysOnly() && html`
              <button class="btn" data-kind=${isHeldUp(order) ? undefined : 'main'} ...${act('confirm-receipt')}>
                ${t('I’ve received my order')}
              </button>
            `}
            ${right?.is_possible && !right.needs_confirmation && html`
              <button class="btn" onClick=${() => request(returnable, true)}>
                ${t('Withdraw from contract here')}
              </button>
            `}
            ${canRequest && html`
              <button class="btn" onClick=${() => request(returnable)}>
                ${requestLabel}
              </button>
            `}
            ${canMove && hasRecipient(order) && !isMoving && html`
              <button class="btn" onClick=${() => setMoving(true)}>
                ${t('Change address')}
              </button>
            `}
            ${!isCancelled && isUnshipped && !isBinding && !replaces && !hasOpenCase(order) && !paysOnly() && html`
              <button class="btn" ...${act('cancel', question)}>
                ${t('Cancel order')}
              </button>
            `}
            <a class="btn" href=${link('/')}>
              ${t('Continue shopping')}
            </a>
          </div>
          ${right?.is_possible && !right.until && html`<${WithdrawalPeriod} />`}
          ${right?.is_possible && right.until && html`
            <p class="small dim">${t('You can withdraw without a reason until {time}.', { time: deadline(right.until) })}</p>
          `}
          ${canRequest && returnable.until && !(right?.is_possible && right.until > returnable.until) && html`
            <p class="small dim">${t('You can return items until {time}.', { time: deadline(returnable.until) })}</p>
          `}
          ${returnable?.obstacle === 'WINDOW_CLOSED' && !right?.is_possible && html`
            <p class="small dim">${t('The return period has ended.')}</p>
          `}
          ${!isFinal &&
            (isLive ? html`
              <span class="live">${t('This page updates itself')}</span>
            ` : html`
              <${Notice} tone="warn" text=${t('This page may be out of date. We’re trying to reconnect.')} />
            `)}
          ${token && !paysOnly() && html`
            <p class="small faint">
              ${t('Bookmark this page to find your order again. Anyone with its address can see, change and cancel the order.')}
            </p>
          `}
        </section>
      </div>
    </div>
  `;
}

/** A provider's app returns to the phone's default browser, which may not be the one that knows the order. */
const Returned = () => html`
  <div class="empty">
    <${Icon} name="smartphone" />
    <h1>${t('Your order is in another browser')}</h1>
    <p>
      ${t('Go back to the browser or app in which you ordered. It shows whether your payment has arrived, so don’t pay again.')}
    </p>
    <p class="dim">${t('Order {no}', { no: shortNumber(location.pathname.split('/')[2]) })}</p>
    <div class="btn-row">
      <a class="btn" href=${link('/account')}>
        ${t('Your account')}
      </a>
    </div>
  </div>
`;

function Missing() {
  // The order's link differs from this address only in its fragment, so the browser would not load it.
  useEffect(() => addEventListener('hashchange', () => location.reload()), []);
  return html`
    <div class="empty">
      <${Icon} name="search" />
      <h1>${t('Order not found')}</h1>
      <p>${t('Sign in to the account that placed it. If you ordered as a guest, we can e-mail you its link.')}</p>
      <div class="btn-row">
        <a class="btn" data-kind="main" href=${`${link('/account')}#find`}>
          ${t('Find my order')}
        </a>
        <a class="btn" href=${link('/account')}>
          ${t('Your account')}
        </a>
      </div>
    </div>
  `;
}

const Unknown = new URLSearchParams(location.search).has('returned') ? Returned : Missing;

export const start = starter(props => html`
  <${Loaded} load=${load}>${(/** @type {any} */ order) => (order ? html`<${Order} first=${order} ...${props} />` : html`<${Unknown} />`)}<//>
`);
