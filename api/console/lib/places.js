// The menu: which places the console has, and who may open them.

import { href, route } from '../../browser/lib/router.js';
import { may, session } from './session.js';
import { signal } from '../../browser/lib/ui.js';

/**
 * `needs` is the permission without which a place is hidden; `count` names a field of GET /reports/tasks, which is shown
 * next to it; `phone` puts it into the bar of a phone, which has room for four; `isTechnical` shows log entries and nodes on its pages;
 * `tab` is a page of the place that lies outside its path; `isUnscoped` hides it from people who see only a part of the shop;
 * `isStock` marks a report that a scope by regions or agents excludes, and `isOfOrders` one that a scope by categories excludes;
 * places with the same `group` share one link of that name, and are tabs unless the first `isIndex` of the others;
 * `module` keeps it out of the menu while the shop does not use that module.
 * @typedef {{ path: string, label: string, icon: string, needs: string, keys?: string, count?: string, phone?: boolean, isTechnical?: boolean, tab?: string, isUnscoped?: boolean, isStock?: boolean, isOfOrders?: boolean, group?: string, isIndex?: boolean, module?: string }} Place
 */

/** @param {string} group @param {Place[]} members @returns {Place[]} */
const grouped = (group, members) => members.map(place => ({ ...place, group }));

/** @param {string} group @param {Omit<Place, 'needs'>[]} tabs @returns {Place[]} */
const reports = (group, tabs) => tabs.map(tab => ({ ...tab, group, needs: 'reports:read' }));

/** Each entry is its first place. The others are shown below it while one of them is open. @type {Place[][]} */
const MENU = [
  [{ path: '/', label: 'Today', icon: 'layout-dashboard', needs: 'orders:read', keys: 'g t', phone: true }],
  [
    { path: '/orders', label: 'Orders', icon: 'shopping-bag', needs: 'orders:read', keys: 'g o', phone: true },
    { path: '/shipments', label: 'Shipments', icon: 'truck', needs: 'orders:read', keys: 'g h', count: 'to_ship', phone: true },
    {
      path: '/aftersales',
      label: 'After-sales',
      icon: 'package-open',
      needs: 'orders:read',
      keys: 'g e',
      count: 'aftersales_to_review',
    },
    { path: '/automations', label: 'Automations', icon: 'zap', needs: 'orders:read', count: 'automation_runs_failed' },
  ],
  [
    { path: '/products', label: 'Products', icon: 'tag', needs: 'catalog:read', keys: 'g p', phone: true, tab: '/manufacturers' },
    { path: '/categories', label: 'Categories', icon: 'layers', needs: 'catalog:read', keys: 'g a' },
    { path: '/stock', label: 'Stock', icon: 'boxes', needs: 'stock:read', keys: 'g s' },
    { path: '/reviews', label: 'Reviews', icon: 'star', needs: 'catalog:read', count: 'reviews_to_moderate', module: 'REVIEWS' },
  ],
  [
    { path: '/customers', label: 'Customers', icon: 'users', needs: 'customers:read', keys: 'g u' },
    ...grouped('Messages', [
      { path: '/notifications', label: 'Messages', icon: 'bell', needs: 'notifications:read' },
      {
        path: '/enquiries',
        label: 'Enquiries',
        icon: 'inbox',
        needs: 'customers:read',
        count: 'enquiries_open',
        module: 'ENQUIRIES',
      },
    ]),
    ...grouped('Marketing', [
      { path: '/newsletter', label: 'Newsletter', icon: 'inbox', needs: 'customers:read', module: 'NEWSLETTER' },
      { path: '/product-feeds', label: 'Product feeds', icon: 'globe', needs: 'catalog:read' },
    ]),
  ],
  [
    ...grouped('Discounts', [
      { path: '/promotions', label: 'Discounts', icon: 'percent', needs: 'promotions:read', keys: 'g m' },
      { path: '/coupons/batches', label: 'Coupons', icon: 'ticket', needs: 'promotions:read' },
      { path: '/flash-sales', label: 'Flash sales', icon: 'zap', needs: 'promotions:read' },
      { path: '/price-lists', label: 'Price lists', icon: 'receipt-text', needs: 'catalog:read' },
    ]),
    { path: '/gift-cards', label: 'Gift cards', icon: 'gift', needs: 'customers:read', module: 'GIFT_CARDS' },
  ],
  [
    ...grouped('Online shop', [
      { path: '/shop', label: 'Online shop', icon: 'store', needs: 'catalog:read' },
      { path: '/shop/menus', label: 'Menus', icon: 'menu', needs: 'catalog:read' },
      { path: '/shop/opening', label: 'Opening', icon: 'lock', needs: 'settings:read' },
    ]),
    ...grouped('Pages', [
      { path: '/shop/pages', label: 'Pages', icon: 'file-text', needs: 'catalog:read' },
      { path: '/shop/legal', label: 'Legal pages', icon: 'shield-check', needs: 'catalog:read' },
      { path: '/shop/words', label: 'Words', icon: 'globe', needs: 'catalog:read', tab: '/shop/translations' },
      { path: '/shop/redirects', label: 'Redirects', icon: 'corner-down-right', needs: 'settings:read' },
    ]),
  ],
  [
    { path: '/agents', label: 'Agents', icon: 'user-plus', needs: 'agents:read', count: 'agents_to_approve' },
    { path: '/commissions', label: 'Commissions', icon: 'percent', needs: 'agents:read', count: 'commissions_to_review' },
    { path: '/withdrawals', label: 'Withdrawals', icon: 'banknote', needs: 'agents:read', count: 'withdrawals_to_approve' },
  ].map(place => ({ ...place, module: 'AGENTS' })),
  [
    ...reports('Reports', [
      { path: '/reports', label: 'Sales report', icon: 'chart-column', phone: true },
      { path: '/reports/coupons', label: 'Coupon report', icon: 'ticket' },
      { path: '/reports/tax', label: 'Tax report', icon: 'percent' },
      { path: '/reports/live', label: 'Live view', icon: 'monitor', isUnscoped: true },
    ]),
    ...reports('Audience', [
      { path: '/reports/customers', label: 'Customer report', icon: 'users' },
      { path: '/reports/visitors', label: 'Visitor report', icon: 'eye', isOfOrders: true },
    ]),
    ...reports('Operations', [
      { path: '/reports/payments', label: 'Payment report', icon: 'credit-card', isOfOrders: true },
      { path: '/reports/fulfilment', label: 'Shipping report', icon: 'truck', isOfOrders: true },
      { path: '/reports/drops', label: 'Unusual drops', icon: 'triangle-alert', isUnscoped: true },
    ]),
    ...reports('Stock planning', [
      { path: '/reports/forecast', label: 'Forecast', icon: 'clock' },
      { path: '/reports/restock', label: 'Restock advice', icon: 'package', isStock: true },
      { path: '/reports/stock', label: 'Stock value', icon: 'warehouse', isStock: true },
    ]),
  ],
  [
    ...grouped('Finance', [
      { path: '/payments', label: 'Payments', icon: 'landmark', needs: 'payments:read', keys: 'g y' },
      { path: '/refunds', label: 'Refunds', icon: 'undo-2', needs: 'payments:read', keys: 'g r' },
      { path: '/reversals', label: 'Disputes', icon: 'shield-check', needs: 'payments:read', module: 'PAYMENT_PROVIDERS' },
      { path: '/losses', label: 'Losses', icon: 'triangle-alert', needs: 'payments:read' },
    ]),
    { path: '/invoices', label: 'Invoices', icon: 'file-text', needs: 'payments:read' },
    ...grouped('Accounting', [
      { path: '/ledger', label: 'Ledger', icon: 'landmark', needs: 'payments:read' },
      {
        path: '/reconciliations',
        label: 'Reconciliation',
        icon: 'clipboard-check',
        needs: 'payments:read',
        module: 'PAYMENT_PROVIDERS',
      },
      { path: '/books', label: 'Book checks', icon: 'shield-check', needs: 'payments:read' },
    ]),
  ],
];

const SETTINGS = grouped('Settings', [
  { path: '/settings/all', label: 'Settings', icon: 'settings', needs: 'settings:read', tab: '/settings', isIndex: true },
  { path: '/staff', label: 'Staff', icon: 'key-round', needs: 'staff:read' },
  { path: '/audit', label: 'Audit trail', icon: 'history', needs: 'audit:read' },
  { path: '/pictures', label: 'Unused images', icon: 'image', needs: 'catalog:read' },
]);

/** The area of operators and developers. */
const SYSTEM = grouped('System', [
  { path: '/system', label: 'System', icon: 'server', needs: 'settings:read', isTechnical: true, isIndex: true },
  { path: '/cluster', label: 'Cluster', icon: 'server', needs: 'cluster:read', keys: 'g c', isTechnical: true },
  { path: '/alerts', label: 'System alerts', icon: 'bell', needs: 'cluster:read', isTechnical: true },
  { path: '/objectives', label: 'Objectives', icon: 'chart-column', needs: 'cluster:read', isTechnical: true },
  { path: '/maintenance', label: 'Maintenance', icon: 'clock', needs: 'cluster:read', isTechnical: true },
  { path: '/backups', label: 'Backups', icon: 'hard-drive', needs: 'cluster:read', isTechnical: true },
  { path: '/configuration', label: 'Configuration', icon: 'settings', needs: 'cluster:read', isTechnical: true },
  { path: '/keys', label: 'Keyring', icon: 'key-round', needs: 'cluster:read', isTechnical: true },
  { path: '/certificate', label: 'Certificate', icon: 'globe', needs: 'cluster:read', isTechnical: true },
  { path: '/log', label: 'Log', icon: 'history', needs: 'cluster:read', isTechnical: true },
  { path: '/actors', label: 'Actors', icon: 'zap', needs: 'cluster:read', isTechnical: true },
  { path: '/webhooks', label: 'Webhooks', icon: 'webhook', needs: 'webhooks:read', count: 'webhooks_failing', isTechnical: true },
  { path: '/sinks', label: 'Sinks', icon: 'database', needs: 'webhooks:read', isTechnical: true },
  { path: '/parquet', label: 'Parquet files', icon: 'download', needs: 'reports:read', isTechnical: true, isUnscoped: true },
  { path: '/stock/checks', label: 'Stock checks', icon: 'shield-check', needs: 'stock:read', isTechnical: true },
  { path: '/lanes', label: 'Provider calls', icon: 'globe', needs: 'payments:read', isTechnical: true },
  { path: '/changes', label: 'Change feed', icon: 'list-filter', needs: 'changes:read', keys: 'g f', isTechnical: true },
  { path: '/settings/front-end', label: 'Own front end', icon: 'code', needs: 'settings:read' },
  { path: '/settings/console', label: 'Console address', icon: 'lock', needs: 'settings:read' },
]);

const ALL = [...MENU.flat(), ...SETTINGS, ...SYSTEM];

/** The latest response of GET /reports/tasks. The shell keeps it current, and sets `isUnknown` if it gets none. */
export const shopTasks = signal(/** @type {Record<string, any> | undefined} */ (undefined));

/** In doubt, a module counts as used. @param {string} [module] */
export const isInUse = module => !module || !!shopTasks.value?.isUnknown || !!shopTasks.value?.modules?.includes(module);

/** Returns the number of things that wait in some places. @param {Place[]} list */
export const waitingIn = list => list.reduce((sum, place) => sum + (shopTasks.value?.[place.count ?? ''] ?? 0), 0);

/** @param {Place[]} list */
function allowed(list) {
  const scope = session.value?.report_scope;
  return list.filter(
    place =>
      may(place.needs) &&
      !(place.isUnscoped && scope) &&
      !(place.isOfOrders && scope?.category_ids?.length) &&
      !(place.isStock && (scope?.regions?.length || scope?.agent_ids?.length)),
  );
}

/** A module that is not in use appears while one of its pages is open. @param {Place[]} list */
const shown = list => allowed(list).filter(place => isInUse(place.module) || place.module === placeOf(route.value.path)?.module);

/** Returns the places that share a link with this one, itself included. @param {Place} place */
export const groupOf = place => (place.group ? shown(ALL.filter(one => one.group === place.group)) : [place]);

/** Returns the first place of each group, and those without one. @param {Place[]} list */
const linked = list => shown(list).filter((place, n, all) => !place.group || place.group !== all[n - 1]?.group);

/** Returns the entries that the person may open, with their links: those at the top, and those at the foot. */
export function menu() {
  const runsSystem = ['cluster:read', 'webhooks:read', 'changes:read'].some(may);
  return [MENU, runsSystem ? [SYSTEM, SETTINGS] : [SETTINGS]].map(entries => entries.map(linked).filter(entry => entry.length));
}

/** Returns the address of a place. From one report to another, the range, the comparison and the currency stay. @param {string} path */
export function placeHref(path) {
  const { path: here, query } = route.value;
  if (![path, here].every(one => one.startsWith('/reports'))) return href(path);
  // A drill has those of its report in `view`.
  const { range, from, to, compare, currency } = { ...query, ...Object.fromEntries(new URLSearchParams(query.view)) };
  return href(path, { range, from, to, compare, currency });
}

/** The topic of the manual that is shown beside the page: '' for the list of topics, null while it is closed. */
export const helpTopic = signal(/** @type {string | null} */ (null));

export const places = () => allowed(ALL);

/** Returns the place under which a page lies. @param {string} path */
export const placeOf = path =>
  ALL.findLast(place => [place.path, place.tab].some(start => `${path}/`.startsWith(`${start}/`))) ??
  ALL.find(place => place.path.split('/')[1] === path.split('/')[1]);
