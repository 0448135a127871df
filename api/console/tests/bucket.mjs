// A bucket in memory, and the fields that name it.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { page } from './browser.mjs';
import { fill } from './buyer.mjs';

/** @param {Map<string, Buffer>} objects @param {string} prefix */
function listing(objects, prefix) {
  const time = `<LastModified>${new Date().toISOString()}</LastModified>`;
  const found = [...objects].filter(([name]) => name.startsWith(prefix));
  const items = found.map(([name, bytes]) => `<Contents><Key>${name}</Key><Size>${bytes.length}</Size>${time}</Contents>`);
  return `<ListBucketResult>${items.join('')}</ListBucketResult>`;
}

/**
 * Returns the endpoint of a bucket that works while `status()` is 200, and otherwise answers with that.
 * @param {import('node:test').TestContext} context @param {() => number} status
 */
export async function startBucket(context, status) {
  const objects = new Map();
  const bucket = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => null);
    const { pathname, searchParams } = new URL(request.url, 'http://bucket');
    const name = pathname.replace('/lake/', '');
    const reply = (code, content = '') =>
      response.writeHead(code, { etag: '"1"', connection: 'close', 'content-length': content.length }).end(content);

    const code = body ? status() : 400;
    if (code !== 200) return reply(code);
    if (searchParams.has('list-type')) return reply(200, listing(objects, searchParams.get('prefix')));
    if (request.method === 'GET') return reply(objects.has(name) ? 200 : 404, objects.get(name));

    if (request.method === 'PUT') objects.set(name, body);
    else objects.delete(name);
    return reply(200);
  }).listen(0, '127.0.0.1');
  context.after(() => bucket.close());
  await once(bucket, 'listening');
  return `http://127.0.0.1:${bucket.address().port}`;
}

/** @param {string} endpoint */
export async function fillBucket(endpoint) {
  await fill('Endpoint', endpoint);
  await page.getByRole('textbox', { name: 'Bucket', exact: true }).fill('lake');
  await fill('Access key ID', 'shop');
  await fill('Secret access key', 'not a real key');
}
