// `/cart`: quantities, what each line saves, and what has changed since it was added.

import { Thumb } from '../../browser/components/basic.js';
import { Stepper } from '../../browser/components/fields.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { customer } from './api.js';
import { announced } from './announced.js';
import { PerUnit } from './bill.js';
import { cart, loadCart, setQuantity } from './cart.js';
import { useLineFields } from './entered-fields.js';
import { EditForm, useForm } from './form.js';
import { LeftOver } from './left-over.js';
import { Entries, useLineNames } from './line-name.js';
import { EmptyCart, Failure, Loaded, Notice, link, starter, useAction } from './page.js';
import { paymentChoice, paymentMethod } from './payment.js';
import { methodReason, warningText } from './reasons.js';
import { showsSavings } from './shop-rules.js';
import { Nudge, Summary, isFinal, isObstacle, warnings } from './summary.js';

function Cart() {
  const named = useLineNames(cart.value?.lines ?? []);
  if (!cart.value?.lines.length) return html`<${EmptyCart} />`;
  const { lines, quote } = cart.value;
  const shown = announced(quote);
  // The quote has the lines that are for sale, then their fees, then gifts.
  const added = shown?.lines.slice(lines.filter((/** @type {any} */ line) => line.sellable).length) ?? [];
  const obstacles = warnings().filter(isObstacle);
  const isOfLine = (/** @type {any} */ warning) => lines.some((/** @type {any} */ line) => line.sku_id === warning.sku_id);
  return html`
    <h1 class="big">${t('Cart')}</h1>
    <${LeftOver} />
    <div class="pay">
      <ul class="lines">
        ${lines.map((/** @type {any} */ line) => html`
          <${Line} key=${line.id ?? line.sku_id} line=${line} quote=${shown} ...${named(line)} />
        `)}
        ${added
          .filter((/** @type {any} */ line) => !line.gift)
          .map((/** @type {any} */ line) => html`
            <li>
              <${Thumb} of=${line.picture} name=${line.name} />
              <div>
                <span class="title">${line.name}</span>
                <span class="faint small">${`${line.quantity} × ${money(line.unit_price)}`}</span>
              </div>
              <div class="price">
                <b>${money(line.total)}</b>
              </div>
            </li>
          `)}
        ${quote?.lines
          .filter((/** @type {any} */ line) => line.gift)
          .map((/** @type {any} */ line) => html`
            <li>
              <${Thumb} of=${line.picture} name=${line.name} />
              <div>
                <span class="title">${line.name}</span>
                <span class="good small">${`${line.quantity} × ${t('Gift')}`}</span>
              </div>
              <div class="price">
                <b>${t('Free')}</b>
                ${showsSavings && html`<s>${money(line.total)}</s>`}
              </div>
            </li>
          `)}
      </ul>
      <aside aria-label=${t('Order summary')}>
        ${quote && html`<${Nudge} quote=${quote} />`}
        <${Summary} />
        ${obstacles
          .filter(one => !isOfLine(one))
          .map(one => html`
            <${Notice} tone="bad" text=${warningText(one)} />
          `)}
        ${obstacles.some(isOfLine) && html`<${Notice} tone="bad" text=${t('Please change or remove the marked items.')} />`}
        ${!obstacles.length && html`<${PaymentLimits} />`}
        ${obstacles.some(isFinal) ? html`
          <button class="btn" data-kind="main" data-size="l" disabled>
            ${t('Go to checkout')}
          </button>
        ` : html`
          <a class="btn" data-kind="main" data-size="l" href=${link('/checkout')}>
            ${t('Go to checkout')}
          </a>
        `}
      </aside>
    </div>
  `;
}

/** Names the limits that leave no way to pay, while the buyer can still change the quantities. */
function PaymentLimits() {
  const { lines, quote } = cart.value;
  const { payments, refused } = paymentChoice(cart.value);
  const canPay = !quote?.totals.grand_total.amount || payments.some(one => !one.isShort);
  if (canPay) return null;

  return refused.map(one => {
    const reason = methodReason(one, lines) ?? t('This payment method is not available.');
    return html`<${Notice} key=${one.provider} tone="warn" text=${`${paymentMethod(one.provider, quote).title} · ${reason}`} />`;
  });
}

/** @param {{ line: any, quote: any, title: string, options: unknown }} props */
function Line({ line, quote, title, options }) {
  const { sku_id: sku, name } = line;
  const [wanted, setWanted] = useState(line.quantity);
  const { isBusy, problem, run } = useAction();
  const change = (/** @type {number} */ quantity) => {
    setWanted(quantity);
    run(() => setQuantity(line.id ?? sku, quantity));
  };
  const [isEditing, setEditing] = useState(false);
  const position = cart.value.lines.filter((/** @type {any} */ one) => one.sellable).indexOf(line);
  const priced = quote?.lines[position];
  const isOfOther = (/** @type {any} */ one) =>
    (one.item ?? position) !== position || (one.previous && one.cart_line_id !== line.id);
  const own = warnings().filter(one => one.sku_id === sku && !isOfOther(one));
  const hasFields = line.sellable && (line.id || own.some(one => one.code === 'FIELD_INVALID'));
  const { amount, currency } = (showsSavings ? priced?.list_price : priced?.unit_price) ?? line.unit_price;
  const before = amount * line.quantity;
  const after = priced ? priced.total.amount - priced.discount.amount : before;
  // Beside other discounts, that of a price list is listed too, so that they add up to the struck amount.
  const reduction = priced?.discount.amount ? before - priced.total.amount : 0;
  const each = money(priced?.price_list && reduction <= 0 ? priced.unit_price : { amount, currency });
  const isOwnPrice = customer.value && priced?.price_list && !priced.discount.amount;
  return html`
    <li aria-busy=${isBusy}>
      <${Thumb} of=${line.picture} name=${name} />
      <div>
        <a class="title" dir="auto" href=${line.product_slug && link(`/p/${encodeURIComponent(line.product_slug)}`, { sku })}>
          ${title}
        </a>
        ${options}
        ${isEditing ? html`<${LineValues} line=${line} onClose=${() => setEditing(false)} />` : html`<${Entries} of=${priced} />`}
        <span class="dim small">
          ${isOwnPrice ? t('Your price: {amount} each', { amount: each }) : t('{amount} each', { amount: each })}
        </span>
        <${PerUnit} line=${line} total=${{ amount: after, currency }} />
        ${reduction > 0 && html`
          <span class="good small">${`${t('Price reduction')} · −${money({ amount: reduction, currency })}`}</span>
        `}
        ${priced?.discounts.map((/** @type {any} */ one) => html`
          <span class="good small">${`${quote.promotion_names[one.code]} · −${money(one.amount)}`}</span>
        `)}
        ${own.map(one => html`
          <span class=${`small strong ${isObstacle(one) ? 'bad' : 'warn'}`}>${warningText(one)}</span>
        `)}
        <span class="line" data-wrap>
          ${line.sellable && html`
            <${Stepper} label=${t('Quantity of {name}', { name })} value=${isBusy ? wanted : line.quantity} min=${1} onInput=${change} />
          `}
          <button
            type="button"
            class="btn"
            data-kind="quiet"
            data-size="s"
            aria-label=${t('Remove {name}', { name })}
            onClick=${() => change(0)}>
            ${t('Remove')}
          </button>
          ${hasFields && !isEditing && html`
            <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${() => setEditing(true)}>
              ${t('Edit')}
            </button>
          `}
        </span>
        <${Failure} of=${problem} />
      </div>
      <div class="price nowrap">
        <b>${money({ amount: after, currency })}</b>
        ${showsSavings && after < before && html`<s>${money({ amount: before, currency })}</s>`}
      </div>
    </li>
  `;
}

/** @param {{ line: any, onClose: () => void }} props */
function LineValues({ line, onClose }) {
  const entered = useLineFields(line.sku_id, line.fields);
  const form = useForm({});
  const save = () => setQuantity(line.id ?? line.sku_id, line.quantity, entered.patch).then(onClose, entered.reject);
  return html`
    <${EditForm} form=${form} onSave=${save} onCancel=${onClose}>
      ${entered.view}
    <//>
  `;
}

export const start = starter(() => html`<${Loaded} load=${loadCart}>${() => html`<${Cart} />`}<//>`);
