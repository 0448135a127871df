// The orders with which an agent buys stock. Every price comes from the quote of a restock, because the
// catalogue's may have promotions that a restock lacks, or lack the agent's tier.

import { Badge } from '../../browser/components/basic.js';
import { Stepper, Text } from '../../browser/components/fields.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { addressText } from '../../browser/lib/regions.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { AddressFields, addressIn, reopen } from './address.js';
import { ProductFinder, QUANTITY_MAX, dateText, variantName } from './agent-parts.js';
import { calculate, get, ownContact } from './api.js';
import { Items, Totals, feeText } from './bill.js';
import { Choices } from './choices.js';
import { useForm } from './form.js';
import { statusOf } from './order-status.js';
import { Failure, Loaded, Notice, link } from './page.js';
import { paymentMethod } from './payment.js';
import { obstacleText } from './reasons.js';
import { Records } from './records.js';
import { hasWayToPay, manualMethods } from './scenes.js';
import { sendOnce } from './send-once.js';
import { isObstacle } from './summary.js';

/** Maximum number of lines in a quote. */
const LINES_MAX = 100;
/** Time without a change after which the order is priced. */
const PAUSE_MS = 250;

/** @typedef {import('./agent-parts.js').TabProps} TabProps */
/** @typedef {{ sku_id: string, name: string, quantity: number, needs_shipping: boolean }} Line */

/** @param {TabProps} props */
export const Restocks = ({ agent }) => html`
  <${Records} path=${`/agents/${agent.id}/restocks`} none=${t('You have no orders yet.')}>
    ${(/** @type {any} */ order) => html`
      <a class="two-lines" href=${link(`/o/${order.order_no}`)}>
        <b dir="auto">${order.lines.map((/** @type {any} */ line) => `${line.quantity} × ${line.name}`).join(' · ')}</b>
        <small class="faint">${`${shortNumber(order.order_no)} · ${dateText(order.created_at)}`}</small>
      </a>
      <span class="two-lines amount">
        <b>${money(order.totals.grand_total)}</b>
        <${Badge} tone=${statusOf(order).tone}>${statusOf(order).label}<//>
      </span>
    `}
  <//>
`;

/**
 * Returns a quote for each shipping method that delivers, the cheapest first, or one quote if nothing needs a method.
 * @param {string} path @param {{ items: { sku_id: string }[], address: object }} purchase @param {boolean} isShipped
 * @returns {Promise<{ method?: any, quote: any }[]>}
 */
async function offersFor(path, purchase, isShipped) {
  // This only names the methods. It prices an ordinary order, whose quantities are limited.
  const single = { ...purchase, items: purchase.items.map(item => ({ ...item, quantity: 1 })) };
  /** @type {any[]} */
  const methods = isShipped ? (await calculate('/shipping/quote', single)).data : [];
  if (!methods.length) return [{ quote: await calculate(`${path}/quote`, purchase) }];
  const results = await Promise.allSettled(
    methods.map(async method => ({
      method,
      quote: await calculate(`${path}/quote`, { ...purchase, shipping_method_id: method.shipping_method_id }),
    })),
  );
  const offers = results.flatMap(result => (result.status === 'fulfilled' ? [result.value] : []));
  if (!offers.length) throw /** @type {PromiseRejectedResult} */ (results[0]).reason;
  return offers.sort((a, b) => a.quote.totals.grand_total.amount - b.quote.totals.grand_total.amount);
}

/** Prices a purchase whenever it changes. A late response never replaces a newer one. @param {Parameters<typeof offersFor>} request */
function useOffers(...request) {
  const [attempts, setAttempts] = useState(0);
  const wanted = JSON.stringify([request, attempts]);
  const [priced, setPriced] = useState(/** @type {{ of?: string, offers?: any[], problem?: any }} */ ({}));
  useEffect(() => {
    let isWanted = true;
    const show = (/** @type {object} */ result) => isWanted && setPriced({ of: wanted, ...result });
    const price = () =>
      offersFor(...request).then(
        offers => show({ offers }),
        problem => show({ problem }),
      );
    const timer = setTimeout(price, PAUSE_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [wanted]);
  return {
    offers: priced.offers ?? [],
    problem: priced.problem,
    isPricing: priced.of !== wanted,
    again: () => setAttempts(attempts + 1),
  };
}

/**
 * `methods` has those that pay at once. `transfers` and `cash` are present if the shop offers them.
 * @param {{ path: string, lines: Line[], saved: any[], country: string, regions: string, destinations: string,
 *   methods: string, transfers?: string, cash?: string }} props
 */
function Order({ path, lines, saved, country, regions, destinations, methods, transfers, cash }) {
  const served = destinations.split(' ').filter(Boolean);
  const form = useForm({ ...ownContact(), country: served.length && !served.includes(country) ? served[0] : country });
  const { values } = form;
  const chosen = saved.find(({ id }) => id === (values.address_id ?? saved[0].id));
  const address = chosen?.address ?? addressIn(values);
  const items = lines.map(({ sku_id, quantity }) => ({ sku_id, quantity }));
  const place = { country: address.country, region: address.region };
  const { offers, problem, isPricing, again } = useOffers(
    path,
    { items, address: place },
    lines.some(line => line.needs_shipping),
  );
  const { method, quote } = offers.find(offer => offer.method?.shipping_method_id === values.method) ?? offers[0] ?? {};
  const ids = [
    ...methods.split(' '),
    transfers !== undefined && 'bank_transfer',
    cash !== undefined && 'cash_on_delivery',
    ...manualMethods(),
  ];
  const payments = ids.flatMap(id => (id && hasWayToPay(id) ? [paymentMethod(id, quote)] : []));
  const payment = payments.find(({ id }) => id === values.provider) ?? payments.find(one => !one.isShort) ?? payments[0];
  const obstacle = quote?.warnings?.map((/** @type {any} */ one) => ({ ...one.details, ...one })).find(isObstacle);
  const order = async () => {
    const body = {
      items,
      address,
      shipping_method_id: method?.shipping_method_id,
      payment_provider: payment?.id,
      note: values.note?.trim() || undefined,
      // The shop refuses the order if the total on the button is outdated.
      expected_total: quote.totals.grand_total,
    };
    await sendOnce(path, body).catch(rejection => {
      if (rejection.status === 409) again();
      reopen(form, address, rejection);
    });
  };
  const addresses = [
    ...saved.map(one => ({ id: one.id, icon: 'house', title: one.address.name, note: addressText(one.address) })),
    { id: '', icon: 'plus', title: t('Another address') },
  ];
  const shipping = offers.map(
    offer =>
      offer.method && {
        id: offer.method.shipping_method_id,
        icon: 'truck',
        title: offer.method.name,
        note: offer.quote.shipping && feeText(offer.quote.shipping.payable),
      },
  );
  return html`
    <form class="sections" ...${form.submits(order)}>
      <fieldset class="stack">
        <legend>${t('Delivery address')}</legend>
        ${saved.length > 0 && html`<${Choices} ...${form.field('address_id')} value=${chosen?.id ?? ''} options=${addresses} />`}
        ${!chosen && html`<${AddressFields} form=${form} regions=${regions} served=${served} home=${country} />`}
      </fieldset>
      ${method && html`
        <fieldset>
          <legend>${t('Delivery method')}</legend>
          <${Choices} ...${form.field('method')} value=${method.shipping_method_id} options=${shipping} />
        </fieldset>
      `}
      <fieldset>
        <legend>${t('Payment method')}</legend>
        <${Choices} ...${form.field('provider')} value=${payment?.id} options=${payments} />
      </fieldset>
      <${Text} label=${t('Note for the shop (optional)')} lines="2" maxlength="200" ...${form.field('note')} />
      <section class="panel" aria-label=${t('Order summary')} aria-busy=${isPricing}>
        ${quote && html`
          <${Items} bill=${quote} />
          <${Totals} bill=${quote} />
        `}
        ${obstacle ? html`<${Notice} tone="bad" text=${obstacleText(obstacle, quote.lines)} />` : html`<${Failure} of=${problem ?? form.problem} />`}
        ${problem?.isTemporary && html`
          <button type="button" class="btn" onClick=${again}>
            ${t('Try again')}
          </button>
        `}
        <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy} disabled=${!quote || !!obstacle}>
          ${quote ? t('Place order for {amount}', { amount: money(quote.totals.grand_total) }) : t('Place order')}
        </button>
      </section>
    </form>
  `;
}

/** @param {{ availability: string }} variant */
const isOrderable = ({ availability }) => !['SOLD_OUT', 'NOT_FOR_SALE'].includes(availability);

/** Returns a quoted line for each variant that can be ordered. @param {string} path @param {{ variants: any[] }} product */
async function quoteVariants(path, { variants }) {
  const items = variants.filter(isOrderable).map(({ sku_id }) => ({ sku_id, quantity: 1 }));
  const lines = [];
  for (let at = 0; at < items.length; at += LINES_MAX)
    lines.push(...(await calculate(`${path}/quote`, { items: items.slice(at, at + LINES_MAX) })).lines);
  return lines;
}

/** The list is empty after a failure, which the quote of the order then reports. @param {() => Promise<any[]>} load */
function useQuotedLines(load) {
  const [lines, setLines] = useState(/** @type {any[]} */ ([]));
  useEffect(() => void load().then(setLines, () => {}), []);
  return lines;
}

/** Returns the price of these lines, or the range of their prices. @param {any[]} lines */
function priceNote(lines) {
  const prices = lines.map(line => line.unit_price).sort((a, b) => a.amount - b.amount);
  if (!prices.length) return null;
  const amount = [...new Set([money(prices[0]), money(prices.at(-1))])].join(' – ');
  return html`<small class="dim">${t('Your price: {amount} each', { amount })}</small>`;
}

/** @param {{ path: string, id: string }} props */
const ProductPrice = ({ path, id }) =>
  priceNote(useQuotedLines(async () => quoteVariants(path, await get(`/storefront/products/${id}`))));

/** @param {{ path: string, product: any, lines: Line[], onAdd: (line: Line) => void }} props */
function Variants({ path, product, lines, onAdd }) {
  // The row of the product has the price of a single variant.
  const quoted = useQuotedLines(async () => (product.variants.length > 1 ? quoteVariants(path, product) : []));
  /** @param {any} variant */
  const row = variant => {
    const { sku_id, needs_shipping, options } = variant;
    const isAdded = lines.some(line => line.sku_id === sku_id);
    return html`
      <li key=${sku_id}>
        <div class="two-lines">
          <span dir="auto">${options.join(' · ')}</span>
          ${priceNote(quoted.filter(line => line.sku_id === sku_id))}
          ${!isOrderable(variant) && html`<small class="faint">${t('Sold out')}</small>`}
        </div>
        <button
          class="btn"
          disabled=${!isOrderable(variant) || isAdded}
          onClick=${() => onAdd({ sku_id, name: variantName(product, variant), needs_shipping, quantity: 1 })}>
          ${isAdded ? t('Added') : t('Add')}
        </button>
      </li>
    `;
  };
  return html`<ul class="records">${product.variants.map(row)}</ul>`;
}

/** @param {TabProps} props */
export function NewRestock({ agent, ...props }) {
  const [lines, setLines] = useState(/** @type {Line[]} */ ([]));
  const path = `/agents/${agent.id}/restocks`;
  const onAdd = (/** @type {Line} */ line) => setLines([...lines, line]);
  /** @param {Line} line @param {number} quantity */
  const change = (line, quantity) =>
    setLines(lines.flatMap(one => (one !== line ? [one] : quantity ? [{ ...line, quantity }] : [])));
  return html`
    <section class="stack">
      <h2>${t('Order stock')}</h2>
      <${ProductFinder} note=${(/** @type {string} */ id) => html`<${ProductPrice} path=${path} id=${id} />`}>
        ${(/** @type {any} */ product) => html`<${Variants} ...${{ path, product, lines, onAdd }} />`}
      <//>
    </section>
    ${lines.length > 0 && html`
      <section class="panel">
        <h2>${t('Your items')}</h2>
        <ul class="records">
          ${lines.map(line => html`
            <li key=${line.sku_id}>
              <span class="two-lines">
                <b dir="auto">${line.name}</b>
              </span>
              <${Stepper}
                label=${t('Quantity of {name}', { name: line.name })}
                value=${line.quantity}
                min=${1}
                max=${QUANTITY_MAX}
                eager
                onInput=${(/** @type {number} */ quantity) => change(line, quantity)}
              />
              <button class="btn" data-kind="quiet" onClick=${() => change(line, 0)}>
                ${t('Remove')}
              </button>
            </li>
          `)}
        </ul>
      </section>
      <${Loaded} load=${() => get('/me/addresses')}>
        ${(/** @type {any} */ { data }) => html`<${Order} ...${props} path=${path} lines=${lines} saved=${data} />`}
      <//>
    `}
  `;
}
