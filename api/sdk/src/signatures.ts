// Verifies what a shop sends to your server, as Standard Webhooks specifies it.

import type { AppProtocol, WebhookMessage } from './api.js';

/** Maximum age of a message, so that a recorded one cannot be sent again later. */
const TOLERANCE_S = 300;

/** Those of `fetch`, or of Node's server. */
export type ReceivedHeaders = Headers | Record<string, string | string[] | undefined>;

type Dotted<Name> = Name extends `${infer Subject}_${infer Verb}` ? `${Subject}.${Verb}` : never;
export type AppMessage = {
  [Name in keyof AppProtocol]: { type: Dotted<Name>; version: number; test: boolean; data: AppProtocol[Name]['data'] };
}[keyof AppProtocol];

const bytesOf = (base64: string) => Uint8Array.from(atob(base64), sign => sign.charCodeAt(0));

const keyOf = (secret: string) =>
  crypto.subtle.importKey('raw', bytesOf(secret.replace(/^whsec_/, '')), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign', 'verify']);

/** Returns the headers with which an app posts a body to its `callback_url`. */
export async function signCallback(secret: string, body: string): Promise<Record<string, string>> {
  const id = crypto.randomUUID();
  const time = String(Math.floor(Date.now() / 1_000));
  const bytes = await crypto.subtle.sign('HMAC', await keyOf(secret), new TextEncoder().encode(`${id}.${time}.${body}`));
  return { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': `v1,${btoa(String.fromCharCode(...new Uint8Array(bytes)))}` };
}

async function verify(secret: string, headers: ReceivedHeaders, body: string) {
  const header = (name: string) => String(headers instanceof Headers ? headers.get(name) : headers[name]);
  const sentAt = header('webhook-timestamp');
  const isRecent = Math.abs(Date.now() / 1_000 - Number(sentAt)) <= TOLERANCE_S;
  if (!isRecent) throw new Error('the message is too old, or has no webhook-timestamp');

  const key = await keyOf(secret);
  const signed = new TextEncoder().encode(`${header('webhook-id')}.${sentAt}.${body}`);

  // After a rotation of the secret there are two.
  const signatures = header('webhook-signature').match(/v1,[A-Za-z0-9+/]{43}=/g) ?? [];
  for (const signature of signatures.slice(0, 2)) {
    if (await crypto.subtle.verify('HMAC', key, bytesOf(signature.slice(3)), signed)) return JSON.parse(body);
  }
  throw new Error('the signature is wrong: check the secret, and pass the body exactly as it arrived');
}

/** Returns the event, or throws. */
export const verifyWebhook: (secret: string, headers: ReceivedHeaders, body: string) => Promise<WebhookMessage> = verify;

/** Returns the call to an app, or throws. */
export const verifyAppCall: (secret: string, headers: ReceivedHeaders, body: string) => Promise<AppMessage> = verify;
