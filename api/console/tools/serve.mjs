// Serves the console from this folder, and the style sheets and the scripts of the storefront and the API
// reference, so that a change is visible after a reload. Everything else is forwarded to a running node. The
// headers are those of a node.
//
//   AGORA=http://127.0.0.1:8081 npm start        then open http://127.0.0.1:8090/console/

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer, request as send } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { extname, join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readTexts } from './sources.mjs';

const { AGORA = 'http://127.0.0.1:8081', PORT = '8090' } = process.env;
const root = fileURLToPath(new URL('../', import.meta.url));
const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.md': 'text/plain; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};
const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/** Returns the node's texts, replaced by those of the files. @param {string} tag @param {string} area */
async function withLocalTexts(tag, area) {
  const reply = await fetch(new URL(`/console/texts/${tag}/${area}.json`, AGORA));
  const { language, texts } = await reply.json();
  return JSON.stringify({ language, texts: { ...texts, ...readTexts('en', area), ...readTexts(tag, area) } });
}

/** Returns the file that a node has embedded for an address. @param {string} base @param {string} name */
function sourceOf(base, name) {
  const [, owner, module] = /^[\da-f]{16}\/(storefront|console)\/(.*)$/.exec(name) ?? [];
  const folder = owner ?? { console: 'console', assets: 'storefront', 'api-docs': 'reference' }[base];
  const path = module ?? (name || 'index.html');
  const own = join(root, '..', folder, path);
  return existsSync(own) ? own : join(root, '../browser', path);
}

const server = createServer(async (request, reply) => {
  const path = normalize(decodeURIComponent(new URL(request.url ?? '/', 'http://local').pathname));
  const [, base, name] = /^\/(console|assets|api-docs(?=\/page\/))\/(.*)$/.exec(path) ?? [];
  const [, tag, area] = /\/console\/texts\/([\w-]+)\/([\w-]+)\.json$/.exec(path) ?? [];
  if (area) {
    const texts = await withLocalTexts(tag, area).catch(console.error);
    return reply.writeHead(texts ? 200 : 502, { 'Content-Type': types['.json'], 'Cache-Control': 'no-store' }).end(texts);
  }
  // Only a node has the list of languages, the module that the build makes, and the shop's own styles and scripts.
  const isOfShop = /^\/assets\/(themes?\/|scripts\/|own\.css)/.test(path);
  if (!base || name.endsWith('texts/languages.json') || name.endsWith('vendor/countries.js') || isOfShop) {
    const { method, headers } = request;
    const forwarded = send(new URL(request.url ?? '/', AGORA), { method, headers }, answer => {
      reply.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(reply);
    });
    forwarded.on('error', error => reply.writeHead(502).end(`${AGORA} does not answer: ${error.message}\n`));
    return request.pipe(forwarded);
  }
  const file = sourceOf(base, name);
  const type = types[/** @type {keyof types} */ (extname(file))];
  const body = type && (await readFile(file).catch(() => undefined));
  if (!body) return reply.writeHead(404).end();
  reply.writeHead(200, {
    'Content-Type': type,
    'Cache-Control': 'no-store',
    'Content-Security-Policy': policy,
    'X-Content-Type-Options': 'nosniff',
    'Referrer-Policy': 'same-origin',
  });
  // A node serves the shared files among those of the console.
  reply.end(file.endsWith('.js') ? String(body).replaceAll('../browser/', '../console/') : body);
});
server.on('upgrade', (request, browser) => {
  const { hostname, port } = new URL(AGORA);
  const node = connect(Number(port || 80), hostname);
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
  node.write(`GET ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
  pipeline(browser, node, browser, () => {});
});
server.listen(Number(PORT), '127.0.0.1', () => console.log(`http://127.0.0.1:${PORT}/console/ with ${AGORA}`));
