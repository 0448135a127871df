// The link with which the buyer opens and pays an order in any browser.

import { get, useResource } from '../../lib/api.js';
import { copyText } from '../../../browser/lib/browser.js';
import { readableEmail } from '../../../browser/lib/email.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { isUnpaid } from '../../../browser/lib/orders.js';
import { may } from '../../lib/session.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Button, usePost } from '../../components/actions.js';
import { Text } from '../../../browser/components/fields.js';
import { Loading, Reason } from '../../components/state.js';
import { toast } from '../../../browser/components/toast.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** @param {Order} order */
export const hasPayLink = order => (isUnpaid(order) || order.status === 'AWAITING_BALANCE') && may('orders:write');

/** @param {{ order: Order }} props */
export function PayLink({ order }) {
  const path = `/orders/${order.order_no}/payment-link`;
  const email = useResource(may('customers:read') && `/customers/${order.user_id}`).data?.email;
  const { busy, post, failure } = usePost();
  const [{ link, error }, setResult] = useState(
    /** @type {{ link?: { url: string | null, pay_by: string }, error?: unknown }} */ ({}),
  );
  // It is read once, because the request fails as soon as the order is paid.
  useEffect(() => {
    get(path).then(
      reply => setResult({ link: reply.body }),
      fault => setResult({ error: fault }),
    );
  }, [path]);
  if (!link) return error ? html`<${Reason} of=${error} />` : html`<${Loading} rows=${3} />`;
  const url = link.url && new URL(link.url, location.origin).href;
  return html`
    <div class="stack">
      ${url ? html`
        <${Text}
          unseen
          readonly
          label=${t('Link to pay')}
          value=${url}
          onFocus=${(/** @type {any} */ event) => event.target.select()}
          help=${t('The buyer can pay until {time}. The link opens the order, so give it to nobody else.', {
            time: time(link.pay_by),
          })}
        />
      ` : html`
        <p class="small dim">${t('Only an owner can copy the link of this order. You can have it sent by e-mail.')}</p>
      `}
      <div class="btn-row">
        ${url && html`
          <${Button} icon="copy" kind="main" onClick=${() => copyText(url).then(() => toast(t('Copied')))}>
            ${t('Copy link')}
          <//>
        `}
        ${email && html`
          <${Button}
            icon="bell"
            busy=${busy}
            onClick=${() => post(`${path}/send`, t('Sent to {email}', { email: readableEmail(email) }))}>
            ${t('Send by e-mail')}
          <//>
        `}
      </div>
      ${email === null && html`<p class="small dim">${t('To send it by e-mail, add an address on the customer’s page.')}</p>`}
      ${failure}
    </div>
  `;
}

/** For a buyer who has lost the link. @param {{ order: Order }} props */
export function OrderLink({ order }) {
  const { data: link, error } = useResource(`/orders/${order.order_no}/link`);
  if (!link) return error ? html`<${Reason} of=${error} />` : html`<${Loading} rows=${2} />`;
  if (!link.url) return html`<p class="small dim">${t('Only an owner can copy the link of this order.')}</p>`;
  const url = new URL(link.url, location.origin).href;
  return html`
    <div class="stack">
      <${Text}
        unseen
        readonly
        label=${t('Link to the order')}
        value=${url}
        onFocus=${(/** @type {any} */ event) => event.target.select()}
        help=${t('The link opens the order without signing in. Make sure that it is the buyer who asks for it.')}
      />
      <div class="btn-row">
        <${Button} icon="copy" kind="main" onClick=${() => copyText(url).then(() => toast(t('Copied')))}>
          ${t('Copy link')}
        <//>
      </div>
    </div>
  `;
}
