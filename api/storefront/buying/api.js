// The only module that talks to the server, as a customer or with the token of a guest. A write is
// sent again under the same idempotency key until its outcome is known.

import { alone, uuid } from '../../browser/lib/browser.js';
import { setClock } from '../../browser/lib/format.js';
import { lang } from '../../browser/lib/i18n.js';
import { signal } from '../../browser/lib/ui.js';
import { memory } from './memory.js';

/** Attempts before the buyer is asked to try again. The pauses between them add up to 20 seconds. */
const ATTEMPTS_MAX = 9;
/** A busy shop rejects new carts so that other buyers can finish. Insisting would take that time from them. */
const BUSY_CART_ATTEMPTS_MAX = 3;
const TIMEOUT_MS = 15_000;
const FILE_TIMEOUT_MS = 120_000;

/** A failed request. The status is 0 if no response arrived. */
export class Problem extends Error {
  /** @param {number} status @param {any} body */
  constructor(status, body) {
    super(body.message ?? body.title);
    this.status = status;
    /** @type {string | undefined} */
    this.code = body.code;
    this.details = body.details ?? {};
    /** @type {{ pointer: string, code: string }[]} */
    this.errors = body.errors ?? [];
    /** Whether the same request may yet succeed, or has succeeded unnoticed. */
    this.isTemporary = !status || status >= 500 || status === 429 || !!body.retryable;
  }
}

/** Returns a handler that ignores rejections with these statuses. @param {number[]} statuses */
export const ignore =
  (...statuses) =>
  (/** @type {Problem} */ problem) => {
    if (!statuses.includes(problem.status)) throw problem;
  };

/** @param {number} ms */
export const sleep = ms => new Promise(done => setTimeout(done, ms));

/** @typedef {{ body?: object, token?: string, key?: string, version?: '*', index?: number, consistency?: 'local' | 'bounded' }} Options */

/** @param {string} method @param {string} path @param {Options} options */
async function exchange(method, path, { body, token, key, version, index, consistency }) {
  // Nodes of release 0.8 answer in Chinese unless they know one of the languages.
  const headers = new Headers({ 'Accept-Language': `${lang.value}, en` });
  const content = body instanceof Blob ? body : JSON.stringify(body);
  if (typeof content === 'string') headers.set('Content-Type', 'application/json');
  if (token) headers.set('Authorization', `Bearer ${token}`);
  if (index) headers.set('Min-Index', String(index));
  if (consistency) headers.set('Consistency', consistency);
  if (version) headers.set('If-Match', version);
  if (key) headers.set('Idempotency-Key', key);
  for (let attempt = 1; ; attempt += 1) {
    let problem;
    try {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const reply = await fetch(`/api/v2${path}`, { method, headers, body: content, signal, cache: 'no-store' });
      const date = Date.parse(reply.headers.get('date') ?? '');
      if (date) setClock(date);
      if (reply.ok) return await reply.json();
      problem = new Problem(reply.status, await reply.json());
    } catch {
      problem = new Problem(0, {});
    }
    const lasts =
      [429, 507].includes(problem.status) || ['UPGRADING', 'MAINTENANCE', 'RATES_UNAVAILABLE'].includes(problem.code ?? '');
    const isCartRejected = problem.code === 'OVERLOADED' && path === '/carts' && !token;
    // An identity provider accepts its code only once.
    if (problem.code === 'PROVIDER_ERROR' && path.includes('/oidc')) throw problem;
    if (!problem.isTemporary || lasts || attempt >= (isCartRejected ? BUSY_CART_ATTEMPTS_MAX : ATTEMPTS_MAX)) throw problem;
    await sleep(Math.min(4_000, 125 * 2 ** attempt) * (0.75 + Math.random() / 2));
  }
}

/** The profile of the customer who is signed in. */
export const customer = signal(/** @type {any} */ (null));
let accessToken = '';

/** Returns the customer's name and number for a new address. The name of an account that was created without one is no recipient. */
export function ownContact() {
  const { name = '', phone = '' } = customer.value ?? {};
  return { name: /^(\*{3}\d{4}|WeChat|微信用户|支付宝用户)$/.test(name) ? '' : name, phone };
}

/** Continues with the session in a response, or without any. @param {any} session */
export function begin(session) {
  accessToken = session?.access_token ?? '';
  customer.value = session?.customer ?? null;
  memory.signedIn.set(!!session);
  memory.hasGuestPrices.clear();
}

/** Gets an access token with the cookie. Tabs take turns, because each use replaces the cookie. */
const renew = () =>
  alone('agora.shop.refresh', async () =>
    begin(await exchange('POST', '/auth/customer/refresh', { body: {} }).catch(ignore(401))),
  );

/** Adopts a sign-in or a sign-out that happened on another page. */
export async function resume() {
  if (!memory.signedIn.get()) begin(null);
  else if (!accessToken) await renew();
}

/** Requests a page of the catalogue with the customer's prices. @param {string} address @param {AbortSignal} signal */
export async function ownPage(address, signal) {
  const attempt = () => fetch(address, { signal, headers: accessToken ? { Authorization: `Bearer ${accessToken}` } : {} });
  await resume();
  const reply = await attempt();
  if (reply.status !== 401) return reply;
  await renew();
  return attempt();
}

/** @param {string} method @param {string} path @param {Options} options */
async function request(method, path, options) {
  if (options.token || !accessToken) return exchange(method, path, options);
  const attempt = () => exchange(method, path, { ...options, token: accessToken });
  return attempt().catch(async problem => {
    if (problem.status !== 401) throw problem;
    await renew();
    if (!accessToken) throw problem;
    return attempt();
  });
}

/** @param {string} path @param {string} [token] of a guest @param {number} [index] a log index that the answer must contain */
export const get = (path, token, index) => request('GET', path, { token, index });

/** Reads a change whose log index is known, for which the node need not contact the others. @type {typeof get} */
export const getLocal = (path, token, index) => request('GET', path, { token, index, consistency: 'local' });

/** @param {string} [token] of a guest */
export const socketTicket = token => request('POST', '/ws/ticket', { token });

/** Sends a POST that changes nothing. @param {string} path @param {object} body @param {string} [token] of a guest */
export const calculate = (path, body, token) => request('POST', path, { body, token });

/** @param {string} path @param {Blob} file @param {string} [token] of a guest */
export const upload = (path, file, token) => request('POST', path, { body: file, token, key: uuid() });

/** Deletes any version of a resource. @param {string} path @param {string} [token] of a guest */
export const remove = (path, token) => request('DELETE', path, { token, key: uuid(), version: '*' });

/** Sends a POST under a key that the caller keeps. @param {string} key @param {string} path @param {object} body */
export const sendUnder = (key, path, body) => request('POST', path, { body, key });

/** Returns a file of the buyer. @param {string} path @param {string} [token] of a guest */
export async function getFile(path, token) {
  const unreachable = () => Promise.reject(new Problem(0, {}));
  const [address, signal] = [`/api/v2${path}`, AbortSignal.timeout(FILE_TIMEOUT_MS)];
  const asked = token ? fetch(address, { signal, headers: { Authorization: `Bearer ${token}` } }) : ownPage(address, signal);
  const reply = await asked.catch(unreachable);
  if (!reply.ok) throw new Problem(reply.status, await reply.json().catch(unreachable));
  return reply.blob().catch(unreachable);
}

/** The latest write, while its outcome is unknown. If the buyer repeats it, it keeps its key. */
let pending = { write: '', key: '' };

/**
 * @param {string} method @param {string} path @param {object} [body] @param {string} [token] of a guest
 * @param {'bounded'} [consistency] of the prices in the response
 */
export async function send(method, path, body, token, consistency) {
  const write = JSON.stringify([method, path, body]);
  const key = pending.write === write ? pending.key : uuid();
  pending = { write: '', key: '' };
  return request(method, path, { body, token, key, consistency }).catch(problem => {
    if (problem.isTemporary) pending = { write, key };
    throw problem;
  });
}
