// One order: what was bought, by whom, and where it goes.

import { send, useResource } from '../lib/api.js';
import { readableEmail } from '../../browser/lib/email.js';
import { money, split } from '../../browser/lib/format.js';
import { unitsOf } from '../../browser/lib/fulfilment.js';
import { colon, t } from '../../browser/lib/i18n.js';
import { hasRecipient, shortNumber, unshippedUnits } from '../../browser/lib/orders.js';
import { addressText } from '../../browser/lib/regions.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { AddressLines } from '../components/address.js';
import { Annotation } from '../components/annotation.js';
import { AsOf, PastBanner, UnloadedPast } from '../components/as-of.js';
import { Badge, Copy, Icon, Money, OrderNo, Thumb, Time, Tool } from '../../browser/components/basic.js';
import { Entries } from '../components/item-line.js';
import { logEntry } from '../components/log-entry.js';
import { Applied, priceListName, Totals } from '../components/bill.js';
import { FormDialog } from '../components/dialog-form.js';
import { Text } from '../../browser/components/fields.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Underpriced } from '../components/underpriced.js';
import { ReversalNotices, TestNotice } from '../components/reversals.js';
import { AffectedOrders } from '../components/shortfalls.js';
import { Loading } from '../components/state.js';
import { CommissionList } from './agents/commission-list.js';
import { RunsCard } from './automations/runs.js';
import { MessagesCard } from './notifications/card.js';
import { Actions } from './order/actions.js';
import { AdditionNotices } from './order/additions.js';
import { Agents } from './order/agents.js';
import { Consent } from './order/consent.js';
import { AddItems, EditOrder, isEditable, isExtendable } from './order/edit.js';
import { Cases, Parcels, ReplacementNotice, RevocationNotice } from './order/fulfilment.js';
import { Deadlines, History, Progress } from './order/history.js';
import { HoldNotices } from './order/holds.js';
import { OrderFields } from './order/own-fields.js';
import { hasPayLink, PayLink } from './order/pay-link.js';
import { Invoices } from './order/invoices.js';
import { VatCheck } from './order/vat-check.js';
import { Payment } from './order/payment.js';
import { isReducible, RemoveItems } from './order/remove.js';
import { OrderBadge, useNeedsNoParcel } from './order/status.js';
import { OrderTax } from './order/tax.js';

/** @typedef {import('../../browser/types').Order} Order */

/** @param {{ no: string }} props */
export default function OrderPage({ no }) {
  const { as_of } = route.value.query;
  return as_of ? html`<${Past} no=${no} as_of=${as_of} />` : html`<${Present} no=${no} />`;
}

/** Has only the cards that the order itself fills: parcels, cases and invoices would be those of today. @param {{ no: string, as_of: string }} props */
function Past({ no, as_of }) {
  const { data, error, loading } = useResource(`/orders/${no}`, { as_of });
  /** @type {Order | undefined} */
  const order = loading ? undefined : data;
  const needsNoParcel = useNeedsNoParcel(order);
  return html`
    <${Page}
      width="narrow"
      back=${['/orders', t('Orders')]}
      name=${shortNumber(no)}
      call=${{ path: `/orders/${no}`, query: { as_of } }}
      title=${html`<${OrderNo} of=${no} />`}
      badge=${order && html`<${OrderBadge} order=${order} needsNoParcel=${needsNoParcel} />`}
      actions=${html`<${AsOf} />`}>
      <${PastBanner} detail=${t('Parcels, after-sales cases, invoices and messages are only shown in the present.')} />
      ${order ? html`
        <${Progress} order=${order} needsNoParcel=${needsNoParcel} />
        <div class="beside">
          <div class="stack">
            <${Lines} order=${order} />
            <${History} order=${order} needsNoParcel=${needsNoParcel} />
          </div>
          <aside class="stack">
            <${Payment} order=${order} />
            ${order.address && hasRecipient(order) && html`
              <${Card} title=${t('Delivery address')}>
                <${AddressLines} of=${order.address} />
              <//>
            `}
            <${Deadlines} order=${order} />
          </aside>
        </div>
      ` : html`
        <${UnloadedPast} error=${error} />
      `}
    <//>
  `;
}

/** @param {{ no: string }} props */
function Present({ no }) {
  const { data: order, error } = useResource(`/orders/${no}`, { expand: 'customer' });
  const [editing, setEditing] = useState(/** @type {string | null} */ (null));
  const needsNoParcel = useNeedsNoParcel(order);
  const back = /** @type {[string, string]} */ (['/orders', t('Orders')]);
  if (error)
    return html`
      <${Page} title=${no} back=${back}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  if (!order)
    return html`
      <${Page} title=${html`<${OrderNo} of=${no} />`} name=${shortNumber(no)} back=${back}>
        <div class="beside">
          <${Card} title=${t('Items')}>
            <${Loading} rows=${8} />
          <//>
          <${Card} title=${t('Customer')}>
            <${Loading} />
          <//>
        </div>
      <//>
    `;

  return html`
    <${Page}
      width="narrow"
      back=${back}
      name=${shortNumber(order.order_no)}
      call=${{ path: `/orders/${no}` }}
      object=${order.order_no}
      title=${html`<${OrderNo} of=${order.order_no} />`}
      badge=${
        html`
          <${OrderBadge} order=${order} needsNoParcel=${needsNoParcel} />
          ${order.restock_agent_id && html`<${Badge}>${t('Agent’s restock')}<//>`}
          <${Copy} text=${order.short_no ?? no} label=${t('Copy order number')} />
        `
      }
      note=${html`<${Time} at=${order.created_at} exact />`}
      actions=${
        html`
          <${AsOf} />
          <${Actions} order=${order} needsNoParcel=${needsNoParcel} />
        `
      }>
      <${Underpriced} only=${order.order_no} />
      <${ReplacementNotice} order=${order} />
      <${RevocationNotice} order=${order} />
      <${AdditionNotices} order=${order} />
      <${TestNotice} of=${order} />
      <${ReversalNotices} orderNo=${order.reversal_ids && order.order_no} />
      <${HoldNotices} order=${order} />
      <${Progress} order=${order} needsNoParcel=${needsNoParcel} />
      <div class="beside">
        <div class="stack">
          ${order.manual && hasPayLink(order) && html`
            <${Card} title=${t('Link to pay')}>
              <${PayLink} order=${order} />
            <//>
          `}
          <${Lines} order=${order} onEdit=${setEditing} />
          <${Parcels} order=${order} needsNoParcel=${needsNoParcel} />
          <${RunsCard} title=${t('Automations')} query=${{ order_no: order.order_no }} />
          <${Cases} order=${order} />
          <${AffectedOrders} orderNo=${order.order_no} />
          <${Payment} order=${order} />
          <${VatCheck} key=${order.order_no} order=${order} />
          <${Invoices} order=${order} />
          ${!!order.agents?.length && html`<${CommissionList} orderNo=${order.order_no} />`}
          <${History} order=${order} needsNoParcel=${needsNoParcel} />
        </div>
        <aside class="stack">
          <${Customer} order=${order} />
          <${OrderTax} order=${order} />
          <${Agents} order=${order} />
          ${order.address && !hasRecipient(order) && html`
            <${Card} title=${t('Place for tax')}>
              <p class="small">${addressText(order.address)}</p>
            <//>
          `}
          ${order.address && hasRecipient(order) && html`
            <${Card}
              title=${t('Delivery address')}
              end=${html`<${Copy} text=${[order.address.name, order.address.phone, addressText(order.address)].join('\n')} />`}>
              <${AddressLines} of=${order.address} />
            <//>
          `}
          ${order.manual && !hasRecipient(order) && !order.shipping_method && !needsNoParcel && html`
            <${Card} title=${t('Collected in person')}>
              <p class="small">${t('The order has no delivery address.')}</p>
            <//>
          `}
          ${order.note && html`
            <${Card} title=${t('Note from the buyer')}>
              <p class="small pre">${order.note}</p>
            <//>
          `}
          <${OrderFields} order=${order} />
          <${Deadlines} order=${order} />
          <${Tags} order=${order} />
          <${Annotation} of=${order} />
          <${Consent} no=${no} />
          <${MessagesCard} query=${{ order_no: order.order_no }} />
          <${Card} title=${t('Record')}>
            <${Pairs}
              end
              of=${[
                logEntry(order.log_index),
                [t('Version'), order.version],
                [t('Updated'), html`<${Time} at=${order.updated_at} exact />`],
              ]}
            />
          <//>
        </aside>
      </div>
      ${editing === 'edit' && html`<${EditOrder} order=${order} onClose=${() => setEditing(null)} />`}
      ${editing === 'add' && html`<${AddItems} order=${order} onClose=${() => setEditing(null)} />`}
      ${editing === 'remove' && html`<${RemoveItems} order=${order} onClose=${() => setEditing(null)} />`}
    <//>
  `;
}

/** @param {Order} order */
const itemChanges = order =>
  [
    { dialog: 'edit', icon: 'pencil', label: t('Edit order'), when: isEditable(order) },
    { dialog: 'add', icon: 'plus', label: t('Add items'), when: isExtendable(order) },
    { dialog: 'remove', icon: 'minus', label: t('Remove items'), when: isReducible(order) },
  ].filter(one => one.when);

/** @param {{ order: Order, onEdit?: (dialog: string) => void }} props */
const Lines = ({ order, onEdit }) => html`
  <${Card}
    title=${t('Items')}
    note=${t('{n} unit|{n} units', { n: unitsOf(order.lines) })}
    end=${
      onEdit &&
      may('orders:write') &&
      itemChanges(order).map(({ dialog, icon, label }) => html`
        <button key=${dialog} type="button" class="btn" data-size="s" onClick=${() => onEdit(dialog)}>
          <${Icon} name=${icon} size="s" />
          ${label}
        </button>
      `)
    }
    flush>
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
        ${order.lines.map((line, at) => html`
          <tr key=${at}>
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
                    ${[line.sku_code, line.gift && t('Free gift'), line.price_list && priceListName(line.price_list)]
                      .filter(Boolean)
                      .join(' · ')}
                  </span>
                  <${Entries} of=${line.field_entries} />
                  <${Unsold} order=${order} line=${line} />
                </span>
              </span>
            </td>
            <td class="end tight not-phone">
              <${Money} of=${line.unit_price} />
            </td>
            <td class="end tight not-phone">${line.quantity}</td>
            <td class="end tight">
              <span class="two-lines">
                <b class="strong">
                  <${Money} of=${{ ...line.total, amount: line.total.amount - (line.discount?.amount ?? 0) }} />
                </b>
                ${!!line.discount?.amount && html`<s class="sub">${money(line.total)}</s>`}
              </span>
            </td>
          </tr>
        `)}
      </tbody>
    </table>
    <div class="card-part sums">
      <div class="stack" data-gap="s">
        <${Applied} of=${order} />
        ${order.accepted_shortfall && html`
          <p class="small dim">
            ${t('The buyer keeps {amount} in benefits that the order no longer earns.', {
              amount: money(order.accepted_shortfall),
            })}
          </p>
        `}
      </div>
      <${Totals} of=${order} label=${t('Total')} />
    </div>
  <//>
`;

/** @param {{ order: Order, line: Order['lines'][number] }} props */
function Unsold({ order, line }) {
  const notes = [
    line.removed_quantity && t('{n} removed', { n: line.removed_quantity }),
    line.refunded_quantity && t('{n} refunded', { n: line.refunded_quantity }),
  ].filter(Boolean);
  const [what, left] = [notes.join(' · '), unshippedUnits(order, line)];
  return (
    what && html`
      <b class="tiny strong warn">
        ${order.allowed_transitions.includes('SHIPPED') ? t('{what}: pack {left}', { what, left }) : what}
      </b>
    `
  );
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
        ${(customer?.email || customer?.phone) && html`
          <span class="small dim cut">${customer.email ? readableEmail(customer.email) : customer.phone}</span>
        `}
        ${customer?.wallets.map((/** @type {any} */ wallet) => html`
          <span class="small dim">
            ${t('Available in the wallet')}
            ${colon()}
            <${Money} of=${wallet.available} />
          </span>
        `)}
      </div>
    <//>
  `;
}

/** @param {{ order: Order }} props */
function Tags({ order: { order_no: no, tags = [] } }) {
  const [editing, setEditing] = useState(false);
  return html`
    <${Card}
      title=${t('Tags')}
      end=${may('orders:write') && html`<${Tool} kind="quiet" icon="pencil" label=${t('Edit tags')} onClick=${() => setEditing(true)} />`}>
      <div class="line" data-wrap>
        ${tags.map(tag => html`
          <a class="chip" data-on key=${tag} href=${href('/orders', { tag })}>
            ${tag}
          </a>
        `)}
        ${!tags.length && html`<span class="small faint">${t('No tags')}</span>`}
      </div>
    <//>
    ${editing && html`
      <${FormDialog}
        title=${t('Edit tags')}
        note=${t('Only staff see this.')}
        initial=${{ tags: tags.join(', ') }}
        write=${(/** @type {{ tags: string }} */ values) => send('POST', `/orders/${no}/tags`, { tags: split(values.tags) })}
        onClose=${() => setEditing(false)}>
        ${(/** @type {import('../components/form.js').Binder} */ field) => html`
          <${Text} autofocus ...${field('tags', t('Tags'))} help=${t('Separate them with commas.')} />
        `}
      <//>
    `}
  `;
}
