// An order that staff place for a customer, for example on the phone, or a restock for an agent. It is paid only at the quoted total.

import { isTemporary, send, useResource } from '../lib/api.js';
import { rejection } from '../lib/faults.js';
import { major, money, split, withLocalPoint } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isOnline } from '../lib/payments.js';
import { beforeLeaving, go, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { AgentField, useAgent } from '../components/agents.js';
import { Explanation, useQuote } from '../components/bill.js';
import { paymentMethods, useSetting } from '../components/choices.js';
import { useWrite } from '../components/edit.js';
import { Period, Text } from '../../browser/components/fields.js';
import { CustomerField } from '../components/finder.js';
import { useDraft, useGuard } from '../components/form.js';
import { Code, Minor, Optional } from '../components/inputs.js';
import { FieldValues, useOwnFields } from '../components/own-fields.js';
import { Card, Page } from '../components/page.js';
import { Quantities } from '../components/skus.js';
import { Empty, Reason } from '../components/state.js';
import { NewCustomer } from './customer/new.js';
import { IMPERSONAL, useDelivery } from './new-order/delivery.js';
import { Terms, termsOf } from './new-order/terms.js';
import { useItemFields } from './order/own-fields.js';

/** @typedef {import('../../browser/types').Customer} Customer */

export default function NewOrder() {
  const { restock } = route.value.query;
  return html`<${Draft} key=${restock} restock=${restock} />`;
}

/** What one unit costs now, with sales and price lists. @param {{ sku: import('../../browser/types').StockLevel, buyer?: string }} props */
function Price({ sku: { sku_id, sellable, price }, buyer }) {
  const body = sellable && { order: { items: [{ sku_id, quantity: 1 }], user_id: buyer } };
  const { quote, busy } = useQuote('/orders/manual/quote', body);
  return busy ? '…' : money(quote?.lines[0].unit_price ?? price);
}

/** @param {{ restock?: string }} props the id of the agent whose stock the order fills */
function Draft({ restock }) {
  const agent = useAgent(restock);
  const { busy, problem, run } = useWrite(() => {});
  const checkout = useSetting('/config/checkout');
  const { values, set, field } = useDraft(
    {
      items: [],
      address: { country: useSetting('/config/trade')?.country },
      off: '',
      time_to_pay: checkout?.bank_transfer_overtime ?? '3d',
    },
    {
      at: (/** @type {string} */ path, /** @type {unknown} */ value) =>
        problem?.at?.(`/order${path}`, value) ?? problem?.at?.(path, value),
    },
  );
  const [typed, addCustomer] = useState('');
  const { items, address_id, payment_provider } = values;
  const account = useResource(!!agent && may('customers:read') && `/customers/${agent.customer_id}`).data;
  const customer = restock ? account : values.customer;
  const path = restock ? `/agents/${restock}/restocks` : '/orders/manual';
  const maySetPrices = !restock && may('refunds:write');
  const terms = termsOf(values);
  const below = useItemFields(field, items);
  const ownFields = useOwnFields('order');
  const paysLater = !restock && !['balance', 'cash_on_delivery'].includes(payment_provider);
  /** @param {object} order */
  const bodyOf = order => (restock ? order : { order, ...terms, ...(paysLater && { time_to_pay: values.time_to_pay }) });
  // The customer's own agent comes first, so another one would not count.
  const isBound = !!(customer?.referrer_id ?? customer?.agent_id);
  const hasAgents = useResource(!restock && may('agents:read') && '/config/agents').data?.enabled;
  const delivery = useDelivery({ values, field, customer, isRestock: !!restock });
  /** @type {string[]} */
  const providers = checkout?.payment_methods ?? ['balance'];
  useGuard(items.length > 0 && !busy);
  const purchase = {
    items,
    ...(!restock && { user_id: customer?.id, fields: values.fields, coupon_codes: split(values.coupon_codes ?? '') }),
    ...(!isBound && values.agent_id && { agent_id: values.agent_id }),
    ...delivery.fields,
  };
  // Only a rejection renews the quote. An order that was placed unnoticed may have used up an offer,
  // and repeating it with another total would place a second one.
  const [rejected, setRejected] = useState(null);
  const { quote, error, busy: isPricing } = useQuote(`${path}/quote`, items.length > 0 && bodyOf(purchase), rejected);
  const total = quote?.totals.grand_total;
  const isAboveLimit = quote?.warnings.some((/** @type {any} */ one) => one.details?.reason === 'WAIVED');
  const missing = [
    !items.length && t('Add a product first.'),
    !(customer ?? agent) && t('Choose a customer first.'),
    delivery.isMissing && t('Choose an address, or “Collected in person”.'),
    terms.discount && !values.discount.reason?.trim() && t('Enter a reason for the discount.'),
  ].find(Boolean);

  /** Until an upgrade is finished, orders have no terms of their own. @param {object} order */
  const submit = order =>
    send('POST', path, bodyOf(order)).catch(fault =>
      fault.code === 'UPGRADING' && !restock && !Object.keys(terms).length
        ? send('POST', '/orders', order)
        : Promise.reject(fault),
    );

  const place = () =>
    run(async () => {
      const order = await submit({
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
    }, t('The order is placed'));

  /** @param {Customer | null} next */
  const choose = next => set({ customer: next, ...(!next && !IMPERSONAL.includes(address_id) && { address_id: undefined }) });

  return html`
    <${Page}
      width="narrow"
      back=${agent ? [`/agents/${agent.id}/restocks`, agent.name] : ['/orders', t('Orders')]}
      title=${restock ? t('New restock') : t('New order')}>
      <div class="with-simulator">
        <div class="stack">
          <${Card} title=${t('Items')}>
            <div class="stack">
              <${Quantities}
                autofocus
                ...${field('items', t('Add a product'))}
                priced=${quote?.lines}
                below=${restock ? undefined : below}
                priceOf=${
                  restock
                    ? undefined
                    : (/** @type {import('../../browser/types').StockLevel} */ sku) => html`<${Price} sku=${sku} buyer=${customer?.id} />`
                }
                shortages=${quote?.shortages}
                beside=${
                  maySetPrices
                    ? (/** @type {import('../../browser/types').StockLevel} */ { sku_id, name, price }) => html`
                        <${Minor}
                          unseen
                          currency=${price.currency}
                          placeholder=${withLocalPoint(
                            major(quote?.lines.find(line => line.sku_id === sku_id && !line.fields)?.unit_price ?? price),
                          )}
                          ...${field(`prices/${sku_id}`, t('Price of {name}', { name }))}
                        />
                      `
                    : undefined
                }
                isOff=${(/** @type {{ sellable: boolean }} */ sku) => !sku.sellable}
              />
              ${!items.length && html`<${Empty} icon="shopping-cart" title=${t('Nothing in this order yet')} />`}
            </div>
          <//>
          <${Card} title=${t('Customer')}>
            <div class="stack">
              ${restock ? html`
                <b class="strong">${agent?.name ?? '…'}</b>
              ` : html`
                <${CustomerField}
                  label=${t('Find a customer')}
                  value=${customer}
                  onInput=${choose}
                  onAdd=${may('customers:write') && addCustomer}
                />
              `}
              ${hasAgents && customer && !isBound && html`
                <${AgentField} ...${field('agent_id', t('Agent'))} help=${t('Optional. The agent earns with this order only.')} />
              `}
              ${delivery.view}
            </div>
          <//>
          ${maySetPrices && html`<${Terms} field=${field} values=${values} isDeducted=${quote?.tax_deducted} currency=${quote?.currency} />`}
        </div>
        <${Card} title=${t('Payment')} flush>
          <div class="card-body stack">
            ${!restock && html`<${Code} ...${field('coupon_codes', t('Coupon codes'))} help=${t('Separate them with commas.')} />`}
            <${Optional}
              ...${field('payment_provider', t('Payment method'))}
              none=${restock ? t('Decide later') : t('The buyer chooses')}
              options=${providers.filter(one => !isOnline(one)).map(one => [one, paymentMethods()[one]?.name ?? one])}
              help=${
                payment_provider === 'balance'
                  ? t('The amount is taken from the customer’s wallet right away.')
                  : (paymentMethods()[payment_provider]?.help ??
                    (paysLater && t('You get a link to pay, which you can copy or send.')))
              }
            />
            ${paysLater && html`<${Period} ...${field('time_to_pay', t('Time to pay'))} />`}
            ${!restock && html`<${FieldValues} fields=${ownFields} field=${field} />`}
            <${Text} lines=${2} ...${field('note', t('Note'))} help=${t('The buyer sees it.')} />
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
              disabled=${busy || isPricing || !!missing || isAboveLimit || !total}
              aria-busy=${busy}
              onClick=${place}>
              ${total ? t('Place order for {amount}', { amount: money(total) }) : t('Place order')}
            </button>
            ${missing && html`<p class="small faint">${missing}</p>`}
          </div>
        <//>
      </div>
      ${typed && html`<${NewCustomer} typed=${typed} onAdded=${choose} onClose=${() => addCustomer('')} />`}
    <//>
  `;
}
