// What is due for an order, until when, and the ways to pay it.

import { clock, deadline, money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isUnpaid } from '../../browser/lib/orders.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { customer, send } from './api.js';
import { hasExpired, isOpen, useAttempt, useExpiry } from './attempt.js';
import { Choices } from './choices.js';
import { CopyButton } from './copy-button.js';
import { PayByCard } from './gift-cards.js';
import { HuabeiChoice } from './huabei.js';
import { ibanIn, splitAtIbans } from './iban.js';
import { hasNoDelivery } from './order-status.js';
import { Countdown, Failure, Notice, useAction } from './page.js';
import { depositTerms, flashSalesIn, paymentMethod, slowTransferText } from './payment.js';
import { QrCode } from './qr-code.js';
import { failureText } from './reasons.js';
import {
  hasScene,
  hasWayToPay,
  huabeiPlans,
  isBlockedByWechat,
  isLikeTransfer,
  isPhone,
  manualMethods,
  needsWechat,
  ownMethod,
  sceneOf,
} from './scenes.js';
import { ensureOpenid, isBackFromWechat } from './wechat.js';

/** Later deadlines are shown as a date. */
const COUNTDOWN_MS_MAX = 3_600_000;

/**
 * @typedef {{ order: any, token?: string, methods: string, onChange: () => Promise<unknown>,
 *   onAttemptEnd: (index: number) => unknown }} Props
 *   `methods`: those that pay at once, separated by blanks.
 */

/** @param {Props & { bank: string, transfers?: string, cash?: string, giftCards?: string }} props The last three are present if offered. */
export function Due({ bank, transfers, cash, giftCards, ...props }) {
  const { order } = props;
  const { status, deadlines = {}, payment_provider: provider, amount_due: due = order.totals.grand_total } = order;
  const amount = money(due);
  const terms = depositTerms(order.deposit_refundable);
  if (status === 'DEPOSIT_PAID') {
    const { amount: balance, from, until } = order.payments[1];
    return html`
      <${Notice}
        text=${`${t('Pay the balance of {amount} here between {from} and {until}.', { amount: money(balance), from: deadline(from), until: deadline(until) })} ${terms}`}
      />
    `;
  }
  if (provider === 'cash_on_delivery') {
    const text = hasNoDelivery(order)
      ? t('Please pay {amount} when we fulfil your order.', { amount })
      : t('Please pay {amount} on delivery.', { amount });
    return order.amount_due?.amount > 0 && html`<${Notice} text=${text} />`;
  }
  const isFirst = isUnpaid(order);
  if (!isFirst && status !== 'AWAITING_BALANCE') return null;
  if (order.payment_in_transit)
    return html`
      <${Notice}
        text=${t(
          'Your bank is processing the payment, which can take a few days. We’ll hold your items, so there is no need to pay again.',
        )}
      />
    `;
  const until = Date.parse(isFirst ? order.expire_time : deadlines.balance_until);
  const kind = order.payments?.[isFirst ? 0 : 1]?.kind;
  // A replacement has had no checkout in which the buyer could choose a transfer.
  const mayTransfer = !!order.replaces && transfers !== undefined;
  const reference = order.short_no ?? order.order_no;
  // Nor has a manual order. Its buyer chooses among all methods here, as after a gift card.
  const takesCards = giftCards !== undefined;
  const choosesHere = isFirst ? order.manual || (takesCards && !provider && !order.replaces) : provider === 'gift_card';
  /** @type {(string | false)[]} */
  const later = choosesHere
    ? [transfers !== undefined && 'bank_transfer', cash !== undefined && !kind && 'cash_on_delivery']
    : [];
  if (choosesHere || order.replaces) later.push(...manualMethods());
  const methods = [props.methods, ...later].filter(Boolean).join(' ');
  const own = isLikeTransfer(provider) ? ownMethod(provider) : {};
  const details = order.payment_instructions ?? own.instructions ?? bank ?? '';
  const iban = ibanIn(details);
  const transfer = html`
    <div class="transfer">
      <b>${own.label ? `${own.label} · ${amount}` : t('Transfer {amount}', { amount })}</b>
      <p class="as-typed">${splitAtIbans(details).map((part, at) => (at % 2 ? html`<span class="iban">${part}</span>` : part))}</p>
      <p>${t('Reference: {no}', { no: reference })}</p>
      <div class="btn-row">
        ${(own.label ? iban : bank) && html`
          <${CopyButton} text=${iban ?? bank} label=${iban ? t('Copy the IBAN') : t('Copy the bank details')} />
        `}
        <${CopyButton} text=${reference} label=${t('Copy the reference')} />
      </div>
    </div>
  `;
  return html`
    <section class="pay-now">
      <div>
        ${order.replaces ? html`
          <b>${t('Please pay the price difference')}</b>
        ` : until - clock() < COUNTDOWN_MS_MAX ? html`
          <b>${t('Pay within')}</b>
          <${Countdown} until=${until} />
        ` : html`
          <b>${t('Pay by {time}', { time: deadline(until) })}</b>
        `}
        ${!kind && order.payment_status === 'PARTIALLY_PAID' && html`
          <p class="small">${t('We have received part of the total. Please pay the rest.')}</p>
        `}
        ${!order.replaces && html`<p class="small dim">${kind ? terms : t('We’ll hold your items until then.')}</p>`}
        ${isLikeTransfer(provider) && flashSalesIn(order).length > 0 && html`<p class="small">${slowTransferText()}</p>`}
      </div>
      ${due.amount === 0 ? html`
        <${ConfirmFree} kind=${kind} ...${props} />
      ` : isLikeTransfer(provider) || (mayTransfer && !offeredBy({ methods, order }).length) ? (
        transfer
      ) : html`
        <${PayNow} key=${`${kind} ${order.receipts?.length}`} kind=${kind} due=${due} ...${props} methods=${methods} />
        ${mayTransfer && html`<div class="stack ways">${transfer}</div>`}
      `}
      ${takesCards && due.amount > 0 && html`<${PayByCard} ...${props} />`}
    </section>
  `;
}

/** An order of a guest has no wallet, also in its buyer's account. @param {any} order */
const hasWallet = order => order.user_id === customer.value?.id;

/** @param {Pick<Props, 'methods' | 'order'>} props */
const offeredBy = ({ methods, order }) =>
  methods.split(' ').filter(id => id && hasWayToPay(id) && (id !== 'balance' || hasWallet(order)));

/** Any attempt completes an order that has nothing left to pay. @param {Props & { kind?: string }} props */
function ConfirmFree({ order, token, onChange, kind }) {
  const { isBusy, problem, on } = useAction();
  const { order_no, totals } = order;
  const request = {
    order_no,
    kind,
    provider: hasWallet(order) ? 'balance' : 'bank_transfer',
    expected_total: totals.grand_total,
  };
  return html`
    <button
      class="btn"
      data-kind="main"
      data-size="l"
      aria-busy=${isBusy}
      onClick=${on(() => send('POST', '/payments', request, token).then(onChange))}>
      ${t('Confirm order')}
    </button>
    <div class="stack ways">
      <${Failure} of=${problem} />
    </div>
  `;
}

/** @param {Props & { kind?: string, due: { amount: number, currency: string } }} props */
function PayNow({ order, token, methods, onChange, onAttemptEnd, kind, due }) {
  const { attempt: latest, sheet, start, query, stay } = useAttempt(order, token, onAttemptEnd);
  const { isBusy, problem, run, on } = useAction();
  const [chosen, choose] = useState(isBackFromWechat('PAY') ? 'wechat' : '');
  const [chosenMonths, chooseMonths] = useState(/** @type {number | undefined} */ (undefined));
  // A slow provider must not take away a buyer who has chosen another method since.
  useEffect(stay, [chosen]);
  const offered = offeredBy({ methods, order });
  const provider =
    [chosen, latest?.provider, order.payment_provider ?? 'balance'].find(id => offered.includes(id ?? '')) ?? offered[0];
  const plans = huabeiPlans(provider, due);
  const months = plans.find(plan => plan.months === (chosenMonths ?? latest?.huabei?.months))?.months;
  const request = { provider, kind, expected_total: order.totals.grand_total, huabei_months: months };
  const isBlocked = isBlockedByWechat(provider);
  const isElsewhere = needsWechat(provider);
  const usesSheet = sceneOf(provider) === 'JSAPI' && !isElsewhere;
  // Inside WeChat, the code or link of an attempt from another device is of no use.
  const isUsable = latest?.provider === provider && (!usesSheet || latest?.scene === 'JSAPI');
  const attempt = isUsable && latest?.huabei?.months === months ? latest : undefined;
  const startWithSheet = async () => start({ ...request, scene: 'JSAPI', ...(await ensureOpenid()) });
  const isExpired = useExpiry(attempt);
  const showsCode = sceneOf(provider) === 'NATIVE' && !isBlocked;
  const startWithCode = () => run(() => start({ ...request, scene: 'NATIVE' }));
  useEffect(() => {
    // A QR code commits the buyer to nothing, so a new order shows it at once.
    if (showsCode && order.history.length === 1) startWithCode();
    if (usesSheet && isBackFromWechat('PAY')) run(startWithSheet);
  }, []);
  useEffect(() => {
    // Only on arrival: a page that stays open for days would use up the attempts of the order.
    if (showsCode && hasExpired(attempt)) startWithCode();
  }, [!latest]);
  if (!provider) return html`<${Notice} tone="warn" text=${t('This order can’t be paid here. Please contact the shop to pay it.')} />`;

  const paysLater = isLikeTransfer(provider) || provider === 'cash_on_delivery';
  const pay = (scene = sceneOf(provider), more = {}) =>
    on(() => {
      if (paysLater) return send('POST', '/payments', { ...request, order_no: order.order_no }, token).then(onChange);
      if (provider === 'balance') return send('POST', `/orders/${order.order_no}/pay`, request).then(onChange);
      return start({ ...request, scene, ...more });
    });
  const [amount, { title }] = [money(due), paymentMethod(provider, order)];
  const { code_url, url, params } = attempt?.action ?? {};
  const code = !isBlocked && code_url;
  const isPaid = !!latest?.paid_at && !latest.surplus;
  const havePaid = attempt?.status === 'PENDING' && html`<${HavePaid} key=${attempt.id} check=${() => query(attempt.id)} />`;
  const newCode = html`
    <button
      class="btn"
      data-kind=${isExpired && showsCode ? 'main' : undefined}
      aria-busy=${isBusy}
      onClick=${pay('NATIVE', isExpired ? {} : { renew: true })}>
      ${t('New code')}
    </button>
  `;
  const label = { DEPOSIT: t('Pay deposit of {amount}', { amount }), BALANCE: t('Pay balance of {amount}', { amount }) }[
    kind ?? ''
  ];
  return html`
    ${!isBlocked && !isElsewhere && !(code && showsCode) && html`
      <button
        class="btn"
        data-kind="main"
        data-size="l"
        aria-busy=${isBusy}
        disabled=${isPaid || sheet === 'OPEN' || (isOpen(attempt) && !url && !code && !params)}
        onClick=${usesSheet ? on(startWithSheet) : pay()}>
        ${paysLater ? t('Confirm order') : (label ?? t('Pay {amount}', { amount }))}
      </button>
    `}
    <div class="stack ways">
      ${code ? html`
        <${Scan} code=${code} name=${title} amount=${amount} isExpired=${isExpired}>
          <div class="line" data-wrap>
            ${newCode}
            ${havePaid}
          </div>
        <//>
      ` : (
        !isBusy && attempt && !(isBlocked && isOpen(attempt)) && html`<${Progress} of=${attempt} sheet=${sheet} />`
      )}
      ${!code && havePaid}
      <${Failure} of=${problem} />
      ${isBlocked && html`<${Notice} tone="warn" text=${outsideWechat(provider)} />`}
      ${isElsewhere && html`
        <${Notice} text=${t('To pay on this phone, send this page’s link to yourself in WeChat, and open it there.')} />
        <${CopyButton} text=${location.origin + location.pathname + (token ? `#${token}` : '')} label=${t('Copy the link')} />
      `}
      ${provider === 'wechat' &&
        (sceneOf(provider) === 'H5' || isElsewhere) &&
        hasScene(provider, 'NATIVE') &&
        !isBlocked &&
        !code && html`
          <button class="btn" onClick=${pay('NATIVE')}>
            ${t('Show a QR code for another phone')}
          </button>
        `}
      ${offered.length > 1 && html`
        <fieldset aria-label=${t('Payment method')} disabled=${isBusy}>
          <${Choices} name="provider" value=${provider} onInput=${choose} options=${offered.map(id => paymentMethod(id, order))} />
        </fieldset>
      `}
      ${plans.length > 0 && !isBlocked && html`<${HuabeiChoice} ...${{ plans, due, months, isBusy }} onInput=${chooseMonths} />`}
    </div>
  `;
}

/** @param {string} provider */
const outsideWechat = provider =>
  sceneOf(provider) === 'NATIVE'
    ? t(
        'This can’t be paid inside WeChat. Copy this page’s link from the ··· menu, open it on a computer, and scan the code there.',
      )
    : t('To pay on this phone, open this page in your browser from the ··· menu.');

/** @param {{ check: () => Promise<void> }} props */
function HavePaid({ check }) {
  const { isBusy, problem, on } = useAction();
  const [isChecked, setChecked] = useState(false);
  return html`
    <div class="line" data-wrap data-gap="l">
      <button class="btn" aria-busy=${isBusy} onClick=${on(() => check().then(() => setChecked(true)))}>
        ${t('I have paid')}
      </button>
      <span class="small dim" role="status">
        ${isChecked && !isBusy && t('No confirmation yet. This page shows it as soon as it arrives.')}
      </span>
    </div>
    <${Failure} of=${problem} />
  `;
}

/** @param {{ code: string, name: string, amount: string, isExpired: boolean, children: any }} props */
const Scan = ({ code, name, amount, isExpired, children }) => html`
  <div class="scan">
    ${!isExpired && html`<${QrCode} text=${code} label=${t('QR code for {name}', { name })} />`}
    <div class="stack" data-gap="s" role="status">
      <b>${amount}</b>
      ${isExpired ? html`
        <p>${t('The code has expired. Get a new one to pay.')}</p>
      ` : html`
        <p>
          ${isPhone
            ? t('Scan this code with another phone to pay with {name}, or open this page on a computer.', { name })
            : t('Scan this code to pay with {name}.', { name })}
        </p>
        <span class="live">${t('Waiting for your payment')}</span>
      `}
      ${children}
    </div>
  </div>
`;

/** @param {{ of: import('./attempt.js').Payment, sheet?: import('./payment-sheet.js').SheetState }} props */
function Progress({ of: { status, failure_code }, sheet }) {
  switch (status) {
    case 'CREATED':
      return html`<${Notice} text=${t('The payment service is slow to respond. We keep trying.')} />`;
    case 'PENDING':
      if (sheet === 'CANCELLED') return html`<${Notice} text=${t('You cancelled the payment. You can pay again.')} />`;
      if (sheet === 'FAILED')
        return html`<${Notice} tone="bad" text=${t('WeChat did not complete the payment. If you were not charged, please try again.')} />`;
      return html`<${Notice} text=${t('Waiting for confirmation. If you have paid, there is no need to pay again.')} />`;
    case 'FAILED':
      return html`<${Notice} tone="bad" text=${failureText(failure_code)} />`;
    case 'CLOSED':
      return html`<${Notice} tone="warn" text=${t('This payment was closed. Please start it again.')} />`;
  }
}
