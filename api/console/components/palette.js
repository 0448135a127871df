// The results of the command palette (Ctrl K): pages, orders, products, customers, actions and topics of the manual.

import { get } from '../lib/api.js';
import { language, t } from '../../browser/lib/i18n.js';
import { useShopLink } from '../lib/opening.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { helpTopic, isInUse, placeHref } from '../lib/places.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useEffect, useLayoutEffect, useState } from '../../browser/lib/ui.js';
import { findSections, plain } from '../pages/settings/sections.js';
import { Icon } from '../../browser/components/basic.js';

/** Icon and address of a result, by its kind. */
const kinds = {
  order: (/** @type {string} */ id) => ['shopping-bag', href(`/orders/${id.replace('ord_', '')}`)],
  past_order: (/** @type {string} */ id) => ['history', href(`/orders/past/${id}`)],
  product: (/** @type {string} */ id) => ['tag', href(`/products/${id}`)],
  sku: (/** @type {string} */ id) => ['boxes', href(`/stock/${id}`)],
  customer: (/** @type {string} */ id) => ['users', href(`/customers/${id}`)],
  agent: (/** @type {string} */ id) => ['user-plus', href(`/agents/${id}`)],
  parcel: (/** @type {string} */ id) => ['package', href(`/shipments/${id}`)],
  case: (/** @type {string} */ id) => ['package-open', href('/aftersales', { view: 'returning', case: id })],
};

/** Finds parcels, and the latest 200 returns in transit, by their whole tracking number. @param {string} text @param {AbortSignal} signal */
async function findParcels(text, signal) {
  const title = text.normalize('NFKC').replace(/[\s-]/g, '').toUpperCase();
  if (!may('orders:read') || !/^(?=.*\d)[A-Z\d]{5,40}$/.test(title)) return [];
  /** @param {string} path @param {object} query @returns {Promise<any[]>} */
  const list = async (path, query) => (await get(path, query, signal)).body.data;
  const [parcels, cases] = await Promise.all([
    list('/shipments', { tracking_no: title }),
    list('/aftersales', { status_in: 'IN_TRANSIT', limit: 200 }),
  ]);
  return [
    ...parcels.map(({ id }) => ({ kind: 'parcel', id, title, note: t('Parcel') })),
    ...cases
      .filter(one => one.return_parcel?.tracking_no === title)
      .map(({ id }) => ({ kind: 'case', id, title, note: t('Return parcel') })),
  ];
}

/** @param {string} q @param {AbortSignal} signal */
async function findAgents(q, signal) {
  /** @type {import('../../browser/types').Agent[]} */
  const agents = may('agents:read') ? (await get('/agents', { q, limit: 3 }, signal)).body.data : [];
  return agents.map(({ id, name }) => ({ kind: 'agent', id, title: name, note: t('Agent') }));
}

/** @param {{ places: import('../lib/places.js').Place[], text: string, input: HTMLInputElement, onClose: () => void }} props */
export default function PaletteResults({ places, text, input, onClose }) {
  const [found, setFound] = useState(/** @type {any[]} */ ([]));
  const [busy, setBusy] = useState(false);
  const [at, setAt] = useState(0);
  const settings = text.trim() ? findSections(text) : [];
  const [topics, setTopics] = useState(/** @type {import('../lib/manual.js').Topic[]} */ ([]));
  useEffect(
    () => void import('../lib/manual.js').then(({ readTopics }) => readTopics(language().manual)).then(setTopics, () => {}),
    [],
  );
  useEffect(() => {
    setAt(0);
    const wanted = text.trim();
    // One letter is in nearly every name, but one Chinese character is a word.
    if (wanted.length < 2 && !/\P{ASCII}/u.test(wanted)) {
      setBusy(false);
      return setFound([]);
    }
    setBusy(true);
    const stop = new AbortController();
    const timer = setTimeout(
      () =>
        Promise.all([
          findParcels(wanted, stop.signal).catch(() => []),
          get('/search', { q: wanted, limit: 8 }, stop.signal),
          findAgents(wanted, stop.signal).catch(() => []),
        ])
          .then(
            ([parcels, reply, agents]) => setFound([...parcels, ...reply.body.data, ...agents]),
            () => {},
          )
          .finally(() => stop.signal.aborted || setBusy(false)),
      90,
    );
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text]);

  const shopLink = useShopLink();
  const actions = [
    { icon: 'plus', label: t('New order'), to: '#/orders/new', needs: 'orders:write' },
    { icon: 'plus', label: t('New product'), to: '#/products/new', needs: 'catalog:write' },
    { icon: 'plus', label: t('New promotion'), to: '#/promotions/new', needs: 'promotions:write' },
    { icon: 'upload', label: t('Import products'), to: '#/import', needs: 'catalog:write' },
    { icon: 'truck', label: t('Orders to ship'), to: '#/shipments', needs: 'orders:read' },
    { icon: 'boxes', label: t('Low stock'), to: '#/stock?low=1', needs: 'stock:read' },
    { icon: 'store', label: t('View the shop'), to: shopLink },
    { icon: 'user', label: t('Your account'), to: '#/me' },
  ].filter(action => !action.needs || may(action.needs));
  const fits = (/** @type {string} */ label) => plain(label).includes(plain(text.trim()));
  const goals = places.filter(
    place => isInUse(place.module) && [t(place.label), place.label, place.path, t(place.group ?? place.label)].some(fits),
  );
  const groups = [
    [
      t('Results'),
      found.map(one => {
        const [icon, to] = kinds[/** @type {keyof typeof kinds} */ (one.kind)](one.id);
        return { icon, label: one.kind === 'order' ? shortNumber(one.title) : one.title, note: one.note, to };
      }),
    ],
    [t('Go to'), goals.map(place => ({ icon: place.icon, label: t(place.label), keys: place.keys, to: placeHref(place.path) }))],
    [
      t('Settings'),
      settings
        .filter(one => !goals.some(place => place.path === one.path))
        .map(({ path, label, words }) => ({ icon: 'settings', label, note: words, to: href(path) })),
    ],
    [t('Actions'), actions.filter(action => fits(action.label))],
    [
      t('Help'),
      topics
        .filter(
          ({ title }) =>
            text.trim() &&
            text
              .toLowerCase()
              .split(' ')
              .every(word => title.toLowerCase().includes(word)),
        )
        .map(({ id, title }) => ({ icon: 'circle-help', label: title, topic: id })),
    ],
  ].filter(([, rows]) => rows.length);
  const all = groups.flatMap(([, rows]) => /** @type {any[]} */ (rows));

  /** @param {{ topic?: string }} row */
  const choose = ({ topic }) => {
    if (topic) helpTopic.value = topic;
    onClose();
  };
  /** @param {KeyboardEvent} event */
  const key = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) setAt((at + step + all.length) % all.length);
    else if (event.key === 'Enter' && all[at]) {
      if (all[at].to) location.href = all[at].to;
      choose(all[at]);
    } else return;
    event.preventDefault();
  };
  useLayoutEffect(() => {
    input.setAttribute('aria-activedescendant', `palette-${at}`);
    input.addEventListener('keydown', key);
    return () => input.removeEventListener('keydown', key);
  });
  useEffect(() => void document.getElementById(`palette-${at}`)?.scrollIntoView({ block: 'nearest' }), [at]);

  let n = -1;
  return html`
    <div id="palette-list" role="listbox" class="found">
      ${groups.map(([title, rows]) => html`
        <div class="head">${title}</div>
        ${
          /** @type {any[]} */ (rows).map(row => {
            n += 1;
            return html`
              <a
                id=${`palette-${n}`}
                role="option"
                tabindex="-1"
                class="item"
                aria-selected=${n === at}
                href=${row.to}
                onClick=${() => choose(row)}>
                <${Icon} name=${row.icon} size="s" />
                <span class="cut">${row.label}</span>
                ${row.note && html`<span class="faint small cut">${row.note}</span>`}
                ${row.keys && html`
                  <span class="end">
                    ${row.keys.split(' ').map((/** @type {string} */ one) => html`
                      <kbd>${one}</kbd>${' '}
                    `)}
                  </span>
                `}
              </a>
            `;
          })
        }
      `)}
      ${!all.length && !busy && html`<p class="none">${t('No results for “{text}”', { text })}</p>`}
    </div>
    <footer class="tiny faint">
      <kbd>↑</kbd> <kbd>↓</kbd> ${t('select')} <kbd>Enter</kbd> ${t('open')} <kbd>Esc</kbd> ${t('close')}
    </footer>
  `;
}
