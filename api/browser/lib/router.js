// Routes are in the URL fragment, so the console works under any path prefix and behind any proxy, and
// order numbers do not appear in access logs. Filters are part of the URL: they survive "back" and a
// reload, and can be shared as a link.

import { signal } from '../vendor/signals.js';
import { uuid } from './browser.js';

/** @typedef {{ path: string, query: Record<string, string> }} Route */

/** @returns {Route} */
function read() {
  const [path, search = ''] = location.hash.slice(1).split('?');
  return { path: path || '/', query: Object.fromEntries(new URLSearchParams(search)) };
}

/**
 * The route on display. It changes only when the code of the next page has loaded, so a page never
 * reacts to the query of another page.
 */
export const route = signal(read());

/** @type {(path: string) => unknown} */
let prepare = () => {};
/** Registers the function that loads the code of a page before its route is shown. @param {typeof prepare} run */
export const beforeShowing = run => void (prepare = run);

/** Scroll position of each history entry, restored by "back". @type {Map<string, number>} */
const depths = new Map();
const enter = () => {
  const entry = uuid();
  history.replaceState({ entry }, '');
  return entry;
};
let entry = history.state?.entry ?? enter();
/** Scroll position that "back" is about to restore; 0 on a new page. */
export const restoredScroll = () => depths.get(entry) ?? 0;
history.scrollRestoration = 'manual';
addEventListener('scroll', () => depths.set(entry, scrollY), { passive: true });

/** Asks whether the page may be left. @type {(() => boolean) | null} */
let mayLeave = null;
/** Registers a question that is asked before another page is shown, or removes it. @param {typeof mayLeave} ask */
export const beforeLeaving = ask => void (mayLeave = ask);

addEventListener('popstate', async ({ state }) => {
  const { hash } = location;
  const next = read();
  if (next.path !== route.value.path && mayLeave && !mayLeave()) {
    return history.pushState({ entry }, '', address(route.value.path, route.value.query));
  }
  await prepare(next.path);
  if (location.hash !== hash) return;
  entry = state?.entry ?? enter();
  const y = restoredScroll();
  route.value = next;
  requestAnimationFrame(() => scrollTo(0, y));
});

/** @param {string} path @param {Record<string, any>} [query] */
function address(path, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');
  const search = new URLSearchParams(given).toString();
  return `#${path}${search && `?${search}`}`;
}

/** @type {(path: string) => boolean} */
let mayOpen = () => true;
/** Registers the function that says which pages the person may open. @param {typeof mayOpen} ask */
export const restrictLinks = ask => void (mayOpen = ask);

/**
 * Returns the target of a link, or nothing if the person may not open it: the link is then plain text.
 * @param {string} path @param {Record<string, any>} [query]
 */
export const href = (path, query) => (mayOpen(path) ? address(path, query) : undefined);

/** @param {string} path @param {Record<string, any>} [query] */
export const go = (path, query) => void (location.hash = address(path, query));

/**
 * Changes part of the query. By default, this adds no history entry: otherwise, each letter typed into
 * a search field would add one.
 * @param {Record<string, any>} change
 */
export function setQuery(change, { replace = true } = {}) {
  const next = address(route.value.path, { ...route.value.query, ...change });
  if (next === location.hash) return;
  if (!replace) entry = uuid();
  history[replace ? 'replaceState' : 'pushState']({ entry }, '', next);
  route.value = read();
}

/**
 * Returns the first matching pattern, with its parameters: '/orders/:no' gives { no }. They are not
 * decoded, because ids need no encoding: so a crafted link cannot reach another path of the API.
 * @template T
 * @param {[string, T][]} patterns @param {string} path
 * @returns {{ target: T, params: Record<string, string> } | undefined}
 */
export function match(patterns, path) {
  for (const [pattern, target] of patterns) {
    const names = pattern.split('/');
    const parts = path.split('/');
    if (names.length !== parts.length) continue;
    if (names.every((name, at) => name.startsWith(':') || name === parts[at])) {
      const params = names.flatMap((name, at) => (name.startsWith(':') ? [[name.slice(1), parts[at]]] : []));
      return { target, params: Object.fromEntries(params) };
    }
  }
}
