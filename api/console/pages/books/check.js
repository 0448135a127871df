// One check of the books, with its differences.

import { useRefreshEvery, useResource } from '../../lib/api.js';
import { money, number, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { href } from '../../../browser/lib/router.js';
import { checkStatuses } from '../../lib/stock-control.js';
import { html } from '../../../browser/lib/ui.js';
import { OrderNo, statusBadge } from '../../../browser/components/basic.js';
import { logEntry } from '../../components/log-entry.js';
import { Card, Page, Pairs, UnloadedPage } from '../../components/page.js';
import { Principal } from '../../components/payments.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/types').BooksCheck} BooksCheck */
/** @typedef {import('../../../browser/types').BooksResult} BooksResult */
/** @typedef {import('../../../browser/types').BooksDifference} BooksDifference */

/** Interval at which a running check is read, in ms. */
const POLL_MS = 1_000;

/** @param {BooksCheck} check */
export const starter = ({ started_by: id }) => (id ? html`<${Principal} id=${id} />` : t('Nightly schedule'));

/** @param {{ id: string }} props */
export default function BooksCheckPage({ id }) {
  const [path, back] = [`/ledger/checks/${id}`, ['/books', t('Book checks')]];
  const { data: check, error } = useResource(path);
  useRefreshEvery(check?.status === 'RUNNING' && POLL_MS);
  if (!check) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const { result } = check;
  const record = [
    [t('When'), time(check.created_at)],
    [t('Started by'), starter(check)],
    result && !result.reports_compared && [t('Reports'), t('Not compared')],
    result && logEntry(result.as_of_index),
  ];
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${t('Check of the books')}
      badge=${statusBadge(checkStatuses(), check.status)}>
      <${Verdict} of=${check} />
      <div class="beside">
        <div class="stack">
          ${result?.difference_count > 0 && html`<${Differences} of=${result} />`}
          ${result?.open_invoices && html`<${OpenInvoices} ...${result.open_invoices} />`}
          ${result && html`<${Checked} of=${result.checked} />`}
        </div>
        <${Card} title=${t('Record')}>
          <${Pairs} end of=${record} />
        <//>
      </div>
    <//>
  `;
}

/** @param {{ of: BooksCheck }} props */
function Verdict({ of: { status, result, error } }) {
  const [tone, text, detail] = {
    RUNNING: [undefined, t('Checking the books. The shop keeps selling.')],
    MATCHED: ['good', t('No differences. Orders, stock, payments, coupons, invoices and the ledger agree.')],
    DIFFERENCES: [
      'bad',
      t('{n} difference needs your attention.|{n} differences need your attention.', { n: result?.difference_count }),
      t('The check has changed nothing. Show this page to your operator before you correct any amount.'),
    ],
    FAILED: ['bad', t('Some data could not be read. Ask your operator to look at the server’s log.'), error],
  }[status];
  return html`<${Banner} tone=${tone} text=${text} detail=${detail} />`;
}

/** @param {BooksDifference} difference */
const ruleName = ({ rule, subject }) =>
  ({
    AUDIT_CHAIN: t('Entry {index} of the audit trail was changed', { index: subject }),
    STOCK_MOVEMENTS: t('Stock against its movements'),
    STOCK_HOLDERS: t('Stock against orders, reservations and transfers'),
    PAYMENT_AMOUNT: t('Payment against its order'),
    PAYMENT_REFUNDS: t('Payment against its refunds'),
    REFUND_AMOUNT: t('Refund against its order'),
    WALLET_HOLDS: t('Held money against unpaid orders'),
    COUPON_USE: t('Coupon against its order'),
    COUPON_COUNT: t('Count of a batch against its coupons'),
    PROMOTION_BUDGET: t('Spent budget of a promotion against its orders'),
    COMMISSION_AMOUNT: t('Commission against its order'),
    AGENT_EARNINGS: t('Agent’s earnings against commissions'),
    AGENT_ENTRIES: t('Agent’s balance against its entries'),
    AGENT_WITHDRAWALS: t('Withdrawn money against withdrawals'),
    TRIAL_BALANCE: t('Credits less debits'),
    REVENUE: t('Revenue against orders'),
    SHIPPING: t('Shipping income against orders'),
    TAX: t('Tax against orders'),
    DEPOSITS: t('Deposits against orders'),
    REFUNDS_OWED: t('Money owed against open refunds'),
    WALLET_BALANCE: t('Ledger against a wallet'),
    GIFT_CARD_BALANCE: t('Ledger against a gift card'),
    GIFT_CARD_SALE: t('Sold gift cards against their order'),
    AGENT_LEDGER: t('Ledger against an agent’s money'),
    INVOICE_TOTAL: t('Invoices and credit notes against the sale'),
    INVOICE_TAX: t('Invoiced tax against the ledger'),
    REPORTED_SALES: t('Reports against the account {name}', { name: subject }),
    INVOICE_UNPAID: t('Invoiced, not paid'),
    INVOICE_MISSING: t('Paid, not invoiced'),
  })[rule];

/** Links to the page of an object, if it has one. @param {string | null} id */
function link(id) {
  const [prefix, no] = id?.split('_') ?? [];
  const place = {
    ord: [html`<${OrderNo} of=${no} />`, `/orders/${no}`],
    pay: [t('Payment'), `/payments/${no}`],
    ref: [t('Refund'), `/refunds/${id}`],
    sku: [t('SKU'), `/stock/${id}`],
    acc: [t('Customer'), `/customers/${id}`],
    agt: [t('Agent'), `/agents/${id}`],
    com: [t('Commission'), `/commissions/${id}`],
    pro: [t('Promotion'), `/promotions/${id}`],
    cpb: [t('Coupons'), `/coupons/batches/${id}`],
  }[prefix];
  return place && html`<a href=${href(String(place[1]))}>${place[0]}</a>`;
}

/** @param {number | null} amount @param {string | null} currency */
function figure(amount, currency) {
  if (amount === null) return '–';
  return currency ? money({ amount, currency }) : number(amount);
}

/** @param {{ of: BooksResult }} props */
const Differences = ({ of: { differences, difference_count: count } }) =>
  findings(t('Differences'), [t('What was compared'), t('In the shop'), t('Should be')], differences, count);

/** @param {{ orders: BooksDifference[], count: number }} props */
const OpenInvoices = ({ orders, count }) =>
  findings(t('Unpaid and missing invoices'), [t('Order'), t('Invoiced'), t('Paid')], orders, count);

/** @param {string} title @param {string[]} heads @param {BooksDifference[]} rows @param {number} count */
const findings = (title, [subject, found, expected], rows, count) => html`
  <${Card} title=${title} foot=${count > rows.length && t('The first {n} are shown.', { n: rows.length })} flush>
    <table class="table">
      <thead>
        <tr>
          <th>${subject}</th>
          <th class="end">${found}</th>
          <th class="end">${expected}</th>
        </tr>
      </thead>
      <tbody>
        ${rows.map(one => html`
          <tr>
            <td class="wrap">
              <span class="two-lines">
                ${ruleName(one)}
                ${[one.subject, one.related].map(link)}
              </span>
            </td>
            <td class="end">${figure(one.found, one.currency)}</td>
            <td class="end">${figure(one.expected, one.currency)}</td>
          </tr>
        `)}
      </tbody>
    </table>
  <//>
`;

/** @param {{ of: BooksResult['checked'] }} props */
const Checked = ({ of }) => html`
  <${Card} title=${t('What was compared')}>
    <${Pairs}
      end
      of=${[
        [t('Orders'), number(of.orders)],
        [t('Variants'), number(of.skus)],
        [t('Payments'), number(of.payments)],
        [t('Refunds'), number(of.refunds)],
        [t('Coupons'), number(of.coupons)],
        (isInUse('AGENTS') || of.commissions > 0) && [t('Commissions'), number(of.commissions)],
        [t('Ledger accounts'), number(of.ledger_accounts)],
        [t('Entries of the audit trail'), number(of.audit_entries)],
        [t('Rewritten for privacy or new keys'), number(of.rewritten_entries)],
      ]}
    />
  <//>
`;
