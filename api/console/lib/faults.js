// Says in the person's language what is wrong with a field, or why the shop rejected a request. The API
// describes errors of fields for developers. `texts/en/errors.json` has a sentence for merchants under the
// key of each, and the other languages translate that sentence.

import { home, money, number, period } from '../../browser/lib/format.js';
import { t, textIn } from '../../browser/lib/i18n.js';

/** @typedef {{ pointer?: string, message: string, key?: string | null, values?: Record<string, string> }} FieldError */

/**
 * Says the bound that a value breaks, in the unit in which the field is typed.
 * @param {string} pointer @param {number} min @param {number} max @param {number} value `NaN` if it is not known
 */
function range(pointer, min, max, value) {
  const isMoney = pointer.endsWith('_minor');
  const scale = { _bps: 100, _ppm: 10_000 }[pointer.includes('/tier_rates') ? '_bps' : pointer.slice(-4)];
  if (pointer.endsWith('/amount')) return t('This amount is too large');
  const shown = (/** @type {number} */ amount) =>
    isMoney ? money({ amount, currency: home.value }) : number(amount / (scale ?? 1));
  if (value < min) return t('Enter at least {min}', { min: shown(min) });
  if (value > max) return t('Enter at most {max}', { max: shown(max) });
  if (isMoney) return t('This amount is too small or too large');
  if (scale) return t('Enter a number from {min} to {max}', { min: min / scale, max: max / scale });
  return t('Enter a whole number from {min} to {max}', { min, max });
}

/**
 * Returns what to tell the person about a field. Without a sentence for its key, the message is shown as it is.
 * @param {FieldError} error @param {unknown} [value] that of the field
 */
export function fieldFault({ pointer = '', message, key, values = {} }, value) {
  const sentence = textIn('errors', key ?? message);
  if (typeof sentence !== 'string') return message;

  const { min, max, count } = values;
  const say = (shown = values) => t(sentence, shown, textIn('errors', sentence));
  switch (key) {
    case 'must have {min} to {max} characters, has {count}':
      if (Number(count) >= Number(min)) return say();
      return Number(min) === 1 ? t('Fill this in') : t('Use at least {n} characters', { n: min });
    case 'must be from {min} to {max}':
    case 'must be from {min} to {max}, is {value}':
    case 'must be a whole number from {min} to {max}':
      return range(pointer, Number(min), Number(max), Number(values.value ?? value ?? NaN));
    case 'must be a duration from {min} to {max}':
    case 'must be a duration from {min} to {max}, such as 15m':
      return say({ min: period(min), max: period(max) });
    case 'expected one word that begins with {prefixes}':
      return say({ prefixes: values.prefixes.replaceAll(' or ', ' / ') });
    case 'must not be empty':
      return pointer.endsWith('/subject') || pointer.endsWith('/body') ? t('Fill this in') : say();
    default:
      return say();
  }
}

/**
 * Returns why the shop rejected a request, with the values that it compared. Nothing if the general
 * message of the code says it all.
 * @param {{ code?: string, details?: any }} body
 */
export function rejection({ code, details = {} }) {
  if (details.reason === 'PAYMENT_NOT_DUE') return t('This payment is no longer due, so the buyer isn’t asked for it again.');
  if (details.has_other_tax) return t('These goods would need another tax. Place a new order for them.');
  if (code === 'QUANTITY_EXCEEDED' && 'reserved' in details)
    return t('More units are reserved than you counted. Cancel or move their orders first.');
  if (code === 'DUPLICATE_OPTIONS')
    return t('Buyers couldn’t tell variants {first} and {second} apart. Give them different options.', {
      first: details.variants[0] + 1,
      second: details.variants[1] + 1,
    });
  if (details.reason === 'SALE_NOT_LOWER') return t('The sale price isn’t below the price. Choose a lower one.');
  if (details.reason === 'SALE_ENDED') return t('The sale would already be over. Choose a later end.');
  if (code === 'PARENT_CYCLE' && /^agt_/.test(details.id)) return t('An agent can’t be moved below its own team');
  if (code === 'AGENT_ALREADY_BOUND' && details.agent_id) return t('This customer is already an agent, or has applied');
  if (code === 'INVALID_TRANSITION' && details.reason === 'GUEST') return t('A guest can have neither a tier nor an agent');
  if (code === 'AGENT_STOCK_SHORTAGE')
    return 'reserved' in details
      ? t('Open deliveries have {n}. Ship or cancel them first.', { n: details.reserved })
      : t('The agent has only {n} available', { n: details.available });
  const taken = details.sku_code ?? details.code;
  if (code === 'DUPLICATE_EXTERNAL_ID' && details.other_order_no)
    return t('Order {number} already has this reference. Does the payment cover both orders? Then tick the box.', {
      number: details.other_order_no,
    });
  if (code === 'DUPLICATE_EXTERNAL_ID' && taken) return t('“{code}” is already in use', { code: taken });
  if (code === 'INSUFFICIENT_BALANCE' && details.available)
    return t('The balance is only {amount}', { amount: money(details.available) });
  if (code === 'DUPLICATE_EXTERNAL_ID' && /^pva_/.test(details.existing_id))
    return t('Disable the account that is in use at this provider first');
  if (code === 'REFUND_EXCEEDS_CAPTURED' && 'left' in details)
    return details.line_id
      ? t('Only {n} unit is left to refund|Only {n} units are left to refund', { n: details.left })
      : t('Only {amount} is left to refund', { amount: money(details.left) });
  if (code === 'PRICE_CHANGED' && details.amount_due)
    return t('{amount} is due. Check the amount that has arrived.', { amount: money(details.amount_due) });
  if (code === 'PRICE_CHANGED' && details.amount)
    return t('The refund is now {amount}. Check it and try again.', { amount: money(details.amount) });
  if (code === 'PRICE_CHANGED')
    return details.grand_total
      ? t('The total is now {amount}. Check it and try again.', { amount: money(details.grand_total) })
      : t('Shipping or tax differ there. Keep the price, use “Edit order” before payment, or place a new order.');
  if (code === 'FIELD_INVALID' && details.reason === 'UNPAID')
    return t('This costs {amount} more. Waive it, or order the item again with these values.', {
      amount: money(details.surcharge),
    });
  if (code === 'FIELD_INVALID' && details.reason === 'CHARGED')
    return t('The price includes a surcharge for this value. Edit the order, or refund the item.');
  if (code === 'LIMIT_EXCEEDED' && details.reason === 'WAIVED_TODAY')
    return t('This exceeds what you can take off in one day. Take off less, or ask an owner.');
  if (code === 'LIMIT_EXCEEDED' && details.reason === 'WAIVED')
    return t('Own prices, discount and fee take off {waived}, and your limit is {max}. Take off less, or ask an owner.', {
      waived: money(details.waived),
      max: money(details.max),
    });
  if (details.reason === 'EMAIL_TAKEN') return t('Another customer has this e-mail address');
  if (details.reason === 'SHORTFALL_OPEN')
    return t('You may lose money on this order. On its page, let the buyer keep the benefit, or cancel the rest.');
  if (details.reason === 'NOTHING_TO_SHIP')
    return t('Nothing can be shipped now. The items have been shipped, or wait for a refund or an after-sales decision.');
  if (code === 'INVALID_TRANSITION' && details.reason === 'NO_ADDRESS')
    return t('The customer has no e-mail address, or is blocked');
  if (code === 'MAIL_UNAVAILABLE' && details.reason === 'GIFT_CODES')
    return t(
      'Some of these gift cards get a new code by e-mail. First set up e-mail and the public address of the shop, then import the file again.',
    );
  if (details.reason === 'GIFT_CARD_ALLOWANCE') return t('This exceeds what you can give away in one day. Ask an owner.');
  if (details.reason === 'GIFT_CARD_SPENT')
    return t('{amount} of the gift card has been spent. Refund only the rest, as an amount.', { amount: money(details.spent) });
  if (details.provider === 'gift_card')
    return t('The gift card can’t be used for this order. Check its status and its currency.');
  if (code === 'CHECKOUT_RULE') return details.message;
  if (code === 'PURCHASE_CAP_EXCEEDED') return t('This customer may buy only {n} more', { n: details.available });
  if (code === 'PRESALE_QUOTA_EXCEEDED') return t('The presale has only {n} left', { n: details.available });
  if (code === 'COUPON_EXHAUSTED' && details.reason === 'CUSTOMER_LIMIT') return t('Exceeds the limit per customer');
  if (details.invalid_coupons?.length)
    return t('These codes don’t apply: {codes}', {
      codes: details.invalid_coupons.map((/** @type {{ code: string }} */ one) => one.code).join(', '),
    });
  if (code === 'VERSION_MISMATCH' && 'current_quantity' in details)
    return t('The stock has changed to {n} in the meantime. Count again.', { n: details.current_quantity });
  if (code === 'INVALID_TRANSITION' && details.allowed_actions) return t('Somebody else has changed this case in the meantime');
  if (code === 'FORBIDDEN') return t('You are not allowed to do this. Ask a manager or the shop owner.');
  if (code === 'IN_USE' && details.reason === 'LANGUAGE')
    return t('This language is offered to buyers, or is the parent of another one.');
  if (code === 'IN_USE' && details.reason === 'BACKORDERS')
    return t('Backorders wait for a variant. Ship or cancel them before you remove it.');
  if (code === 'IN_USE' && details.id?.startsWith('acc_') && details.reason) return openBusiness(details);
  if (code === 'IN_USE' && details.id) return inUse(details.id);
  if (details.repaired_check_id) return t('Another repair has changed the stock. Start a new check.');
  if (code === 'INVALID_TRANSITION' && details.product_id) return t('Publish the product first');
  if (code === 'INVALID_TRANSITION') return invoiceRefusals()[details.reason];
}

/** @returns {Record<string, string>} */
const invoiceRefusals = () => ({
  RESTORED: t('Invoices are stopped after a restore. An owner can resume them under Finance → Invoices.'),
  DISABLED: t('Invoices are turned off. Turn them on under Settings → Invoices.'),
  INVOICED: t('The invoice has been issued. Choose “Correct invoice” to change its details.'),
  CANCELLED: t('The order is cancelled or refunded, so it needs no invoice'),
  NOT_VALID: t('This invoice has been cancelled in the meantime'),
  NOT_HELD: t('Invoices have already been resumed. Check the next numbers in the settings.'),
  VAT_ID_USED: t('The order has no tax because of this VAT ID, so the ID can’t be changed.'),
  FAPIAO_ISSUED: t('The fapiao has been issued. Reverse it and remove its number before you change its title.'),
  NO_FAPIAO: t('The order has no fapiao title. Add one to its billing details first.'),
});

/** Says what to do about a rule that others depend on. @param {string} id */
function inUse(id) {
  if (/^(pro|fls)_/.test(id)) return t('Orders or coupons refer to it. Pause it instead.');
  if (/^loc_/.test(id)) return t('A location that has had stock stays, because its movements name it.');
  if (/^cpb_/.test(id)) return t('It has coupons. Set an end date instead.');
  if (/^stp_/.test(id)) return t('A shipping method uses it. Give that method another template first.');
  if (/^sku_/.test(id)) return t('A bundle can’t contain another bundle');
}

/** Says why a customer cannot be erased yet. @param {{ reason: string, order_no: string }} details */
function openBusiness({ reason, order_no: no }) {
  return {
    OPEN_ORDER: t('Order {no} is not finished. Cancel it, or complete its payment and confirm its receipt.', { no }),
    OPEN_CASE: t('Order {no} has an open after-sales case. Finish or cancel it first.', { no }),
    OPEN_REFUND: t('Order {no} has an open refund. Pay it out or reject it first.', { no }),
    OPEN_PAYMENT: t('Order {no} has an open or disputed payment. Wait for its result.', { no }),
    WALLET_BALANCE: t('The wallet has money, or a credit waits for approval. Pay it out and withdraw it from the wallet first.'),
    AGENT: t('The customer is an agent. Settle commissions, balance and stock, and deactivate the agent first.'),
  }[reason];
}
