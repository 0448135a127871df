// Every page with settings, and the words by which the indexes and the command palette find it.

import { showsChina } from '../../lib/foreign.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { isInUse, placeOf, places } from '../../lib/places.js';
import { may } from '../../lib/session.js';

/**
 * `chinese` has the words that only a shop with Chinese buyers sees.
 * @typedef {[path: string, label: string, words: string, chinese?: string]} Row
 * @typedef {{ path: string, label: string, words: string, topic: string, icon: string, isSystem: boolean }} Section
 */

/** The pages that need more than their place in the menu. @type {Record<string, string[]>} */
const NEEDS = {
  '/settings/mini-program': ['payments:read', 'catalog:read'],
  '/settings/locations': ['stock:read'],
  '/settings/staff-sign-in': ['staff:read'],
};

/** @returns {[topic: string, icon: string, ...rows: Row[]][]} */
const topics = () => [
  [
    t('Your shop'),
    'store',
    ['/settings', t('General'), t('name, currency, time zone, language, domain, order number, unusual drops')],
    ['/shop', t('Online shop'), t('logo, colours, home page, footer, contact form')],
    ['/shop/opening', t('Opening'), t('open, closed, password for visitors, holiday, vacation')],
    ['/shop/words', t('Words'), t('texts of the storefront, translations, languages')],
    ['/settings/root-files', t('Domain verification'), t('files for search engines'), 'MP_verify'],
    ['/pictures', t('Unused images'), t('free disk space')],
  ],
  [
    t('Checkout and payment'),
    'credit-card',
    [
      '/settings/payments',
      t('Payments'),
      t('bank details, IBAN, cash on delivery, Stripe, PayPal, time to pay, approval, bank transfer, prepayment, credit card'),
      t('WeChat Pay, Alipay, UnionPay'),
    ],
    ['/settings/checkout', t('Checkout'), t('countries, limits for buyers, deadlines')],
    ['/settings/rules', t('Checkout rules'), t('minimum order, conditions, restrictions')],
    ['/settings/trade', t('Discount rules'), t('maximum discount, free orders, minimum spend')],
  ],
  [
    t('Shipping and returns'),
    'truck',
    ['/settings/shipping', t('Shipping'), t('shipping fees, delivery, free shipping, zones')],
    ['/settings/carriers', t('Carriers'), t('tracking, labels, parcels, couriers, DHL, UPS')],
    ['/settings/locations', t('Locations'), t('warehouses, sender’s address')],
    ['/settings/aftersales', t('After-sales'), t('returns, return address, exchanges, possible losses')],
  ],
  [
    t('Tax and law'),
    'landmark',
    ['/settings/tax', t('Tax'), t('VAT, sales tax, rates, prices include tax, country, GST, small business, OSS')],
    ['/settings/invoices', t('Invoices'), t('credit notes, VAT ID, tax number, invoice numbers'), t('China: fapiao')],
    ['/settings/country', t('Country rules'), t('consumer law, right of withdrawal, prior price, guarantee, sources')],
    ['/shop/legal', t('Legal pages'), t('imprint, terms, privacy policy')],
    ['/manufacturers', t('Manufacturers'), t('product safety, GPSR')],
    ['/settings/privacy', t('Data retention'), t('personal data, privacy, GDPR, erase')],
  ],
  [
    t('Customers'),
    'users',
    ['/notifications/channels', t('E-mail and other channels'), t('SMTP, mail server, sender, SMS, Slack, recipients of alerts')],
    ['/notifications/templates', t('Templates'), t('texts of e-mails, order confirmation')],
    ['/settings/sign-in', t('Customer sign-in'), t('SMS, Google, OpenID Connect'), t('WeChat, Alipay, mini program')],
    ['/settings/levels', t('Customer levels'), t('members, VIP')],
    ['/settings/visits', t('Visitor counting'), t('analytics, statistics, privacy, cookies')],
  ],
  [
    t('More ways to sell'),
    'gift',
    ['/reviews', t('Reviews'), t('ratings, stars, moderation')],
    ['/gift-cards', t('Gift cards'), t('vouchers, store credit')],
    ['/newsletter', t('Newsletter'), t('subscribers, consent')],
    ['/product-feeds', t('Product feeds'), 'Google Shopping, Meta, Facebook, Instagram'],
    ['/automations', t('Automations'), t('reminders, abandoned carts, holds')],
    ['/agents/settings', t('Agents'), t('affiliates, resellers, commissions')],
    ['/settings/mini-program', t('Mini program'), t('WeChat, Alipay, AppID, release')],
  ],
  [
    t('Team'),
    'key-round',
    ['/staff', t('Staff'), t('users, roles, permissions, API keys')],
    ['/settings/staff-sign-in', t('Staff sign-in'), t('two-step, 2FA, single sign-on, SSO, OpenID Connect')],
    ['/audit', t('Audit trail'), t('who changed what')],
  ],
  [
    t('Extensions'),
    'layers',
    ['/settings/fields', t('Own fields'), t('custom fields, metafields, engraving, surcharge')],
    ['/settings/themes', t('Themes'), t('templates, HTML, fonts, sections')],
    ['/settings/apps', t('Apps'), t('own payment methods, cheque, other providers, live rates')],
    ['/settings/scripts', t('Scripts'), t('Google Analytics, Meta pixel, Plausible, chat, consent'), t('Baidu Tongji')],
    ['/settings/css', t('Own CSS'), t('style sheet, design')],
  ],
  [
    t('Servers'),
    'server',
    ['/cluster', t('Cluster'), t('nodes, leader, upgrade, clock')],
    ['/backups', t('Backups'), t('bucket, S3, restore, recovery file')],
    ['/maintenance', t('Maintenance'), t('planned pauses')],
    ['/configuration', t('Configuration'), t('limits, timeouts, networks')],
    ['/keys', t('Keyring'), t('encryption, rotation')],
    ['/certificate', t('Certificate'), 'HTTPS, TLS, ACME'],
    ['/settings/console', t('Console address'), t('host name, admin domain')],
  ],
  [
    t('Monitoring'),
    'chart-column',
    ['/alerts', t('System alerts'), t('routes, silences, PagerDuty, heartbeat')],
    ['/objectives', t('Objectives'), t('status page, outages, uptime, response times, SLO')],
    ['/log', t('Log'), t('errors and warnings of the nodes')],
    ['/actors', t('Actors'), t('busy objects, latest decisions')],
    ['/lanes', t('Provider calls'), t('waiting and failed calls')],
    ['/stock/checks', t('Stock checks'), t('differences, repairs')],
  ],
  [
    t('Developers'),
    'code',
    ['/webhooks', t('Webhooks'), t('events for other programs')],
    ['/sinks', t('Sinks'), 'Kafka, NATS, S3'],
    ['/changes', t('Change feed'), t('all events in their order')],
    ['/parquet', t('Parquet files'), t('data for analysis')],
    ['/settings/front-end', t('Own front end'), t('headless, CORS, links in e-mails')],
  ],
];

/** @returns {Section[]} */
export const allSections = () =>
  topics().flatMap(([topic, icon, ...rows]) =>
    rows.map(([path, label, words, chinese]) => ({
      ...{ path, label, topic, icon },
      words: chinese && showsChina() ? words + comma() + chinese : words,
      isSystem: placeOf(path)?.group === 'System',
    })),
  );

/** @param {Section} section */
function isOffered({ path }) {
  const isForeign = path === '/settings/mini-program' && !showsChina() && !isInUse('MINI_PROGRAMS');
  const place = placeOf(path);
  return !isForeign && !!place && places().includes(place) && (NEEDS[path] ?? []).every(may);
}

/** Lets "email" find "E-mail". @param {string} text */
export const plain = text =>
  text
    .normalize('NFKD')
    .replace(/[\p{M}-]/gu, '')
    .toLowerCase();

/**
 * Returns the pages that the person may open and that have all words of a text, first those with it in their name.
 * If there are none, it returns the pages of the topics that have these words.
 * @param {string} text
 */
export function findSections(text) {
  const wanted = plain(text).split(/\s+/);
  const hasAll = (/** @type {string} */ known) => wanted.every(word => plain(known).includes(word));
  const rank = (/** @type {Section} */ { label }) => Number(hasAll(label)) + Number(plain(label) === plain(text).trim());
  const offered = allSections().filter(isOffered);
  const found = offered.filter(one => hasAll(`${one.label} ${one.words} ${one.path.split('/').at(-1)}`));
  return found.length ? found.sort((one, other) => rank(other) - rank(one)) : offered.filter(one => hasAll(one.topic));
}
