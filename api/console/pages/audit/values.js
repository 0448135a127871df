// Turns the two sides of a change into rows: a field, its value before and its value after.

import { home, money, number, time } from '../../lib/format.js';
import { trackingStatuses } from '../../lib/fulfilment.js';
import { t } from '../../lib/i18n.js';
import { paymentStatuses, reconciliationStatuses, refundStatuses, reversalStatuses } from '../../lib/payments.js';
import { checkStatuses } from '../../lib/stock-control.js';
import { states } from '../../components/basic.js';
import { methodName } from '../../components/payments.js';
import { caseStatuses } from '../aftersales/words.js';
import { roleName } from '../staff.js';
import { reservationStatuses, transferStatuses } from '../stock/statuses.js';
import { otherFields, tellingFields } from './fields.js';

/** @typedef {import('../../types').AuditChange} Change */
/** @typedef {{ path: string[], before: unknown, after: unknown, rank: number }} Difference */

const isMoney = (/** @type {any} */ value) =>
  Number.isInteger(value?.amount) && typeof value.currency === 'string' && Object.keys(value).length === 2;

/** Whether a value is shown by its parts. @param {unknown} value */
const hasParts = value =>
  Array.isArray(value) ? value.some(item => typeof item === 'object') : !!value && typeof value === 'object' && !isMoney(value);

const isEmpty = (/** @type {any} */ value) => value === undefined || value === null || value.length === 0;

/** @param {any} before @param {any} after @param {string[]} path @returns {Omit<Difference, 'rank'>[]} */
function compare(before, after, path) {
  if (!hasParts(before) && !hasParts(after)) {
    const isSame = (isEmpty(before) && isEmpty(after)) || JSON.stringify(before) === JSON.stringify(after);
    return isSame ? [] : [{ path, before, after }];
  }
  const [left, right] = [before, after].map(side => (hasParts(side) ? side : {}));
  const isList = Array.isArray(before) || Array.isArray(after);
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].flatMap(name =>
    compare(left[name], right[name], [...path, isList ? String(Number(name) + 1) : name]),
  );
}

/** @param {string} status @param {string} aggregate */
function statusName(status, aggregate) {
  // In other languages, the word for an active product means that it is on sale.
  if (status === 'ACTIVE' && !['product', 'reservation'].includes(aggregate)) return t('Enabled');
  if (status === 'PAUSED') return t('Paused');
  const own = {
    refund: refundStatuses,
    wallet_credit: refundStatuses,
    aftersale: caseStatuses,
    transfer: transferStatuses,
    reservation: reservationStatuses,
    stock_check: checkStatuses,
    payment: paymentStatuses,
    reversal: reversalStatuses,
    reconciliation: () => reconciliationStatuses({ provisional: true }),
  }[aggregate];
  return own?.()[status]?.[0] ?? t(states[status]?.[0] ?? status);
}

/** The values of an order's other statuses. @returns {Record<string, Record<string, string>>} */
const progressNames = () => ({
  payment_status: { UNPAID: t('Unpaid'), PARTIALLY_PAID: t('Partly paid'), PAID: t('Paid'), REFUNDED: t('Refunded') },
  fulfilment_status: {
    UNFULFILLED: t('Not shipped'),
    PARTIALLY_SHIPPED: t('Partly shipped'),
    SHIPPED: t('Shipped'),
    DELIVERED: t('Delivered'),
  },
  refund_status: { NONE: t('None'), PARTIAL: t('Partly refunded'), PENDING: t('To refund'), FULL: t('Refunded') },
});

/** Returns the fields that differ, the most telling first. @param {Change} change @returns {Difference[]} */
export function differences({ aggregate, before, after }) {
  const telling = Object.keys(tellingFields());
  const others = otherFields();
  // Ids and fields without a label tell people least.
  const lastRank = (/** @type {string} */ field) =>
    telling.length + Number(!Object.hasOwn(others, field) || /_ids?$/.test(field));
  const { currency, amount } = /** @type {any} */ (after ?? before ?? {});
  /** @param {any} value @param {string[]} path @param {any} side The currency of a price list can change. */
  const typed = (value, path, side) => {
    // Users choose the names of a product's attributes.
    if (path[0] === 'attributes') return value;
    const field = path.at(-1) ?? '';
    if (value && field === 'status' && path[0] === 'tracking') return trackingStatuses()[value]?.[0] ?? value;
    if (value && field === 'status') return statusName(value, aggregate);
    if (value && field.endsWith('_status')) return progressNames()[field]?.[value] ?? value;
    if (value && ['provider', 'payment_provider'].includes(field)) return methodName(value);
    if (value && path.join() === 'role') return roleName(value);
    const isAmount = Number.isInteger(value) && path.at(-1)?.endsWith('_minor');
    return isAmount ? { amount: value, currency: side?.currency ?? currency ?? amount?.currency ?? home.value } : value;
  };
  // The schedule of calls to a provider is nobody's decision, and a history repeats the audit trail,
  // except for its notes. A log index tells people nothing.
  const rows = compare(before, after, [])
    .filter(
      ({ path }) => !path.includes('calls') && path[0] !== 'as_of_index' && (path[0] !== 'history' || path.at(-1) === 'note'),
    )
    .map(({ path, ...row }) => {
      const at =
        path.length === 1 ||
        path.join('.').match(/^(receipts\.\d+\.amount|history\.\d+\.note|totals\.grand_total|tracking\.(events\.\d+\.)?status)$/)
          ? telling.indexOf(path.at(-1) ?? '')
          : -1;
      const rank = at < 0 ? lastRank(path[0]) : at;
      return { path, before: typed(row.before, path, before), after: typed(row.after, path, after), rank };
    });
  return rows.sort((a, b) => a.rank - b.rank);
}

/** A field without a label shows the words of its name in the API. @param {string[]} path */
export function fieldName(path) {
  const labels = { ...otherFields(), ...tellingFields() };
  const label = (/** @type {string} */ name) =>
    Object.hasOwn(labels, name) ? labels[name] : name.replace(/_(minor|bps)$/, '').replaceAll('_', ' ');
  if (/^receipts\.\d+\.amount$/.test(path.join('.'))) return labels.receipts;
  return path.join('.') === 'totals.grand_total'
    ? labels.grand_total
    : path
        .map(label)
        .join(' › ')
        .replace(/ › (\d+)(?= ›|$)/g, ' $1');
}

/** @param {unknown} value @param {string[]} path @returns {string} */
export function valueText(value, path) {
  if (isEmpty(value)) return t('None');
  if (isMoney(value)) return money(/** @type {import('../../types').Money} */ (value));
  if (Array.isArray(value)) return value.map(item => valueText(item, path)).join(', ');
  if (typeof value === 'boolean') return value ? t('Yes') : t('No');
  if (typeof value === 'number') {
    const whole = { _bps: 10_000, _ppm: 1_000_000 }[path.at(-1)?.slice(-4) ?? ''];
    return whole ? number(value / whole, { style: 'percent', maximumFractionDigits: 4 }) : number(value);
  }
  const text = String(value);
  return /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text) && Date.parse(text)
    ? time(text, { dateStyle: 'medium', timeStyle: 'short' })
    : text;
}

/** Marks in a user agent with their names. The first that matches counts, because browsers also name their ancestors. */
const BROWSERS = {
  MicroMessenger: 'WeChat',
  Edg: 'Edge',
  OPR: 'Opera',
  Firefox: 'Firefox',
  FxiOS: 'Firefox',
  Chrome: 'Chrome',
  CriOS: 'Chrome',
  Safari: 'Safari',
};
const SYSTEMS = { Android: 'Android', iPhone: 'iPhone', iPad: 'iPad', Windows: 'Windows', Macintosh: 'macOS', Linux: 'Linux' };

/** Returns a value for one line of the list, where a user agent has no room. @param {unknown} value @param {string[]} path */
export function shortText(value, path) {
  const text = valueText(value, path);
  if (path.join() !== 'client') return text;
  const [browser, system] = [BROWSERS, SYSTEMS].map(names => Object.entries(names).find(([mark]) => text.includes(mark))?.[1]);
  return browser && system ? `${browser} · ${system}` : text;
}
