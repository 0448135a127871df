// A payment app for Agora. It plays the provider too, so it collects no money: replace the maps, `rows` and `payPage` with
// calls to yours. See ../../docs/apps.md.
//
//   AGORA_APP_SECRET=whsec_… node app.mts

import { createHmac, randomUUID, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

type Money = { amount: number; currency: string };
type Payment = { pay_no: string; method: string; amount: Money; return_url: string | null; callback_url: string | null };
type Refund = { refund_no: string; amount: Money; payment: Payment };

const { AGORA_APP_SECRET, PORT = '8787' } = process.env;
if (!AGORA_APP_SECRET) throw new Error('set AGORA_APP_SECRET');
const key = Buffer.from(AGORA_APP_SECRET.replace('whsec_', ''), 'base64');
const origin = process.env.PUBLIC_URL ?? `http://127.0.0.1:${PORT}`;

const payments = new Map<string, Payment & { status: 'OPEN' | 'PAID' | 'CLOSED' }>();
const refunds = new Map<string, { status: 'SUCCEEDED'; amount: Money }>();
const rows: { at: string; method: string; pay_no: string }[] = [];
const list = ({ pay_no, method }: Payment, row: object) => rows.push({ at: new Date().toISOString(), method, pay_no, ...row });

function stateOf({ pay_no }: Payment) {
  const { status = 'OPEN', amount } = payments.get(pay_no) ?? {};
  return { status, amount, transaction_id: pay_no, redirect_url: `${origin}/pay/${pay_no}` };
}

// Agora repeats calls, so each number has its effect once.
const calls: Record<string, (data: Payment & Refund & { date: string }) => object | undefined> = {
  'payment.create': payment => {
    if (!payments.has(payment.pay_no)) payments.set(payment.pay_no, { ...payment, status: 'OPEN' });
    return stateOf(payment);
  },
  'payment.query': stateOf,
  'payment.close': payment => {
    if (stateOf(payment).status === 'OPEN') payments.set(payment.pay_no, { ...payment, status: 'CLOSED' });
    return stateOf(payment);
  },
  'refund.create': ({ refund_no, amount, payment }) => {
    if (!payments.has(payment.pay_no)) throw new Error('unknown payment: FAILED would promise too much');
    if (stateOf(payment).status !== 'PAID') return { status: 'FAILED' };
    if (!refunds.has(refund_no)) list(payment, { kind: 'REFUND', reference: refund_no, refund_no, amount });
    refunds.set(refund_no, { status: 'SUCCEEDED', amount });
    return refunds.get(refund_no);
  },
  'refund.query': ({ refund_no }) => refunds.get(refund_no),
  'statement.list': day => ({ ready: true, rows: rows.filter(row => row.method === day.method && row.at.startsWith(day.date)) }),
};

const sign = (id: unknown, time: unknown, body: string) =>
  `v1,${createHmac('sha256', key).update(`${id}.${time}.${body}`).digest('base64')}`;

function isFromAgora({ headers }: IncomingMessage, body: string) {
  const expected = Buffer.from(sign(headers['webhook-id'], headers['webhook-timestamp'], body));
  const given = `${headers['webhook-signature']}`.split(' ').map(one => Buffer.from(one));
  const isRecent = Math.abs(Date.now() / 1000 - Number(headers['webhook-timestamp'])) < 300;
  return isRecent && given.some(one => one.length === expected.length && timingSafeEqual(one, expected));
}

/** Makes Agora query the payment now. If this fails, it does so within five minutes. */
async function notify({ pay_no, callback_url }: Payment) {
  const id = randomUUID();
  const time = String(Math.floor(Date.now() / 1000));
  const body = JSON.stringify({ pay_no });
  const headers = { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': sign(id, time, body) };
  if (callback_url) await fetch(callback_url, { method: 'POST', headers, body }).catch(console.error);
}

async function payPage({ url = '', method }: IncomingMessage, response: ServerResponse) {
  const payment = payments.get(url.slice('/pay/'.length));
  const form = '<link rel="icon" href="data:,"><form method="post"><button>Pay without money</button></form>';
  if (payment?.status !== 'OPEN') return response.end('This payment has ended.');
  if (method !== 'POST') return response.writeHead(200, { 'content-type': 'text/html' }).end(form);

  payment.status = 'PAID';
  list(payment, { kind: 'PAYMENT', reference: payment.pay_no, amount: payment.amount });
  await notify(payment);
  response.writeHead(303, { location: payment.return_url ?? url }).end();
}

async function respond(request: IncomingMessage, response: ServerResponse) {
  if (request.url?.startsWith('/pay/')) return payPage(request, response);
  if (!(Number(request.headers['content-length']) < 65_536)) return response.writeHead(400).end();
  const body = await text(request);
  if (!isFromAgora(request, body)) return response.writeHead(401).end();

  // With a real provider, use its sandbox if the body has `test: true`.
  const { type, data } = JSON.parse(body);
  const answer = await calls[type]?.(data);
  response.writeHead(answer ? 200 : 404, { 'content-type': 'application/json' }).end(JSON.stringify(answer ?? {}));
}

createServer((request, response) =>
  respond(request, response).catch(error => {
    console.error(error);
    response.writeHead(500).end();
  }),
).listen(Number(PORT), '127.0.0.1', () => console.log(`listening on ${origin}`));
