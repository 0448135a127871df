// `/checkout`: address, delivery and payment on one page. The order names the total that the buyer sees,
// and the shop rejects it at any other.

import { Check, Text } from '../../browser/components/fields.js';
import { clock, money, number } from '../../browser/lib/format.js';
import { language, t } from '../../browser/lib/i18n.js';
import { EU, addressText, listedCode } from '../../browser/lib/regions.js';
import { html, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { AddressFields, PlaceFields, addressIn, reopen } from './address.js';
import { customer, get, ownContact, send, sleep } from './api.js';
import { announced } from './announced.js';
import { Items, daysText, feeText } from './bill.js';
import { CheckoutBilling, billingIn, billingPart } from './billing.js';
import { cart, changeCart, checkOut, couponRejection, loadCartToDeliver, recoverOrder, setQuantity } from './cart.js';
import { isPricedByPostcode, placeIn, useCheckoutPricing } from './checkout-pricing.js';
import { Choices } from './choices.js';
import { GuaranteeNotice, useReturnExceptions } from './consumer-notices.js';
import { useOrderFields } from './entered-fields.js';
import { useForm } from './form.js';
import { useGiftCards } from './gift-cards.js';
import { InvitedBy } from './invitation.js';
import { LeftOver } from './left-over.js';
import { useConsent } from './legal.js';
import { memory } from './memory.js';
import { hasNewsletter, signUp } from './newsletter-form.js';
import { Countdown, EmptyCart, Failure, Loaded, Notice, link, starter } from './page.js';
import { flashSalesIn, paymentChoice, paymentMethod, slowTransferText } from './payment.js';
import { isLikeTransfer } from './scenes.js';
import { methodReason, obstacleText, warningText } from './reasons.js';
import { shopRules } from './shop-rules.js';
import { Summary, isFinal, isObstacle, isRejected, warnings } from './summary.js';
import { VatAtCheckout } from './vat-result.js';

/** Maximum number of queue tokens that the API accepts with an order. */
const QUEUES_MAX = 10;
/** Added to the wait in a queue, because the clocks of the nodes differ a little. */
const QUEUE_MARGIN_MS = 300;

/** Never resolves, so that the page stays busy until it is replaced. @param {string} no */
const showOrder = no => new Promise(() => location.replace(link(`/o/${no}`)));

/** Returns the saved addresses. */
async function load() {
  // A shop that refuses the customer's next cart must still show the order that has closed the last one.
  const refusal = await loadCartToDeliver().catch(problem => {
    if (!['MAINTENANCE', 'DISK_GUARD'].includes(problem.code)) throw problem;
    return problem;
  });
  const no = await recoverOrder();
  if (no && !cart.value?.lines.length) await showOrder(no);
  if (refusal) throw refusal;
  return customer.value ? (await get('/me/addresses')).data : [];
}

/**
 * Checks out, after waiting in the queue of each flash sale that has one.
 * @param {object} details @param {(until: number) => void} onWait receives 0 when a wait is over
 */
async function checkOutInQueues(details, onWait) {
  /** @type {string[]} */
  const tokens = [];
  for (;;) {
    try {
      return await checkOut({ ...details, queue_tokens: tokens });
    } catch (/** @type {any} */ problem) {
      if (problem.code !== 'QUEUE_REQUIRED' || !customer.value || tokens.length === QUEUES_MAX) throw problem;
      const { token, wait_ms } = await send('POST', `/flash-sales/${problem.details.flash_sale_id}/queue-token`, {});
      tokens.push(token);
      onWait(clock() + wait_ms);
      await sleep(wait_ms + QUEUE_MARGIN_MS);
      onWait(0);
    }
  }
}

/**
 * Whether a region can have other fees or taxes than its country.
 * @param {string} region @param {string} regions those that rules name @param {string} territories those that are countries too
 */
const affectsPrice = (region, regions, territories) =>
  regions.includes(region.slice(0, 3)) || territories.split(' ').map(listedCode).includes(listedCode(region));

/** Marks a line that cannot be ordered. @param {{ sku_id: string, line_id: number, gift?: unknown }} line */
function lineFault({ sku_id, line_id, gift }) {
  const obstacle =
    !gift && warnings().find(one => one.sku_id === sku_id && [undefined, line_id - 1].includes(one.item) && isObstacle(one));
  return obstacle && html`<small class="strong bad">${warningText(obstacle)}</small>`;
}

/**
 * Offers to remove an item of which no unit can be ordered. Other obstacles need a choice in the cart.
 * @param {{ obstacle: any, isBusy: boolean, onRemove: (ids: string[]) => void }} props
 */
function Remedy({ obstacle, isBusy, onRemove }) {
  /** @type {{ id?: string, sku_id: string, name: string }[]} */
  const lines = cart.value.lines.filter((/** @type {any} */ line) => line.sku_id === obstacle.sku_id);
  const isUnavailable = obstacle.available === 0 || obstacle.code === 'SKU_NOT_SELLABLE';
  if (!isUnavailable || !lines.length) return html`<a href=${link('/cart')}>${t('View cart')}</a>`;

  const remove = () => onRemove(lines.map(line => line.id ?? line.sku_id));
  return html`
    <button
      type="button"
      class="btn"
      data-size="s"
      aria-label=${t('Remove {name}', { name: lines[0].name })}
      disabled=${isBusy}
      onClick=${remove}>
      ${t('Remove')}
    </button>
  `;
}

const SignInLink = () => html`<a href=${link('/account', { next: 'checkout' })}>${t('Sign in')}</a>`;

/** @param {{ form: ReturnType<typeof useForm> }} props */
function Contact({ form }) {
  // Limits per customer depend on the address. If this fails, placing the order reports why.
  const price = (/** @type {any} */ { target }) => target.validity.valid && changeCart({ email: target.value }).catch(() => {});
  // An address from a draft was never typed, so the cart may lack it.
  useLayoutEffect(() => {
    const isRefused = ['PRICE_CHANGED', 'PAYMENT_METHOD_UNAVAILABLE', 'NOT_DELIVERABLE'].includes(form.problem?.code ?? '');
    if (isRefused && form.values.email !== cart.value.email) changeCart({ email: form.values.email }).catch(() => {});
  }, [form.problem]);
  return html`
    <div class="stack" data-gap="s">
      <${Text} label=${t('E-mail')} type="email" autocomplete="email" required onChange=${price} ...${form.field('email')} />
      ${hasNewsletter() && html`
        <${Check}
          label=${t('Send me offers by e-mail')}
          value=${!!form.values.subscribes}
          onInput=${(/** @type {boolean} */ isTicked) => form.set({ subscribes: isTicked ? 'yes' : '' })}
        />
      `}
      <p class="small dim line">
        ${t('Have an account?')}
        <${SignInLink} />
      </p>
      <${InvitedBy} />
    </div>
  `;
}

/** @param {{ pricing: ReturnType<typeof useCheckoutPricing> }} props */
function ShippingMethods({ pricing }) {
  const { shipping_methods: methods, shipping_method_id: current } = cart.value;
  const [wanted, setWanted] = useState('');
  const choose = (/** @type {string} */ id) => {
    setWanted(id);
    pricing.run(() => changeCart({ shipping_method_id: id }).finally(() => setWanted('')));
  };
  const options = methods.map((/** @type {any} */ { shipping_method_id: id, name, fee, payable, delivery_days: days }) => ({
    id,
    icon: 'truck',
    title: name,
    // Where prices are without tax, the summary adds that of the fee to the rest.
    note: feeText(payable.amount > fee.amount ? fee : payable) + (days ? ` · ${daysText(days)}` : ''),
  }));
  if (methods.length) return html`<${Choices} name="shipping" value=${wanted || current} onInput=${choose} options=${options} />`;
  return !pricing.isBusy && !pricing.problem && html`<${Notice} tone="warn" text=${t('We can’t deliver to this address.')} />`;
}

/** @param {{ quote: any, ms: number }} props */
function TransferTerms({ quote, ms }) {
  if (flashSalesIn(quote).length) return html`<${Notice} tone="warn" text=${slowTransferText()} />`;

  const hours = ms / 3_600_000;
  const unit = hours % 24 ? 'hour' : 'day';
  const time = number(unit === 'day' ? hours / 24 : hours, {
    style: 'unit',
    unit,
    unitDisplay: 'long',
    maximumFractionDigits: 1,
  });
  return html`<p class="small dim">${t('After ordering, you have at most {time} to pay.', { time })}</p>`;
}

/** The terms of the cart's flash sales. @param {{ queues: string, flashMs: string }} props */
function FlashTerms({ queues, flashMs }) {
  const sales = flashSalesIn(cart.value.quote);
  if (!sales.length) return null;
  const time = number(Number(flashMs) / 60_000, { style: 'unit', unit: 'minute', unitDisplay: 'long', maximumFractionDigits: 1 });
  const mustSignIn = !customer.value && sales.some(id => queues.split(' ').includes(id));
  return html`
    <div class="flash-terms">
      ${mustSignIn ? html`
        <${Notice} tone="warn" text=${t('This flash sale has a queue. Sign in to take your place in it.')}>
          <${SignInLink} />
        <//>
      ` : html`
        <${Notice} text=${t('Flash sale: after ordering, you have at most {time} to pay.', { time })} />
      `}
    </div>
  `;
}

/**
 * @param {{ saved: any[], country: string, regions: string, countries: string, destinations: string, queues: string,
 *   territories: string, flashMs: string, transferMs: string, billing?: string }} props
 */
function Checkout({
  saved,
  country: home,
  regions,
  countries,
  destinations,
  queues,
  territories = '',
  flashMs,
  transferMs,
  billing = '',
}) {
  const served = (cart.value.needs_shipping ? destinations : countries).split(' ').filter(Boolean);
  const country = served.length && !served.includes(home) ? served[0] : home;
  const { quote, has_goods_to_ship, needs_shipping, shipping_methods, coupon_codes } = cart.value;
  // Without its fields, the address that has cost the gift would be dropped, and the gift would return.
  const hasMissedGift = useRef(false);
  hasMissedGift.current ||= isRejected('GIFT_NOT_DELIVERABLE');
  const hasAddress = has_goods_to_ship || hasMissedGift.current;
  const hasPlace = hasAddress || cart.value.needs_country;
  const { name, phone } = ownContact();
  const form = useForm({ name, phone, country, ...cart.value.destination, ...memory.draft.get() });
  const { values } = form;
  const exceptions = useReturnExceptions(cart.value.lines);
  const consent = useConsent();
  const entered = useOrderFields();
  const [savesAddress, setSavesAddress] = useState(true);
  const [admittedAt, setAdmittedAt] = useState(0);
  const chosen = hasAddress ? saved.find(({ id }) => id === (values.address_id ?? saved[0].id)) : undefined;
  const hasPostcode = isPricedByPostcode(values.country);
  const placeOnly = { country: values.country, region: values.region, postal_code: hasPostcode ? values.postal_code : '' };
  const address = chosen?.address ?? addressIn(hasAddress ? values : placeOnly);
  const billingForm = billingPart(form, address.country);
  // A VAT id changes the tax, also in a shop that issues its invoices elsewhere.
  const sellsAcrossEu = !!shopRules.tax_area?.some(member => member !== home && EU.includes(member));
  const checksVatIds = sellsAcrossEu || (!!shopRules.collects_in_britain && home !== 'GB' && address.country === 'GB');
  const offered = checksVatIds ? `invoice ${billing}` : billing;
  const billed = offered && billingForm.values.is_wanted ? billingIn(billingForm.values) : undefined;
  const cards = useGiftCards(cart.value);
  const { payments, refused } = paymentChoice({ ...cart.value, quote: quote && { ...quote, amount_due: cards.rest } });
  const { isFree } = cards;
  const payment = payments.find(({ id }) => id === values.provider) ?? payments.find(one => !one.isShort) ?? payments[0];
  const obstacle = warnings().find(one => isObstacle(one) || one.reason === 'COUNTRY');
  const unavailable = isFree ? [] : refused;
  const { region, postal_code } = placeIn(address);
  // After a rejection, the rules may no longer be those that came with the page.
  const wasRejected = useRef(false);
  wasRejected.current ||= ['PRICE_CHANGED', 'NOT_DELIVERABLE'].includes(form.problem?.code ?? '');
  const needsRegion =
    region &&
    (wasRejected.current || shopRules.judges_address || shopRules.tax_area || affectsPrice(region, regions, territories));
  // An app must be asked about the same address for the cart and for the order.
  const isPricedByStreet = shopRules.prices_by_street && has_goods_to_ship && address.line1;
  const street = isPricedByStreet ? { region, postal_code: address.postal_code, city: address.city, line1: address.line1 } : {};
  const pricedPlace = hasPlace ? { country: address.country, region: needsRegion ? region : null, postal_code, ...street } : null;
  // VIES may have given the order another answer than the form.
  const vatRejection = useRef(/** @type {unknown} */ (null));
  if (billed?.vat_id && form.problem?.code === 'PRICE_CHANGED') vatRejection.current = form.problem;
  const pricing = useCheckoutPricing(pricedPlace, billed, [cart.value.id, hasAddress, vatRejection.current]);
  useLayoutEffect(() => memory.draft.set(values), [values]);

  const place = async () => {
    if (!(await exceptions.confirm()) || !consent.confirm()) return;
    await entered.save();
    // The total does not include these coupons, and the summary says why.
    if (coupon_codes.some(couponRejection))
      await changeCart({ coupon_codes: coupon_codes.filter((/** @type {string} */ code) => !couponRejection(code)) });
    // With a recipient, an order that has lost its only parcel would still look like one to be delivered.
    const destination =
      hasAddress && !has_goods_to_ship ? { country: address.country, region: region ?? undefined, postal_code } : address;
    const details = {
      address: hasPlace ? destination : undefined,
      billing: billed,
      email: customer.value ? undefined : values.email,
      payment_provider: cards.provider(isFree ? undefined : payment.id),
      note: values.note?.trim() || undefined,
      expected_total: quote.totals.grand_total,
      accepted_terms: consent.revision,
    };
    const no = await checkOutInQueues(details, setAdmittedAt)
      .catch(entered.reject)
      .catch(problem => reopen(form, address, problem));
    if (values.subscribes && !customer.value) signUp(values.email);
    await cards.pay(no, payment?.id);
    // A full address book must not hide the order.
    if (hasAddress && customer.value && !chosen && savesAddress) await send('POST', '/me/addresses', { address }).catch(() => {});
    await showOrder(no);
  };
  const remove = (/** @type {string[]} */ ids) => {
    form.dismiss();
    // The remaining items can have other delivery methods.
    pricing.run(() => Promise.all(ids.map(id => setQuantity(id, 0))).then(pricing.price));
  };
  const addresses = [
    ...saved.map(one => ({ id: one.id, icon: 'house', title: one.address.name, note: addressText(one.address) })),
    { id: '', icon: 'plus', title: t('Another address') },
  ];
  const isReady =
    quote && (payment || isFree) && !isFinal(obstacle) && !pricing.isBusy && (!needs_shipping || shipping_methods.length);
  // § 312j (3) BGB allows nothing else on the button than the words that oblige to pay.
  const namesTotal = quote && !language().plain_order_button;

  return html`
    <h1 class="big">${t('Checkout')}</h1>
    <${LeftOver} />
    <${FlashTerms} queues=${queues} flashMs=${flashMs} />
    <div class="pay">
      <form id="checkout" class="sections" inert=${admittedAt > 0} ...${form.submits(place)}>
        ${!customer.value && html`
          <fieldset>
            <legend>${t('Contact')}</legend>
            <${Contact} form=${form} />
          </fieldset>
        `}
        ${hasAddress && html`
          <fieldset class="stack">
            <legend>${t('Delivery address')}</legend>
            ${saved.length > 0 && html`<${Choices} ...${form.field('address_id')} value=${chosen?.id ?? ''} options=${addresses} />`}
            ${!chosen && html`<${AddressFields} form=${form} regions=${regions} served=${served} home=${home} />`}
            ${!chosen && customer.value && html`
              <${Check} label=${t('Save this address')} value=${savesAddress} onInput=${setSavesAddress} />
            `}
          </fieldset>
        `}
        ${hasPlace && !hasAddress && html`<${PlaceFields} form=${form} regions=${regions} served=${served} home=${home} />`}
        ${hasPlace && !hasAddress && hasPostcode && html`
          <${Text} label=${t('Postal code')} autocomplete="postal-code" required ...${form.field('postal_code')} />
        `}
        ${needs_shipping && html`
          <fieldset>
            <legend>${t('Delivery method')}</legend>
            <${ShippingMethods} pricing=${pricing} />
          </fieldset>
        `}
        <fieldset class="stack">
          <legend>${t('Payment method')}</legend>
          ${isFree ? html`
            <p class="dim">${quote.payments?.length ? `${t('Deposit')} · ${t('Gift card')}` : t('There is nothing to pay.')}</p>
          ` : html`
            <${Choices} ...${form.field('provider')} value=${payment?.id} options=${payments} />
          `}
          ${isLikeTransfer(payment?.id) && !isFree && html`<${TransferTerms} quote=${quote} ms=${Number(transferMs)} />`}
          ${unavailable.map(one => html`
            <p class="small dim" key=${one.provider}>
              <b>${paymentMethod(one.provider, quote).title}</b>
              ${` · ${methodReason(one, cart.value.lines) ?? t('This payment method is not available.')}`}
            </p>
          `)}
          ${!payment &&
            !isFree &&
            (customer.value || unavailable.length ? html`
              <${Notice} tone="warn" text=${t('No payment method is available for this order.')} />
            ` : html`
              <${Notice} text=${t('You need an account to pay in this shop.')}>
                <${SignInLink} />
              <//>
            `)}
        </fieldset>
        ${!!offered && html`
          <${CheckoutBilling}
            ...${{ offered, regions, home }}
            form=${billingForm}
            help=${
              checksVatIds &&
              shopRules.untaxes_businesses &&
              address.country !== home &&
              EU.includes(address.country) &&
              t('Businesses with a VAT ID pay no VAT.')
            }
            vatNotice=${html`<${VatAtCheckout} result=${pricing.vatResult} bill=${quote} />`}
          />
        `}
        ${entered.view}
        <${Text} label=${t('Note for the shop (optional)')} lines="2" maxlength="200" ...${form.field('note')} />
        ${has_goods_to_ship && html`<${GuaranteeNotice} />`}
      </form>
      <aside aria-label=${t('Order summary')} aria-busy=${pricing.isBusy}>
        ${quote && html`<${Items} bill=${announced(quote)} faultOf=${lineFault} />`}
        <${Summary} cards=${cards} />
        ${cards.view}
        ${obstacle ? html`
          <${Notice} tone="bad" text=${obstacleText(obstacle, cart.value.lines)}>
            ${isObstacle(obstacle) && html`<${Remedy} obstacle=${obstacle} isBusy=${pricing.isBusy} onRemove=${remove} />`}
          <//>
        ` : html`
          <${Failure} of=${form.problem ?? pricing.problem} />
        `}
        ${pricing.problem && html`
          <button class="btn" onClick=${pricing.price}>
            ${t('Try again')}
          </button>
        `}
        ${(form.problem?.code === 'QUEUE_REQUIRED' || form.problem?.details?.unpaid_orders) && !customer.value && html`<${SignInLink} />`}
        ${admittedAt > 0 && html`
          <${Notice} text=${t('You’re in the queue. Keep this page open: we’ll place your order when it’s your turn.')}>
            <${Countdown} until=${admittedAt} />
          <//>
        `}
        ${exceptions.view}
        ${consent.view}
        <button class="btn" form="checkout" data-kind="main" data-size="l" aria-busy=${form.isBusy} disabled=${!isReady}>
          ${form.isBusy
            ? t('Placing your order…')
            : namesTotal
              ? t('Place order for {amount}', { amount: money(quote.totals.grand_total) })
              : t('Place order')}
        </button>
        ${payment?.id !== 'cash_on_delivery' && !isFree && html`
          <p class="small faint">${t('We’ll hold your items while you pay.')}</p>
        `}
      </aside>
    </div>
  `;
}

/** @param {object} props */
const Page = props => (cart.value?.lines.length ? html`<${Checkout} ...${props} />` : html`<${EmptyCart} />`);

export const start = starter(props => html`
  <${Loaded} load=${load}>${(/** @type {any[]} */ saved) => html`<${Page} saved=${saved} ...${props} />`}<//>
`);
