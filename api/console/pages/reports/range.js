// The range, the comparison and the currency of a report. They are part of the address.

import { home, time, today, zone } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';

const DAY_MS = 86_400_000;

/** Returns the ranges that have a name, each with its first and last day. @returns {Record<string, string[]>} */
export function presets() {
  const last = today();
  const [year, month, day] = last.split('-').map(Number);
  const date = (/** @type {number[]} */ ...[y, m, d]) => new Date(Date.UTC(y, m - 1, d)).toISOString().slice(0, 10);
  const days = (/** @type {number} */ n) => [t('Last {n} days', { n }), date(year, month, day + 1 - n), last];
  const quarter = month - ((month - 1) % 3);
  return {
    today: [t('Today'), last, last],
    yesterday: [t('Yesterday'), date(year, month, day - 1), date(year, month, day - 1)],
    '7d': days(7),
    '30d': days(30),
    '90d': days(90),
    last_quarter: [t('Last quarter'), date(year, quarter - 3, 1), date(year, quarter, 0)],
    month: [t('This month'), date(year, month, 1), last],
    last_month: [t('Last month'), date(year, month - 1, 1), date(year, month, 0)],
    year: [t('This year'), date(year, 1, 1), last],
    last_year: [t('Last year'), date(year - 1, 1, 1), date(year, 1, 0)],
  };
}

const isDay = (text = '') => /^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

/** Returns the first and the last day of the report. Only a preset has an `id`. */
export function chosenRange() {
  const [{ range, from, to }, all] = [route.value.query, presets()];
  if (isDay(from) && isDay(to)) return { id: '', name: spanText(from, to, 'UTC'), from, to };
  const id = Object.hasOwn(all, range) ? range : '30d';
  return { id, name: all[id][0], from: all[id][1], to: all[id][2] };
}

/** @param {string | number} first @param {string | number} last */
const spanText = (first, last, timeZone = zone.value) => {
  const text = (/** @type {string | number} */ at, hasYear = true) =>
    time(at, { year: hasYear ? 'numeric' : undefined, month: 'short', day: 'numeric', timeZone });
  if (text(first) === text(last)) return text(first);
  const isOneYear = time(first, { year: 'numeric', timeZone }) === time(last, { year: 'numeric', timeZone });
  // Chinese dates begin with the year, and English ones end with it.
  const isYearFirst = text(first).startsWith(time(first, { year: 'numeric', timeZone }));
  return `${text(first, !isOneYear || isYearFirst)} – ${text(last, !isOneYear || !isYearFirst)}`;
};

/** Returns the times of a report or of one of its periods in words. @param {{ from: string, to: string }} period */
export function periodText({ from, to }) {
  const [start, end] = [Date.parse(from), Date.parse(to)];
  const days = spanText(start, end - 1);
  const hour = (/** @type {number} */ at) => time(at, { hour: '2-digit', minute: '2-digit' });
  return end - start < DAY_MS / 2 ? `${days} ${hour(start)}–${hour(end)}` : days;
}

/** Returns the intervals that divide the range into a number of periods which a chart can show. */
export function intervals() {
  const { from, to } = chosenRange();
  const days = (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;
  /** @type {[string, string, boolean][]} */
  const all = [
    ['hour', t('By hour'), days <= 7],
    ['day', t('By day'), days > 1 && days <= 366],
    ['week', t('By week'), days > 7 && days <= 1_100],
    ['month', t('By month'), days > 31],
  ];
  const options = all.filter(one => one[2]).map(([id, name]) => [id, name]);
  const { interval } = route.value.query;
  const usual = days <= 2 ? 'hour' : days <= 92 ? 'day' : 'month';
  return { options, chosen: options.some(([id]) => id === interval) ? interval : usual };
}

export const comparisons = () => ({
  previous_period: t('Previous period'),
  previous_year: t('Previous year'),
  none: t('No comparison'),
});

export function chosenComparison() {
  const { compare } = route.value.query;
  const usual = chosenRange().id === 'year' ? 'previous_year' : 'previous_period';
  return /** @type {keyof ReturnType<typeof comparisons>} */ (Object.hasOwn(comparisons(), compare) ? compare : usual);
}

/** Returns the parameters that all reports take. Responses have every currency, and the page shows one. */
export function reportQuery() {
  const [{ from, to }, compare] = [chosenRange(), chosenComparison()];
  return {
    from,
    to,
    interval: intervals().chosen,
    compare: compare === 'none' ? undefined : compare,
    as_of: route.value.query.as_of,
  };
}

/** @param {string[]} currencies those of the report */
export const chosenCurrency = currencies =>
  currencies.find(one => one === route.value.query.currency) ?? currencies[0] ?? home.value;
