// Measures a product feed of 100,000 SKUs on sale, and the memory that the node needs for it. The shop must be open.
// An empty one is filled first.
//
//   node tools/feed-speed.mjs URL SHOP_KEY PID_OF_THE_NODE

import { readFileSync } from 'node:fs';

const PRODUCTS = 20_000;
const SIZES = ['XS', 'S', 'M', 'L', 'XL'];
const CLIENTS = 32;
const PIXEL = Buffer.from('R0lGODlhAQABAIAAAAAAAP///ywAAAAAAQABAAACAkQBADs=', 'base64');
const [home, key, pid] = process.argv.slice(2);

/** @param {string} path @param {object} [body] */
async function api(path, body) {
  const type = body === PIXEL ? 'image/gif' : 'application/json';
  const headers = { Authorization: `Bearer ${key}`, 'Idempotency-Key': crypto.randomUUID(), 'Content-Type': type };
  const reply = await fetch(`${home}/api/v2${path}`, {
    method: body ? 'POST' : 'GET',
    headers,
    body: body === PIXEL ? PIXEL : JSON.stringify(body),
  });
  if (!reply.ok) throw new Error(`${path}: ${await reply.text()}`);
  return reply.json();
}

async function fill() {
  const media = [{ hash: (await api('/files', PIXEL)).hash, alt: '' }];
  const price = { amount: 4_900, currency: (await api('/settings')).currency };
  const common = { status: 'ACTIVE', description: 'A shirt of soft cotton. '.repeat(10), options: ['Size'], media };
  const numbers = Array(PRODUCTS).keys();
  const client = async () => {
    for (const at of numbers) {
      const variants = SIZES.map(size => ({ code: `${at}-${size}`, options: [size], price, on_hand: 5 }));
      await api('/products', { ...common, title: `Shirt ${at}`, variants });
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  await api('/promotions', { code: 'TEN', type: 'PERCENT', off_bps: 1_000 });
}

const memoryMb = () => Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;

if (!(await api('/skus?limit=1')).data.length) await fill();
const { id } = (await api('/product-feeds')).data[0] ?? (await api('/product-feeds', { service: 'GOOGLE' }));

for (const round of [1, 2, 3]) {
  const memory = [memoryMb()];
  const sampler = setInterval(() => memory.push(memoryMb()), 20);
  const started = performance.now();
  const xml = await (await fetch(`${home}/product-feeds/${id}.xml`)).text();
  const seconds = (performance.now() - started) / 1_000;
  clearInterval(sampler);

  console.log({ round, items: xml.split('<item>').length - 1, seconds, addedMemoryMb: Math.max(...memory) - memory[0] });
}
