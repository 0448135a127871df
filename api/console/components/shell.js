// The frame around every page: navigation, search, cluster status and user menu.

import { heard, useResource } from '../lib/api.js';
import { lang, languagesWith, loadWords, setLang, t } from '../../browser/lib/i18n.js';
import { useKeys } from '../lib/keys.js';
import { addPass, useOpening, useShopLink } from '../lib/opening.js';
import { groupOf, helpTopic, menu, placeHref, placeOf, places, shopTasks, waitingIn } from '../lib/places.js';
import { go, href, restrictLinks, route } from '../../browser/lib/router.js';
import { may, session, signOut } from '../lib/session.js';
import { isTechnical, toggleTechnical, wantsTechnical } from '../lib/technical.js';
import { html, signal, useEffect, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { Index } from './log-entry.js';
import { Item, Menu } from './menu.js';
import { Loading } from './state.js';
import { Toasts, undoLatest } from '../../browser/components/toast.js';

/** @typedef {import('../lib/places.js').Place} Place */

// A page needs the permission of the entry under which it lies.
restrictLinks(path => {
  const place = placeOf(path);
  const namesCustomers = path === '/refunds/credits' || path.startsWith('/orders/past');
  return (!place || may(place.needs)) && (!namesCustomers || may('customers:read'));
});

/** @type {import('../../browser/vendor/signals.js').Signal<'' | 'palette' | 'keys'>} */
export const over = signal('');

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
  const { data: tasks, error } = useResource(may('settings:read') && '/reports/tasks');
  const isUnknown = !!error || !may('settings:read');
  useLayoutEffect(() => void (shopTasks.value = tasks ?? { isUnknown }), [tasks, isUnknown]);
  const hasWarning =
    tasks?.disk_space ||
    tasks?.time_in_doubt ||
    tasks?.in_maintenance ||
    tasks?.is_copy ||
    tasks?.restored_state_at ||
    tasks?.paused_work ||
    (tasks?.recovery_file_outdated && may('cluster:read'));
  const unread = useResource('/me/inbox/unread').data?.unread;
  const unreadText = unread > 99 ? '99+' : unread;
  const open = places();
  const shop = session.value?.shop?.name;
  const shopLink = useShopLink();
  const pass = (/** @type {Event} */ event) => addPass(shopLink, event);
  const [more, setMore] = useState(false);
  useKeys({
    'mod+k': () => (over.value = 'palette'),
    z: undoLatest,
    '?': () => (over.value = 'keys'),
    ...Object.fromEntries(open.filter(place => place.keys).map(place => [place.keys, () => go(place.path)])),
  });

  const here = placeOf(route.value.path);
  const [entries, foot] = menu();
  const isHere = (/** @type {Place} */ place) => (place.group ? place.group === here?.group : place === here);

  /** @param {Place[]} entry */
  const group = entry => {
    const isOpen = entry.some(isHere);
    return html`
      <div class="side-group" data-open=${isOpen}>
        ${entry.map((place, n) => {
          const waiting = waitingIn((n || isOpen || more ? [place] : entry).flatMap(groupOf));
          return html`
            <a
              class="side-link"
              href=${placeHref(place.path)}
              aria-current=${isHere(place) ? 'page' : undefined}
              onClick=${() => setMore(false)}>
              ${!n && html`<${Icon} name=${place.icon} />`}
              <span class="cut">${t(place.group ?? place.label)}</span>
              ${waiting > 0 && html`<span class="count">${waiting}</span>`}
            </a>
          `;
        })}
      </div>
    `;
  };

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
            title=${unread ? t('Inbox: {n} unread', { n: unreadText }) : t('Inbox')}
            label=${
              html`
                <${Icon} name="bell" />
                ${unread > 0 && html`<span class="count">${unreadText}</span>`}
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
            href=${shopLink}
            target="_blank"
            aria-label=${t('View the shop')}
            title=${t('View the shop')}>
            <${Icon} name="store" />
          </a>
        </div>
        <button type="button" class="side-search" onClick=${() => (over.value = 'palette')}>
          <${Icon} name="search" size="s" />
          <span>${t('Search or jump to')}</span>
          <kbd class="not-phone">${/Mac/.test(navigator.platform) ? '⌘' : t('Ctrl')} K</kbd>
        </button>
        <nav class="side-nav" aria-label=${t('Console')}>
          ${entries.map(group)}
          ${foot.length > 0 && html`<div class="side-end">${foot.map(group)}</div>`}
        </nav>
        <div class="side-foot">
          <${ClosedSign} onClick=${() => setMore(false)} />
          <${Pulse} />
          <${Person} />
        </div>
      </header>
      <main tabindex="-1" onClick=${pass} onAuxClick=${pass}>
        ${hasWarning && html`<${LoadedWarnings} key=${lang.value} tasks=${tasks} />`}
        ${children}
      </main>
      ${helpTopic.value !== null && html`<${LoadedManual} key=${lang.value} />`}
      <nav class="tab-bar" aria-label=${t('Console')}>
        ${open
          .filter(place => place.phone)
          .slice(0, 4)
          .map(place => html`
            <a
              href=${placeHref(place.path)}
              aria-current=${isHere(place) && !more ? 'page' : undefined}
              onClick=${() => setMore(false)}>
              <${Icon} name=${place.icon} />
              <span>${t(place.group ?? place.label)}</span>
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
      ${over.value === 'keys' && html`<${LoadedShortcuts} />`}
      <${Toasts} />
    </div>
  `;
}

/** Returns a component whose code and texts a first visit does not load. @param {() => Promise<{ default: any }>} load */
function useLoaded(load) {
  const [code, setCode] = useState(/** @type {{ default: any } | null} */ (null));
  useEffect(() => void Promise.all([load(), loadWords(lang.value, 'all')]).then(([loaded]) => setCode(loaded)), []);
  return code?.default;
}

/** The field is there before the code of its results, so that no typed letter is lost. @param {{ places: Place[], onClose: () => void }} props */
function Palette(props) {
  const { onClose } = props;
  const Results = useLoaded(() => import('./palette.js'));
  const [text, setText] = useState('');
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const input = useRef(null);
  useLayoutEffect(() => void dialog.current?.showModal(), []);

  return html`
    <dialog
      ref=${dialog}
      class="dialog palette"
      aria-label=${t('Search or jump to')}
      onClose=${onClose}
      onClick=${(/** @type {any} */ event) => event.target === dialog.current && onClose()}>
      <div class="joined">
        <${Icon} name="search" />
        <input
          ref=${input}
          role="combobox"
          aria-expanded="true"
          aria-controls="palette-list"
          autofocus
          autocomplete="off"
          spellcheck=${false}
          placeholder=${t('Order number, product, customer, page or action')}
          value=${text}
          onInput=${(/** @type {any} */ event) => setText(event.target.value)}
        />
      </div>
      ${Results ? html`
        <${Results} ...${props} text=${text} input=${input.current} />
      ` : html`
        <div id="palette-list">
          <${Loading} />
        </div>
      `}
    </dialog>
  `;
}

function LoadedShortcuts() {
  const Shortcuts = useLoaded(() => import('./shortcuts.js'));
  return Shortcuts && html`<${Shortcuts} onClose=${() => (over.value = '')} />`;
}

function LoadedManual() {
  const Manual = useLoaded(() => import('./manual.js'));
  return Manual && html`<${Manual} />`;
}

/** @param {object} props */
function LoadedWarnings(props) {
  const Warning = useLoaded(() => import('./shop-warnings.js'));
  return Warning && html`<${Warning} ...${props} />`;
}

/** @param {object} props */
function LoadedInbox(props) {
  const Inbox = useLoaded(() => import('./inbox.js'));
  return Inbox ? html`
    <${Inbox} ...${props} />
  ` : html`
    <div class="inbox">
      <${Loading} rows=${3} />
    </div>
  `;
}

/** @param {{ onClick: () => void }} props */
function ClosedSign({ onClick }) {
  const mode = useOpening()?.mode ?? 'OPEN';
  return (
    mode !== 'OPEN' && html`
      <a class="pulse" href=${href('/shop/opening')} onClick=${onClick}>
        <${Icon} name="lock" size="s" />
        <span class="cut">${t('The shop is closed to visitors')}</span>
      </a>
    `
  );
}

/** One dot per node, and the latest log index. A merchant sees the dots only while a node is down. */
function Pulse() {
  const { data, isCutOff } = useResource(may('cluster:read') && '/cluster/status');
  if (isCutOff)
    return html`
      <a class="pulse" href=${href('/cluster')} data-tone="bad">
        <${Icon} name="wifi-off" size="s" />
        <span class="cut">${t('No response')}</span>
      </a>
    `;

  if (!isTechnical() && !(data?.voters_reached < data?.voters)) return null;
  const index = html`
    <span class="end">
      <${Index} of=${heard.value.index} isShort />
    </span>
  `;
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
      ${languagesWith('console-start').map(({ tag: code, name }) => html`
        <${Item} icon=${lang.value === code ? 'check' : 'globe'} onClick=${() => setLang(code)}>
          ${name}
        <//>
      `)}
      ${!lang.value.startsWith('en') && html`<div class="head">${t('Built-in translations: by a language model')}</div>`}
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
      <${Item} icon=${wantsTechnical() ? 'check' : 'code'} onClick=${toggleTechnical}>
        ${t('Show technical details')}
      <//>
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
