// Improves pages that also work without it: suggestions or results appear while the buyer types, and
// another variant without loading the page again. The server renders the content in each case.
// Elements with `data-module` are filled by a module of `buying/`, which is loaded only for them.
// Pages arrive with the prices of guests, and are requested again for a customer who has others.

/** Time without typing after which the search begins. */
const PAUSE_MS = 200;

/** Address of the content that the page shows. */
let shown = location.pathname + location.search;
let request = new AbortController();

/** Returns an element that every page has. @param {string} selector @returns {any} */
const find = (selector, page = document) => page.querySelector(selector);

// An agent's link can lead to any page. `buying/invitation.js` compares its code with a cart's, so it has the same form.
const invite = new URLSearchParams(location.search).get('invite')?.replace(/[\s-]/g, '').toUpperCase();
if (invite) localStorage.setItem('agora.shop.invite', JSON.stringify(invite));

async function mount() {
  const element = find('[data-module]');
  if (!element) return;
  const { start } = await import(element.dataset.module);
  start(element);
}
mount();

/** Loads a module of `buying/`. @param {string} name */
const loadModule = name => import(`/assets/${document.body.dataset.imports}/storefront/buying/${name}.js`);

async function startGallery() {
  const strip = find('.slides:not([data-ready])');
  if (strip) (await loadModule('gallery')).start(strip);
}
startGallery();

/** Counts a page view. Only the staff's preview of a look is in a frame. */
const countVisit = () => navigator.webdriver || window !== top || navigator.sendBeacon('/api/v2/visits');
countVisit();
addEventListener('pageshow', event => event.persisted && countVisit());

/** Shows the units in the cart as `buying/cart.js` last saw them, so that browsing needs no request. */
function showUnits() {
  const units = Number(localStorage.getItem('agora.shop.units'));
  document.getElementById('units')?.replaceChildren(units ? String(units) : '');
}
for (const event of ['pageshow', 'storage', 'cart']) addEventListener(event, showUnits);
showUnits();

/** The keys of `signedIn` and `hasGuestPrices` in `buying/memory.js`. */
const isSignedIn = () => localStorage.getItem('agora.shop.signed-in') === 'true';
const GUEST_PRICES = 'agora.shop.guest-prices';

/** Returns the address of `buying/api.js`, if the buyer may have other prices than guests. */
const ownPricesModule = () => isSignedIn() && !sessionStorage.getItem(GUEST_PRICES) && find('main').dataset.memberPrices;

/** Requests a page with the buyer's prices. @param {string} address @param {AbortSignal} signal */
async function load(address, signal) {
  const module = ownPricesModule();
  /** @type {Response} */
  const response = await (module ? (await import(module)).ownPage(address, signal) : fetch(address, { signal }));
  const page = new DOMParser().parseFromString(await response.text(), 'text/html');
  const main = page.querySelector('main');
  if (!main) throw new Error('this is not a page of the shop');
  // Each page would otherwise renew the session, which is a write.
  if (module && response.ok && !main.dataset.memberPrices) sessionStorage.setItem(GUEST_PRICES, 'true');
  return { page, main, isOk: response.ok };
}

/** `shop.css` hides prices that may not be the buyer's, for a few seconds at most. @param {boolean} areOwn */
const markPrices = areOwn => document.documentElement.toggleAttribute('data-own-prices', areOwn);

/** Replaces only the nodes that differ, so that pictures, the focus and what the buyer has typed stay. @param {Node} old @param {Node} next */
function update(old, next) {
  const [olds, nexts] = [[...old.childNodes], [...next.childNodes]];
  if (olds.length !== nexts.length) return /** @type {Element} */ (old).replaceChildren(...nexts);
  for (const [at, node] of olds.entries()) {
    if (node.isEqualNode(nexts[at]) || /** @type {Element} */ (node).className === 'gallery') continue;
    if (!node.cloneNode().isEqualNode(nexts[at].cloneNode())) node.replaceWith(nexts[at]);
    else if (!(/** @type {HTMLElement} */ (node).dataset.module)) update(node, nexts[at]);
  }
}

/** @param {HTMLElement} main */
function replaceMain(main) {
  markPrices(true);
  const focused = document.activeElement?.closest('main') && document.activeElement.id;
  find('main').replaceWith(main);
  startGallery();
  mount();
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

/** Whether the buyer was signed in when the page was loaded. */
const wasSignedIn = isSignedIn();

/** Replaces the prices of guests, which stay if the request fails. */
async function showOwnPrices() {
  const { signal } = request;
  const loaded = await load(shown, signal).catch(() => null);
  if (signal.aborted) return;
  const mounted = find('[data-module]');
  if (loaded?.isOk && loaded.main.dataset.memberPrices) update(find('main'), loaded.main);
  startGallery();
  if (find('[data-module]') !== mounted) mount();
  markPrices(true);
}
if (ownPricesModule()) showOwnPrices();
else markPrices(true);

// "Back" can restore a page from before the buyer signed in or out.
addEventListener('pageshow', event => {
  if (!event.persisted || wasSignedIn === isSignedIn() || !find('main').dataset.memberPrices) return;
  markPrices(false);
  location.reload();
});

/** Replaces the content of the page by that of another address. @param {string} address */
async function show(address) {
  request.abort();
  request = new AbortController();
  const { signal } = request;
  try {
    const { page, main } = await load(address, signal);
    if (signal.aborted) return;
    replaceMain(main);
    document.title = page.title;
    find('.language')?.replaceWith(find('.language', page) ?? '');
    find('#news').textContent = main.dataset.news;
    history.replaceState(null, '', address);
    shown = location.pathname + location.search;
  } catch {
    if (!signal.aborted) location.assign(address);
  }
}

document.addEventListener('click', event => {
  const link = /** @type {any} */ (event.target).closest('a[data-live]');
  // Another page may need other style sheets.
  if (link?.pathname !== location.pathname) return;
  if (event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  show(link.href);
});

// Beside the list, a filter applies at once. On a phone, the list is below the form, whose button leads there.
document.addEventListener('change', async event => {
  const box = /** @type {any} */ (event.target).closest('.filters:not([open]) [type=checkbox]');
  if (!box) return;
  const fields = [...new FormData(box.form)].filter(([name, value]) => value || name === 'range');
  await show(`${box.form.action}?${new URLSearchParams(/** @type {any} */ (fields))}`);
  find(`.filters [type=checkbox][value="${CSS.escape(box.value)}"]`)?.focus();
});

// The server does not see the fragment, which names a tab of the account or opens a guest's order.
document.addEventListener('click', event => {
  const link = /** @type {any} */ (event.target).closest('.language a');
  if (link) link.hash = location.hash;
});

find('form.newsletter')?.addEventListener('submit', async (/** @type {SubmitEvent} */ event) => {
  event.preventDefault();
  const form = /** @type {HTMLFormElement} */ (event.target);
  (await loadModule('newsletter-form')).submit(form);
});

// An open menu closes after a click elsewhere, and with Escape.
document.addEventListener('click', event => {
  const menu = find('.own-menu [open]');
  if (menu && !menu.contains(event.target)) menu.open = false;
});
document.addEventListener('keydown', event => {
  const summary = event.key === 'Escape' && find('.own-menu [open] summary');
  if (!summary) return;
  summary.parentElement.open = false;
  summary.focus();
});

// A theme may have no search.
const form = find('form[role=search]') ?? document.createElement('form');
const searchAddress = () => `${form.action}?${new URLSearchParams(/** @type {any} */ (new FormData(form)))}`;

async function search() {
  if (location.pathname === '/search') return show(searchAddress());
  const { suggest } = await loadModule('suggestions');
  suggest((/** @type {AbortSignal} */ signal) => load(`${searchAddress()}&suggest=1`, signal));
}

let pause = 0;
form.addEventListener('input', (/** @type {InputEvent} */ event) => {
  clearTimeout(pause);
  // Keyboards on Android compose every word. Only pinyin and kana are not yet the wanted text.
  const awaitsConversion = event.isComposing && /^(zh|ja)/.test(document.documentElement.lang);
  if (!awaitsConversion) pause = setTimeout(search, PAUSE_MS);
});
form.addEventListener('compositionend', () => form.dispatchEvent(new Event('input')));
form.addEventListener('submit', () => clearTimeout(pause));

addEventListener('popstate', () => {
  // A link within the page also ends here.
  if (shown !== location.pathname + location.search) location.reload();
});
