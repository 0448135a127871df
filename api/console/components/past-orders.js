// The orders that another shop has taken, where other pages show them.

import { useResource } from '../lib/api.js';
import { readableEmail } from '../../browser/lib/email.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge } from '../../browser/components/basic.js';
import { Card } from './page.js';

/** @typedef {import('../../browser/types').PastOrder} PastOrder */

const ROWS_SHOWN_MAX = 5;

/** @param {PastOrder} order @param {number} amount */
export const pastAmount = ({ currency }, amount) => money({ amount, currency });

/** @param {string} at */
export const pastDate = at => time(at, { dateStyle: 'medium' });

/** @param {PastOrder} order */
export const recipientOf = order =>
  order.shipping_address?.name || order.billing_address?.name || order.name || readableEmail(order.email);

/**
 * The API calls a customer "Customer" who was imported without a name.
 * @param {{ name: string, email?: string, phone?: string }} customer
 */
export const customerName = ({ name, email, phone }) =>
  name === '(erased)'
    ? t('Erased customer')
    : name && name !== 'Customer'
      ? name
      : readableEmail(email ?? '') || phone || t('Customer');

/** Nothing is left to do for a past order, so its badges have no colour. @param {{ of: PastOrder }} props */
export function PastStatus({ of }) {
  /** @type {Record<string, string>} */
  const labels = {
    UNPAID: t('Unpaid'),
    PARTIALLY_PAID: t('Partly paid'),
    PAID: t('Paid'),
    PARTIALLY_REFUNDED: t('Partly refunded'),
    REFUNDED: t('Refunded'),
    UNSHIPPED: t('Not shipped'),
    PARTIALLY_SHIPPED: t('Partly shipped'),
    SHIPPED: t('Shipped'),
  };
  const shown = [labels[of.payment_status], of.cancelled ? t('Cancelled') : labels[of.shipping_status]].filter(Boolean);
  return shown.map(label => html`
    <${Badge}>${label}<//>${' '}
  `);
}

/** Returns the first past orders of a list, if the person may read them. @param {Record<string, string>} query */
export function usePastOrders(query) {
  const { data } = useResource(may('customers:read') && '/past-orders', { ...query, limit: ROWS_SHOWN_MAX });
  return data?.data.length ? data : null;
}

/** Stands in for an empty list of orders above past orders. */
export const OnlyPastOrders = () => html`<p class="card-foot">${t('Only past orders were found. They are listed below.')}</p>`;

/** The first past orders of a list, with a link to all. Nothing if there are none. @param {{ query: Record<string, string> }} props */
export function PastOrdersCard({ query }) {
  const page = usePastOrders(query);
  if (!page) return null;
  const all = page.has_more && html`<a href=${href('/orders/past', query)}>${t('Show all')}</a>`;
  return html`
    <${Card} title=${t('Past orders')} end=${all}>
      <div class="stack">
        ${page.data.map((/** @type {PastOrder} */ order) => html`
          <div class="line" data-wrap key=${order.id}>
            <a class="two-lines" href=${href(`/orders/past/${order.id}`)}>
              <b>${order.number}</b>
              <small class="faint">${[pastDate(order.placed_at), recipientOf(order)].filter(Boolean).join(' · ')}</small>
            </a>
            <span class="push">
              <${PastStatus} of=${order} />
              <span class="strong nowrap">${pastAmount(order, order.total_minor)}</span>
            </span>
          </div>
        `)}
      </div>
    <//>
  `;
}
