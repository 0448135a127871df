// What staff can do with an order. The server lists the possible steps in `allowed_transitions`, but for
// plain orders it omits holding, delivery and closing; those follow from the status.

import { useResource } from '../../lib/api.js';
import { money, now } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { hasOpenCase, isRefundable, isToShip, isUnpaid, mayHaveCase } from '../../../browser/lib/orders.js';
import { isManual } from '../../lib/payments.js';
import { isInUse } from '../../lib/places.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { AddressFields } from '../../components/address.js';
import { AnnotationDialog } from '../../components/annotation.js';
import { Icon } from '../../../browser/components/basic.js';
import { useIsOwnReceipt } from '../../components/approval.js';
import { paymentMethods, useSetting } from '../../components/choices.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { Amount, Check, Select, Text } from '../../../browser/components/fields.js';
import { useOwnFields } from '../../components/own-fields.js';
import { Banner } from '../../components/state.js';
import { NewCaseDialog } from './new-case.js';
import { CorrectionDialog } from './own-fields.js';
import { hasPayLink, OrderLink, PayLink } from './pay-link.js';
import { amountDue } from './payment.js';
import { RefundDialog, restOf } from './refund.js';
import { isReducible, RemoveItems } from './remove.js';
import { RevocationDialog } from './revocation.js';
import { ShipDialog } from './ship.js';
import { PersonalisedHint } from './personalised.js';

/** @typedef {import('../../../browser/types').Order} Order */
/** @typedef {import('../../components/actions.js').Action} Action */

/** @param {Order} order */
const hasMoneyToRefund = order => isRefundable(order) && order.totals.grand_total.amount > 0;

/** Whether an expired order still accepts its transfer. @param {Order} order */
const awaitsLateTransfer = order => now.value <= Date.parse(order.deadlines?.transfer_until ?? '');

/** Returns the ways to record cash or a transfer. The page of a payment has them too. @param {Order} order @returns {Action[]} */
export const receiptActions = order => payments(order).filter(one => one.path === 'confirm-payment');

/** @param {import('../../components/form.js').Binder} field */
const referenceFields = field => html`
  <${Text} autofocus ...${field('reference', t('Reference'))} help=${t('Such as the number of the transfer or receipt.')} />
  <${Check} ...${field('shared', t('This payment covers several orders'))} />
`;

/** @param {Order} order @param {string[]} methods those that the shop offers @returns {Action[]} */
function payments(order, methods = []) {
  const due = amountDue(order);
  const amount = due && money(due);
  // With both, a page that is out of date pays neither another amount nor the next part of a presale.
  const expected = { expected_total: order.totals.grand_total, kind: order.payments?.[isUnpaid(order) ? 0 : 1]?.kind };
  const isDue = due && order.status !== 'DEPOSIT_PAID';
  const isInParts = !order.payments?.length && !!due?.amount;
  const provider = [order.payment_provider].find(isManual);
  const collectsLater = provider === 'cash_on_delivery' && isToShip(order);
  return [
    {
      path: 'confirm-payment',
      when: isDue,
      needs: 'wallets:write',
      main: !!provider || (!!order.replaces && methods.includes('bank_transfer')),
      icon: 'banknote',
      label: t('Confirm payment'),
      note: t('Do this only when the money has arrived. It cannot be undone.'),
      verbOf: ({ amount: entered = due }) =>
        entered.amount >= 0 ? t('Confirm {amount}', { amount: money(entered) }) : undefined,
      done: t('Payment received'),
      initial: {
        ...expected,
        provider: provider ?? 'bank_transfer',
        amount: isInParts ? (order.due_for_shipped ?? due) : undefined,
      },
      // The same amount with the same reference is the same money, which the server does not count again.
      unchanged: t('This payment is already recorded. For a further one, enter another reference.'),
      form: field => html`
        ${collectsLater && html`
          <${Banner}
            tone="warn"
            text=${t('Some items have not been shipped. What you confirm for them now, the carrier will not collect.')}
          />
        `}
        ${isInParts && html`
          <${Amount}
            ...${field('amount', t('Amount received'))}
            help=${t('{amount} is due. If less has arrived, the rest stays due.', { amount })}
          />
        `}
        <${Select}
          ...${field('provider', t('Payment method'))}
          options=${Object.keys(paymentMethods())
            .filter(isManual)
            .map(one => [one, paymentMethods()[one].name])}
        />
        ${referenceFields(field)}
      `,
    },
    {
      path: 'confirm-payment',
      when: awaitsLateTransfer(order),
      needs: 'wallets:write',
      main: true,
      icon: 'banknote',
      label: t('Confirm late transfer'),
      note: t('Reopens the order at its old prices, if its items are still available. Otherwise send the money back.'),
      verb: t('Confirm {amount}', { amount: money(order.payments?.[0]?.amount ?? order.totals.grand_total) }),
      done: t('Payment received'),
      initial: {
        ...expected,
        kind: order.payments?.[0]?.kind,
        provider: provider?.startsWith('manual_') ? provider : 'bank_transfer',
      },
      form: referenceFields,
    },
    {
      path: 'pay',
      when: isUnpaid(order) && !order.replaces && !order.payments?.length && methods.includes('cash_on_delivery'),
      icon: 'truck',
      label: t('Switch to cash on delivery'),
      note: t('The order no longer expires, and can be shipped before it is paid.'),
      done: t('Saved'),
      initial: { ...expected, provider: 'cash_on_delivery' },
    },
    {
      path: 'pay',
      // The carrier collects for a shipped order, until that is closed.
      when: isDue && (order.fulfilment_status === 'UNFULFILLED' || order.status === 'CLOSED'),
      main:
        (order.payment_provider ?? (!order.manual && !order.replaces && 'balance')) === 'balance' && order.status !== 'PAYING',
      icon: 'wallet',
      label: t('Pay from wallet'),
      note: t('The amount is taken from the customer’s wallet right away.'),
      verb: t('Pay {amount}', { amount }),
      done: t('Paid'),
      initial: { ...expected, provider: 'balance' },
    },
    {
      path: 'gift-cards',
      when: isInUse('GIFT_CARDS') && (isUnpaid(order) || order.status === 'AWAITING_BALANCE'),
      icon: 'gift',
      label: t('Use a gift card'),
      required: ['code'],
      form: field => html`<${Text} autofocus autocomplete="off" ...${field('code', t('Gift card code'))} />`,
    },
    {
      path: 'payment-link',
      // The page of a manual order shows it at the top.
      when: hasPayLink(order) && !order.manual,
      icon: 'external-link',
      label: t('Link to pay'),
      dialog: onClose => html`
        <${Dialog} title=${t('Link to pay')} onClose=${onClose}>
          <${PayLink} order=${order} />
        <//>
      `,
    },
    {
      path: 'confirm-refund',
      // Refunds that are listed are confirmed on their own pages.
      when: order.refund_due && !order.refunds,
      needs: 'wallets:write',
      main: true,
      icon: 'undo-2',
      label: t('Confirm refund'),
      note: t('Do this when you have paid the money back to the buyer.'),
      verb: t('Confirm {amount}', { amount: order.refund_due && money(order.refund_due) }),
      done: t('Refunded'),
      form: field => html`<${Text} autofocus ...${field('reference', t('Reference'))} />`,
    },
  ];
}

/** @param {Order} order @param {() => void} onShipped @param {boolean} needsNoParcel @param {string[]} methods @returns {Action[]} */
function actions(order, onShipped, needsNoParcel, methods) {
  const { status } = order;
  const can = (/** @type {Order['status']} */ next) => order.allowed_transitions.includes(next);
  const isOpen = status !== 'REFUNDING' && order.fulfilment_status === 'UNFULFILLED' && (can('CANCELLED') || can('REFUNDING'));
  const keepsDeposit =
    order.deposit_kept_on_cancel || (order.deposit_refundable === false && ['DEPOSIT_PAID', 'AWAITING_BALANCE'].includes(status));
  return [
    {
      path: 'ship',
      when: isToShip(order) && needsNoParcel,
      needs: 'shipments:write',
      main: true,
      icon: 'check',
      label: t('Mark as fulfilled'),
      note: t('Nothing in this order needs a parcel. Do this when the buyer has what was ordered.'),
      done: t('Marked as fulfilled'),
    },
    {
      path: 'ship',
      when: isToShip(order) && !needsNoParcel,
      needs: 'shipments:write',
      main: true,
      icon: 'truck',
      label: t('Ship'),
      dialog: onClose => html`
        <${ShipDialog}
          no=${order.order_no}
          onClose=${onClose}
          onDone=${() => {
            onClose();
            onShipped();
          }}
        />
      `,
    },
    {
      path: 'release',
      when: status === 'ON_HOLD' && !order.hold_reasons?.includes('SHORTFALL'),
      main: true,
      icon: 'play',
      label: t('Release hold'),
      note: t('The order can then be shipped.'),
      done: after => (after.status === 'ON_HOLD' ? t('Another automation now holds the order') : t('Hold released')),
    },
    ...payments(order, methods),
    {
      path: 'deliver',
      when: status === 'SHIPPED' && !needsNoParcel,
      needs: 'shipments:write',
      main: order.lines.some(line => (line.refunded_quantity ?? 0) < line.quantity),
      icon: 'house',
      label: t('Mark as delivered'),
      note: t('Do this when the carrier reports the delivery.'),
      done: t('Delivered'),
    },
    {
      path: 'confirm-receipt',
      when: can('COMPLETED') && !hasOpenCase(order),
      main: true,
      icon: 'check',
      label: t('Confirm receipt'),
      note: t('Completes the order. Do this when the buyer has told you that everything arrived.'),
      done: t('Completed'),
    },
    {
      path: 'case',
      when: mayHaveCase(order),
      needs: 'aftersales:write',
      // While a case is open, other items are refunded through cases too.
      plain: hasOpenCase(order),
      icon: 'package-open',
      label: t('Return or exchange'),
      dialog: onClose => html`<${NewCaseDialog} order=${order} onClose=${onClose} />`,
    },
    {
      path: 'revoke',
      when: mayHaveCase(order),
      needs: 'refunds:write',
      icon: 'inbox',
      label: t('Record a withdrawal'),
      dialog: onClose => html`<${RevocationDialog} orderNo=${order.short_no ?? order.order_no} onClose=${onClose} />`,
    },
    {
      path: 'refund',
      when: hasMoneyToRefund(order) && hasOpenCase(order) && restOf(order),
      needs: 'refunds:write',
      icon: 'undo-2',
      label: t('Refund outside the case'),
      dialog: onClose => html`<${RefundDialog} order=${order} onClose=${onClose} />`,
    },
    {
      path: 'hold',
      when: can('SHIPPED'),
      icon: 'pause',
      label: t('Put on hold'),
      note: t('Nobody can ship the order until the hold is released.'),
      done: t('On hold'),
      form: field => html`<${Text} autofocus ...${field('reason', t('Reason'))} help=${t('Only staff see this.')} />`,
    },
    {
      path: 'address',
      when: isOpen,
      icon: 'pencil',
      label: t('Change address'),
      verb: t('Save'),
      initial: { address: order.address ?? {} },
      form: field => html`
        <${AddressFields} field=${field} />
        <${Check}
          ...${field('keep_price', t('Keep the price even if shipping or tax differ there'))}
          help=${t('The buyer pays no more and no less, and the tax stays as it was calculated.')}
        />
      `,
    },
    {
      path: 'link',
      when: !hasPayLink(order),
      icon: 'copy',
      label: t('Copy link'),
      dialog: onClose => html`
        <${Dialog} title=${t('Link to the order')} onClose=${onClose}>
          <${OrderLink} order=${order} />
        <//>
      `,
    },
    {
      path: 'fields',
      when: true,
      icon: 'tag',
      label: t('Own fields of an item'),
      dialog: onClose => html`<${CorrectionDialog} order=${order} line_id=${1} onClose=${onClose} />`,
    },
    {
      path: 'annotation',
      when: true,
      icon: 'database',
      label: t('Data of other systems'),
      dialog: onClose => html`<${AnnotationDialog} of=${order} path=${`/orders/${order.order_no}`} onClose=${onClose} />`,
    },
    {
      path: 'cancel',
      when: awaitsLateTransfer(order),
      danger: true,
      icon: 'circle-x',
      label: t('Refuse late payments'),
      note: t('Money that still arrives no longer reopens the order. This cannot be undone.'),
      done: t('Cancelled'),
    },
    {
      path: 'close',
      when:
        (status === 'COMPLETED' || can('CLOSED') || (status === 'CLOSED' && order.payment_status === 'PARTIALLY_PAID')) &&
        !hasOpenCase(order),
      icon: 'archive',
      label: t('Close order'),
      done: t('Closed'),
      danger: !!order.amount_due,
      note: !order.amount_due
        ? t('This is the last step of an order. It cannot be undone.')
        : t('Closes the order without the money that is still due. Unshipped items are released; shipped ones are not put back.'),
    },
    {
      path: 'cancel',
      when: isOpen && !hasOpenCase(order) && !order.replaces,
      danger: true,
      icon: 'circle-x',
      label: t('Cancel order'),
      title: t('Cancel this order?'),
      cancel: t('Keep the order'),
      done: t('Cancelled'),
      note: order.disputed
        ? t('Its stock is released, and the refund waits for the result of the dispute. This cannot be undone.')
        : order.receipts?.some(one => isManual(one.provider))
          ? t('Its stock is released. You have to pay back cash or a transfer yourself. This cannot be undone.')
          : t('Its stock is released, and a payment goes back the way it came. This cannot be undone.'),
      initial: keepsDeposit ? { refund_deposit: !order.deposit_kept_on_cancel } : {},
      form: field => html`
        <${Text} autofocus ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />
        <${PersonalisedHint} order=${order} />
        ${keepsDeposit && html`
          <${Check}
            ...${field('refund_deposit', t('Refund the deposit'))}
            help=${t('The terms of this presale allow you to keep it.')}
          />
        `}
      `,
    },
  ];
}

/** Returns the first possible step by which an order's unshipped goods stay in the shop. @param {Order} order @returns {Action[]} */
export function waysToDropRest(order) {
  /** @type {Action[]} */
  const ways = [
    ...actions(order, () => {}, false, []).filter(one => one.path === 'cancel'),
    {
      path: 'remove',
      when: isReducible(order),
      icon: 'minus',
      label: t('Remove items'),
      dialog: onClose => html`<${RemoveItems} order=${order} onClose=${onClose} />`,
    },
    {
      path: 'refund',
      when: hasMoneyToRefund(order) && restOf(order),
      needs: 'refunds:write',
      icon: 'undo-2',
      label: t('Refund the rest'),
      dialog: onClose => html`<${RefundDialog} order=${order} onClose=${onClose} />`,
    },
  ];
  const first = ways.find(one => one.when);
  return first ? [{ ...first, plain: true }] : [];
}

/** @param {{ order: Order, needsNoParcel: boolean }} props */
export function Actions({ order, needsNoParcel }) {
  const [shipped, setShipped] = useState(false);
  const [refunding, setRefunding] = useState(false);
  const isOwnReceipt = useIsOwnReceipt(order);
  const checkout = useResource(isUnpaid(order) && may('settings:read') && '/config/checkout').data;
  const methods = checkout?.payment_methods ?? ['bank_transfer', 'cash_on_delivery'];
  const hasWithdrawal = !!useSetting('/config/consumer-rules')?.withdrawal;
  const hasLineFields = useOwnFields('line').length > 0;
  const isDone = shipped && !isToShip(order);
  return html`
    ${hasMoneyToRefund(order) && !hasOpenCase(order) && may('refunds:write') && html`
      <${Button} icon="undo-2" onClick=${() => setRefunding(true)}>
        ${t('Refund')}
      <//>
    `}
    ${isDone && html`<${NextToShip} />`}
    <${ActionButtons}
      of=${actions(order, () => setShipped(true), needsNoParcel, methods)
        .filter(one => !(isOwnReceipt && one.path === 'confirm-refund'))
        .filter(one => hasWithdrawal || one.path !== 'revoke')
        .filter(one => hasLineFields || one.path !== 'fields')
        .map(one => ({ ...one, main: one.main && !isDone }))}
      path=${`/orders/${order.order_no}`}
      needs="orders:write"
      onDone=${() => setShipped(false)}
    />
    ${refunding && html`<${RefundDialog} order=${order} onClose=${() => setRefunding(false)} />`}
  `;
}

/** Leads to the order that has waited longest, so that nobody has to return to the list after each parcel. */
function NextToShip() {
  const { data } = useResource('/shipments/pending', { limit: 10 });
  const next = data?.data[0]?.order;
  return (
    next && html`
      <a class="btn" data-kind="main" href=${href(`/orders/${next.order_no}`)}>
        ${t('Next order to ship')}
        <${Icon} name="arrow-right" size="s" />
      </a>
    `
  );
}
