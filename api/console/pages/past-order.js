// One order that another shop has taken.

import { send, useResource } from '../lib/api.js';
import { readableEmail } from '../../browser/lib/email.js';
import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { AddressLines } from '../components/address.js';
import { FormDialog } from '../components/dialog-form.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { pastAmount, PastStatus, recipientOf } from '../components/past-orders.js';

/** @typedef {import('../../browser/types').PastOrder} PastOrder */

/** @param {{ id: string }} props */
export default function PastOrderPage({ id }) {
  const path = `/past-orders/${id}`;
  const { data: order, error } = useResource(path);
  const [isRemoving, setRemoving] = useState(false);
  const back = /** @type {[string, string]} */ (['/orders/past', t('Past orders')]);
  if (error || !order) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const remove = async () => {
    await send('DELETE', path, undefined, { version: order.version });
    go(back[0]);
  };
  return html`
    <${Page}
      back=${back}
      title=${order.number}
      badge=${html`<${PastStatus} of=${order} />`}
      note=${t('Taken by another shop. It counts in reports, but in no stock or ledger.')}
      call=${{ path }}
      object=${id}
      actions=${
        may('customers:write') && html`
          <${Button} icon="trash-2" onClick=${() => setRemoving(true)}>
            ${t('Delete')}
          <//>
        `
      }>
      <div class="beside">
        <div class="stack">
          <${Items} order=${order} />
          <${Details} order=${order} />
        </div>
        <aside class="stack">
          <${Card} title=${t('Customer')}>
            ${order.customer_id && html`
              <p>
                <a href=${href(`/customers/${order.customer_id}`)}>${order.name || recipientOf(order) || order.customer_id}</a>
              </p>
            `}
            ${!order.customer_id && order.name && html`<p dir="auto">${order.name}</p>`}
            <p class="small dim">${readableEmail(order.email) || '–'}</p>
            ${order.phone && html`<p class="small dim">${order.phone}</p>`}
          <//>
          ${order.shipping_address && html`
            <${Card} title=${t('Shipping address')}>
              <${AddressLines} of=${order.shipping_address} />
            <//>
          `}
          ${order.billing_address && html`
            <${Card} title=${t('Billing address')}>
              <${AddressLines} of=${order.billing_address} />
            <//>
          `}
        </aside>
      </div>
      ${isRemoving && html`
        <${FormDialog}
          danger
          title=${t('Delete {name}?', { name: order.number })}
          verb=${t('Delete')}
          done=${t('Deleted')}
          write=${remove}
          onClose=${() => setRemoving(false)}
        />
      `}
    <//>
  `;
}

/** @param {{ order: PastOrder }} props */
function Items({ order }) {
  /** @param {string} label @param {number} minor */
  const row = (label, minor) => minor !== 0 && [label, pastAmount(order, minor)];
  // No file says whether its prices include the tax, but the total shows it.
  const goods = order.lines.reduce((sum, line) => sum + line.quantity * (line.unit_price_minor ?? NaN), 0);
  const isTaxAdded = goods - order.discount_minor + order.shipping_minor + order.tax_minor === order.total_minor;
  const amounts = [
    row(t('Discount'), -order.discount_minor),
    [t('Shipping'), pastAmount(order, order.shipping_minor)],
    isTaxAdded && row(t('Tax'), order.tax_minor),
    [t('Total'), html`<b>${pastAmount(order, order.total_minor)}</b>`],
    !isTaxAdded && row(t('Included tax'), order.tax_minor),
    row(t('Refunded'), order.refunded_minor),
  ];
  return html`
    <${Card} title=${t('Items')}>
      <div class="stack">
        ${order.lines.map(({ name, sku_code, quantity, unit_price_minor: price }) => html`
          <div class="line">
            <span class="two-lines">
              <b dir="auto" title=${name}>
                ${name}
              </b>
              <small class="faint">${sku_code}</small>
            </span>
            <span class="push nowrap">
              ${typeof price === 'number' ? `${quantity} × ${pastAmount(order, price)}` : `× ${quantity}`}
            </span>
          </div>
        `)}
        <${Pairs} end of=${amounts} />
      </div>
    <//>
  `;
}

/** @param {{ order: PastOrder }} props */
function Details({ order }) {
  const when = (/** @type {string | null | undefined} */ at) => at && time(at, { dateStyle: 'medium', timeStyle: 'short' });
  const pairs = [
    [t('Former shop'), order.source],
    [t('Placed'), when(order.placed_at)],
    [t('Paid'), when(order.paid_at)],
    [t('Shipped'), when(order.shipped_at)],
    [t('Cancelled'), when(order.cancelled_at)],
    [t('Payment method'), order.payment_method],
    [t('Payment reference'), order.payment_reference],
    [t('Coupons'), order.coupon_codes.join(', ')],
    [t('Shipping method'), order.shipping_method],
    ...order.parcels.map(({ carrier, tracking_no }) => [t('Tracking number'), `${carrier} ${tracking_no}`]),
    [t('Note'), order.note],
  ];
  return html`
    <${Card} title=${t('Details')}>
      <${Pairs} of=${pairs.filter(([, value]) => value)} />
    <//>
  `;
}
