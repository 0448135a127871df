// Sends requests by the names of their operations, and keeps the first request and response of each.

import { operationsOf } from '../page/document.js';
import { requestOf } from '../page/request.js';

/** @typedef {import('../page/examples.js').Example} Example */
/**
 * @typedef {object} Options
 * @property {string} [key] The bearer key, if it is neither the shop's nor the administrator's. Empty for none.
 * @property {Record<string, string | number>} [query]
 * @property {Map<string, string>} [cookies] Those of another browser than the tour's.
 * @property {[name: string, content: Blob]} [file]
 */

const ITEMS_SHOWN = 2;
const LINES_SHOWN = 4;
const WAITS_MAX = 100;
/** Fields whose values would open the demo shop. */
const SECRET = /^(secret|\w*password|ticket|token|\w+_token)$/;

/** @param {number} amount */
export const cny = amount => ({ amount, currency: 'CNY' });

/** The start of a day in the future. @param {number} days */
export const inDays = days => `${new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10)}T00:00:00Z`;

/** Keeps the length and the beginning of a secret. @param {string} secret */
const spoiled = secret => secret.slice(0, 8) + secret.slice(8).replace(/[a-z\d]/gi, 'x');

/** Returns a copy in which secrets are no longer valid, also those in links. @param {any} value */
const masked = value =>
  value &&
  JSON.parse(JSON.stringify(value), (name, one) => {
    if (typeof one !== 'string') return one;
    return SECRET.test(name) && !one.includes(' ') ? spoiled(one) : one.replace(/(?<=token=)[\w.-]+/g, spoiled);
  });

export class Recorder {
  /** @type {Record<string, Example>} */
  examples = {};
  /** The values of path parameters, which the steps set as they go. @type {Record<string, string>} */
  ids = {};
  /** @type {Map<string, string>} */
  #cookies = new Map();

  /** @param {string} home @param {any} document @param {{ shop_key: string, admin_key: string }} keys */
  constructor(home, document, keys) {
    this.home = home;
    this.keys = keys;
    this.operations = operationsOf(document);
  }

  /** @param {string} name */
  #find(name) {
    const operation = this.operations.find(one => one.id === name);
    if (!operation) throw new Error(`there is no operation ${name}`);
    const names = operation.parameters.filter(one => one.in === 'path').map(one => one.name);
    return { operation, path: Object.fromEntries(names.map(one => [one, this.ids[one]])) };
  }

  /** Sends a request without recording it. @param {string} name @param {any} [body] @param {Options} [options] */
  async send(name, body, { key, query, file, cookies = this.#cookies } = {}) {
    const { operation, path } = this.#find(name);
    key ??= operation.keys.includes('adminKey') ? this.keys.admin_key : this.keys.shop_key;
    if (operation.needsBody && !file) body ??= {};
    /** @type {Example} */
    const example = { path, query, body, file: file?.[0] };
    const { url, headers } = requestOf(operation, example, `${this.home}/`);
    headers.Cookie = [...cookies.values()].join('; ');
    if (key) headers.Authorization = `Bearer ${key}`;
    if (operation.isKeyed) headers['Idempotency-Key'] = crypto.randomUUID();
    if (operation.isVersioned) {
      const current = await fetch(url.replace(/\/(move|publish|archive|prices)$/, ''), { headers });
      example.version = headers['If-Match'] = current.headers.get('etag') ?? '*';
    }
    const reply = await fetch(url, { method: operation.method, headers, body: file?.[1] ?? JSON.stringify(body) });
    for (const cookie of reply.headers.getSetCookie()) cookies.set(cookie.split('=')[0], cookie.split(';')[0]);
    const [type, text] = [reply.headers.get('content-type') ?? '', await reply.text()];
    if (!reply.ok) throw new Error(`${name}: ${text}`);
    example.status = reply.status;
    if (type.includes('json')) example.response = JSON.parse(text);
    else example.type = type.split(';')[0];
    if (type.startsWith('text/')) example.text = `${text.split(/\r?\n/).slice(0, LINES_SHOWN).join('\n')}\n…`;
    return example;
  }

  /** Sends a request, and returns the body of its response. @param {string} name @param {any} [body] @param {Options} [options] */
  async call(name, body, options) {
    const example = await this.send(name, body, options);
    const kept = masked(example);
    if (Array.isArray(kept.response?.data) && !('has_more' in kept.response)) kept.response.data.splice(ITEMS_SHOWN);
    this.examples[name] ??= kept;
    return example.response;
  }

  /** Like `call`, for a new resource whose id the following paths need. @param {string} name @param {string} id @param {any} [body] */
  async create(name, id, body) {
    const made = await this.call(name, body);
    this.ids[id] = made[id] ?? made.id;
    return made;
  }

  /** Reads until `isDone`. @param {string} name @param {(response: any) => any} isDone @param {Options} [options] */
  async until(name, isDone, options) {
    for (let waits = 0; waits < WAITS_MAX; waits += 1) {
      const { response } = await this.send(name, undefined, options);
      if (isDone(response)) return response;
      await new Promise(wake => setTimeout(wake, 200));
    }
    throw new Error(`${name} never returned what the tour waits for`);
  }

  /** Keeps an example that is not sent, because it needs another service or a fault. @param {string} name @param {Example} example */
  describe(name, example) {
    this.examples[name] = { path: this.#find(name).path, ...example };
  }

  /** Records all reads that have no example yet, and whose ids are known. */
  async readTheRest() {
    for (const { id, method, parameters } of this.operations) {
      if (method !== 'GET' || id in this.examples || Object.values(this.#find(id).path).includes(/** @type {any} */ (undefined)))
        continue;
      await this.call(id, undefined, { query: parameters.some(one => one.name === 'limit') ? { limit: 1 } : undefined });
    }
  }
}
