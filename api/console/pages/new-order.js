// An order that staff place for a customer, for example on the phone. It is paid only at the quoted total.

import { get, isTemporary, send } from '../lib/api.js';
import { rejection } from '../lib/faults.js';
import { money, split } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { ONLINE } from '../lib/payments.js';
import { addressText } from '../lib/regions.js';
import { beforeLeaving, go } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../lib/ui.js';
import { AddressFields } from '../components/address.js';
import { Explanation, useQuote } from '../components/bill.js';
import { paymentMethods, useSetting, useShippingMethods } from '../components/choices.js';
import { useWrite } from '../components/edit.js';
import { Text } from '../components/fields.js';
import { CustomerField } from '../components/finder.js';
import { useDraft, useGuard } from '../components/form.js';
import { Code, Optional } from '../components/inputs.js';
import { Card, Page } from '../components/page.js';
import { Quantities } from '../components/skus.js';
import { Empty, Reason } from '../components/state.js';

/** @typedef {import('../types').Customer} Customer */

/** The choice of an address that is not in the customer's address book. */
const TYPED = 'typed';

export default function NewOrder() {
  const { busy, problem, run } = useWrite(() => {});
  const { values, set, field } = useDraft({ items: [], address: { country: useSetting('/config/trade')?.country } }, problem);
  const { items, customer, address_id, payment_provider } = values;
  const shipping = useShippingMethods();
  /** @type {string[]} */
  const providers = useSetting('/config/checkout')?.payment_methods ?? ['balance'];
  useGuard(items.length > 0 && !busy);
  const purchase = {
    user_id: customer?.id,
    items,
    coupon_codes: split(values.coupon_codes ?? ''),
    shipping_method_id: values.shipping_method_id,
    ...(address_id === TYPED ? { address: values.address } : { address_id }),
  };
  // Only a rejection renews the quote. An order that was placed unnoticed may have used up an offer,
  // and repeating it with another total would place a second one.
  const [rejected, setRejected] = useState(null);
  const { quote, error, busy: isPricing } = useQuote('/quotes', items.length > 0 && purchase, rejected);
  const total = quote?.totals.grand_total;

  const place = () =>
    run(async () => {
      const order = await send('POST', '/orders', {
        ...purchase,
        payment_provider,
        expected_total: total,
        note: values.note?.trim() || undefined,
      }).catch(fault => {
        if (!isTemporary(fault)) setRejected(fault);
        throw fault;
      });
      // Before an upgrade is finished, the server cannot compare the totals.
      const isAsQuoted = order.totals.grand_total.amount === total?.amount;
      // The wallet already holds the amount. If paying fails, the page of the order offers it again: here, a
      // second attempt would place a second order.
      if (payment_provider === 'balance' && order.status === 'CREATED' && isAsQuoted)
        await send('POST', `/orders/${order.order_no}/pay`, { provider: 'balance', expected_total: total }).catch(() => {});
      beforeLeaving(null);
      go(`/orders/${order.order_no}`);
    }, t('Order placed'));

  /** @param {Customer | null} next */
  const choose = next => set({ customer: next, address_id: address_id === TYPED ? TYPED : next?.addresses?.[0]?.id });
  /** @param {string} name */
  const addCustomer = name =>
    run(async () => {
      const { id } = await send('POST', '/accounts', { name, kind: 'customer' });
      choose((await get(`/customers/${id}`)).body);
    }, t('Customer added'));
  const saved = /** @type {Customer | undefined} */ (customer)?.addresses?.map(one => [one.id, addressText(one.address)]) ?? [];

  return html`
    <${Page} width="narrow" back=${['/orders', t('Orders')]} title=${t('New order')}>
      <div class="with-simulator">
        <div class="stack">
          <${Card} title=${t('Items')}>
            <div class="stack">
              <${Quantities}
                autofocus
                ...${field('items', t('Add a product'))}
                shortages=${quote?.shortages}
                isOff=${(/** @type {{ sellable: boolean }} */ sku) => !sku.sellable}
              />
              ${!items.length && html`<${Empty} icon="shopping-cart" title=${t('Nothing in this order yet')} />`}
            </div>
          <//>
          <${Card} title=${t('Customer')}>
            <div class="stack">
              <${CustomerField}
                label=${t('Find a customer')}
                value=${customer}
                onInput=${choose}
                onAdd=${may('customers:write') && addCustomer}
              />
              <div class="grid-2">
                <${Optional}
                  ...${field('address_id', t('Delivery address'))}
                  none=${t('No address')}
                  options=${[...saved, [TYPED, t('Enter an address')]]}
                />
                ${shipping.length > 0 && html`
                  <${Optional} ...${field('shipping_method_id', t('Shipping method'))} none=${t('No shipping')} options=${shipping} />
                `}
              </div>
              ${address_id === TYPED && html`<${AddressFields} field=${field} />`}
            </div>
          <//>
        </div>
        <${Card} title=${t('Payment')} flush>
          <div class="card-body stack">
            <${Code} ...${field('coupon_codes', t('Coupon codes'))} help=${t('Separate them with commas.')} />
            <${Optional}
              ...${field('payment_provider', t('Payment method'))}
              none=${t('Decide later')}
              options=${providers.filter(one => !ONLINE.includes(one)).map(one => [one, paymentMethods()[one].name])}
              help=${
                payment_provider === 'balance'
                  ? t('The amount is taken from the customer’s wallet right away.')
                  : paymentMethods()[payment_provider]?.help
              }
            />
            <${Text} lines=${2} ...${field('note', t('Note'))} />
          </div>
          <div class="card-part explain" aria-live="polite" aria-busy=${isPricing}>
            ${quote && html`<${Explanation} of=${quote} />`}
            ${quote?.warnings.map(one => html`
              <p class="small warn">${rejection(one) ?? one.detail}</p>
            `)}
            <${Reason} of=${error ?? problem} />
            <button
              type="button"
              class="btn"
              data-kind="main"
              disabled=${busy || isPricing || !customer || !total}
              aria-busy=${busy}
              onClick=${place}>
              ${total ? t('Place order for {amount}', { amount: money(total) }) : t('Place order')}
            </button>
            ${(!customer || !items.length) && html`
              <p class="small faint">${items.length ? t('Choose a customer first.') : t('Add a product first.')}</p>
            `}
          </div>
        <//>
      </div>
    <//>
  `;
}
