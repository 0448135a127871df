// Money, times and addresses as text. Mini programs on Android have no `Intl`.

import type { Address, Money } from '@sdk';
import { formatIn, laidOut, regionIn } from '@/generated/address-layout';
import { COUNTRIES } from '@/generated/countries';
import { minorDigits } from '@/generated/money';
import { formats, isChinese } from './texts';

const PROVINCES =
  `11 BJ 北京市,12 TJ 天津市,13 HE 河北省,14 SX 山西省,15 NM 内蒙古自治区,21 LN 辽宁省,22 JL 吉林省,23 HL 黑龙江省,
  31 SH 上海市,32 JS 江苏省,33 ZJ 浙江省,34 AH 安徽省,35 FJ 福建省,36 JX 江西省,37 SD 山东省,41 HA 河南省,42 HB 湖北省,43 HN 湖南省,
  44 GD 广东省,45 GX 广西壮族自治区,46 HI 海南省,50 CQ 重庆市,51 SC 四川省,52 GZ 贵州省,53 YN 云南省,54 XZ 西藏自治区,61 SN 陕西省,
  62 GS 甘肃省,63 QH 青海省,64 NX 宁夏回族自治区,65 XJ 新疆维吾尔自治区,71 TW 台湾省,91 HK 香港特别行政区,92 MO 澳门特别行政区`
    .split(',')
    .map(row => row.trim().split(' '));

export const symbol = (currency: string): string => (currency === 'CNY' ? '¥' : currency);

/** Returns what stands before and after the digits of an amount. */
export function aroundDigits({ amount, currency }: Money): [string, string] {
  const sign = amount < 0 ? '-' : '';
  if (formats().symbol === 'AFTER') return [sign, `\u00a0${symbol(currency)}`];

  const touches = formats().symbol === 'BEFORE' && currency === 'CNY';
  return [`${sign}${symbol(currency)}${touches ? '' : '\u00a0'}`, ''];
}

/** Returns a number with the language's decimal separator. */
export const localNumber = (number: number | string): string => String(number).replace('.', formats().decimal);

/** With a point, as an input for numbers needs it. */
export function typedDecimal({ amount, currency }: Money): string {
  const places = minorDigits(currency);
  return (Math.abs(amount) / 10 ** places).toFixed(places);
}

export const decimal = (value: Money): string => localNumber(typedDecimal(value));

export const money = (value: Money): string => aroundDigits(value).join(decimal(value));

/** Omits a fraction of zeros. */
export const shortMoney = (value: Money): string => aroundDigits(value).join(decimal(value).replace(/\D0+$/, ''));

/** Chinese names the tenths of the price that remain. */
export const discount = (bps: number): string => (isChinese() ? `${(10_000 - bps) / 1_000}折` : `-${localNumber(bps / 100)}%`);

/** An uploaded language whose pattern has further fields gets that of ISO 8601. */
const timePattern = () => (/%[^YmdHM]/.test(formats().time) ? '%Y-%m-%d %H:%M' : formats().time);

/** In the phone's time zone. */
export function dateTime(time: string | number, pattern = timePattern()): string {
  const date = new Date(time);
  const [Y, m, d, H, M] = new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().split(/\D/);
  const fields: Record<string, string> = { Y, m, d, H, M };
  return pattern.replace(/%(\w)/g, (_, name) => fields[name]);
}

export const day = (time: string | number): string => dateTime(time, timePattern().replace(/,? ?%H.%M,? ?/, ''));

/** ISO 3166-2 has had numbers and letters for each province, and the shop accepts both. */
export const provinceName = (region?: string | null): string =>
  PROVINCES.find(row => row.some(code => region === `CN-${code}`))?.[2] ?? region ?? '';

export const regionOf = (province: string): string => `CN-${PROVINCES.find(row => row[2] === province)?.[0]}`;

/** Addresses abroad come from the storefront. Without `Intl`, their country has only its code. */
export function addressText(address: Partial<Address>): string {
  const country = address.country || 'CN';
  const format = formatIn(COUNTRIES.formats, country);
  if (country === 'CN') return laidOut(address, { format, countryName: '', regionName: provinceName, isChinese: true });

  const regionName = (code: string, isLocal: boolean) => regionIn(format, code, isLocal);
  return laidOut(address, { format, countryName: country, regionName, isChinese: false });
}

/** The address of the `picture` of a line. */
export const pictureUrl = (hash?: string | null): string => (hash ? `${BUILD.url}/media/${hash}/480` : '');

const CELL_STYLE = 'padding:6px 8px;border:1px solid #eeeff1';

/** No style sheet reaches into `rich-text`, and it knows no origin. */
export const styledHtml = (html: string): string =>
  html
    .replace(/<img /g, '<img style="display:block;max-width:100%;height:auto" ')
    .replace(/(<img [^>]*src=")\//g, `$1${BUILD.url}/`)
    .replace(/<(p|h\d|ul|ol)>/g, '<$1 style="margin:0.5em 0">')
    .replace(/<(h\d) style="/g, '<$1 style="font-size:15px;')
    .replace(/<table[^>]*>/g, '<table style="width:100%;border-collapse:collapse">')
    .replace(
      /<(t[hd])(?: data-align="(\w+)")?>/g,
      (_, tag, align = 'start') => `<${tag} style="${CELL_STYLE};text-align:${align}">`,
    );
