// What staff can do with an order. The server lists the possible steps in `allowed_transitions`, but for
// plain orders it omits holding, delivery and closing; those follow from the status.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../lib/format.js';
import { t } from '../../lib/i18n.js';
import { TO_SHIP } from '../../lib/orders.js';
import { href } from '../../lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../lib/ui.js';
import { AddressFields } from '../../components/address.js';
import { Icon } from '../../components/basic.js';
import { paymentMethods } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select, Text } from '../../components/fields.js';
import { Item, Menu } from '../../components/overlay.js';
import { amountDue } from './payment.js';

/** @typedef {import('../../types').Order} Order */
/**
 * @typedef {{ path: string, when: unknown, needs?: string, icon: string, label: string, title?: string, note?: string, verb?: string,
 *   done?: string, main?: boolean, danger?: boolean, cancel?: string, initial?: object, form?: (field: import('../../components/form.js').Binder) => any }} Action
 *   The first possible action that is `main` gets the button; all others are in the menu.
 */

/** @param {Order} order @returns {Action[]} */
function payments(order) {
  const due = amountDue(order);
  const amount = due && money(due);
  // With both, a page that is out of date pays neither another amount nor the next part of a presale.
  const expected = { expected_total: order.totals.grand_total, kind: order.payments?.[order.status === 'CREATED' ? 0 : 1]?.kind };
  const isDue = due && order.status !== 'DEPOSIT_PAID';
  const manual = ['bank_transfer', 'cash_on_delivery'];
  const provider = manual.find(one => one === order.payment_provider);
  return [
    {
      path: 'confirm-payment',
      when: isDue,
      needs: 'wallets:write',
      main: !!provider,
      icon: 'banknote',
      label: t('Confirm payment'),
      note: t('Do this only when the money has arrived. It cannot be undone.'),
      verb: t('Confirm {amount}', { amount }),
      done: t('Payment received'),
      initial: { ...expected, provider: provider ?? manual[0] },
      form: field => html`
        <${Select} ...${field('provider', t('Payment method'))} options=${manual.map(one => [one, paymentMethods()[one].name])} />
        <${Text} autofocus ...${field('reference', t('Reference'))} help=${t('Such as the number of the transfer or receipt.')} />
      `,
    },
    {
      path: 'pay',
      when: isDue && ['CREATED', 'AWAITING_BALANCE'].includes(order.status),
      main: !provider,
      icon: 'wallet',
      label: t('Pay from wallet'),
      note: t('The amount is taken from the customer’s wallet right away.'),
      verb: t('Pay {amount}', { amount }),
      done: t('Paid'),
      initial: { ...expected, provider: 'balance' },
    },
    {
      path: 'confirm-refund',
      when: order.refund_due,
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

/** @param {Order} order @returns {Action[]} */
function actions(order) {
  const { status } = order;
  const can = (/** @type {Order['status']} */ next) => order.allowed_transitions.includes(next);
  const isOpen = status !== 'REFUNDING' && (can('CANCELLED') || can('REFUNDING'));
  const keepsDeposit = order.deposit_refundable === false && order.payment_status === 'PARTIALLY_PAID';
  return [
    {
      path: 'ship',
      when: can('SHIPPED'),
      needs: 'shipments:write',
      main: true,
      icon: 'truck',
      label: t('Ship'),
      title: t('Ship order'),
      note: t('The buyer sees the tracking number. All fields may stay empty.'),
      done: t('Shipped'),
      form: field => html`
        <${Text} autofocus ...${field('carrier', t('Carrier'))} />
        <${Text} ...${field('tracking_no', t('Tracking number'))} />
        <${Text} ...${field('note', t('Note'))} />
      `,
    },
    {
      path: 'release',
      when: status === 'ON_HOLD',
      main: true,
      icon: 'play',
      label: t('Release hold'),
      note: t('The order can then be shipped.'),
      done: t('Hold released'),
    },
    ...payments(order),
    {
      path: 'deliver',
      when: status === 'SHIPPED',
      needs: 'shipments:write',
      main: true,
      icon: 'house',
      label: t('Mark as delivered'),
      note: t('Do this when the carrier reports the delivery.'),
      done: t('Delivered'),
    },
    {
      path: 'confirm-receipt',
      when: can('COMPLETED'),
      main: true,
      icon: 'check',
      label: t('Confirm receipt'),
      note: t('Completes the order. Do this when the buyer has told you that everything arrived.'),
      done: t('Completed'),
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
      form: field => html`<${AddressFields} field=${field} />`,
    },
    {
      path: 'close',
      when: status === 'COMPLETED' || can('CLOSED'),
      icon: 'archive',
      label: t('Close order'),
      done: t('Closed'),
      danger: status !== 'COMPLETED',
      note:
        status === 'COMPLETED'
          ? t('This is the last step of an order. It cannot be undone.')
          : t('Closes the order without payment, such as after a refused parcel. Its stock is not put back.'),
    },
    {
      path: 'cancel',
      when: isOpen,
      danger: true,
      icon: 'circle-x',
      label: t('Cancel order'),
      title: t('Cancel this order?'),
      cancel: t('Keep the order'),
      done: t('Cancelled'),
      note: can('REFUNDING')
        ? t('Its stock is released. You have to pay back cash or a transfer yourself. This cannot be undone.')
        : t('Its stock is released, and a payment goes back to the wallet. This cannot be undone.'),
      initial: keepsDeposit ? { refund_deposit: true } : {},
      form: field => html`
        <${Text} autofocus ...${field('reason', t('Reason'))} />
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

/** @param {{ order: Order }} props */
export function Actions({ order }) {
  const [asking, ask] = useState(/** @type {Action | null} */ (null));
  const [shipped, setShipped] = useState(false);
  const possible = actions(order).filter(({ when, needs = 'orders:write' }) => when && may(needs));
  const main = !shipped && possible.find(one => one.main);
  const others = possible.filter(one => one !== main);
  /** @param {object} values */
  const write = async values => {
    const given = Object.entries(values).filter(([, value]) => value !== '');
    await send('POST', `/orders/${order.order_no}/${asking?.path}`, Object.fromEntries(given));
    setShipped(asking?.path === 'ship');
  };
  return html`
    ${shipped && html`<${NextToShip} />`}
    ${main && html`
      <button type="button" class="btn" data-kind="main" onClick=${() => ask(main)}>
        <${Icon} name=${main.icon} size="s" />
        ${main.label}
      </button>
    `}
    ${others.length > 0 && html`
      <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
        ${others.map(one => html`
          <${Item} key=${one.path} icon=${one.icon} tone=${one.danger ? 'bad' : undefined} onClick=${() => ask(one)}>
            ${one.label}
          <//>
        `)}
      <//>
    `}
    ${asking && html`
      <${FormDialog} title=${asking.label} verb=${asking.label} ...${asking} write=${write} onClose=${() => ask(null)}>
        ${asking.form}
      <//>
    `}
  `;
}

/** Leads to the order that has waited longest, so that nobody has to return to the list after each parcel. */
function NextToShip() {
  const { data } = useResource('/orders', { status_in: TO_SHIP, sort: 'created_at', limit: 1 });
  const next = data?.data[0];
  return (
    next && html`
      <a class="btn" data-kind="main" href=${href(`/orders/${next.order_no}`)}>
        ${t('Next order to ship')}
        <${Icon} name="arrow-right" size="s" />
      </a>
    `
  );
}
