// One attempt to pay at a provider: starting it, sending the buyer there, and waiting for its result. Only
// the shop's API says whether it was paid, never the address with which the buyer returns.

import { clock } from '../../browser/lib/format.js';
import { useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { get, send, sleep } from './api.js';
import { link } from './page.js';
import { openSheet } from './payment-sheet.js';

/** Time for which the server holds a read. It is below the time limit of a request. */
const WAIT = '10s';
/** Pause after a read without news. */
const PAUSE_MS = 1_000;
/** Maximum pause. It doubles with each failed read in a row. */
const PAUSE_MS_MAX = 15_000;
/** Time after which the shop accepts another query from a buyer. */
const QUERY_PAUSE_MS = 6_000;

/** Whether the buyer has returned from PayPal with an approval, which moves no money yet. */
export const hasApproved = new URLSearchParams(location.search).has('PayerID');

/** @typedef {import('../../browser/types').PaymentAttempt} Payment */

/** @param {Payment | undefined} attempt */
export const isOpen = attempt => attempt?.status === 'CREATED' || attempt?.status === 'PENDING';

/** Whether the provider no longer accepts the attempt's code or link. @param {Payment | undefined} attempt */
export const hasExpired = attempt => Date.parse(attempt?.action.expires_at ?? '') <= clock();

/** Renders again when an attempt expires. It polls, because timers stand still while a computer sleeps. @param {Payment | undefined} attempt */
export function useExpiry(attempt) {
  const [, setExpired] = useState('');
  useEffect(() => {
    const timer = setInterval(() => attempt && hasExpired(attempt) && setExpired(attempt.id), PAUSE_MS);
    return () => clearInterval(timer);
  }, [attempt]);
  return hasExpired(attempt);
}

/** WeChat requires the shop's origin as the referrer, which pages otherwise keep to themselves. @param {string} href */
const leaveFor = href => Object.assign(document.createElement('a'), { href, referrerPolicy: 'origin' }).click();

/**
 * Follows the latest attempt of an order, also one that began before this page was loaded.
 * @param {any} order @param {string | undefined} token of a guest @param {(index: number) => unknown} onEnd
 */
export function useAttempt(order, token, onEnd) {
  const [attempt, setAttempt] = useState(/** @type {Payment | undefined} */ (undefined));
  const [sheet, setSheet] = useState(/** @type {import('./payment-sheet.js').SheetState | undefined} */ (undefined));
  // A buyer who comes back from the provider must not be sent there again.
  const mayLeave = useRef(false);

  /** Makes the shop ask the provider, because the buyer may be faster than the callback. @param {string} id */
  const query = async id => {
    const found = await send('POST', `/payments/${id}/query`, {}, token);
    setAttempt(known => (!known || (known.id === id && found.version > known.version) ? found : known));
  };

  useEffect(() => {
    const id = order.open_payment_ids?.at(-1);
    // If this fails, the order still updates itself.
    const ask = () => id && query(id).catch(() => {});
    ask();
    if (!hasApproved && !new URLSearchParams(location.search).has('returned')) return;

    // Without a callback, only a query makes the shop take or find the money.
    const timer = setTimeout(ask, QUERY_PAUSE_MS);
    return () => clearTimeout(timer);
  }, []);

  useEffect(() => {
    if (!attempt) return;
    if (!isOpen(attempt)) return void onEnd(attempt.log_index);
    if (attempt.action.url && mayLeave.current) {
      mayLeave.current = false;
      leaveFor(attempt.action.url);
    }
    if (attempt.action.type === 'JSAPI_PARAMS' && mayLeave.current) {
      mayLeave.current = false;
      setSheet('OPEN');
      openSheet(attempt.action.params ?? {}).then(state => {
        setSheet(state);
        // A sheet can also fail after the money has left.
        if (state !== 'CANCELLED') query(attempt.id).catch(() => {});
      });
    }
    let isWanted = true;
    const path = `/payments/${attempt.pay_no}?wait=${WAIT}${attempt.status === 'CREATED' ? '&until=action' : ''}`;
    (async () => {
      let pauseMs = PAUSE_MS;
      while (isWanted) {
        try {
          const next = await get(path, token);
          if (isWanted && next.version > attempt.version) return setAttempt(next);
          pauseMs = PAUSE_MS;
        } catch (/** @type {any} */ problem) {
          if (!problem.isTemporary) return;
          pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
        }
        await sleep(pauseMs);
      }
    })();
    return () => void (isWanted = false);
  }, [attempt]);

  /** @param {object} request */
  const start = async request => {
    // Without the token of a guest, which this browser remembers.
    const return_url = location.origin + link(location.pathname, { returned: '1' });
    const started = await send('POST', '/payments', { ...request, order_no: order.order_no, return_url }, token);
    mayLeave.current = true;
    setSheet(undefined);
    setAttempt(started);
  };
  const stay = () => void (mayLeave.current = false);
  return { attempt, sheet, start, query, stay };
}
