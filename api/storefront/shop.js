// Improves pages that also work without it: search results appear while the buyer types, and another
// variant or picture without loading the page again. The server renders the content in each case.
// Elements with `data-module` are filled by a module of `buying/`, which is loaded only for them.

/** Time without typing after which the search begins. */
const PAUSE_MS = 200;
/** Pages with lists of products. Others are not replaced while somebody types. */
const LISTS = /^\/($|c\/|search$)/;

/** Address of the content that the page shows. */
let shown = location.pathname + location.search;
let request = new AbortController();

/** Returns an element that every page has. @param {string} selector @returns {any} */
const find = (selector, page = document) => page.querySelector(selector);

async function mount() {
  const element = find('[data-module]');
  if (!element) return;
  const { start } = await import(element.dataset.module);
  start(element);
}
mount();

/** Shows the units in the cart as `buying/cart.js` last saw them, so that browsing needs no request. */
function showUnits() {
  const units = Number(localStorage.getItem('agora.shop.units'));
  document.getElementById('units')?.replaceChildren(units ? String(units) : '');
}
for (const event of ['pageshow', 'storage', 'cart']) addEventListener(event, showUnits);
showUnits();

/** Replaces the content of the page by that of another address. @param {string} address */
async function show(address) {
  request.abort();
  request = new AbortController();
  const { signal } = request;
  try {
    const response = await fetch(address, { signal });
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    const main = page.querySelector('main');
    if (signal.aborted) return;
    if (!main) throw new Error('this is not a page of the shop');
    const focused = document.activeElement?.closest('main') && document.activeElement.id;
    find('main').replaceWith(main);
    mount();
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
    document.title = page.title;
    find('.language')?.replaceWith(find('.language', page) ?? '');
    find('#news').textContent = main.dataset.news;
    // "Back" leads to the page on which the buyer began to type.
    const isNewPage = new URL(address, location.href).pathname !== location.pathname;
    history[isNewPage ? 'pushState' : 'replaceState'](null, '', address);
    shown = location.pathname + location.search;
  } catch {
    if (!signal.aborted) location.assign(address);
  }
}

document.addEventListener('click', event => {
  const link = /** @type {any} */ (event.target).closest('a[data-live]');
  if (!link || event.button || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  event.preventDefault();
  show(link.href);
});

// The server does not see the fragment, which names a tab of the account or opens a guest's order.
document.addEventListener('click', event => {
  const link = /** @type {any} */ (event.target).closest('.language a');
  if (link) link.hash = location.hash;
});

const form = find('form[role=search]');
let pause = 0;
form.addEventListener('input', (/** @type {InputEvent} */ event) => {
  clearTimeout(pause);
  if (event.isComposing || !LISTS.test(location.pathname)) return;
  pause = setTimeout(() => show(`${form.action}?${new URLSearchParams(/** @type {any} */ (new FormData(form)))}`), PAUSE_MS);
});
form.addEventListener('compositionend', () => form.dispatchEvent(new Event('input')));
form.addEventListener('submit', () => clearTimeout(pause));

addEventListener('popstate', () => {
  // A link within the page also ends here.
  if (shown !== location.pathname + location.search) location.reload();
});
