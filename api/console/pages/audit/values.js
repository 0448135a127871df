// Turns the two sides of a change into rows: a field, its value before and its value after.

import { home, money, number, period, time } from '../../../browser/lib/format.js';
import { trackingStatuses } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { paymentStatuses, reconciliationStatuses, refundStatuses, reversalStatuses } from '../../lib/payments.js';
import { placeName } from '../../../browser/lib/regions.js';
import { checkStatuses } from '../../lib/stock-control.js';
import { agentStatuses } from '../../components/agents.js';
import { states } from '../../../browser/components/basic.js';
import { couponStates } from '../../components/coupons.js';
import { commissionStatuses, withdrawalStatuses } from '../agents/money-words.js';
import { caseStatuses } from '../aftersales/words.js';
import { deliveryStatuses, movementNames } from '../agents/names.js';
import { keyStatuses } from '../keys/statuses.js';
import { messageStatuses } from '../notifications/words.js';
import { roleName } from '../staff.js';
import { permissionName } from '../staff/permissions.js';
import { reservationStatuses, transferStatuses } from '../stock/statuses.js';
import { choiceName } from './choices.js';
import { otherFields, tellingFields } from './fields.js';

/** @typedef {import('../../../browser/types').AuditChange} Change */
/** @typedef {{ path: string[], before: unknown, after: unknown, rank: number }} Difference */

/** Fields that are nobody's decision and tell people nothing, such as log indexes and the schedule of calls to a provider. */
const INTERNAL = new Set(
  `action addresses_added as_of_index calls day_ms changed_by generation is_accepted is_subscribed keep keeps_number lacks_callbacks replaced_waybill last_movement_id lineage movement_count next_at next_call_at
  no_change order_version payer pinned read_index refreshed_at return_url routing_code sign_in_epoch since_index stock_index
  dated_at label_url order_ref ordered_from suggested_action took_ms unsettled void_successes`.split(/\s+/),
);

/** Fields that mean something else in one kind of object, with the name of their label. @type {Record<string, string>} */
const RENAMED = {
  'agent parent_id': 'parent_agent_id',
  'commission level': 'commission_levels',
  'commission_settings levels': 'commission_levels',
  'keyring keys': 'encrypted_keys',
};

/** Switches that are only stored while they are off. */
const ON_BY_DEFAULT = ['counts_stock', 'needs_shipping', 'auto_approve_shipped'];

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
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].flatMap(name => {
    const isOn = before && after && ON_BY_DEFAULT.includes(name);
    const [old, now] = [left, right].map(side => (isOn ? (side[name] ?? true) : side[name]));
    return compare(old, now, [...path, isList ? String(Number(name) + 1) : name]);
  });
}

/** @param {string} status @param {string} aggregate */
function statusName(status, aggregate) {
  // In other languages, the word for an active product means that it is on sale.
  if (status === 'ACTIVE' && !['product', 'reservation'].includes(aggregate)) return t('Enabled');
  if (aggregate === 'keyring') return keyStatuses()[status];
  if (aggregate === 'shortfall') return { OPEN: t('To review'), ACCEPTED: t('Accepted'), ENDED: t('Ended') }[status];
  if (status === 'PAUSED') return t('Paused');
  const own = {
    agent: agentStatuses,
    agent_delivery: deliveryStatuses,
    refund: refundStatuses,
    wallet_credit: refundStatuses,
    aftersale: caseStatuses,
    transfer: transferStatuses,
    reservation: reservationStatuses,
    stock_check: checkStatuses,
    books_check: checkStatuses,
    coupon: couponStates,
    notification: messageStatuses,
    payment: paymentStatuses,
    reversal: reversalStatuses,
    balance_adjustment: refundStatuses,
    withdrawal: withdrawalStatuses,
    commission: commissionStatuses,
    reconciliation: () => reconciliationStatuses({ provisional: true }),
  }[aggregate];
  return own?.()[status]?.[0] ?? t(states[status]?.[0] ?? status);
}

/** Returns a text of the API in words. @param {string} value @param {string[]} path @param {string} aggregate */
function inWords(value, path, aggregate) {
  const field = path.at(-1) ?? '';
  if (value === '(erased)') return t('(erased)');
  if (field === 'status' && path[0] === 'tracking') return trackingStatuses()[value]?.[0] ?? value;
  if (field === 'status') return statusName(value, aggregate);
  if (field === 'permissions') return permissionName(value);
  if (field === 'type' && aggregate === 'agent_movement') return movementNames()[value] ?? value;
  if (path.join() === 'role') return roleName(value);
  if (/_(overtime|within)$|^(close_after|return_window|valid_for)$/.test(field)) return period(value);
  return /^(country|(sms_)?countries|regions?|serves)$/.test(field) ? placeName(value) : choiceName(field, value);
}

/** Whether the user has chosen the last name of a path. @param {string[]} path */
const isNamedByUser = path =>
  ['attributes', 'parameters', 'consents', 'tier_rates'].includes(path.at(-2) ?? '') ||
  (path.at(-2) === 'options' && path[0] === 'variants');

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
    if (isNamedByUser(path)) return value;
    if (value && typeof value === 'string') return inWords(value, path, aggregate);
    if (Array.isArray(value)) return value.map(item => (typeof item === 'string' ? inWords(item, path, aggregate) : item));
    const isAmount = Number.isInteger(value) && path.at(-1)?.endsWith('_minor');
    return isAmount ? { amount: value, currency: side?.currency ?? currency ?? amount?.currency ?? home.value } : value;
  };
  // A history repeats the audit trail, except for its notes, and the scope of a refund repeats its lines.
  const rows = compare(before, after, [])
    .filter(({ path }) => isNamedByUser(path) || !path.some(name => INTERNAL.has(name)))
    .filter(({ path }) => (path[0] !== 'history' || path.at(-1) === 'note') && (aggregate !== 'refund' || path[0] !== 'scope'))
    .filter(({ path }) => aggregate !== 'keyring' || path.at(-1) !== 'since')
    // An excess of 0 is none, and a negative one only records what partial wins have owed.
    .filter(row => row.path.join() !== 'excess_minor' || Number(row.before) > 0 || Number(row.after) > 0)
    .map(({ path, ...row }) => {
      const at =
        path.length === 1 ||
        path.join('.').match(/^(receipts\.\d+\.amount|history\.\d+\.note|totals\.grand_total|tracking\.(events\.\d+\.)?status)$/)
          ? telling.indexOf(path.at(-1) ?? '')
          : -1;
      // A changed discount or limit comes directly after the telling fields.
      const isFigure = before && /(^|_)(off|limit|above|max)_(minor|bps)$/.test(path.at(-1) ?? '');
      const rank = at >= 0 ? at : isFigure ? telling.length - 0.5 : lastRank(path[0]);
      // The scene of a payment is something else.
      const isScene = aggregate.startsWith('notification') && /^scenes?$/.test(path[0]);
      return {
        path: isScene ? ['message_scene'] : path.with(0, RENAMED[`${aggregate} ${path[0]}`] ?? path[0]),
        before: typed(row.before, path, before),
        after: typed(row.after, path, after),
        rank,
      };
    });
  return rows.sort((a, b) => a.rank - b.rank);
}

/** A field without a label shows the words of its name in the API. @param {string[]} path */
export function fieldName(path) {
  const labels = { ...otherFields(), ...tellingFields() };
  const label = (/** @type {string} */ name) =>
    Object.hasOwn(labels, name) ? labels[name] : name.replace(/_(minor|bps)$/, '').replaceAll('_', ' ');
  if (path.join() === 'withdrawals,min_minor') return `${labels.withdrawals} › ${t('Smallest withdrawal')}`;
  if (path.join() === 'withdrawals,approval_above_minor') return `${labels.withdrawals} › ${t('Two approvals above')}`;
  if (path.join() === 'by') return t('Charge by');
  if (/^receipts\.\d+\.amount$/.test(path.join('.'))) return labels.receipts;
  return path.join('.') === 'totals.grand_total'
    ? labels.grand_total
    : path
        .map((name, at) => (isNamedByUser(path.slice(0, at + 1)) ? name : label(name)))
        .join(' › ')
        .replace(/ › (\d+)(?= ›|$)/g, ' $1');
}

/** @param {unknown} value @param {string[]} path @returns {string} */
export function valueText(value, path) {
  if (isEmpty(value)) return t('None');
  if (isMoney(value)) return money(/** @type {import('../../../browser/types').Money} */ (value));
  if (Array.isArray(value)) return value.map(item => valueText(item, path)).join(', ');
  if (typeof value === 'boolean') return value ? t('Yes') : t('No');
  if (typeof value === 'number') {
    const unit = { bytes: 'byte', weight_g: 'gram' }[path.at(-1) ?? ''];
    if (unit) return number(value, { style: 'unit', unit });
    const whole = { _bps: 10_000, _ppm: 1_000_000 }[path.at(-2) === 'tier_rates' ? '_bps' : (path.at(-1)?.slice(-4) ?? '')];
    return whole ? number(value / whole, { style: 'percent', maximumFractionDigits: 4 }) : number(value);
  }
  const text = String(value);
  return /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(text) && Date.parse(text)
    ? time(text, { dateStyle: 'medium', timeStyle: 'short' })
    : text;
}

/** Returns some fields of an object as lines of text. @param {string} aggregate @param {object} fields */
export const changeText = (aggregate, fields) =>
  differences(/** @type {any} */ ({ aggregate, before: null, after: fields }))
    .map(({ path, after }) => `${fieldName(path)}: ${valueText(after, path)}`)
    .join('\n');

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
