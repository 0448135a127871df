// Sends requests, repeats them where that is safe, and keeps a customer signed in.

import { SIGN_INS, UNKEYED, type Problem, type Routes } from './api.js';

const REFRESH = 'POST /auth/customer/refresh';
const ATTEMPTS_MAX = 6;
/** Longer than a request with `wait`, and shorter than the time in which a refresh may be repeated. */
const TIMEOUT_MS = 40_000;
/** If `Retry-After` asks for more, the caller gets the error. */
const PAUSE_MS_MAX = 10_000;

export interface SessionStore {
  getItem(name: string): string | null;
  setItem(name: string, value: string): void;
}

export interface ClientOptions {
  /** The origin of the shop, such as `https://shop.example`. */
  url: string;
  /** Only on a server. */
  apiKey?: string;
  /** Keeps a customer's session, such as `localStorage`. Default: this client's memory. */
  store?: SessionStore;
  language?: string;
  fetch?: typeof fetch;
}

export interface CallOptions {
  /** That of a guest's cart or order. */
  token?: string;
  /** Default: a new one. */
  idempotencyKey?: string;
  headers?: Record<string, string>;
  signal?: AbortSignal;
}

type Input<R extends keyof Routes> = Routes[R]['input'] & CallOptions;
type Arguments<R extends keyof Routes> = {} extends Input<R> ? [input?: Input<R>] : [input: Input<R>];
type ListItem<R extends keyof Routes> = Routes[R]['result'] extends { data: (infer Item)[] } ? Item : never;
type AnyInput = CallOptions & { path?: Record<string, string>; query?: object; body?: object; version?: number | '*' };
type Tokens = { access_token: string; refresh_token: string };

/** A merchant's reason is in the buyer's language, and an invalid field is named. */
function describe({ detail, details, errors }: Partial<Problem>, language: string) {
  const reasons = (details as { translations?: Record<string, string> } | undefined)?.translations;
  const faults = errors?.map(one => [one.parameter ?? one.header ?? one.pointer, one.message].filter(Boolean).join(': '));
  return reasons?.[language] ?? reasons?.[language.split('-')[0]] ?? (faults?.join('; ') || detail);
}

export class AgoraError extends Error {
  override name = 'AgoraError';

  constructor(
    /** 0 if no response has arrived. */
    readonly status: number,
    readonly problem: Partial<Problem>,
    /** Whether the write may have been applied. To find out, repeat it with `idempotencyKey`. */
    readonly isUnknown: boolean,
    readonly idempotencyKey?: string,
    language = '',
  ) {
    super(describe(problem, language) ?? `the shop has answered with status ${status}`);
  }
}

const isUnauthenticated = (error: unknown): error is AgoraError => error instanceof AgoraError && error.status === 401;

export class Agora {
  #options: ClientOptions;
  #tokens: Tokens | null = null;
  #renewal?: Promise<void>;

  constructor(options: ClientOptions) {
    this.#options = { ...options, url: options.url.replace(/\/+$/, '') };
  }

  get #session(): Tokens | null {
    const { store, url } = this.#options;
    return store ? JSON.parse(store.getItem(`agora ${url}`) ?? 'null') : this.#tokens;
  }

  set #session(next: Tokens | null) {
    this.#tokens = next && { access_token: next.access_token, refresh_token: next.refresh_token };
    this.#options.store?.setItem(`agora ${this.#options.url}`, JSON.stringify(this.#tokens));
  }

  get isSignedIn(): boolean {
    return !!this.#session;
  }

  /** Returns the body of the response, or throws an `AgoraError`. */
  call<R extends keyof Routes>(route: R, ...input: Arguments<R>): Promise<Routes[R]['result']>;
  call(route: string, input: any = {}) {
    return this.#call(route, input);
  }

  /** Yields the items of all pages of a list. */
  list<R extends keyof Routes>(route: R, ...input: Arguments<R>): AsyncGenerator<ListItem<R>>;
  async *list(route: string, input: any = {}): AsyncGenerator<any> {
    let cursor = input.query?.cursor;
    do {
      const page = await this.#call(route, { ...input, query: { ...input.query, cursor } });
      yield* page.data;
      cursor = page.has_more && page.next_cursor;
    } while (cursor);
  }

  async signOut({ everywhere = false } = {}): Promise<void> {
    const refresh_token = this.#session?.refresh_token;
    // After a failure, the token is needed to end the other sessions.
    if (!everywhere) this.#session = null;
    if (refresh_token) await this.#send(`POST /auth/customer/logout${everywhere ? '-all' : ''}`, { body: { refresh_token } });
    if (everywhere) this.#session = null;
  }

  async #call(route: string, given: AnyInput): Promise<any> {
    const signsIn = SIGN_INS.includes(route);
    const isKeyed = !route.startsWith('GET') && !UNKEYED.includes(route);
    const idempotencyKey = isKeyed ? (given.idempotencyKey ?? crypto.getRandomValues(new Uint32Array(4)).join('-')) : undefined;
    const input = { ...given, idempotencyKey, body: signsIn ? { ...given.body, session: 'token' } : given.body };

    const fixedToken = given.token ?? this.#options.apiKey;
    const used = fixedToken ? null : this.#session;
    const result = await this.#send(route, { ...input, token: fixedToken ?? used?.access_token }).catch(async error => {
      const isWrongPassword = signsIn && !isKeyed;
      if (!used || isWrongPassword || !isUnauthenticated(error)) throw error;

      this.#renewal ??= this.#renew(used).finally(() => (this.#renewal = undefined));
      await this.#renewal.catch(failure => Promise.reject(error.isUnknown ? error : failure));
      // The catalogue is also open to a guest, but a customer's write must not become one.
      if (!this.#session && !route.startsWith('GET')) throw error;
      return this.#send(route, { ...input, token: this.#session?.access_token }, error.isUnknown);
    });

    if (signsIn) this.#session = result;
    return result;
  }

  /** Another request or tab may renew or end the session at any time. */
  async #renew({ refresh_token }: Tokens): Promise<void> {
    const isCurrent = () => this.#session?.refresh_token === refresh_token;
    if (!isCurrent()) return;

    const sent = this.#send(REFRESH, { body: { refresh_token } });
    const next = await sent.catch(error => (isUnauthenticated(error) ? null : Promise.reject(error)));
    if (isCurrent()) this.#session = next;
  }

  async #send(route: string, input: AnyInput, isUnknown = false): Promise<any> {
    const isRead = route.startsWith('GET');
    const isRepeatable = isRead || !!input.idempotencyKey || route === REFRESH;

    for (let attempt = 1; ; attempt += 1) {
      const { status, body, retryMs } = await this.#exchange(route, input);
      if (status >= 200 && status < 300) return body;

      const problem: Partial<Problem> = body instanceof Blob ? {} : body;
      const isLost = (status === 0 || status >= 500) && problem.applied !== false;
      const isTemporary = isLost || !!problem.retryable;
      // Only a decided rejection says anything about the earlier attempts.
      isUnknown = !isRead && (isLost || (isUnknown && (isTemporary || problem.log_index === undefined)));

      const mayRetry = isTemporary && (isRepeatable || !isLost) && retryMs <= PAUSE_MS_MAX && !input.signal?.aborted;
      if (!mayRetry || attempt === ATTEMPTS_MAX) {
        throw new AgoraError(status, problem, isUnknown, input.idempotencyKey, this.#options.language);
      }
      await new Promise(done => setTimeout(done, retryMs + 100 * 2 ** attempt * (0.5 + Math.random())));
    }
  }

  async #exchange(route: string, { path = {}, query = {}, body, version, token, idempotencyKey, ...more }: AnyInput) {
    const { url, language, fetch: send = fetch } = this.#options;
    const [method, template] = route.split(' ');
    const address = new URL(`${url}/api/v2${template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(path[name]))}`);
    for (const [name, values] of Object.entries(query)) {
      for (const value of [values ?? []].flat()) address.searchParams.append(name, String(value));
    }

    const content = body instanceof Blob ? body : JSON.stringify(body);
    const headers = new Headers(more.headers);
    if (typeof content === 'string') headers.set('Content-Type', 'application/json');
    if (language) headers.set('Accept-Language', language);
    if (token) headers.set('Authorization', `Bearer ${token}`);
    if (idempotencyKey) headers.set('Idempotency-Key', idempotencyKey);
    if (version !== undefined) headers.set('If-Match', version === '*' ? '*' : `"v${version}"`);

    try {
      const reply = await send(address, { method, headers, body: content, signal: more.signal ?? AbortSignal.timeout(TIMEOUT_MS) });
      const isJson = /[/+]json\b/.test(reply.headers.get('Content-Type') ?? '');
      const retryMs = 1_000 * Number(reply.headers.get('Retry-After')) || 0;
      return { status: reply.status, body: isJson ? await reply.json() : await reply.blob(), retryMs };
    } catch (error) {
      return { status: 0, body: { detail: `no response from ${url}: ${error}` }, retryMs: 0 };
    }
  }
}
