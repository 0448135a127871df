// Who is signed in. The access token is kept in memory only. The refresh token is in a cookie that
// scripts cannot read; with it, a reload continues the session.

import { alone } from '../../browser/lib/browser.js';
import { lang } from '../../browser/lib/i18n.js';
import { signal } from '../../browser/lib/ui.js';

/**
 * @typedef {{ id: string, email: string, name: string, role: string, account_id?: string | null }} Person
 * @typedef {{ staff: Person, permissions: string[], report_scope?: import('../../browser/types').ReportScope, shop?: { name: string, currency: string, time_zone: string, country?: string } }} Session
 */

/** `undefined` before the first answer of the server, `null` if nobody is signed in. */
export const session = signal(/** @type {Session | null | undefined} */ (undefined));

/** The second step of a sign-in, while it waits for a code. */
export const challenge = signal(/** @type {{ challenge: string, secret?: string } | null} */ (null));

let token = '';
/** @param {Record<string, string>} headers */
export const authorize = headers => void (token && (headers.Authorization = `Bearer ${token}`));

/** Whether the person may use the endpoints that need this permission. @param {string} permission */
export const may = permission => !!session.value?.permissions.includes(permission);

export const mayInvoice = () => may('orders:write') || may('payments:write');

export const maySeeInvoiceCounter = () => may('settings:read') && !session.value?.report_scope;

/**
 * @param {string} path @param {object} [body]
 * @returns {Promise<{ status: number, body: any, headers: Headers }>}
 */
export async function ask(path, body = {}) {
  const reply = await fetch(`/api/v2/auth/${path}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Accept-Language': lang.value },
    body: JSON.stringify(body),
  });
  const answer = await reply.json().catch(() => ({}));
  if (answer.code === 'MFA_REQUIRED') challenge.value = answer.details;
  return { status: reply.status, body: answer, headers: reply.headers };
}

/** Says whether this browser may have a session, so that a first visit does not ask for one in vain. */
const MARK = 'agora.signed-in';
export const mayResume = () => localStorage.getItem(MARK) !== null;

/** Continues with the session in a response. @param {any} reply */
export function begin({ access_token, staff, permissions, report_scope, shop }) {
  localStorage.setItem(MARK, 'yes');
  token = access_token;
  session.value = { staff, permissions, report_scope, shop };
}

/** Ends the session in this tab, without telling the server. */
export function end() {
  localStorage.removeItem(MARK);
  token = '';
  session.value = null;
}

/**
 * Signs in. Returns nothing if it succeeds, otherwise the server's reply.
 * @param {string} email @param {string} password
 */
export async function signIn(email, password) {
  const reply = await ask('login', { email, password });
  if (reply.status !== 200) return reply;
  begin(reply.body);
}

/** Has a link for a new password sent. Returns nothing if it succeeds. @param {string} email */
export async function requestReset(email) {
  const reply = await ask('password-reset', { email });
  if (reply.status !== 202) return reply;
}

/** The status is 410 if a link for a password no longer works. @param {string} link its token */
export const checkPasswordLink = link => ask('password-reset/check', { token: link });

/** Sets the password and signs in. Returns nothing if it succeeds. @param {string} link its token @param {string} password */
export async function setPasswordByLink(link, password) {
  const reply = await ask('password-reset/confirm', { token: link, password });
  if (reply.status !== 200) return reply;
  begin(reply.body);
}

/**
 * Creates the owner of a new shop and signs in. Returns nothing if it succeeds.
 * @param {string} link its token @param {string} email @param {string} password
 */
export async function createOwner(link, email, password) {
  const reply = await ask('first-owner', { token: link, email, password });
  if (reply.status !== 200) return reply;
  begin(reply.body);
}

/** @type {Promise<boolean> | undefined} */
let renewing;
/**
 * Gets a new access token. Returns false if the session has ended. Requests that fail together renew
 * it once, and so do several tabs.
 */
export function renew() {
  renewing ??= alone('agora.refresh', async () => {
    const reply = await ask('refresh');
    if (reply.status === 200) begin(reply.body);
    else if (reply.status < 500 && reply.status !== 429) end();
    return reply.status === 200;
  }).finally(() => (renewing = undefined));
  return renewing;
}

/** Signs out here, or on all devices. @param {{ everywhere?: boolean }} [options] */
export async function signOut({ everywhere = false } = {}) {
  await ask(everywhere ? 'logout-all' : 'logout');
  end();
}
