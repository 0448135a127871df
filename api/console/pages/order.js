// One order. The server decides which actions are available (`allowed_transitions`).

import { refresh, send, useResource } from '../lib/api.js';
import { useFeed } from '../lib/feed.js';
import { money } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { href } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../lib/ui.js';
import { Badge, Copy, Icon, Index, Money, OrderNo, Thumb, Time } from '../components/basic.js';
import { Text } from '../components/fields.js';
import { ActionDialog, Item, Menu } from '../components/overlay.js';
import { Card, Page, Pairs, Steps, Timeline } from '../components/page.js';
import { Fault, Loading } from '../components/state.js';
import { toast } from '../components/toast.js';

/** @typedef {import('../types').Order} Order */

/** Events after which the order on display may have changed. */
const EVENTS = ['paid', 'shipped', 'completed', 'cancelled'].map(name => `order.order.${name}`);

/** @param {{ no: string }} props */
export default function OrderPage({ no }) {
  const { data: order, error } = useResource(`/orders/${no}`, { expand: 'customer' });
  const [asking, ask] = useState(/** @type {keyof typeof steps | ''} */ (''));
  const [shipped, setShipped] = useState(false);
  const back = /** @type {[string, string]} */ (['/orders', t('Orders')]);
  const steps = actions();
  useFeed(EVENTS, changes => changes.some(change => change.aggregate_id === order?.id) && refresh());
  if (error)
    return html`
      <${Page} title=${no} back=${back}>
        <${Card}>
          <${Fault} error=${error} />
        <//>
      <//>
    `;
  if (!order)
    return html`
      <${Page} title=${html`<${OrderNo} of=${no} />`} name=${no} back=${back}>
        <div class="beside">
          <${Card} title="…">
            <${Loading} rows=${8} />
          <//>
          <${Card} title="…">
            <${Loading} />
          <//>
        </div>
      <//>
    `;

  const can = (/** @type {keyof typeof steps} */ name) =>
    order.allowed_transitions.includes(steps[name].to) && may(steps[name].needs);
  return html`
    <${Page}
      width="narrow"
      back=${back}
      name=${no}
      call=${{ path: `/orders/${no}` }}
      title=${html`<${OrderNo} of=${no} />`}
      badge=${
        html`
          <${Badge} of=${order.status} />
          <${Copy} text=${no} label=${t('Copy order number')} />
        `
      }
      note=${html`<${Time} at=${order.created_at} exact />`}
      actions=${
        html`
          ${shipped && html`<${NextToShip} />`}
          ${can('pay') && html`
            <button type="button" class="btn" data-kind="main" onClick=${() => ask('pay')}>
              <${Icon} name="wallet" size="s" />
              ${t('Pay from wallet')}
            </button>
          `}
          ${can('confirm') && html`
            <button type="button" class="btn" onClick=${() => ask('confirm')}>
              ${t('Confirm receipt')}
            </button>
          `}
          ${can('ship') && html`
            <button type="button" class="btn" data-kind="main" onClick=${() => ask('ship')}>
              <${Icon} name="truck" size="s" />
              ${t('Ship')}
            </button>
          `}
          ${can('cancel') && html`
            <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
              <${Item} icon="circle-x" tone="bad" onClick=${() => ask('cancel')}>
                ${t('Cancel order')}
              <//>
            <//>
          `}
        `
      }>
      <div class="card card-body bare">
        <${Steps} of=${way(order)} />
      </div>

      <div class="beside">
        <div class="stack">
          <${Lines} order=${order} />
          <${Card} title=${t('Payment')} end=${html`<${PaymentBadge} of=${order.payment_status} />`} flush>
            ${order.payment_status === 'UNPAID' ? html`
              <p class="card-part dim small">
                ${order.status === 'CREATED' ? html`
                  ${t('Reserved until')} <${Time} at=${order.expire_time} exact />
                ` : (
                  t('No payment was made.')
                )}
              </p>
              ${can('pay') && may('wallets:write') && html`
                <p class="card-part dim small">
                  ${t('Paid in cash or by bank transfer? Add the amount to the wallet, then pay from it.')}${' '}
                  <a href=${href(`/customers/${order.user_id}`)}>${t('Open the wallet')}</a>
                </p>
              `}
            ` : html`
              <div class="card-part line" data-gap="l">
                <${Icon} name="wallet" />
                <span class="two-lines">
                  <b class="strong">${t('Wallet')}</b>
                  <small class="faint">
                    <${Time} at=${step(order, 'PAID')?.time ?? order.created_at} exact />
                  </small>
                </span>
                <b class="end strong">
                  <${Money} of=${order.totals.grand_total} />
                </b>
              </div>
              ${order.refund_status === 'FULL' && html`
                <div class="card-part line" data-gap="l">
                  <${Icon} name="undo-2" />
                  <span>${t('Refunded')}</span>
                  <b class="end strong">
                    <${Money} of=${{ ...order.totals.grand_total, amount: -order.totals.grand_total.amount }} />
                  </b>
                </div>
              `}
            `}
          <//>
          <${Parcel} order=${order} />
          <${Card} title=${t('Timeline')}>
            <${Timeline} of=${order.history.map(told)} />
          <//>
        </div>

        <aside class="stack">
          <${Customer} order=${order} />
          ${order.note && html`
            <${Card} title=${t('Note from the buyer')}>
              <p class="small pre">${order.note}</p>
            <//>
          `}
          <${Card} title=${t('Record')}>
            <${Pairs}
              end
              of=${[
                [t('Log entry'), html`<${Index} of=${order.log_index} />`],
                [t('Version'), order.version],
                [t('Updated'), html`<${Time} at=${order.updated_at} exact />`],
              ]}
            />
          <//>
        </aside>
      </div>
      ${asking && html`
        <${Ask}
          key=${asking}
          order=${order}
          step=${steps[asking]}
          onDone=${() => setShipped(asking === 'ship')}
          onClose=${() => ask('')}
        />
      `}
    <//>
  `;
}

/** @param {Order} order @param {string} status */
const step = (order, status) => order.history.findLast(one => one.status === status);

/** @param {{ of: string }} props */
const PaymentBadge = ({ of }) =>
  of === 'PAID' ? html`
    <${Badge} tone="good" glyph="full">
      ${t('Paid')}
    <//>
  ` : of === 'REFUNDED' ? html`
    <${Badge} glyph="stop">${t('Refunded')}<//>
  ` : html`
    <${Badge} glyph="wait">${t('Unpaid')}<//>
  `;

/** @param {Order} order */
function way(order) {
  const labels = { CREATED: t('Ordered'), PAID: t('Paid'), SHIPPED: t('Shipped'), COMPLETED: t('Completed') };
  const last = Object.keys(labels).findLastIndex(status => step(order, status));
  const next = order.status === 'CANCELLED' ? -1 : last + 1;
  return Object.entries(labels).map(([status, label], n) => {
    const when = step(order, status)?.time;
    return {
      label,
      state: n <= last ? 'done' : n === next ? 'now' : 'next',
      note: when && html`<${Time} at=${when} exact />`,
    };
  });
}

/** @param {{ order: Order }} props */
const Lines = ({ order }) => html`
  <${Card} title=${t('Items')} note=${t('{n} unit|{n} units', { n: order.lines.reduce((sum, line) => sum + line.quantity, 0) })} flush>
    <table class="table">
      <thead>
        <tr>
          <th>${t('Product')}</th>
          <th class="end tight not-phone">${t('Price')}</th>
          <th class="end tight not-phone">${t('Quantity')}</th>
          <th class="end tight">${t('Total')}</th>
        </tr>
      </thead>
      <tbody>
        ${order.lines.map(line => html`
          <tr key=${line.sku_id}>
            <td class="cut">
              <span class="with-thumb">
                <${Thumb} of=${line.picture} name=${line.name} />
                <span class="two-lines">
                  <a class="row" href=${href(`/stock/${line.sku_id}`)}>
                    ${line.name}
                  </a>
                  <span class="sub">
                    <span class="only-phone">
                      ${line.quantity} × ${money(line.unit_price)} ·${' '}
                    </span>
                    ${line.sku_code}
                  </span>
                </span>
              </span>
            </td>
            <td class="end tight not-phone">
              <${Money} of=${line.unit_price} />
            </td>
            <td class="end tight not-phone">${line.quantity}</td>
            <td class="end tight strong">
              <${Money} of=${line.total} />
            </td>
          </tr>
        `)}
      </tbody>
    </table>
    <div class="card-part sums">
      <span class="not-phone"></span>
      <dl class="sum small">
        <dt class="total">${t('Total')}</dt>
        <dd class="total">
          <${Money} of=${order.totals.grand_total} />
        </dd>
      </dl>
    </div>
  <//>
`;

/** @param {{ order: Order }} props */
function Parcel({ order }) {
  const sent = step(order, 'SHIPPED');
  const { carrier, tracking_no: number } = sent?.shipment ?? {};
  return html`
    <${Card}
      title=${t('Shipment')}
      end=${
        sent ? html`
          <${Badge} of=${order.status === 'COMPLETED' ? 'COMPLETED' : 'SHIPPED'} />
        ` : html`
          <${Badge} glyph="wait">${t('Not shipped')}<//>
        `
      }
      flush>
      ${sent ? html`
        <div class="card-part line" data-gap="l">
          <${Icon} name="truck" />
          <span class="two-lines">
            <b class="strong">${carrier ?? t('Shipped')}</b>
            <small class="faint">${number ?? t('without a tracking number')}</small>
          </span>
          ${number && html`
            <span class="end">
              <${Copy} text=${number} label=${t('Copy tracking number')} />
            </span>
          `}
        </div>
      ` : html`
        <p class="card-part dim small">${order.status === 'PAID' ? t('Ready to ship.') : t('Nothing to ship yet.')}</p>
      `}
    <//>
  `;
}

/** @param {{ order: Order }} props */
function Customer({ order }) {
  const { data: customer } = useResource(may('customers:read') && `/customers/${order.user_id}`);
  const name = order.customer?.name ?? customer?.name;
  // Not every role may see who the customer is.
  if (!name && !may('customers:read')) return null;
  return html`
    <${Card}
      title=${t('Customer')}
      end=${
        html`<a class="small" href=${href('/orders', { user_id: order.user_id })}>
          ${customer ? t('{n} order|{n} orders', { n: customer.orders }) : t('All orders')}
        </a>`
      }>
      <div class="stack" data-gap="s">
        <b class="strong">${may('customers:read') ? html`<a href=${href(`/customers/${order.user_id}`)}>${name ?? '…'}</a>` : name}</b>
        ${customer?.wallets.map((/** @type {any} */ wallet) => html`
          <span class="small dim">
            ${t('Available in the wallet')}: <${Money} of=${wallet.available} />
          </span>
        `)}
      </div>
    <//>
  `;
}

/** @param {Order['history'][number]} entry */
const told = ({ status, time, log_index, cause, note, shipment }) => ({
  at: time,
  index: log_index,
  quote: shipment ? shipment.note : note,
  ...{
    CREATED: { icon: 'shopping-bag', tone: 'info', what: t('Order placed') },
    PAID: { icon: 'credit-card', tone: 'good', what: t('Payment received') },
    SHIPPED: { icon: 'truck', tone: 'good', what: t('Shipped') },
    COMPLETED: { icon: 'check', tone: 'good', what: t('Completed') },
    CANCELLED: { icon: 'circle-x', what: cause === 'EXPIRED' ? t('Expired without payment') : t('Cancelled') },
  }[status],
});

/**
 * @typedef {{ to: string, needs: string, path: string, title: string, note: string, verb: string, done: string, danger?: boolean,
 *   fields: [name: string, label: string][], body?: object }} Action
 * @returns {Record<'pay' | 'ship' | 'confirm' | 'cancel', Action>}
 */
const actions = () => ({
  pay: {
    to: 'PAID',
    needs: 'orders:write',
    path: 'pay',
    title: t('Pay from wallet'),
    note: t('The amount is taken from the customer’s wallet right away.'),
    verb: t('Pay'),
    done: t('Paid'),
    fields: [],
    body: { provider: 'balance' },
  },
  ship: {
    to: 'SHIPPED',
    needs: 'shipments:write',
    path: 'ship',
    title: t('Ship order'),
    note: t('The buyer sees the tracking number. All fields may stay empty.'),
    verb: t('Ship'),
    done: t('Shipped'),
    fields: [
      ['carrier', t('Carrier')],
      ['tracking_no', t('Tracking number')],
      ['note', t('Note')],
    ],
  },
  confirm: {
    to: 'COMPLETED',
    needs: 'orders:write',
    path: 'confirm-receipt',
    title: t('Confirm receipt'),
    note: t('Completes the order. Do this when the buyer has told you that everything arrived.'),
    verb: t('Confirm receipt'),
    done: t('Completed'),
    fields: [],
  },
  cancel: {
    to: 'CANCELLED',
    needs: 'orders:write',
    path: 'cancel',
    title: t('Cancel this order?'),
    note: t('Its stock is released, and a payment goes back to the wallet. This cannot be undone.'),
    verb: t('Cancel order'),
    done: t('Cancelled'),
    danger: true,
    fields: [['reason', t('Reason')]],
  },
});

/** Leads to the order that has waited longest, so that nobody has to return to the list after each parcel. */
function NextToShip() {
  const { data } = useResource('/orders', { status_in: 'PAID', sort: 'created_at', limit: 1 });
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

/** @param {{ order: Order, step: Action, onDone: () => void, onClose: () => void }} props */
function Ask({ order, step, onDone, onClose }) {
  const [values, setValues] = useState(/** @type {Record<string, string>} */ ({}));
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  const run = async () => {
    setBusy(true);
    try {
      const given = Object.entries(values).filter(([, text]) => text.trim());
      await send('POST', `/orders/${order.order_no}/${step.path}`, { ...step.body, ...Object.fromEntries(given) });
      toast(step.done);
      onDone();
      onClose();
    } catch (fault) {
      setProblem(fault);
    } finally {
      setBusy(false);
      refresh();
    }
  };
  const verb = step.path === 'pay' ? t('Pay {amount}', { amount: money(order.totals.grand_total) }) : step.verb;
  return html`
    <${ActionDialog}
      title=${step.title}
      note=${step.note}
      onClose=${onClose}
      verb=${verb}
      busy=${busy}
      danger=${step.danger}
      cancel=${step.danger ? t('Keep the order') : undefined}
      problem=${problem}
      onRun=${run}>
      ${step.fields.map(([name, label], n) => html`
        <${Text}
          key=${name}
          label=${label}
          autofocus=${n === 0}
          value=${values[name] ?? ''}
          fault=${problem?.at?.(`/${name}`)}
          onInput=${(/** @type {string} */ text) => setValues({ ...values, [name]: text })}
        />
      `)}
    <//>
  `;
}
