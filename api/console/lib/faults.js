// Says in the person's language what is wrong with a field, or why the shop rejected a request. The API
// describes errors of fields in English for developers, always with the values that it compared.
// `tools/faults.mjs` checks that every such message of the API has a line here.

import { home, money, number, period } from './format.js';
import { t } from './i18n.js';

/** @typedef {{ pointer: string, message: string }} FieldError */

/** @type {[message: RegExp, say: (found: string[], pointer: string, value?: unknown) => string][]} */
const messages = [
  [
    /^must have 1 to \d+ characters, has 0$|^missing field|^is required|^must not be blank|^must explain/,
    () => t('Fill this in'),
  ],
  [
    /^must have (\d+) to (\d+) characters, has (\d+)$/,
    ([, min, max, n]) =>
      Number(n) < Number(min) ? t('Use at least {n} characters', { n: min }) : t('Use at most {n} characters', { n: max }),
  ],
  [/^must have at most (\d+) characters(?:, has \d+)?$/, ([, n]) => t('Use at most {n} characters', { n })],
  [/^must have 1 to (\d+) characters of A-Z/, ([, n]) => t('Use up to {n} capital letters, digits, - and _', { n })],
  [
    /^must have 1 to \d+ letters and digits in lower case/,
    () => t('Use lower-case letters and digits, with hyphens between words'),
  ],
  [/^must be (?:a valid IBAN|absent if an earlier account|a withdrawal of this)/, () => t('Check the IBAN or account number')],
  [/^must have no control characters/, () => t('Remove blanks at the ends, and special characters')],
  [/^must have (?:at most|1 to) (\d+)\b(?:.*, has \d+| (?:items|numbers)$)/, ([, n]) => t('There can be at most {n}', { n })],
  [/^must be a VAT id/, () => t('Enter the VAT ID with its country, such as DE123456789')],
  [/^must be a host and a port/, () => t('Enter a host and a port, such as broker.example.com:9092')],
  [
    /^must have 1 to (\d+) letters, digits or signs of (.+)/,
    ([, n, signs]) => t('Use up to {n} letters, digits and {signs}', { n, signs }),
  ],
  [/^is DISABLED: resume the sink/, () => t('Resume the sink first')],
  [/^must be a postal code of/, () => t('Check the postal code')],
  [/^must be a Chinese tax number/, () => t('Compare the tax number with the business licence')],
  [/^must be COMPANY for/, () => t('Only a company gets a special VAT fapiao')],
  [/^must be a number of this shop/, () => t('Enter the whole number as it is printed')],
  [/^must fit into \d+ lines/, () => t('Shorten the text or use fewer lines')],
  [/and not end in a digit$/, () => t('Use up to 16 letters, digits, - _ and /, and do not end with a digit')],
  [/^must differ from the prefix of invoices/, () => t('Use another prefix than for invoices')],
  [/^must have at least one permission$/, () => t('Choose at least one permission')],
  [/^must have at least one line$/, () => t('Add at least one product')],
  [/^must have (?:at least one field|name, price, sellable or listed)$/, () => t('There is nothing to save')],
  [/^must have one value for each of the/, () => t('Fill in every option')],
  [/^must have either `sku_id`|^a new SKU needs a price$/, () => t('Enter a SKU and a price')],
  [/\bis (?:there|listed) twice|^there is another price|^must differ from that of every/, () => t('This is there twice')],
  [/^must be an item of the order/, () => t('Set one price for each product of the order')],
  [/^must have either an amount or a percentage$/, () => t('Enter either an amount or a percentage')],
  [/^another variant has the same SKU$/, () => t('Another variant has the same SKU')],
  [/^must be an AppID, which/, () => t('An AppID begins with wx or ww, and has only letters and digits')],
  [/^must be an AppID of this account/, () => t('Add this AppID to the account first')],
  [/^is only for a new SKU/, () => t('To change stock, add a stock movement')],
  [/^the total quantity of .+ must be at most (\d+)$/, ([, n]) => t('Order at most {n} units', { n })],
  [
    /^must be (?:a whole number )?from (-?\d+) to (\d+)(?:, is (-?\d+))?/,
    ([, min, max, sent], pointer, value) => range(pointer, Number(min), Number(max), Number(sent ?? value ?? NaN)),
  ],
  [/^would be empty, which covers all|^requires that sku_ids and/, () => t('Choose products, or apply it to all products')],
  [/^must be a colour such as/, () => t('Enter a colour such as {example}', { example: '#1d53c0' })],
  [
    /^has a contrast of ([\d.]+):1 .* needs (\d+):1: .* (#\w+)$/,
    ([, ratio, needed, colour]) =>
      t('The contrast is {ratio}:1 and must be {needed}:1. Try {colour}.', { ratio, needed, colour }),
  ],
  [/^has \d+ KiB, .* at most (\d+) KiB$/, ([, n]) => t('Use a picture of at most {n} KiB', { n })],
  [/^must contain the 14 digits/, () => t('Enter the whole number, with its 14 digits')],
  [/^must be a path such as/, () => t('Begin the address with / or https://')],
  [
    /^give a complete address|^the address must begin with/,
    () => t('Enter a complete address, such as {example}', { example: 'https://example.com/agora' }),
  ],
  [/^the address must not contain a user/, () => t('Remove the user name and the password from the address')],
  [/ is in a private network: /, () => t('This address is in a private network. The operator of the shop can allow that.')],
  [/ is not that of a server on the internet$/, () => t('This is not the address of a server on the internet')],
  [/^is only for the role ANALYST/, () => t('Remove the limit on this person’s reports first, or keep the role Analyst')],
  [/^must have 1 to (\d+) types$/, ([, n]) => t('Choose 1 to {n} event types or patterns', { n })],
  [/^is after the end of the range/, () => t('There are no events in this range')],
  [/has a link that is not allowed/, () => t('Begin each link with https://, http://, mailto:, tel: or /')],
  [/has a picture that is not in the shop/, () => t('Upload each image to the shop first. Images from other sites aren’t shown')],
  [/has too many lists or quotes/, () => t('Use fewer levels of lists and quotes')],
  [/is too long when it is formatted/, () => t('Shorten the text, or make its tables smaller')],
  [/^must give each value of an option/, () => t('Two values of one option have the same translation. Change one of them')],
  [/^still has the prompt (\[\[.*\]\])/, ([, prompt]) => t('Replace {prompt}, or save the page as a draft', { prompt })],
  [/^must contain a letter or a digit$/, () => t('Use at least one letter or digit')],
  [/^is no text of the storefront/, () => t('The shop no longer has this text')],
  [/^must have \| only between/, () => t('Use the vertical bar only between singular and plural')],
  [/^must have no placeholder/, () => t('Remove the braces')],
  [/^must have exactly the placeholders (.+)/, ([, names]) => t('Use exactly these placeholders: {names}', { names })],
  [/^must not lead back/, () => t('This would lead in a circle, or through too many redirects')],
  [/^must not be an address that the shop/, () => t('The shop itself uses this address')],
  [/^must be another location/, () => t('Choose two different locations')],
  [/^must be up to .* of A-Z and 0-9, a letter first/, () => t('Use up to 8 Latin letters and digits, and begin with a letter')],
  [/^must be one number of/, () => t('A tracking number has only Latin letters and digits')],
  [/^must name a carrier in 1 to (\d+)/, ([, n]) => t('Use at most {n} characters', { n })],
  [/^must not be zero$/, () => t('Enter a number other than zero')],
  [
    /^must be a duration from (\w+) to (\w+)/,
    ([, min, max]) => t('Choose from {min} to {max}', { min: period(min), max: period(max) }),
  ],
  [/^must be a time\b/, () => t('Enter a date and time')],
  [/^must be (?:in the future|after )|^must not be before /, () => t('Choose a later time')],
  [/^must reach from the start/, () => t('Counted from the start, this time is already over')],
  [/^must be an IANA time zone/, () => t('Choose a time zone')],
  [/^not a currency/, () => t('Choose a currency')],
  [/^must be an e-mail address/, () => t('Enter an e-mail address such as {example}', { example: 'ada@example.com' })],
  [/^cannot be combined with a password$/, () => t('Choose either an invitation or a password')],
  [/^is the current address$/, () => t('This is the current address')],
  [
    /^is wrong or was already used: wait/,
    () => t('This code is wrong or was already used. Try the app’s next code, or an unused recovery code.'),
  ],
  [
    /^the address (of a provider must|must not contain \?)/,
    () => t('Enter the issuer URL from your provider, beginning with https://'),
  ],
  [/^is not the current password$/, () => t('This is not your current password')],
  [/^is not an account\b/, () => t('There is no such customer')],
  [/^must be host:port$/, () => t('Enter an address and a port, such as {example}', { example: '10.0.0.4:7081' })],
  [/^node ids start at 1$/, () => t('Enter a number from 1')],
  [/^the picture takes too long to decode/, () => t('This picture is too large. Make it smaller and try again.')],
  [/^the picture cannot be decoded/, () => t('This is not a picture that browsers can show. Save it as JPEG or PNG.')],
  [/^must be one line of 1 to (\d+)/, ([, n]) => `${t('Fill this in')} · ${t('Use at most {n} characters', { n })}`],
  [/^has \d+ items, and no list may have more than (\d+)/, ([, n]) => t('There can be at most {n}', { n })],
  [/^(?:invalid type: null, )?expected a whole number|^must be a duration such as/, () => t('Enter a whole number')],
  [/^must have either (?:min|off)_minor|^must have the same two fields/, () => t('Fill in both fields')],
  [/^must have a higher threshold/, () => t('Each tier needs a higher minimum and a higher discount')],
  [
    /^must have at least one\b|^must not be empty/,
    (_, pointer) => (/\/(subject|body)$/.test(pointer) ? t('Fill this in') : t('Choose at least one')),
  ],
  [/^must be before |^(?:as_of )?must not be in the future/, () => t('Choose an earlier time')],
  [/^as_of must be a log index/, () => t('Enter a date and time')],
  [/^to must be after from|^from is after today|^(?:from|to) must be a date/, () => t('Check the first and the last day')],
  [/^a report covers at most (\d+) years, from 1970/, ([, n]) => t('Choose a period of at most {n} years, from 1970 on', { n })],
  [/^a report covers at most (\d+) years/, ([, n]) => t('Choose a period of at most {n} years', { n })],
  [
    /^a report has at most \d+ (?:periods|cells)/,
    () => t('This report is too large. Choose a longer interval or a shorter period.'),
  ],
  [/^this report would (?:read|have) more than/, () => t('This report is too large. Choose a shorter period, or add a filter.')],
  [/^the cell has too many orders for a file/, () => t('There are too many orders for one file. Choose a shorter period.')],
  [/^the range has too many orders to count/, () => t('There are too many orders to sort by this figure. Choose another one.')],
  [/^cell must be the cell of|^level must be /, () => t('This link is no longer valid. Open the report again.')],
  [
    /^(?:category|product|sku|promotion|coupon_batch|agent|provider|region|channel|customer_type|tax_rate) must be a list of/,
    () => t('A filter of this report is not valid. Remove it.'),
  ],
  [/^must be (?:a country code|an ISO 3166-1)/, () => t('Choose a country')],
  [
    /^must be (?:the .*code of a region|a country such as)/,
    () => t('Enter a region of this country, such as {example}', { example: 'US-NY' }),
  ],
  [/^must be below step_minor/, () => t('The ending must be smaller than the step')],
  [/^must be below min_minor/, () => t('A repeated discount must be less than its minimum spend')],
  [/^requires step/, () => t('Also enter the weight or quantity for which it is charged')],
  [/^another rate applies/, () => t('Another rate applies at the same place and time')],
  [/ does not exist$/, () => t('Something that you chose has been deleted. Remove it.')],
  [/ cannot be changed:/, () => t('This can’t be changed after saving')],
  [/^must be a promotion with needs_coupon/, () => t('Choose a promotion that needs a coupon')],
  [/^must not exceed total_max/, () => t('This would exceed the total number of coupons')],
  [/^must be 0 for a public batch/, () => t('A batch with printed codes can’t be public')],
  [
    /^must be the shop's HTTPS address/,
    () => t('Enter an HTTPS address without a path, such as {example}', { example: 'https://shop.example' }),
  ],
  [/^must be a free file name/, () => t('Copy the file’s name, which ends in .txt, .html or .xml')],
  [/^must have at most \d+ bytes$/, () => t('This is too long for a key')],
  [/^must name one or more scenes/, () => t('Choose at least one')],
  [/^belongs to another account/, () => t('This belongs to another merchant account. Disable this one, then connect the other.')],
  [/^must be (?:a|one) phone number/, () => t('Enter one phone number')],
  [/^must be (?:a single|one) line$/, () => t('Remove the line breaks')],
  [/^must be entered again/, () => t('Enter this again, because the server or address has changed')],
  [/^must be TLS on port/, () => t('Port 465 needs TLS')],
  [/^must begin with (https:\/\/)$/, ([, prefixes]) => t('This has to begin with {prefixes}', { prefixes })],
  [
    /in a private network.*\[notifications\]/,
    () => t('This is only for private networks, which the operator has to allow for messages'),
  ],
  [/^expected a name without a port/, () => t('Enter only the name, such as {example}', { example: 'smtp.example.com' })],
  [/^expected a number from (\d+) to (\d+)/, ([, min, max]) => t('Enter a whole number from {min} to {max}', { min, max })],
  [/^expected an e-mail address/, () => t('Enter an e-mail address such as {example}', { example: 'shop@example.com' })],
  [/^expected whsec_/, () => t('Enter whsec_ and 24 to 64 random bytes in Base64')],
  [/^must be the e-mail address of an active/, () => t('Tests go only to the address of a member of staff')],
  [/^has unclosed braces/, () => t('A variable needs two braces on each side')],
  [
    /^has the unknown variable (.*?): use/,
    ([, name]) => t('There is no variable “{name}” here. Insert one from the list.', { name }),
  ],
  [/^must have no web address/, () => t('Remove the web address: it could be mistaken for the button')],
  [/^must have a space or a line break/, () => t('Put a space or a line break on each side of the link')],
  [/^must have the fields of WeChat/, () => t('Add the fields of the template, such as thing1')],
  [/^must have names of 1 to/, () => t('Name each field with Latin letters, digits and _')],
  [
    /for WeChat; with sample values it is "(.*)"$/,
    ([, value]) => t('WeChat doesn’t accept “{value}” in this kind of field', { value }),
  ],
  [/^expected one word of ASCII/, () => t('Paste the value without spaces')],
  [/^expected (?:digits only|the number of a product)/, () => t('Use digits only')],
  [
    /^expected one word that begins with (.+)/,
    ([, all]) => t('This has to begin with {prefixes}', { prefixes: all.replaceAll(' or ', ' / ') }),
  ],
  [/^expected (\d+) characters/, ([, n]) => t('Use exactly {n} characters', { n })],
  [/^expected (?:the content of|certificates)/, () => t('Paste the whole certificate, in PEM format')],
  [/^expected an RSA private key/, () => t('Paste an RSA private key of at least 2048 bits, without a password')],
  [/^expected an RSA public key/, () => t('Paste an RSA public key of at least 2048 bits')],
  [
    /^does not belong to merchant_certificate/,
    () => t('This key does not belong to the merchant certificate. Use both files from the same download.'),
  ],
  [
    /^(?:is|contains) the (?:merchant's own|application's public)/,
    () => t('This is your own key or certificate. Enter the provider’s.'),
  ],
  [/^is a \w+ key, but secret_key/, () => t('One key is for test mode, the other for live mode')],
  [/^expired on ([\d-]+)/, ([, date]) => t('This certificate expired on {date}', { date })],
];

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
 * Returns what to tell the person about a field. Messages without a line above are shown as they are:
 * they are about requests that no page of the console sends.
 * @param {FieldError} error @param {unknown} [value] that of the field
 */
export function fieldFault({ pointer, message }, value) {
  for (const [pattern, say] of messages) {
    const found = pattern.exec(message);
    if (found) return say(found, pointer, value);
  }
  return message;
}
/** Whether a message is known, for the check. @param {string} message */
export const isKnown = message => messages.some(([pattern]) => pattern.test(message));

/**
 * Returns why the shop rejected a request, with the values that it compared. Nothing if the general
 * message of the code says it all.
 * @param {{ code?: string, detail?: string, details?: any }} body
 */
export function rejection({ code, detail, details = {} }) {
  if (detail === 'the order no longer waits for this payment')
    return t('This payment is no longer due, so the buyer isn’t asked for it again.');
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
  if (detail?.startsWith('a guest cannot have a')) return t('A guest can have neither a tier nor an agent');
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
  if (code === 'LIMIT_EXCEEDED' && details.reason === 'WAIVED_TODAY')
    return t('This exceeds what you can take off in one day. Take off less, or ask an owner.');
  if (code === 'LIMIT_EXCEEDED' && details.reason === 'WAIVED')
    return t('Own prices, discount and fee take off {waived}, and your limit is {max}. Take off less, or ask an owner.', {
      waived: money(details.waived),
      max: money(details.max),
    });
  if (code === 'DUPLICATE_EXTERNAL_ID' && /^acc_/.test(details.existing_id) && detail?.includes('e-mail'))
    return t('Another customer has this e-mail address');
  if (detail?.startsWith('none of the orders waits for a parcel'))
    return t('Nothing can be shipped now. The items have been shipped, or wait for a refund or an after-sales decision.');
  if (detail?.startsWith('the buyer has no e-mail address')) return t('The customer has no e-mail address, or is blocked');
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
  if (code === 'IN_USE' && details.reason === 'BACKORDERS')
    return t('Backorders wait for a variant. Ship or cancel them before you remove it.');
  if (code === 'IN_USE' && details.id?.startsWith('acc_') && details.reason) return openBusiness(details);
  if (code === 'IN_USE' && details.id) return inUse(details.id);
  if (details.repaired_check_id) return t('Another repair has changed the stock. Start a new check.');
  if (code === 'INVALID_TRANSITION' && details.product_id) return t('Publish the product first');
  if (code === 'INVALID_TRANSITION' && /invoice|fapiao|numbers that were issued/.test(detail ?? ''))
    return invoiceRefusals()[details.reason];
}

/** @returns {Record<string, string>} */
const invoiceRefusals = () => ({
  RESTORED: t('Invoices are stopped after a restore. An owner can resume them under Finance → Invoices.'),
  DISABLED: t('Invoices are turned off. Turn them on under Settings → Invoices.'),
  INVOICED: t('The invoice has been issued. Choose “Correct invoice” to change its details.'),
  CANCELLED: t('The order is cancelled or refunded, so it needs no invoice'),
  NOT_VALID: t('This invoice has been cancelled in the meantime'),
  NOT_HELD: t('Invoices have already been resumed. Check the next numbers in the settings.'),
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
