// The frame around every page: navigation, search, cluster status and user menu.

import { heard, useResource } from '../lib/api.js';
import { lang, languages, loadWords, setLang, t } from '../lib/i18n.js';
import { useKeys } from '../lib/keys.js';
import { go, href, restrictLinks, route } from '../lib/router.js';
import { may, session, signOut } from '../lib/session.js';
import { html, signal, useEffect, useState } from '../lib/ui.js';
import { Icon } from './basic.js';
import { Dialog, Item, Menu } from './overlay.js';
import { Palette } from './palette.js';
import { Loading } from './state.js';
import { Toasts, undoLatest } from './toast.js';

/** @typedef {{ path: string, label: string, icon: string, needs: string, keys?: string, count?: string, phone?: boolean }} Place */
/**
 * The navigation. `needs` is the permission without which an entry is hidden; `count` names a field of
 * GET /reports/tasks, which is shown next to the entry.
 * @type {[group: string, places: Place[]][]}
 */
const map = [
  [
    '',
    [
      { path: '/', label: 'Today', icon: 'layout-dashboard', needs: 'orders:read', keys: 'g t', phone: true },
      {
        path: '/orders',
        label: 'Orders',
        icon: 'shopping-bag',
        needs: 'orders:read',
        keys: 'g o',
        count: 'to_ship',
        phone: true,
      },
      { path: '/shipments', label: 'Shipments', icon: 'truck', needs: 'orders:read', keys: 'g h' },
      {
        path: '/aftersales',
        label: 'After-sales',
        icon: 'package-open',
        needs: 'orders:read',
        keys: 'g e',
        count: 'aftersales_to_review',
      },
      { path: '/products', label: 'Products', icon: 'tag', needs: 'catalog:read', keys: 'g p', phone: true },
      { path: '/categories', label: 'Categories', icon: 'layers', needs: 'catalog:read', keys: 'g a' },
      { path: '/stock', label: 'Stock', icon: 'boxes', needs: 'stock:read', keys: 'g s', phone: true },
      { path: '/customers', label: 'Customers', icon: 'users', needs: 'customers:read', keys: 'g u' },
      { path: '/notifications', label: 'Messages', icon: 'bell', needs: 'notifications:read' },
    ],
  ],
  [
    'Finance',
    [
      { path: '/payments', label: 'Payments', icon: 'credit-card', needs: 'payments:read', keys: 'g y' },
      { path: '/refunds', label: 'Refunds', icon: 'undo-2', needs: 'payments:read', keys: 'g r' },
      { path: '/reversals', label: 'Disputes', icon: 'shield-check', needs: 'payments:read' },
      { path: '/losses', label: 'Losses', icon: 'triangle-alert', needs: 'payments:read' },
      { path: '/reconciliations', label: 'Reconciliation', icon: 'clipboard-check', needs: 'payments:read' },
      { path: '/ledger', label: 'Ledger', icon: 'landmark', needs: 'payments:read' },
    ],
  ],
  [
    'Marketing',
    [
      { path: '/promotions', label: 'Promotions', icon: 'percent', needs: 'promotions:read', keys: 'g m' },
      { path: '/coupons/batches', label: 'Coupons', icon: 'ticket', needs: 'promotions:read' },
      { path: '/flash-sales', label: 'Flash sales', icon: 'zap', needs: 'promotions:read' },
      { path: '/price-lists', label: 'Price lists', icon: 'receipt-text', needs: 'catalog:read' },
    ],
  ],
  [
    'System',
    [
      { path: '/cluster', label: 'Cluster', icon: 'server', needs: 'cluster:read', keys: 'g c' },
      { path: '/lanes', label: 'Provider calls', icon: 'globe', needs: 'payments:read' },
      { path: '/audit', label: 'Audit trail', icon: 'history', needs: 'audit:read' },
      { path: '/changes', label: 'Change feed', icon: 'list-filter', needs: 'changes:read', keys: 'g f' },
      { path: '/webhooks', label: 'Webhooks', icon: 'webhook', needs: 'webhooks:read', count: 'webhooks_failing' },
      { path: '/staff', label: 'Staff', icon: 'key-round', needs: 'staff:read' },
      { path: '/settings', label: 'Settings', icon: 'settings', needs: 'settings:read' },
    ],
  ],
];
/** Entries of the navigation that the person may open. */
export const places = () => map.flatMap(([, group]) => group).filter(place => may(place.needs));

// A page needs the permission of the entry under which it lies.
restrictLinks(path => {
  const place = map.flatMap(([, group]) => group).find(one => one.path.split('/')[1] === path.split('/')[1]);
  const namesCustomers = path === '/refunds/credits' || path.startsWith('/orders/past');
  return (!place || may(place.needs)) && (!namesCustomers || may('customers:read'));
});

/** @type {import('../vendor/signals.js').Signal<'' | 'palette' | 'keys'>} */
export const over = signal('');

/** @param {string} path */
const isHere = path =>
  path === '/' ? route.value.path === '/' : route.value.path.startsWith(path.split('/').slice(0, 2).join('/'));

export const Mark = () => html`
  <svg class="mark-a" viewBox="0 0 32 32" aria-hidden="true">
    <rect width="32" height="32" rx="8" />
    <path d="M16 8.5 9 23M16 8.5 23 23M11.6 17.8h8.8" />
    <circle cx="16" cy="8.5" r="2.9" />
    <circle cx="9" cy="23" r="2.9" />
    <circle cx="23" cy="23" r="2.9" />
  </svg>
`;

/** @param {{ children: any }} props */
export function Shell({ children }) {
  const { data: tasks } = useResource(may('orders:read') && '/reports/tasks');
  const unread = useResource('/me/inbox/unread').data?.unread;
  const open = places();
  const shop = session.value?.shop?.name;
  const [more, setMore] = useState(false);
  useKeys({
    'mod+k': () => (over.value = 'palette'),
    z: undoLatest,
    '?': () => (over.value = 'keys'),
    ...Object.fromEntries(open.filter(place => place.keys).map(place => [place.keys, () => go(place.path)])),
  });

  /** @param {Place} place */
  const link = place => html`
    <a
      class="side-link"
      href=${href(place.path)}
      aria-current=${isHere(place.path) ? 'page' : undefined}
      onClick=${() => setMore(false)}>
      <${Icon} name=${place.icon} />
      <span class="cut">${t(place.label)}</span>
      ${place.count && tasks?.[place.count] > 0 && html`<span class="count">${tasks[place.count]}</span>`}
    </a>
  `;

  return html`
    <div class="app" data-more=${more}>
      <button type="button" class="skip btn" onClick=${() => document.querySelector('main')?.focus()}>
        ${t('Skip to content')}
      </button>
      <header class="side">
        <div class="side-head">
          <a class="brand" href=${href(open[0]?.path ?? '/')}>
            <${Mark} />
            <span>
              <b>Agora</b>
              <small class="cut" title=${shop}>
                ${shop !== 'Agora' && shop}
              </small>
            </span>
          </a>
          <${Menu}
            look="btn bell"
            kind="quiet"
            shape="square"
            title=${unread ? t('Inbox: {n} unread', { n: unread }) : t('Inbox')}
            label=${
              html`
                <${Icon} name="bell" />
                ${unread > 0 && html`<span class="count">${unread > 99 ? '99+' : unread}</span>`}
              `
            }>
            <div onClick=${(/** @type {any} */ event) => event.target.closest('a') && setMore(false)}>
              <${LoadedInbox} tasks=${tasks} />
            </div>
          <//>
          <a
            class="btn"
            data-kind="quiet"
            data-shape="square"
            href="/"
            target="_blank"
            aria-label=${t('View the shop')}
            title=${t('View the shop')}>
            <${Icon} name="store" />
          </a>
        </div>
        <button type="button" class="side-search" onClick=${() => (over.value = 'palette')}>
          <${Icon} name="search" size="s" />
          <span>${t('Search or jump to')}</span>
          <kbd class="not-phone">${/Mac/.test(navigator.platform) ? '⌘' : 'Ctrl'} K</kbd>
        </button>
        <nav class="side-nav" aria-label=${t('Console')}>
          ${map
            .map(([group, list]) => /** @type {[string, Place[]]} */ ([group, list.filter(place => open.includes(place))]))
            .filter(([, list]) => list.length)
            .map(([group, list]) => html`
              <div class="side-group">
                ${group && html`<h2>${t(group)}</h2>`}
                ${list.map(link)}
              </div>
            `)}
        </nav>
        <div class="side-foot">
          <${Pulse} />
          <${Person} />
        </div>
      </header>
      <main tabindex="-1">${children}</main>
      <nav class="tab-bar" aria-label=${t('Console')}>
        ${open
          .filter(place => place.phone)
          .map(place => html`
            <a
              href=${href(place.path)}
              aria-current=${isHere(place.path) && !more ? 'page' : undefined}
              onClick=${() => setMore(false)}>
              <${Icon} name=${place.icon} />
              <span>${t(place.label)}</span>
              ${place.count && tasks?.[place.count] > 0 && html`<i></i>`}
            </a>
          `)}
        <button type="button" aria-expanded=${more} onClick=${() => setMore(!more)}>
          <${Icon} name=${more ? 'x' : 'menu'} />
          <span>${t('More')}</span>
          ${unread > 0 && !more && html`<i></i>`}
        </button>
      </nav>
      ${over.value === 'palette' && html`<${Palette} places=${open} onClose=${() => (over.value = '')} />`}
      ${over.value === 'keys' && html`<${Keys} />`}
      <${Toasts} />
    </div>
  `;
}

/** A first visit loads neither the code nor the texts of the inbox. @param {object} props */
function LoadedInbox(props) {
  const [code, setCode] = useState(/** @type {{ default: any } | null} */ (null));
  useEffect(() => void Promise.all([import('./inbox.js'), loadWords(lang.value, 'all')]).then(([loaded]) => setCode(loaded)), []);
  const Inbox = code?.default;
  return Inbox ? html`
    <${Inbox} ...${props} />
  ` : html`
    <div class="inbox">
      <${Loading} rows=${3} />
    </div>
  `;
}

/** One dot per node, and the latest log index. */
function Pulse() {
  const { data } = useResource(may('cluster:read') && '/cluster/status');
  const index = html`<span class="index end">#${heard.value.index.toLocaleString('en')}</span>`;
  if (!data)
    return html`
      <span class="pulse">
        <span class="cut">${heard.value.node && t('Served by node {n}', { n: heard.value.node })}</span>
        ${index}
      </span>
    `;
  const spare = data.voters_reached - data.quorum;
  return html`
    <a class="pulse" href=${href('/cluster')} data-tone=${spare < 0 ? 'bad' : data.voters_reached < data.voters ? 'warn' : 'good'}>
      <span class="dots">
        ${data.members.map((/** @type {any} */ node) => html`
          <i data-role=${node.role} data-health=${node.health}></i>
        `)}
      </span>
      <span class="cut">${t('{well} of {n} nodes up', { well: data.voters_reached, n: data.voters })}</span>
      ${index}
    </a>
  `;
}

function Person() {
  const staff = session.value?.staff;
  const [theme, setTheme] = useState(document.documentElement.dataset.theme ?? '');
  /** @param {string} next */
  const change = next => {
    setTheme(next);
    document.documentElement.dataset.theme = next;
    localStorage.setItem('agora.theme', next);
  };
  return html`
    <${Menu}
      look="person"
      label=${
        html`
          <span class="face">${[...(staff?.name || staff?.email || '?')][0].toUpperCase()}</span>
          <span class="two-lines">
            <b>${staff?.name}</b>
            <small>${staff?.email}</small>
          </span>
          <${Icon} name="chevrons-up-down" size="s" />
        `
      }>
      <div class="head">${t('Language')}</div>
      ${Object.entries(languages).map(([code, name]) => html`
        <${Item} icon=${lang.value === code ? 'check' : 'globe'} onClick=${() => setLang(code)}>
          ${name}
        <//>
      `)}
      <hr />
      <div class="head">${t('Appearance')}</div>
      ${[
        ['', 'System default', 'monitor'],
        ['light', 'Light', 'sun'],
        ['dark', 'Dark', 'moon'],
      ].map(([value, label, icon]) => html`
        <${Item} icon=${theme === value ? 'check' : icon} onClick=${() => change(value)}>
          ${t(label)}
        <//>
      `)}
      <hr />
      <${Item} icon="user" href="#/me">
        ${t('Your account')}
      <//>
      <${Item} icon="circle-help" end=${html`<kbd>?</kbd>`} onClick=${() => (over.value = 'keys')}>
        ${t('Keyboard shortcuts')}
      <//>
      <${Item} icon="log-out" onClick=${() => signOut()}>
        ${t('Sign out')}
      <//>
    <//>
  `;
}

const Keys = () => html`
  <${Dialog} title=${t('Keyboard shortcuts')} onClose=${() => (over.value = '')}>
    <div class="grid-2">
      ${[
        [
          t('Anywhere'),
          [
            ['Ctrl K', t('Search or jump to')],
            ['?', t('Show this list')],
            ['Esc', t('Close menu or dialog')],
            ['Ctrl S', t('Save')],
          ],
        ],
        [
          t('In a list'),
          [
            ['/', t('Search')],
            ['j  k', t('Next or previous row')],
            ['Enter', t('Open')],
            ['x', t('Select')],
          ],
        ],
        [
          t('Go to'),
          places()
            .filter(place => place.keys)
            .map(place => [place.keys, t(place.label)]),
        ],
        [
          t('After-sales'),
          [
            ['a', t('Approve')],
            ['r', t('Reject')],
            ['z', t('Undo')],
          ],
        ],
      ].map(([title, rows]) => html`
        <div>
          <h3 class="small">${title}</h3>
          <dl class="keys">
            ${
              /** @type {string[][]} */ (rows).map(([keys, label]) => html`
                <dt>
                  ${keys
                    .split(' ')
                    .filter(Boolean)
                    .map(key => html`
                      <kbd>${key}</kbd>${' '}
                    `)}
                </dt>
                <dd>${label}</dd>
              `)
            }
          </dl>
        </div>
      `)}
    </div>
  <//>
`;
