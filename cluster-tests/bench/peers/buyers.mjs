// Guests who check out at another shop on this machine, as those of `agora bench checkout` do.
//
//   node buyers.mjs vendure|medusa GOODS_FILE usual|fewest CONNECTIONS SECONDS PORT…
//
// With 0 seconds, each connection is one buyer of the first product. Prints a line of JSON for each guest.

import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { json } from 'node:stream/consumers';

/**
 * @typedef {(path: string, headers: object, body: object) => Promise<{ response: import('node:http').IncomingMessage, body: any }>} Post
 * @typedef {{ post: Post, goods: any, lines: { id: string }[], email: string, isFewest: boolean }} Guest
 * @typedef {(guest: Guest) => Promise<{ isPaid: boolean, total: number, tax: number }>} CheckOut amounts are in minor units
 */

const TIMEOUT_MS = 120_000;
const SHIPPING_MINOR = 1200;

const [shop, goodsFile, requests, ...numbers] = process.argv.slice(2);
const [connections, seconds, ...ports] = numbers.map(Number);
/** @type {{ checkOut: CheckOut, SOLD_OUT: RegExp }} */
const { checkOut, SOLD_OUT } = await import(`./${shop}/checkout.mjs`);
const goods = JSON.parse(readFileSync(goodsFile, 'utf8'));
/** @type {(bound: number) => number} */
const below = bound => Math.floor(Math.random() * bound);

/** @type {(port: number, email: string) => Promise<void>} */
async function buy(port, email) {
  /** @type {Post} */
  const post = async (path, own, body) => {
    const headers = { 'content-type': 'application/json', ...own };
    const options = { host: '127.0.0.1', port, path, method: 'POST', headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const response = await new Promise((resolve, reject) => request(options, resolve).on('error', reject).end(JSON.stringify(body)));
    return { response, body: await json(response) };
  };
  const { variants } = goods;
  const first = seconds === 0 ? 0 : below(variants.length);
  const lines = [first, (first + 1 + below(variants.length - 1)) % variants.length].map(at => variants[at]);
  const order = await checkOut({ post, goods, lines, email, isFewest: requests === 'fewest' });
  const total = ((lines[0].price + lines[1].price) * 9) / 10 + SHIPPING_MINOR;
  if (!order.isPaid || order.total !== total || !(order.tax > 0)) {
    throw new Error(`expected a paid order of ${total} with tax: ${JSON.stringify(order)}`);
  }
}

const endMs = Date.now() + seconds * 1000;
let guests = 0;
await Promise.all(
  Array.from({ length: connections }, async (_, connection) => {
    do {
      const begun = Date.now() / 1000;
      const result = await buy(ports[connection % ports.length], `guest-${guests++}@example.com`).then(
        () => 'paid',
        error => (SOLD_OUT.test(error.message) ? 'refused' : error.message),
      );
      console.log(JSON.stringify({ begun, ended: Date.now() / 1000, result }));
    } while (Date.now() < endMs);
  }),
);
