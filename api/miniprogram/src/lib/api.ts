// Sends requests, repeats them where that is safe, and renews the session. The SDK's client needs a browser's `fetch`.

import type { CustomerSignedIn, Problem, Routes } from '@sdk';
import { withQuery } from './navigation';
import { stored } from './stored';
import { languageTag } from './texts';

const REFRESH = 'POST /auth/customer/refresh';
const ATTEMPTS_MAX = 4;
/** Longer than a request with `wait`. All attempts begin within the minute in which a refresh may be repeated. */
const TIMEOUT_MS = 15_000;

type Options = { idempotencyKey?: string; bytes?: ArrayBuffer };
/** A file is sent as `bytes`, instead of a body. */
type Input<R extends keyof Routes> = Options & (Routes[R]['input'] | (Omit<Routes[R]['input'], 'body'> & { bytes: ArrayBuffer }));
type Arguments<R extends keyof Routes> = object extends Routes[R]['input'] ? [input?: Input<R>] : [input: Input<R>];
type AnyInput = Options & { path?: Record<string, string>; query?: object; body?: object; version?: number | '*' };
type Reply = { statusCode?: number; status?: number; data?: unknown; header?: Record<string, string> };

export const session = stored<{ customerId: string; access_token: string; refresh_token?: string } | null>('session', null);

export class ApiError extends Error {
  constructor(
    /** 0 if no response has arrived. */
    readonly status: number,
    readonly problem: Partial<Problem> = {},
    /** Whether the write may have been applied. */
    readonly isUnknown = false,
  ) {
    super(problem.message);
    // The platforms' tools compile to ES5, in which a subclass of `Error` can lose its prototype.
    Object.setPrototypeOf(this, ApiError.prototype);
  }
}

export const hasStatus = (error: unknown, ...statuses: number[]): boolean =>
  error instanceof ApiError && statuses.includes(error.status);
export const sleep = (ms: number): Promise<void> => new Promise(done => setTimeout(done, ms));
export const newKey = (): string => [Date.now(), Math.random(), Math.random()].map(part => part.toString(36)).join('-');

let clockOffsetMs = 0;
/** The shop's time, because that of a phone can be wrong. */
export const now = (): number => Date.now() + clockOffsetMs;

export function keepSession({ customer, access_token, refresh_token }: CustomerSignedIn): void {
  session.value = { customerId: customer.id, access_token, refresh_token };
}

/** Returns the customer's id. Pages and actions answer its error by offering to sign in. */
export function requireSession(): string {
  if (!session.value) throw new ApiError(401);
  return session.value.customerId;
}

function exchange(route: string, { path = {}, query, body, bytes, version, idempotencyKey }: AnyInput): Promise<Reply> {
  const [method, template] = route.split(' ');
  const address = template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(path[name]));

  const header: Record<string, string> = { 'accept-language': languageTag() };
  header['content-type'] = bytes ? 'application/octet-stream' : 'application/json';
  if (session.value && route !== REFRESH) header.authorization = `Bearer ${session.value.access_token}`;
  if (idempotencyKey) header['idempotency-key'] = idempotencyKey;
  if (version !== undefined) header['if-match'] = version === '*' ? '*' : `"v${version}"`;
  if (method === 'PATCH') header['x-http-method-override'] = method;

  return new Promise(done =>
    uni.request({
      url: withQuery(`${BUILD.url}/api/v2${address}`, query),
      method: (method === 'PATCH' ? 'POST' : method) as UniApp.RequestOptions['method'],
      header,
      data: bytes ?? JSON.stringify(body),
      timeout: TIMEOUT_MS,
      success: done,
      // Alipay reports the status of an error here, with its body.
      fail: reply => done(reply as Reply),
    }),
  );
}

function parsed(data: unknown): object | undefined {
  try {
    return typeof data === 'string' ? JSON.parse(data) : (data as object);
  } catch {
    return undefined;
  }
}

/** Reads a file of the shop's catalogue of texts. */
export async function readTextFile<T>(name: string): Promise<T> {
  const url = `${BUILD.url}/console/texts/${name}.json`;
  const reply = await new Promise<Reply>(done => uni.request({ url, timeout: TIMEOUT_MS, success: done, fail: () => done({}) }));
  const file = (reply.statusCode ?? reply.status) === 200 && parsed(reply.data);
  if (!file) throw new ApiError(0);
  return file as T;
}

async function send(route: string, input: AnyInput, isUnknown = false): Promise<unknown> {
  // Codes for signing in work once.
  const isRepeatable = !route.startsWith('POST /auth/') || route === REFRESH;

  for (let attempt = 1; ; attempt += 1) {
    const reply = await exchange(route, input);
    const status = reply.statusCode ?? reply.status ?? 0;
    const body = parsed(reply.data);
    clockOffsetMs = Date.parse(reply.header?.date ?? reply.header?.Date ?? '') - Date.now() || clockOffsetMs;
    if (status >= 200 && status < 300 && (body || status === 204)) return body;

    const problem: Partial<Problem> = body ?? {};
    const isLost = (status < 400 || status >= 500) && problem.applied !== false;
    const isTemporary = isLost || (!!problem.retryable && status !== 429);
    // Only a decided rejection says anything about the earlier attempts.
    isUnknown = !!input.idempotencyKey && (isLost || (isUnknown && (isTemporary || problem.log_index === undefined)));
    if (!isTemporary || !isRepeatable || attempt === ATTEMPTS_MAX) throw new ApiError(status, problem, isUnknown);

    await sleep(200 * 2 ** attempt * (0.5 + Math.random()));
  }
}

let renewal: Promise<void> | undefined;

async function renew(): Promise<void> {
  const used = session.value;
  try {
    const next = await send(REFRESH, { body: { refresh_token: used?.refresh_token } });
    if (session.value === used) keepSession(next as CustomerSignedIn);
  } catch (error) {
    if (!hasStatus(error, 401, 403)) throw error;
    if (session.value === used) session.value = null;
  } finally {
    renewal = undefined;
  }
}

async function sendInSession(route: string, input: AnyInput): Promise<unknown> {
  const used = session.value;
  try {
    return await send(route, input);
  } catch (error) {
    if (!used || !(error instanceof ApiError) || error.status !== 401) throw error;

    if (session.value === used) await (renewal ??= renew()).catch(failure => Promise.reject(error.isUnknown ? error : failure));
    // The catalogue is also open to a guest, but a customer's write must not become somebody else's.
    if (session.value?.customerId !== used.customerId && input.idempotencyKey) throw error;
    return send(route, input, error.isUnknown);
  }
}

/** The last `POST` to each route, if its outcome is unknown. A buyer who taps again repeats it under the same key. */
const undecided = new Map<string, { request: string; key: string }>();

/** Returns the body of the response, or throws an `ApiError`. */
export function call<R extends keyof Routes>(route: R, ...input: Arguments<R>): Promise<Routes[R]['result']>;
export async function call(route: string, given: object = {}): Promise<unknown> {
  const input: AnyInput = given;
  if (route.includes(' /me/')) requireSession();
  if (route.startsWith('GET')) return sendInSession(route, input);

  const request = JSON.stringify(input);
  const last = undecided.get(route);
  const repeated = last?.request === request && !input.bytes ? last : undefined;
  const key = input.idempotencyKey ?? repeated?.key ?? newKey();
  undecided.delete(route);
  try {
    return await sendInSession(route, { ...input, idempotencyKey: key });
  } catch (error) {
    const isUnknown = (error as ApiError).isUnknown || (repeated && !hasStatus(error, 409));
    if (isUnknown && route.startsWith('POST')) undecided.set(route, { request, key });
    throw error;
  }
}
