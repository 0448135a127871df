// Formats money, numbers and times for display. Everywhere else, money is an integer in minor units.

import { signal } from '../vendor/signals.js';
import { lang, language, t } from './i18n.js';

/** The shop's time zone, so that all staff see the same times. Tooltips also show UTC. */
export const zone = signal('Asia/Shanghai');
/** The shop's currency is shown as a symbol, all others as a code: ¥ could be CNY or JPY. */
export const home = signal('CNY');

/** Difference to the cluster's clock in ms, so that ages are correct even if the local clock is not. */
let behind = 0;
export const clock = () => Date.now() + behind;
/** Corrects the clock if it differs by more than the precision of the `Date` header. @param {number} serverTime */
export const setClock = serverTime => {
  if (Math.abs(serverTime - clock()) < 2_000) return;
  behind = serverTime - Date.now();
  now.value = clock();
};

/** The current time. It is updated every ten seconds, and with it all ages on the page. */
export const now = signal(clock());
setInterval(() => (now.value = clock()), 10_000);

/** @type {Map<string, any>} */
const made = new Map();
/** @param {string} kind @param {object} options */
function formatter(kind, options) {
  // The storefront names a region whose formats differ from those of its language.
  const locale = document.body?.dataset.locale ?? lang.value;
  const key = locale + kind + JSON.stringify(options);
  if (!made.has(key)) made.set(key, new /** @type {any} */ (Intl)[kind](locale, options));
  return made.get(key);
}

/**
 * Returns the decimal places of the minor unit, like `Currency::exponent` of the server (ISO 4217).
 * `Intl` knows only the places in everyday use, which are fewer for IDR, HUF and others.
 * @param {string} currency
 */
export function digits(currency) {
  if (/BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|UYI|VND|VUV|XAF|XOF|XPF/.test(currency)) return 0;
  if (/BHD|IQD|JOD|KWD|LYD|OMR|TND/.test(currency)) return 3;
  return /CLF|UYW/.test(currency) ? 4 : 2;
}

/** @param {import('../types').Money} money @param {{ sign?: boolean, whole?: boolean }} [options] */
export function money({ amount, currency }, { sign = false, whole = false } = {}) {
  const places = digits(currency);
  // The storefront names the symbol of its catalogue, such as NT$, which `Intl` shortens to $.
  const symbol = currency === home.value && document.body?.dataset.symbol;
  return formatter('NumberFormat', {
    style: 'currency',
    currency,
    currencyDisplay: currency === home.value ? 'narrowSymbol' : 'code',
    signDisplay: sign ? 'exceptZero' : 'auto',
    ...(whole ? { maximumFractionDigits: 0 } : { minimumFractionDigits: places }),
  })
    .formatToParts(amount / 10 ** places)
    .map((/** @type {Intl.NumberFormatPart} */ part) => (part.type === 'currency' && symbol) || part.value)
    .join('')
    .replace('-', '\u2212');
}

/** @param {number} value @param {Intl.NumberFormatOptions} [options] */
export const number = (value, options = {}) => formatter('NumberFormat', options).format(value).replace('-', '\u2212');

/** @param {number} part */
export const percent = (part, places = 1) =>
  number(part, { style: 'percent', minimumFractionDigits: places, maximumFractionDigits: places });

/** @param {number} bps */
export const rateText = bps => number(bps / 10_000, { style: 'percent', maximumFractionDigits: 2 });

/** Returns a count that may have stopped at its limit, such as "1,000+". @param {import('../types').Headcount | null} [count] */
export const headcount = count => `${number(count?.value ?? 0)}${count?.exact === false ? '+' : ''}`;

/** @param {string | number} at @param {Intl.DateTimeFormatOptions} [options] */
export function time(at, options = { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' }) {
  return formatter('DateTimeFormat', { hourCycle: 'h23', timeZone: zone.value, ...options }).format(new Date(at));
}

/** @param {string} end the first instant after a period */
export const lastMinute = end => time(Date.parse(end) - 1, { dateStyle: 'medium', timeStyle: 'short' });

/** Returns a time with its zone, for readers who may be in another one. @param {string | number} at */
export function deadline(at) {
  // Chinese formats would put the zone between the date and the time.
  /** @type {Intl.DateTimeFormatPart[]} */
  const parts = formatter('DateTimeFormat', { timeZone: zone.value, timeZoneName: 'short' }).formatToParts(new Date(at));
  const name = parts.find(part => part.type === 'timeZoneName')?.value;
  return `${time(at, { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' })} ${name}`;
}

/** Returns the current date in the shop's time zone, such as 2026-11-20. */
export const today = () => new Date(clock()).toLocaleDateString('sv', { timeZone: zone.value });

/** Maximum number of months to choose from. */
const MONTHS_MAX = 120;

/** Returns the options of a choice of month, from `last` back to `first`. @param {string} last such as 2026-11 */
export function monthOptions(last, first = '') {
  const [year, month] = last.split('-').map(Number);
  return Array.from({ length: MONTHS_MAX }, (_, back) => new Date(Date.UTC(year, month - 1 - back)).toISOString())
    .filter((day, back) => !back || day >= first)
    .map(day => [day.slice(0, 7), time(day, { year: 'numeric', month: 'long', timeZone: 'UTC' })]);
}

/**
 * Converts the value of a date field, which is in the shop's time zone, to a timestamp.
 * @param {string} text such as 2026-11-20T14:32
 */
export function fromShopTime(text) {
  const guess = Date.parse(`${text}Z`);
  const offset = (/** @type {number} */ at) => Date.parse(`${toShopTime(at).join('T')}Z`) - Math.floor(at / 60_000) * 60_000;
  // The offset is read twice, because clocks may change between the guess and the result.
  return guess - offset(guess - offset(guess));
}

/** Returns the values of a date field and a time field, in the shop's time zone. @param {string | number} at */
export const toShopTime = at => new Date(at).toLocaleString('sv', { timeZone: zone.value }).slice(0, -3).split(' ');

const CURRENCIES = ['CNY', 'HKD', 'TWD', 'JPY', 'KRW', 'SGD', 'MYR', 'THB', 'INR', 'USD', 'EUR', 'GBP', 'CHF', 'AUD', 'CAD'];

/** Returns the options of a choice of currency. @param {string} current */
export const currencies = current => [...new Set([current, home.value, ...CURRENCIES])].map(code => [code, code]);

/** Returns the distinct entries of a list that was typed with commas. @param {string} text */
export const split = text => [...new Set(text.split(/[,，]/).map(part => part.trim()))].filter(Boolean);

/** The amount as text for a field, such as "12.50". @param {import('../types').Money} money */
export const major = ({ amount, currency }) => (amount / 10 ** digits(currency)).toFixed(digits(currency));

/** Returns "12,50" for "12.50" in a language with a decimal comma. Fields read both. @param {string} text */
export const withLocalPoint = text => (language().formats?.decimal === ',' ? text.replace('.', ',') : text);

/**
 * Converts "12.5" to 1250 minor units. Returns undefined for anything else, also for too many decimals:
 * amounts are never rounded.
 * @param {string} text @param {string} currency
 */
export const minor = (text, currency) => scaled(text, digits(currency));

/** Reads a number in units of its last decimal place. @param {string} text @param {number} places */
export function scaled(text, places) {
  const [, whole, part = ''] = /^\s*(\d{0,12})(?:[.,](\d*))?\s*$/.exec(text) ?? [];
  if (whole === undefined || !(whole + part) || part.length > places) return;
  return Number(whole + part.padEnd(places, '0'));
}

/** @param {string | number} at */
export const fullTime = at =>
  `${time(at, { dateStyle: 'full', timeStyle: 'medium' })} (${zone.value})\n${new Date(at).toISOString()}`;

/** Units of a period, as the API writes them, and their names. */
export const periods = () =>
  /** @type {Record<string, (n: number) => string>} */ ({
    m: n => t('{n} minute|{n} minutes', { n }),
    h: n => t('{n} hour|{n} hours', { n }),
    d: n => t('{n} day|{n} days', { n }),
  });

/** Returns a period such as "15m" in words. @param {string} text */
export function period(text) {
  const [, n, unit] = /^(\d+)([mhd])$/.exec(text) ?? [];
  return unit ? periods()[unit](Number(n)) : text;
}

/** Returns "3 min ago" or "in 2 h", or the date if it is more than a week away. @param {string | number} at */
export function ago(at) {
  const seconds = (new Date(at).getTime() - now.value) / 1000;
  const size = Math.abs(seconds);
  // `now` is up to ten seconds old, so what has just happened can seem to be in the future.
  if (size < 45) return seconds > 12 ? t('in a moment') : t('just now');
  if (size > 7 * 86_400) return time(at, { day: 'numeric', month: 'short', year: size > 200 * 86_400 ? 'numeric' : undefined });
  const [unit, length] = size < 3_570 ? ['min', 60] : size < 129_600 ? ['h', 3_600] : ['d', 86_400];
  return t(`${seconds > 0 ? 'in {n} ' : '{n} '}${unit}${seconds > 0 ? '' : ' ago'}`, { n: Math.round(size / Number(length)) });
}
