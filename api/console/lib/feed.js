// Live updates. One long-polling request to the change feed serves the whole page; components
// subscribe to the event types they need.
//
// The console only learns that something has changed, and then reads the current state. So it may skip
// events when a shop writes faster than a page can follow.

import { get, heard, refresh } from './api.js';
import { session } from './session.js';
import { useEffect } from './ui.js';

/** @typedef {{ index: number, type: string, aggregate: string, aggregate_id: string, time: string, data: any }} Change */

/** @type {Set<{ types: string[], run: (changes: Change[]) => void }>} */
const listeners = new Set();
/** Shortest time between two deliveries, in ms. */
const PAUSE = 1_000;
/** Maximum number of types in the filter of the API. For more, all events are read. */
const TYPES_MAX = 50;

/** @param {number} ms */
const sleep = ms => new Promise(done => setTimeout(done, ms));

/** Resolves when the page is visible. A hidden tab would only use up one of the browser's six connections. */
const visible = () =>
  document.hidden ? new Promise(done => document.addEventListener('visibilitychange', done, { once: true })) : undefined;

/** The latest request. It is replaced when a page needs events that it does not select. */
let request = { wanted: /** @type {string[]} */ ([]), stop: new AbortController() };

/** Follows the feed until the page is closed. */
export async function follow() {
  let after = 0;
  let lineage = '';
  for (let wait = PAUSE; ;) {
    await sleep(wait);
    await visible();
    const wanted = [...new Set([...listeners].flatMap(one => one.types))].sort();
    const types = wanted.length > TYPES_MAX ? '' : wanted.join(',');
    // Until the first response, it is not known where the feed ends, and it may be long.
    const from = after || heard.value.index;
    if (!wanted.length || !from || !session.value?.permissions.includes('changes:read')) continue;
    after = from;
    request = { wanted, stop: new AbortController() };
    try {
      const { body } = await get('/changes', { after, lineage, types, limit: 1_000, wait: '20s' }, request.stop.signal);
      for (const one of listeners) {
        const mine = body.data.filter((/** @type {Change} */ change) => one.types.includes(change.type));
        if (mine.length) one.run(mine);
      }
      after = body.head_index;
      lineage = body.lineage;
      wait = PAUSE;
    } catch (error) {
      if (request.stop.signal.aborted) continue;
      // 410: this place in the feed no longer exists. The answer says where the feed ends.
      const { head_index: end = 0, lineage: now = '' } = /** @type {any} */ (error).body?.details ?? {};
      after = end;
      lineage = now;
      wait = Math.min(30_000, wait * 2);
    }
  }
}

/** @param {string[]} types such as 'order.order.paid' @param {(changes: Change[]) => void} run */
export function useFeed(types, run) {
  useEffect(() => {
    const mine = { types, run };
    listeners.add(mine);
    if (types.some(type => !request.wanted.includes(type))) request.stop.abort();
    return () => void listeners.delete(mine);
  });
}

/** Reloads the page's data after events of a resource, or of the payments and refunds of an order. @param {string | undefined} id @param {string[]} types */
export const useChangesOf = (id, types) =>
  useFeed(types, changes => id && changes.some(one => one.aggregate_id === id || one.data?.order_id === id) && refresh());
