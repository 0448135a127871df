// Tells a visible page when to read its data again: after frames of a WebSocket, and at an interval while there
// is none, as behind a proxy that blocks them. The console and the storefront use it.

/** Time without a frame after which a socket counts as lost, in ms. The first one must come sooner. */
const SILENCE_MS = 60_000;
const OPENING_MS = 10_000;
/** Bounds of the pause before another socket. */
const RETRY_MS_MIN = 1_000;
const RETRY_MS_MAX = 60_000;
/** Bounds of the interval between reads without a socket, and before a failed read is repeated. */
const POLL_MS_MIN = 2_000;
const POLL_MS_MAX = 15_000;
/** Pauses between reads: short ones until they have saved `BURST_MS`, then long ones. */
const PAUSE_MS_MIN = 500;
const PAUSE_MS_BUSY = 5_000;
const BURST_MS = 40_000;
/** A read is followed by a pause of at least this multiple of its duration, up to `POLL_MS_MAX`. */
const REST_FACTOR = 3;

/** @param {number} ms */
const sleep = ms => new Promise(done => setTimeout(done, ms));

/**
 * @typedef {object} Watcher
 * @property {'orders' | 'hints'} mode
 * @property {string} [types] the filter of hints
 * @property {() => Promise<{ ticket: string }>} ticket
 * @property {(index: number) => Promise<boolean>} read reads rows that contain this log index, which is 0 without a socket.
 *   Returns whether it has succeeded. Calls never overlap.
 * @property {(frame: any) => boolean} [concerns] whether a change requires a read
 * @property {() => number} [after] the log index up to which the page has every change, or 0. A socket continues from
 *   there, and needs no first read.
 * @property {() => void} [onGap] is called if changes may have happened without a frame
 */

/** Returns the function that ends it. @param {Watcher} watcher */
export function watch(watcher) {
  let stop = new AbortController();
  const restart = () => {
    stop.abort();
    stop = new AbortController();
    if (!document.hidden) follow(watcher, stop.signal);
  };
  document.addEventListener('visibilitychange', restart);
  addEventListener('online', restart);
  restart();
  return () => {
    document.removeEventListener('visibilitychange', restart);
    removeEventListener('online', restart);
    stop.abort();
  };
}

/** @param {Watcher} watcher @param {AbortSignal} stop */
async function follow({ mode, types = '', ticket, read, concerns = () => true, after = () => 0, onGap }, stop) {
  const want = paced(read, stop);
  const closeGap = (/** @type {number} */ index) => {
    onGap?.();
    want(index);
  };
  let resumeAfter = 0;
  let isOpen = false;
  const poll = (/** @type {number} */ pause) =>
    setTimeout(() => {
      if (stop.aborted) return;
      if (!isOpen) closeGap(0);
      poll(isOpen ? POLL_MS_MIN : Math.min(POLL_MS_MAX, pause * 1.5));
    }, pause);
  poll(POLL_MS_MIN);

  /** @param {any} frame */
  const onFrame = frame => {
    isOpen = true;
    if ((frame.event === 'ready' && !resumeAfter) || frame.event === 'gap') closeGap(frame.resume_after);
    else if (frame.index && concerns(frame)) want(frame.index);
  };
  for (let pause = RETRY_MS_MIN; !stop.aborted; pause = Math.min(RETRY_MS_MAX, pause * 2)) {
    const started = Date.now();
    resumeAfter = after();
    const query = `mode=${mode}&types=${types}${resumeAfter ? `&resume_after=${resumeAfter}` : ''}`;
    // Each failure has the same remedy.
    await ticket()
      .then(reply => listen(`${query}&ticket=${encodeURIComponent(reply.ticket)}`, onFrame, stop))
      .catch(() => {});
    onGap?.();
    if (isOpen && Date.now() - started > OPENING_MS) pause = RETRY_MS_MIN;
    isOpen = false;
    await sleep(pause * (0.5 + Math.random()));
  }
}

/** Resolves when the socket has ended. @param {string} query @param {(frame: any) => void} onFrame @param {AbortSignal} stop */
const listen = (query, onFrame, stop) =>
  new Promise(done => {
    stop.throwIfAborted();
    const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/api/v2/ws?${query}`);
    const end = () => {
      clearTimeout(timer);
      stop.removeEventListener('abort', end);
      socket.onclose = null;
      socket.close();
      done(undefined);
    };
    let timer = setTimeout(end, OPENING_MS);
    stop.addEventListener('abort', end);
    socket.onclose = end;
    socket.onmessage = ({ data }) => {
      clearTimeout(timer);
      timer = setTimeout(end, SILENCE_MS);
      onFrame(JSON.parse(data));
    };
  });

/** Returns a function that asks for a read. Those that come during a read or a pause share the next one. @param {Watcher['read']} read @param {AbortSignal} stop */
function paced(read, stop) {
  /** @type {number | undefined} */
  let wanted;
  let isRunning = false;
  let allowedAt = 0;
  return async (/** @type {number} */ index) => {
    wanted = index;
    if (isRunning) return;
    isRunning = true;
    for (let retry = POLL_MS_MIN; wanted !== undefined && !stop.aborted;) {
      /** @type {number} */
      const next = wanted;
      const started = Date.now();
      wanted = undefined;
      const isRead = await read(next);
      const now = Date.now();
      if (!isRead) wanted ??= next;
      retry = isRead ? POLL_MS_MIN : Math.min(POLL_MS_MAX, retry * 1.5);
      allowedAt = Math.max(allowedAt, now - BURST_MS) + PAUSE_MS_BUSY;
      const rest = isRead ? Math.min(POLL_MS_MAX, (now - started) * REST_FACTOR) : retry;
      await sleep(Math.max(PAUSE_MS_MIN, rest, Math.min(PAUSE_MS_BUSY, allowedAt - now)));
    }
    isRunning = false;
  };
}
