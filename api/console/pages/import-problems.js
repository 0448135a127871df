// The problems of an import's rows, in the person's language. The API describes them in English, with
// a code and an effect; other languages are built from these two. `tools/words.mjs` checks that every
// code has a line here.

import { get, getPages, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t, translationOf } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { Card, UnloadedCard } from '../components/page.js';

/** @typedef {import('../../browser/types').ImportIssue} Issue */
/** @typedef {import('../../browser/types').Import['answers']['decimal']} Decimal The decimal mark of the file. */

/** @returns {Record<string, string>} */
const causes = () => ({
  AMOUNT_TOO_PRECISE: t('The price has more decimals than its currency.'),
  ANY_OPTION: t('Each value of an option needs its own SKU.'),
  BARCODE_DAMAGED: t('A spreadsheet has rounded the barcode. Save this column as text.'),
  CARD_BALANCE_DIFFERS: t('The shop has this gift card with another balance, which stays. Correct it on the card’s page.'),
  CARD_CODE_MISSING: t('The code is incomplete or too short. Add an e-mail address, to which a new code is sent.'),
  CARD_CODE_REPLACED: t('The code is incomplete or too short, so the customer gets a new one by e-mail.'),
  CARD_DISABLED: t('The shop has this gift card, and it stays disabled. Check its balance, and enable it.'),
  CARD_UNUSABLE: t('The gift card is empty or disabled.'),
  CELL_DIFFERS: t('The order gets this field from another row.'),
  CELL_ERROR: t('The formula has no result. Correct it in a spreadsheet.'),
  CODE_CHANGED: t('The code is too long or has several lines.'),
  CODE_DAMAGED: t('A spreadsheet may have rounded this code.'),
  COLUMN_MATTERS: t('The column is not imported, but may change what prices, stock, status or consent mean. Check them.'),
  COLUMN_SKIPPED: t('This column is left out because of the chosen options, or a missing permission.'),
  CONSENT_WITHDRAWN: t('The customer has withdrawn the consent to marketing.'),
  CURRENCY_MISMATCH: t('The price is in another currency than the existing one.'),
  CUSTOMER_BLOCKED: t('A new customer with this status cannot order. Remove the column if it means something else.'),
  CUSTOMER_DIFFERS: t('The shop has this customer already, and keeps its own values.'),
  CUSTOMER_REPLACED: t(
    'The file replaces the name, the telephone number or the default address, which a stranger may have entered.',
  ),
  CUSTOMER_RESET: t(
    'Somebody has registered with this address. The account gets the imported data because its password was reset. Unless that was for the real customer, reset it again.',
  ),
  CUSTOMER_UNVERIFIED: t(
    'Somebody has registered with this address, so the account gets no imported data. Import again once the address is verified, or after you have reset the password for the real customer.',
  ),
  CUSTOMER_WITHOUT_EMAIL: t('Without an e-mail address, the customer can only sign in by SMS, if you offer that.'),
  DITTO_MARK: t('The cell refers to the row above. Write its value.'),
  DUPLICATE_CUSTOMER: t('An earlier row has the same customer.'),
  DUPLICATE_HANDLE: t('An earlier product has the same handle.'),
  DUPLICATE_CARD: t('An earlier row has the same gift card.'),
  DUPLICATE_OPTIONS: t('Another variant has the same options.'),
  DUPLICATE_ORDER: t('An earlier order has the same number.'),
  DUPLICATE_PARCEL: t('An earlier row has the same tracking number.'),
  DUPLICATE_SKU: t('An earlier row has the same SKU.'),
  DUPLICATE_TRACKING_NO: t('Another order has the same carrier and tracking number.'),
  ENDED: t('The sale has ended already.'),
  FILE_LEFT_OUT: t('Only the table in the archive is imported.'),
  FURTHER_PARCEL: t('An earlier row ships the whole order. This number is in the note of that shipment.'),
  GIFT_CARD: t('It is sold as a gift card. Also import the cards that buyers have already.'),
  HIDDEN_CELLS: t('Hidden rows and columns are imported too.'),
  INVALID_AMOUNT: t('This is not a valid price.'),
  INVALID_DATE: t('Write days as 2026-12-31, with the end after the start.'),
  INVALID_EMAIL: t('This e-mail address cannot exist.'),
  INVALID_NUMBER: t('This is not a valid quantity or weight.'),
  INVALID_ORDER: t('The shop cannot store this order.'),
  INVALID_PARCEL: t('The carrier or the tracking number is not valid.'),
  INVALID_PRICE_LIST: t('The terms of this price list are not valid.'),
  INVALID_PRODUCT: t('The shop cannot store this product.'),
  INVALID_SALE_PRICE: t('The sale price is above the price, or in another currency. It is left out.'),
  IN_USE: t('Another product or an order uses a SKU or another value of this product.'),
  LEADING_ZEROS: t('The shop has this SKU without the leading zeros. If it is the same product, write it that way.'),
  LIMIT_EXCEEDED: t('A limit would be exceeded.'),
  LIST_LEFT_OUT: t(
    'The shop has renamed or removed this price list since the export. To create it again, remove the column “SKU id”.',
  ),
  LIST_PAUSED: t('Columns with its terms are missing, so a new price list is paused. Check it before you activate it.'),
  MAIL_UNAVAILABLE: t('The new code can’t be sent. Set up e-mail before you import this file.'),
  MERGED_NUMBER: t('A number in merged cells counts in full for each of their rows.'),
  MISSING_CURRENCY: t('The price has no currency. Choose one for the import.'),
  MISSING_PRICE: t('The variant has no price.'),
  MISSING_SKU: t('The row has no SKU.'),
  MISSING_STOCK: t('The file lacks quantities. These variants are sold out until you import Shopify’s inventory file.'),
  MISSING_TITLE: t('The product has no title.'),
  MISSING_VALUE: t('A required value is missing.'),
  MISSING_VARIANTS: t(
    'The file has no combinations, so each product becomes a draft with one variant. Import products with combinations as a table of your own, with one row for each.',
  ),
  NEGATIVE_STOCK: t('Stock cannot be negative.'),
  NET_PRICES: t(
    'The prices are without tax, so all products become drafts. If your prices include tax, add it to prices and sale prices. Then publish the products.',
  ),
  NOTHING_TO_SHIP: t('The order has nothing left to ship.'),
  NOT_SUPPORTED: t('This kind of row or value cannot be imported.'),
  NULL_CELL: t('Here and below, such a cell counts as empty.'),
  OLDER_STATUS: t('An earlier import has a later status of this order, which is kept.'),
  OPTIONS_DIFFER: t('The product exists with other options. Add its new variants on its page.'),
  ORDER_CANCELLED: t('The order is cancelled or refunded. Stop the parcel if it has not left.'),
  ORDER_CONTINUED: t('Here and below, an item without a number and a date belongs to the order above it.'),
  ORDER_NUMBER_TAKEN: t('A past order of another day or buyer has the same number. Give this one a prefix in the file.'),
  ORDER_ON_HOLD: t('The order is on hold. Release it, and import this row again.'),
  ORDER_UNPAID: t('The order is not paid. Import this row again when it is.'),
  ORPHAN_ROW: t('The row belongs to no product or order that can be imported.'),
  OTHER_TRACKING_NO: t('The order has another tracking number. If that is wrong, correct it on the page of its shipment.'),
  PICTURE_MISSING: t('The picture could not be downloaded.'),
  POLICY_DIFFERS: t(
    'The shop has this SKU already, without the limits, the bundle, the safety stock or the name of the file. Set them on its page.',
  ),
  PRICE_CONDITION: t('The column is not imported. The prices apply at once, to all quantities and customers.'),
  REVIEW_COMMENT: t('One comment below a review becomes your reply. Check that its author speaks for the shop.'),
  REVIEW_HIDDEN: t('The other shop has hidden this review or comment.'),
  ROUNDED_BY_FORMAT: t('Cells in this column show rounded numbers. Only those with more than two decimals are imported rounded.'),
  ROW_FAILED: t('The row has another error.'),
  SETTING_ADDED: t('The shop gets this own field or tax-free class.'),
  SETTING_MISSING: t('The import cannot add this field. If buyers must fill it in, the product becomes a draft.'),
  SEVERAL_LOCATIONS: t('The SKU is at several locations. Count each location.'),
  SEVERAL_PARCELS: t('The order needs several parcels. Ship it on its page.'),
  SHEET_JOINED: t('The rows of this sheet or file are imported.'),
  SHEET_LEFT_OUT: t('This sheet is hidden or has other columns, and is not imported.'),
  SHOP_REVIEWS: t('Reviews of the shop as a whole have no product, and are left out.'),
  SKU_OF_OTHER_PRODUCT: t('The SKU belongs to another product.'),
  STOCK_CHANGED: t('The stock has changed since the file was exported. Count again.'),
  STOCK_ELSEWHERE: t(
    'The SKU has received units at another location, so these are not booked. Transfer them, or import a table with SKU, location and stock.',
  ),
  STORE_VIEW_PRICE: t('This store view has another price. Only customers of the level with its name get it.'),
  TAX_EXEMPT: t('This customer pays no tax. Add the certificate on the customer’s page.'),
  TEXT_DAMAGED: t('Some characters cannot be read. Choose another encoding.'),
  TEXT_TOO_LONG: t('The text is too long.'),
  TIER_PRICES: t('These tier prices are left out. Import Magento’s export “Advanced Pricing”, or add them to a price list.'),
  TOO_MANY_CELLS: t('The row has more cells than the header. Put texts with the delimiter in quotation marks.'),
  TOO_MANY_PRICES: t('The file has too many special prices. Split it.'),
  TOO_MANY_VALUES: t('The product has too many categories, tags, pictures or options.'),
  TOTAL_DIFFERS: t('The total is not the sum of its parts.'),
  UNCOUNTED_STOCK: t('The quantities of variants whose stock is not tracked are not used. These variants never sell out.'),
  UNKNOWN_COUNTRY: t('The country is not known. Write its code, such as DE.'),
  TYPE_AS_CATEGORY: t('The file has no collections, so each product gets the category in this column.'),
  UNKNOWN_CURRENCY: t('The currency is not clear. Write its code, such as EUR.'),
  UNKNOWN_LEVEL: t('The shop has no such customer level. Add it, and import the file again.'),
  UNKNOWN_LOCATION: t('The shop has no location with this code or name.'),
  UNKNOWN_ORDER: t('No single order has this number.'),
  UNKNOWN_PARENT: t('The product of this variant is not in the file.'),
  UNKNOWN_PRODUCT: t('The shop has no such product. Import the products first, or enter one of its SKUs.'),
  UNKNOWN_SKU: t('There is no such SKU.'),
  UNKNOWN_TAX_CLASS: t('The shop has no tax class of this name. Add it before you sell the product.'),
  UNKNOWN_WORD: t('This word is not known.'),
  VALUES_KEPT: t(
    'Existing SKUs, categories and translations keep their values. To set stock and prices, import a table of changes.',
  ),
  WALLET_NOT_CREDITED: t(
    'An import credits no money. This is the sum of the wallets in the file. Credit what is missing with “Change wallet” on each customer’s page.',
  ),
  ZERO_PRICE: t('The SKU becomes free of charge. Leave the cell empty to keep its price.'),
});

/** @param {Issue} issue @param {Decimal} decimal */
function cause({ code, cause, value }, decimal) {
  const otherMark = decimal === 'comma' ? /\d\.\d/ : /\d,\d/;
  if (code === 'INVALID_AMOUNT' && otherMark.test(value)) {
    return t('The prices of this file are written like {example}.', { example: decimal === 'comma' ? '9,90' : '9.90' });
  }
  if (cause === 'LEADING_ZEROS') {
    return t('There is no such SKU, but there is {code}, without the leading zeros.', { code: value.replace(/^0+/, '') });
  }
  return causes()[cause ?? code] ?? t('The shop has rejected this row.');
}

/** @returns {Record<string, string>} */
const effects = () => ({
  SKIPPED: t('The row is left out.'),
  CHANGED: t('The value is corrected or left out.'),
  KEPT: t('The row is imported as it is.'),
});

/** These are about a file, a sheet or a column, so no effect on one row is named. */
const OF_MANY_ROWS = [
  'COLUMN_MATTERS',
  'COLUMN_SKIPPED',
  'FILE_LEFT_OUT',
  'LIST_LEFT_OUT',
  'LIST_PAUSED',
  'MISSING_VARIANTS',
  'NET_PRICES',
  'PRICE_CONDITION',
  'ROUNDED_BY_FORMAT',
  'SHEET_JOINED',
  'SHEET_LEFT_OUT',
  'SHOP_REVIEWS',
  'TYPE_AS_CATEGORY',
  'WALLET_NOT_CREDITED',
];
/** The causes of these say what happens. */
const WITH_EFFECT = [
  'CARD_BALANCE_DIFFERS',
  'CARD_CODE_REPLACED',
  'CARD_DISABLED',
  'CUSTOMER_BLOCKED',
  'CUSTOMER_DIFFERS',
  'CUSTOMER_REPLACED',
  'CUSTOMER_RESET',
  'CUSTOMER_UNVERIFIED',
  'CUSTOMER_WITHOUT_EMAIL',
  'FURTHER_PARCEL',
  'GIFT_CARD',
  'INVALID_SALE_PRICE',
  'MAIL_UNAVAILABLE',
  'NULL_CELL',
  'OLDER_STATUS',
  'ORDER_CONTINUED',
  'POLICY_DIFFERS',
  'MISSING_STOCK',
  'SETTING_ADDED',
  'SETTING_MISSING',
  'SKU_OF_OTHER_PRODUCT',
  'TAX_EXEMPT',
  'VALUES_KEPT',
  'STOCK_ELSEWHERE',
  'STORE_VIEW_PRICE',
  'TIER_PRICES',
  'UNCOUNTED_STOCK',
  'ZERO_PRICE',
];

/** A Chinese full stop contains its own space. @param {string} first @param {string} second */
const sentences = (first, second) => [first, second].join(first.endsWith('。') ? '' : ' ').trim();

/** @param {Issue} issue */
function effect(issue) {
  if (issue.code === 'MISSING_SKU' && issue.effect === 'CHANGED') return t('A code is made for it.');
  return [...OF_MANY_ROWS, ...WITH_EFFECT].includes(issue.code) ? '' : effects()[issue.effect];
}

/**
 * Returns a row as a spreadsheet shows it, and its sheet or file if there are several. The API counts rows on
 * through all tables, and reports where each begins.
 * @param {number} row @param {Issue[]} starts
 */
function locate(row, starts) {
  const start = starts.filter(one => one.row <= row).at(-1);
  return start ? { row: row - start.row + 1, table: start.value } : { row, table: starts.length ? t('First table') : '' };
}

/** Only the English message has the compared values, so it stays within reach. @param {{ of: Issue, starts: Issue[], decimal: Decimal }} props */
function Words({ of, starts, decimal }) {
  const message = of.message.replace(/\brow (\d+)/g, (words, counted) => {
    const { row, table } = locate(Number(counted), starts);
    return table ? `row ${row} (${table})` : words;
  });
  // The message of a joined table is about row numbers that the console does not show.
  const hasMessage = of.code !== 'SHEET_JOINED';
  const isTranslated = !!translationOf('Details in English');
  return html`
    <span class=${`line wrap ${of.severity === 'error' ? 'bad' : 'warn'}`}>
      <${Icon} name=${of.severity === 'error' ? 'circle-x' : 'triangle-alert'} size="s" />
      <span>${hasMessage && !isTranslated ? message : sentences(cause(of, decimal), effect(of))}</span>
    </span>
    ${hasMessage && isTranslated && html`
      <details class="tiny dim">
        <summary>${t('Details in English')}</summary>
        <span lang="en">${message}</span>
      </details>
    `}
  `;
}

/** @param {{ of: Issue, starts: Issue[] }} props */
function Place({ of, starts }) {
  if (!of.row || ['FILE_LEFT_OUT', 'SHEET_JOINED', 'SHEET_LEFT_OUT'].includes(of.code)) return null;
  const { row, table } = locate(of.row, starts);
  return html`
    <span class="row-number" data-label=${t('Row')}>
      ${number(row)}
    </span>
    ${table && html`<div class="tiny dim">${table}</div>`}
  `;
}

/** Maximum number of problems that are shown in a preview, and while an import runs. */
const BRIEF_MAX = 200;
/** Maximum number of problems of one kind that are shown without being asked for. */
const UNFOLDED_MAX = 3;

/** Returns the problems of each kind, in the order of their first rows. @param {Issue[]} issues */
function groupsOf(issues) {
  /** @type {Map<string, Issue[]>} */
  const groups = new Map();
  for (const issue of issues) {
    const key = [issue.code, issue.cause, issue.severity, issue.effect, issue.column].join();
    const group = groups.get(key) ?? [];
    group.push(issue);
    groups.set(key, group);
  }
  return [...groups];
}

/** Problems of one kind. @param {{ issues: Issue[], starts: Issue[], decimal: Decimal }} props */
function IssueRows({ issues, starts, decimal }) {
  const [isOpen, setOpen] = useState(false);
  const isLong = issues.length > UNFOLDED_MAX;
  return (isLong && !isOpen ? issues.slice(0, 1) : issues).map((issue, n) => html`
    <tr key=${n}>
      <td data-phone="end" class="end tight">
        <${Place} of=${issue} starts=${starts} />
      </td>
      <td data-phone="title" class="tight">
        ${issue.column}
      </td>
      <td data-phone="sub" class="tight mono tiny cut">
        ${issue.value}
      </td>
      <td data-phone="state" class="wrap">
        <${Words} of=${issue} starts=${starts} decimal=${decimal} />
        ${isLong && n === 0 && html`
          <button type="button" class="btn" data-size="s" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
            ${t('{n} more of this kind', { n: issues.length - 1 })}
          </button>
          ${Number(issue.count) > BRIEF_MAX && html`<span class="tiny dim"> ${t('{n} in the whole file', { n: issue.count })}</span>`}
        `}
      </td>
    </tr>
  `);
}

/** The first of `count` problems. @param {{ issues: Issue[], count: number, decimal: Decimal, shownMax?: number }} props */
export function Issues({ issues, count, decimal, shownMax = BRIEF_MAX }) {
  const starts = issues.filter(issue => issue.code === 'SHEET_JOINED').sort((one, other) => one.row - other.row);
  const shown = issues.slice(0, shownMax);
  return html`
    <${Card}
      flush
      title=${t('Problems')}
      note=${t('by row, as in the spreadsheet')}
      foot=${count > shown.length && t('{n} more problems are not shown.', { n: count - shown.length })}>
      <div class="table-box">
        <table class="table as-cards import-problems">
          <thead>
            <tr>
              <th class="end tight">${t('Row')}</th>
              <th class="tight">${t('Column')}</th>
              <th style=${{ width: '18%' }}>${t('Value')}</th>
              <th>${t('Problem')}</th>
            </tr>
          </thead>
          <tbody>
            ${groupsOf(shown).map(([key, group]) => html`
              <${IssueRows} key=${key} issues=${group} starts=${starts} decimal=${decimal} />
            `)}
          </tbody>
        </table>
      </div>
    <//>
  `;
}

/** The problems that an import has stored. @param {{ id: string, count: number, decimal: Decimal, isOpen: boolean }} props */
export function StoredIssues({ id, count, decimal, isOpen }) {
  const { data, error } = useResource(`/imports/${id}/problems`, { limit: BRIEF_MAX }, isOpen ? get : getPages);
  if (!data) return html`<${UnloadedCard} error=${error} />`;
  return html`<${Issues} issues=${data.data} count=${count} decimal=${decimal} shownMax=${Infinity} />`;
}
