// An order that the customer has placed in the merchant's former shop.

import { Badge, Thumb } from '../../browser/components/basic.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Address } from './address.js';
import { get } from './api.js';
import { Loaded } from './page.js';

/** @typedef {import('../../browser/types').MyPastOrder} PastOrder */

/** The beginning of the fragment that names a past order. */
export const PAST_HASH = '#past/';

/** @param {PastOrder} order @param {number} amount */
const amountText = ({ currency }, amount) => money({ amount, currency });

/** @param {PastOrder} order */
const dateText = order => time(order.placed_at, { dateStyle: 'medium' });

/** An order that was neither paid nor shipped has no badge, because it cannot be paid here. @param {{ of: PastOrder }} props */
function Status({ of }) {
  /** @type {Record<string, string>} */
  const refunds = { REFUNDED: t('Refunded'), PARTIALLY_REFUNDED: t('Partly refunded') };
  /** @type {Record<string, string>} */
  const steps = { SHIPPED: t('Shipped'), PARTIALLY_SHIPPED: t('Partly shipped'), PAID: t('Paid') };
  const label = of.cancelled
    ? t('Cancelled')
    : (refunds[of.payment_status] ?? steps[of.shipping_status] ?? steps[of.payment_status]);
  return label && html`<${Badge}>${label}<//>`;
}

/** @param {PastOrder} order */
export const pastOrderRow = order => html`
  <a class="two-lines" href=${PAST_HASH + order.id}>
    <b>${order.lines.map(line => line.name).join(' · ') || t('Order {no}', { no: order.number })}</b>
    <small class="faint">${`${order.number} · ${dateText(order)}`}</small>
  </a>
  <span class="line push">
    <${Status} of=${order} />
    <b>${amountText(order, order.total_minor)}</b>
  </span>
`;

/** @param {PastOrder} order */
function details(order) {
  /** @param {string} label @param {number} minor @param {string} [look] */
  const row = (label, minor, look) => html`
    <dt class=${look}>${label}</dt>
    <dd class=${look}>${amountText(order, minor)}</dd>
  `;
  /** @param {string} title @param {unknown} content */
  const part = (title, content) => html`
    <div>
      <b>${title}</b>
      ${content}
    </div>
  `;
  return html`
    <section class="stack">
      <header class="line" data-wrap>
        <h2>${t('Order {no}', { no: order.number })}</h2>
        <${Status} of=${order} />
        <span class="dim push">${dateText(order)}</span>
      </header>
      <ul class="little">
        ${order.lines.map(({ name, quantity, unit_price_minor: price }) => html`
          <li>
            <${Thumb} name=${name} />
            <span class="two-lines">
              <b dir="auto" title=${name}>
                ${name}
              </b>
              <small class="faint">
                ${typeof price === 'number' ? `${quantity} × ${amountText(order, price)}` : `× ${quantity}`}
              </small>
            </span>
            ${typeof price === 'number' && html`<span class="end nowrap">${amountText(order, quantity * price)}</span>`}
          </li>
        `)}
      </ul>
      <dl class="sum">
        ${order.discount_minor > 0 && row(t('Discount'), -order.discount_minor, 'good')}
        ${order.shipping_minor > 0 && row(t('Delivery'), order.shipping_minor)}
        ${row(t('Total'), order.total_minor, 'total')}
        ${order.tax_minor > 0 && row(t('Included tax'), order.tax_minor, 'small faint')}
        ${order.refunded_minor > 0 && row(t('Refunded'), order.refunded_minor)}
      </dl>
      ${order.shipping_address && part(t('Delivery address'), html`<${Address} of=${order.shipping_address} />`)}
      ${order.billing_address && part(t('Billing address'), html`<${Address} of=${order.billing_address} />`)}
      ${order.payment_method && part(t('Payment method'), html`<p class="dim">${order.payment_method}</p>`)}
      ${order.parcels.map(({ carrier, tracking_no }) =>
        part(
          t('Tracking number'),
          html`<p class="dim">
            ${carrier} <span class="tracking-no">${tracking_no}</span>
          </p>`,
        ),
      )}
      <div>
        <a class="btn" href="#orders">
          ${t('All orders')}
        </a>
      </div>
    </section>
  `;
}

/** @param {{ id: string }} props */
export const PastOrderDetails = ({ id }) => html`
  <${Loaded} key=${id} load=${() => get(`/me/past-orders/${encodeURIComponent(id)}`)}>
    ${details}
  <//>
`;
