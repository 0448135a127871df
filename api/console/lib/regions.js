// Countries (ISO 3166-1) and their regions (ISO 3166-2). Browsers know the names of countries, but not of regions.

import { lang } from './i18n.js';

const COUNTRIES =
  `AD AE AF AG AI AL AM AO AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BW BY BZ CA CC CD
  CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH GI
  GL GM GN GP GQ GR GT GU GW GY HK HN HR HT HU ID IE IL IM IN IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI
  LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM
  PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD
  TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG US UY UZ VA VC VE VG VI VN VU WF WS YE YT ZA ZM ZW`.split(/\s+/);

/** Code, English name and, if there is one, Chinese name of each region. @type {Record<string, string>} */
const REGIONS = {
  CN: `11:Beijing:北京, 12:Tianjin:天津, 13:Hebei:河北, 14:Shanxi:山西, 15:Inner Mongolia:内蒙古, 21:Liaoning:辽宁, 22:Jilin:吉林,
    23:Heilongjiang:黑龙江, 31:Shanghai:上海, 32:Jiangsu:江苏, 33:Zhejiang:浙江, 34:Anhui:安徽, 35:Fujian:福建, 36:Jiangxi:江西,
    37:Shandong:山东, 41:Henan:河南, 42:Hubei:湖北, 43:Hunan:湖南, 44:Guangdong:广东, 45:Guangxi:广西, 46:Hainan:海南,
    50:Chongqing:重庆, 51:Sichuan:四川, 52:Guizhou:贵州, 53:Yunnan:云南, 54:Tibet:西藏, 61:Shaanxi:陕西, 62:Gansu:甘肃,
    63:Qinghai:青海, 64:Ningxia:宁夏, 65:Xinjiang:新疆`,
  US: `AL:Alabama, AK:Alaska, AZ:Arizona, AR:Arkansas, CA:California, CO:Colorado, CT:Connecticut, DE:Delaware,
    DC:District of Columbia, FL:Florida, GA:Georgia, HI:Hawaii, ID:Idaho, IL:Illinois, IN:Indiana, IA:Iowa, KS:Kansas,
    KY:Kentucky, LA:Louisiana, ME:Maine, MD:Maryland, MA:Massachusetts, MI:Michigan, MN:Minnesota, MS:Mississippi,
    MO:Missouri, MT:Montana, NE:Nebraska, NV:Nevada, NH:New Hampshire, NJ:New Jersey, NM:New Mexico, NY:New York,
    NC:North Carolina, ND:North Dakota, OH:Ohio, OK:Oklahoma, OR:Oregon, PA:Pennsylvania, RI:Rhode Island,
    SC:South Carolina, SD:South Dakota, TN:Tennessee, TX:Texas, UT:Utah, VT:Vermont, VA:Virginia, WA:Washington,
    WV:West Virginia, WI:Wisconsin, WY:Wyoming`,
  CA: `AB:Alberta, BC:British Columbia, MB:Manitoba, NB:New Brunswick, NL:Newfoundland and Labrador,
    NT:Northwest Territories, NS:Nova Scotia, NU:Nunavut, ON:Ontario, PE:Prince Edward Island, QC:Quebec,
    SK:Saskatchewan, YT:Yukon`,
  AU: `ACT:Australian Capital Territory, NSW:New South Wales, NT:Northern Territory, QLD:Queensland,
    SA:South Australia, TAS:Tasmania, VIC:Victoria, WA:Western Australia`,
};

/** @typedef {[code: string, name: string]} NamedPlace */

/** @param {NamedPlace[]} places */
const byName = places => places.sort(([, a], [, b]) => a.localeCompare(b, lang.value));

/** Cached by language. @type {Record<string, NamedPlace[]>} */
const named = {};

export function countries() {
  const names = new Intl.DisplayNames(lang.value, { type: 'region' });
  return (named[lang.value] ??= byName(COUNTRIES.map(code => [code, names.of(code) ?? code])));
}

/** Returns the regions of a country. If there are none, their codes have to be typed. @param {string} country */
export const regionsOf = country =>
  byName(
    (REGIONS[country]?.split(/,\s+/) ?? []).map(entry => {
      const [code, english, chinese = english] = entry.split(':');
      return [`${country}-${code}`, lang.value === 'zh-CN' ? chinese : english];
    }),
  );

/** Returns the name of a country or region, or its code if the name is unknown. @param {string} code */
export const placeName = code =>
  (code.includes('-') ? regionsOf(code.slice(0, 2)) : countries()).find(([one]) => one === code)?.[1] ?? code;

/**
 * Returns an address on one line, without its recipient. In Chinese, an address in China begins with
 * the largest unit.
 * @param {Partial<import('../types').Address>} address
 */
export function addressText({ country = '', region, city, district, line1, line2, postal_code }) {
  // Some cities, such as Shanghai, are regions too.
  const area = [...new Set([district, city, region && placeName(region)])];
  return lang.value === 'zh-CN' && country === 'CN'
    ? [placeName(country), ...area.reverse(), line1, line2, postal_code].filter(Boolean).join(' ')
    : [line1, line2, ...area, postal_code, placeName(country)].filter(Boolean).join(', ');
}
