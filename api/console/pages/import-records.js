// The preview of a file with customers, past orders or tracking numbers: what the import will do with each.

import { readableEmail } from '../../browser/lib/email.js';
import { money, number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Badge } from '../../browser/components/basic.js';
import { cardName } from '../components/gift-cards.js';
import { Card, Figure } from '../components/page.js';
import { formatName } from './import-formats.js';

/** @typedef {import('../../browser/types').ImportPreview} Preview */
/** @typedef {{ row: number, outcome: string, cells: unknown[] }} Row */

/** @type {Intl.DateTimeFormatOptions} */
const WITH_YEAR = { dateStyle: 'medium', timeStyle: 'short' };

/** @param {Preview} preview */
export const recordCount = ({ counts }) => counts.customers + counts.orders + counts.parcels + counts.reviews + counts.gift_cards;

/** The words for a kind of records, or `undefined` for goods. @param {string} kind @param {number} n */
export const recordWords = (kind, n = 0) =>
  ({
    CUSTOMERS: {
      name: t('Customers'),
      start: t('Import {n} customer|Import {n} customers', { n }),
      effect: t(
        'Existing customers only get what they lack. A tag that names a level assigns it. To sign in, a customer needs an e-mail address and a new password from you.',
      ),
      show: t('Show customers'),
      path: '/customers',
    },
    ORDERS: {
      name: t('Past orders'),
      start: t('Import {n} past order|Import {n} past orders', { n }),
      effect: t('Past orders move no stock and no money. Missing customers are created.'),
      show: t('Show past orders'),
      path: '/orders/past',
    },
    REVIEWS: {
      name: t('Reviews'),
      start: t('Import {n} review|Import {n} reviews', { n }),
      effect: t('Buyers see these reviews as imported and not verified. Those that were not public wait for you.'),
      show: t('Show reviews'),
      path: '/reviews',
    },
    GIFT_CARDS: {
      name: t('Gift cards'),
      start: t('Import {n} gift card|Import {n} gift cards', { n }),
      effect: t('Buyers can spend these balances at once. Turn the cards off in your old shop.'),
      show: t('Show gift cards'),
      path: '/gift-cards',
    },
    TRACKING: {
      name: t('Tracking numbers'),
      start: t('Import {n} tracking number|Import {n} tracking numbers', { n }),
      effect: t('Orders that wait are shipped, and their stock is deducted. This cannot be undone.'),
      show: t('Show parcels'),
      path: '/shipments/parcels',
    },
  })[kind];

/** @param {string} kind @returns {Record<string, [label: string, tone: string]>} */
const outcomes = kind => ({
  CREATED: [kind === 'TRACKING' ? t('Ships the order') : t('New'), 'good'],
  CHANGED: [kind === 'TRACKING' ? t('Adds the number') : t('Changed'), 'info'],
  UNCHANGED: [t('Unchanged'), ''],
  FAILED: [t('Left out'), 'bad'],
});

/** @param {{ preview: Preview }} props */
export function RecordFigures({ preview }) {
  const { kind, plan, format_name } = preview;
  const names = outcomes(kind);
  const parts = [
    [names.CREATED[0], plan?.created],
    [names.CHANGED[0], plan?.changed],
    [names.UNCHANGED[0], plan?.unchanged],
  ].filter(([, n]) => n);
  return html`
    <${Figure} name=${recordWords(kind)?.name} value=${number(recordCount(preview))} note=${formatName(format_name)} />
    ${parts.map(([name, n]) => html`
      <${Figure} key=${name} name=${name} value=${number(Number(n))} />
    `)}
  `;
}

/** @param {Preview} preview @returns {[names: string[], rows: Row[]]} */
function tableOf({ kind, customers, orders, parcels, reviews, gift_cards }) {
  if (kind === 'CUSTOMERS') {
    const consent = (/** @type {boolean | null} */ given) =>
      given === null ? '' : given ? t('Accepts marketing') : t('No marketing');
    return [
      [t('Name'), t('Contact'), t('Marketing by e-mail')],
      customers.map(one => ({
        ...one,
        cells: [one.name, one.email ? readableEmail(one.email) : one.phone, consent(one.accepts_marketing)],
      })),
    ];
  }
  if (kind === 'REVIEWS') {
    const product = (/** @type {Preview['reviews'][0]} */ one) =>
      one.product_title || one.handle || one.sku_code || one.external_id;
    return [
      [t('Product'), t('Text'), t('Stars')],
      reviews.map(one => ({ ...one, cells: [product(one), one.text || one.title, one.rating] })),
    ];
  }
  if (kind === 'GIFT_CARDS')
    return [
      [t('Gift card'), t('E-mail'), t('Balance')],
      gift_cards.map(one => ({ ...one, cells: [cardName(one), one.email, money(one.balance)] })),
    ];
  if (kind === 'ORDERS') {
    const title = (/** @type {{ number: string, name: string }} */ one) => [one.number, one.name].filter(Boolean).join(' · ');
    return [
      [t('Order'), t('Date'), t('Total')],
      orders.map(one => ({ ...one, cells: [title(one), time(one.created_at, WITH_YEAR), money(one.total)] })),
    ];
  }
  return [
    [t('Order'), t('Tracking number'), t('Carrier')],
    parcels.map(one => ({ ...one, cells: [one.order_no, one.tracking_no, one.carrier] })),
  ];
}

/** @param {{ preview: Preview }} props */
export function RecordTable({ preview }) {
  const [names, rows] = tableOf(preview);
  const labels = outcomes(preview.kind);
  const sums = preview.totals.map(sum => money(sum.total)).join(' + ');
  const note = [
    recordCount(preview) > rows.length && t('the first {n}', { n: rows.length }),
    sums && t('{sum} in the whole file', { sum: sums }),
  ];
  return (
    rows.length > 0 && html`
      <${Card} title=${t('Preview')} note=${note.filter(Boolean).join(' · ') || undefined} flush>
        <div class="table-box">
          <table class="table as-cards">
            <thead>
              <tr>
                <th>${names[0]}</th>
                <th>${names[1]}</th>
                <th class="end tight">${names[2]}</th>
                <th class="tight">${t('What will happen')}</th>
              </tr>
            </thead>
            <tbody>
              ${rows.map(({ row, outcome, cells }, at) => html`
                <tr key=${`${row} ${at}`}>
                  <td data-phone="title" class="cut">
                    ${cells[0]}
                  </td>
                  <td data-phone="sub" class="cut">
                    ${cells[1]}
                  </td>
                  <td data-phone="end" class="end tight">
                    ${cells[2]}
                  </td>
                  <td data-phone="state" class="tight">
                    <${Badge} tone=${labels[outcome][1]}>${labels[outcome][0]}<//>
                  </td>
                </tr>
              `)}
            </tbody>
          </table>
        </div>
      <//>
    `
  );
}
