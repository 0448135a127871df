// The only module that talks to the server. Every write has an idempotency key. While its outcome is
// unknown, for example after a timeout, the same request is sent again with the same key, so an
// unreliable network cannot ship, charge or refund twice.

import { uuid } from '../../browser/lib/browser.js';
import { setClock } from '../../browser/lib/format.js';
import { lang, loadArea } from '../../browser/lib/i18n.js';
import { authorize, renew, session } from './session.js';
import { signal, useEffect, useRef, useState } from '../../browser/lib/ui.js';

/**
 * The body of an error response. Responses of a proxy have none of the fields.
 * @typedef {Omit<Partial<import('../../browser/types').Problem>, 'code'> & { code?: string }} ProblemBody
 */
/** @typedef {{ method: string, path: string, query: Record<string, any>, body?: any, headers: Record<string, string> }} Request */
/** @typedef {{ headers: Headers, body: any }} Reply */

export const base = '/api/v2';
/** Retries of a write before its failure is shown. The pauses add up to 12 seconds. */
const RETRIES_MAX = 6;

/** Log index, node and staleness, as reported by the latest response. */
export const heard = signal({ index: 0, node: '', leader: '', staleMs: 0, offline: false });

/** The warnings about the latest write that had any. */
export const warned = signal(/** @type {import('../../browser/types').Warning[]} */ ([]));

/** The wording of errors, which a first visit does not need. @type {typeof import('./faults.js') | undefined} */
let faults;
export async function loadFaults() {
  [faults] = await Promise.all([import('./faults.js'), loadArea(lang.value, 'errors')]);
}

/** @param {import('./faults.js').FieldError} error @param {unknown} [value] */
const fieldFault = (error, value) => faults?.fieldFault(error, value) ?? error.message;

/** An error reported by the server. Network failures are thrown as they are. */
export class Problem extends Error {
  /** @param {number} status @param {ProblemBody} body */
  constructor(status, body) {
    super(body.message ?? body.title ?? String(status));
    this.status = status;
    this.body = body;
  }
  get code() {
    return this.body.code;
  }
  get unknown() {
    return this.body.applied === 'unknown';
  }
  /** Returns the error message for one field. @param {string} pointer JSON pointer, such as /title @param {unknown} [value] */
  at(pointer, value) {
    const error = this.body.errors?.find(one => one.pointer === pointer);
    return error && fieldFault(error, value);
  }
  /** What to tell the person: the reasons, if the server gives several. */
  get words() {
    const reasons = this.body.errors?.map(error => fieldFault(error)) ?? [];
    return reasons.length ? [...new Set(reasons)].join(' · ') : (faults?.rejection(this.body) ?? this.message);
  }
  /** Returns what is still wrong after some fields have been edited. @param {string[]} names */
  without(names) {
    const left = this.body.errors?.filter(({ pointer }) => !names.includes(pointer.split('/')[1]));
    return left?.length ? new Problem(this.status, { ...this.body, errors: left }) : null;
  }
}

/** @param {string} path @param {Record<string, any>} [query] */
export function url(path, query = {}) {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined && value !== '')).toString();
  return `${base}${path}${search && `?${search}`}`;
}

/** Time within which every node that answers has a log entry, in ms. */
const SPREAD_MS = 10_000;
/** Log index of the latest known change, and the time until which reads have to contain it. */
let written = { index: 0, until: 0 };
/** @param {number} index */
function expect(index) {
  if (index >= written.index || Date.now() >= written.until) written = { index, until: Date.now() + SPREAD_MS };
}

/**
 * @param {Request} request @param {AbortSignal} [signal] @returns {Promise<Reply>}
 */
async function exchange({ method, path, query, body, headers }, signal) {
  const isFile = body instanceof Blob;
  /** @returns {Promise<Response>} */
  const ask = () => {
    authorize(headers);
    headers['Accept-Language'] = lang.value;
    return fetch(url(path, query), { method, headers, body: isFile ? body : body && JSON.stringify(body), signal });
  };
  let reply = await ask();
  if (reply.status === 401 && (await renew())) reply = await ask();
  const number = (/** @type {string} */ name) => Number(reply.headers.get(name) ?? 0);
  heard.value = {
    index: Math.max(heard.value.index, number('x-log-index')),
    node: reply.headers.get('x-node') ?? '',
    leader: reply.headers.get('x-leader') ?? '',
    staleMs: number('x-staleness-ms'),
    offline: false,
  };
  const date = Date.parse(reply.headers.get('date') ?? '');
  if (date) setClock(date);
  const type = reply.headers.get('content-type') ?? '';
  if (reply.ok && !type.includes('json')) return { headers: reply.headers, body: await reply.blob() };
  const text = await reply.text();
  const parsed = text && type.includes('json') ? JSON.parse(text) : undefined;
  if (reply.ok) return { headers: reply.headers, body: parsed };
  // If it cannot be loaded, the server's own message is shown.
  if (reply.status < 500) await loadFaults().catch(() => {});
  throw new Problem(reply.status, parsed ?? { title: reply.statusText, retryable: reply.status >= 500 });
}

/** @param {string} path @param {Record<string, any>} [query] @param {AbortSignal} [signal] */
export const get = (path, query = {}, signal) => exchange({ method: 'GET', path, query, headers: afterWrite() }, signal);

/** Sends a POST that changes nothing, such as a quote. @param {string} path @param {object} body @param {AbortSignal} [signal] */
export const calculate = (path, body, signal, query = {}) =>
  exchange({ method: 'POST', path, query, body, headers: { ...afterWrite(), 'Content-Type': 'application/json' } }, signal);

export const socketTicket = async () => (await exchange({ method: 'POST', path: '/ws/ticket', query: {}, headers: {} })).body;

/** Headers of a read. Another node may answer than the one that reported the latest change. @returns {Record<string, string>} */
const afterWrite = () => (Date.now() < written.until ? { 'Min-Index': String(written.index) } : {});

/** Returns whether a failed write may yet succeed, or has succeeded unnoticed. @param {unknown} error */
export const isTemporary = error => !(error instanceof Problem) || error.unknown || !!error.body.retryable;

/** The writes whose outcome is unknown, the oldest first. @type {Map<string, { key: string, body: any }>} */
const pending = new Map();
const PENDING_MAX = 200;
/** Number of writes that wait for their response. */
let writing = 0;
session.subscribe(now => now || pending.clear());

/**
 * Sends a write. `version` becomes If-Match. If all attempts fail and the person repeats the write,
 * it keeps its key.
 * @param {string} method @param {string} path @param {any} [body] @param {{ version?: number, retries?: number }} [options]
 * @returns {Promise<any>}
 */
export async function send(method, path, body, { version, retries = RETRIES_MAX } = {}) {
  const write = JSON.stringify([method, path, body, version]);
  const sent = pending.get(write) ?? { key: uuid(), body };
  pending.delete(write);
  /** @type {Record<string, string>} */
  const headers = { 'Idempotency-Key': sent.key };
  if (body !== undefined) headers['Content-Type'] = 'application/json';
  if (version !== undefined) headers['If-Match'] = `"v${version}"`;

  for (let attempt = 0; ; attempt += 1) {
    try {
      writing += 1;
      const reply = await exchange({ method, path, query: {}, body: sent.body, headers }).finally(() => (writing -= 1));
      expect(Number(reply.headers.get('x-log-index') ?? 0));
      if (reply.body?.warnings?.[0]?.pointer) warned.value = reply.body.warnings;
      return reply.body;
    } catch (error) {
      // Until an upgrade is finished, a receipt of the whole total is confirmed without its amount.
      const isWhole = sent.body?.amount && sent.body.amount.amount === sent.body.expected_total?.amount;
      if (error instanceof Problem && error.code === 'UPGRADING' && isWhole) {
        sent.body = { ...sent.body, amount: undefined };
        continue;
      }
      // Orders and payments must work before an upgrade is finished, when no total can be expected.
      // Orders cannot be edited until then, but a new one may get another price than its quote.
      if (error instanceof Problem && error.code === 'UPGRADING' && sent.body?.expected_total) {
        sent.body = { ...sent.body, expected_total: undefined };
        continue;
      }
      // Until then, a step of a case cannot expect an amount.
      if (error instanceof Problem && error.code === 'UPGRADING' && sent.body?.expected_amount && path !== '/refunds') {
        sent.body = { ...sent.body, expected_amount: undefined };
        continue;
      }
      // Until then, stock can only change without a location, which means the default one.
      if (error instanceof Problem && error.code === 'UPGRADING' && sent.body?.location_id === 'default') {
        sent.body = { ...sent.body, location_id: undefined };
        continue;
      }
      if (!isTemporary(error)) throw error;
      // An upgrade or a full disk lasts longer than all retries.
      if (attempt >= retries || (error instanceof Problem && (error.code === 'UPGRADING' || error.status === 507))) {
        keep(pending, write, sent, PENDING_MAX);
        throw error;
      }
      heard.value = { ...heard.value, offline: !(error instanceof Problem) };
      await new Promise(done => setTimeout(done, Math.min(4_000, 250 * 2 ** attempt)));
    }
  }
}

/**
 * Sends a file as it is. Uploading the same one again has no further effect.
 * @param {string} path @param {Record<string, any>} query @param {Blob} file
 */
export const sendFile = (path, query, file, type = 'application/octet-stream') =>
  exchange({ method: 'POST', path, query, body: file, headers: { 'Content-Type': type, 'Idempotency-Key': uuid() } });

/**
 * Returns the request as a curl command.
 * @param {string} method @param {string} path @param {{ query?: object, body?: any }} [options]
 */
export function curl(method, path, { query, body } = {}) {
  const lines = [
    `curl -s${method === 'GET' ? '' : ` -X ${method}`} '${location.origin}${url(path, /** @type {any} */ (query))}'`,
    `-H "Authorization: Bearer $AGORA_KEY"`,
  ];
  if (method !== 'GET') lines.push(`-H "Idempotency-Key: $(uuidgen)"`);
  if (body)
    lines.push(`-H 'Content-Type: application/json'`, `-d '${JSON.stringify(body, null, 2).replaceAll("'", String.raw`'\''`)}'`);
  return lines.join(' \\\n  ');
}

/** Latest responses by address, the oldest first. @type {Map<string, any>} */
const kept = new Map();
const KEPT_MAX = 200;
/** Adds an entry, and drops the oldest of too many. @param {Map<string, any>} map @param {string} key @param {any} value @param {number} max */
function keep(map, key, value, max) {
  map.delete(key);
  map.set(key, value);
  if (map.size > max) map.delete(/** @type {string} */ (map.keys().next().value));
}
// The next person at this browser must not see what the previous one saw.
session.subscribe(now => now || kept.clear());

/** Reads in progress. Components that need the same resource share one. @type {Map<string, { reply: Promise<Reply>, users: number, stop: AbortController }>} */
const reads = new Map();
/**
 * Joins a read, or starts it. It is aborted when nobody needs it any more.
 * @param {string} key @param {(signal: AbortSignal) => Promise<Reply>} start
 */
function join(key, start) {
  let read = reads.get(key);
  if (!read) {
    const stop = new AbortController();
    read = { reply: start(stop.signal), users: 0, stop };
    reads.set(key, read);
  }
  const mine = read;
  const forget = () => void (reads.get(key) === mine && reads.delete(key));
  mine.users += 1;
  mine.reply.then(forget, forget);
  const leave = () => {
    mine.users -= 1;
    if (mine.users) return;
    forget();
    mine.stop.abort();
  };
  return { reply: mine.reply, leave };
}

const changed = signal(0);
/** Reloads the data on the page. Call it after a write. */
export const refresh = () => void (changed.value += 1);

/** For each resource on display, what reads it again. @type {Set<(index: number) => Promise<boolean>>} */
const shown = new Set();
/** Interval between checks whether the page's own requests have ended, in ms. */
const IDLE_MS = 200;
/** Reports that are too much work to repeat for every order. */
const COSTLY = /^\/(reports\/(losses|discounts|drill|tax-|untaxed)|files\/unused|product-feeds\/|cart-reminders)/;

/** Brings the page up to a log index, or with 0 to the present. Returns whether that has succeeded. @param {number} index */
export async function catchUp(index) {
  // A page that deletes its resource must be able to leave first.
  const until = Date.now() + SPREAD_MS;
  while ((writing || reads.size) && Date.now() < until) await new Promise(done => setTimeout(done, IDLE_MS));
  if (index) expect(index);
  return document.hidden || (await Promise.all([...shown].map(update => update(index)))).every(Boolean);
}

/** Reloads the data of a visible page at an interval. @param {number | false} ms */
export function useRefreshEvery(ms) {
  useEffect(() => {
    // A refresh would abort reads that are slower than the interval.
    const timer = ms ? setInterval(() => document.hidden || reads.size || refresh(), ms) : undefined;
    return () => clearInterval(timer);
  }, [ms]);
}

/**
 * Reads a resource and keeps it up to date. The previous response is returned until the next one
 * arrives, so the page does not flicker. Without a path, nothing is read. `asked` changes with each response
 * that the person has caused, and not with the changes of others. `isCutOff` says that the latest read met an outage.
 * @param {string | null | false} path @param {Record<string, any>} [query]
 * @returns {{ data: any, error?: Problem, loading: boolean, old: boolean, asked: number, isCutOff: boolean }}
 */
export function useResource(path, query = {}, read = get) {
  const key = path ? lang.value + read.name + url(path, query) : '';
  const [, redraw] = useState(0);
  const last = useRef(/** @type {any} */ (undefined));
  const failed = useRef(/** @type {{ key: string, error: Problem } | null} */ (null));
  const asked = useRef(0);
  const isCutOff = useRef(false);
  const turn = changed.value;

  useEffect(() => {
    if (!path) return;
    let isWanted = true;
    let known = { index: 0, until: 0 };
    /** The read in progress. @type {ReturnType<typeof join> | undefined} */
    let mine;
    /** @param {boolean} isAsked */
    const load = async isAsked => {
      let isRead = true;
      mine = join(`${turn} ${key}`, signal => read(path, query, signal));
      try {
        const { headers, body } = await mine.reply;
        if (!isWanted) return true;
        known = { index: Number(headers.get('x-log-index')), until: Date.now() + SPREAD_MS };
        keep(kept, key, body, KEPT_MAX);
        failed.current = null;
      } catch (error) {
        if (!isWanted) return true;
        isRead = !isTemporary(error);
        // A short outage must not replace a form with an error.
        if (isAsked || isRead) failed.current = { key, error: /** @type {Problem} */ (error) };
      }
      mine = undefined;
      isCutOff.current = !isRead;
      asked.current += Number(isAsked);
      redraw(n => n + 1);
      return isRead;
    };
    const update = async (/** @type {number} */ index) =>
      (index > 0 && index <= known.index && Date.now() < known.until) || (!mine && load(false));
    load(true);
    if (!COSTLY.test(path)) shown.add(update);
    return () => {
      isWanted = false;
      shown.delete(update);
      mine?.leave();
    };
  }, [key, turn]);

  const fresh = key ? kept.get(key) : undefined;
  if (fresh) last.current = fresh;
  const error = failed.current?.key === key ? failed.current?.error : undefined;
  return {
    data: error ? undefined : last.current,
    error,
    loading: !fresh && !error,
    old: !fresh && !!last.current,
    asked: asked.current,
    isCutOff: isCutOff.current,
  };
}

/** Maximum page size of the API. */
const PAGE_ROWS_MAX = 200;
/** Maximum number of pages that `useList` reads. `has_more` is true if the list is longer. */
const LIST_PAGES_MAX = 25;

/**
 * Reads the pages of a list, and returns them as one.
 * @param {string} path @param {Record<string, any>} [query] @param {AbortSignal} [signal] @returns {Promise<Reply>}
 */
export async function getPages(path, query, signal) {
  const data = [];
  for (let page = 1, cursor, first; ; page += 1) {
    const { headers, body } = await get(path, { ...query, limit: PAGE_ROWS_MAX, cursor }, signal);
    data.push(...body.data);
    first ??= headers;
    if (!body.has_more || page === LIST_PAGES_MAX) return { headers: first, body: { ...body, data } };
    cursor = body.next_cursor;
  }
}

/**
 * Reads a list that is shown without pages, such as the options of a choice, and keeps it up to date.
 * @param {string | null | false} path @param {Record<string, any>} [query]
 */
export const useList = (path, query) => useResource(path, query, getPages);
