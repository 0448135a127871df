// The node of a file of tests. Importing this module starts it, and registers the hook that ends all programs.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

export const agora = process.env.AGORA_NODE;
export const dir = mkdtempSync('node-');
export const config = `${dir}/n1.toml`;

const programs = [];
after(() => programs.forEach(program => program.kill('SIGKILL')));

/** Starts a program. Its `lines` are what it has printed so far, parsed as JSON. */
export function start(path, words, stderr = 'inherit') {
  const program = Object.assign(spawn(path, words, { stdio: ['pipe', 'pipe', stderr] }), { lines: [] });
  createInterface(program.stdout).on('line', line => program.lines.push(JSON.parse(line)));
  programs.push(program);
  return program;
}

/** Returns the first result of `check` that is true. */
export async function until(what, check) {
  for (const deadline = Date.now() + 30_000; Date.now() < deadline; await sleep(20)) {
    const result = await check();
    if (result) return result;
  }
  assert.fail(`timeout while waiting for ${what}`);
}

/** Lets a server listen on loopback without keeping the tests alive, and returns its port. */
export async function listen(server, port = 0) {
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}

/** Returns a port below those of outgoing connections, which could take it while the node restarts. */
async function freePort(first) {
  for (let port = first; port < 32_000; port += 1) {
    const server = createServer();
    if (await listen(server, port).catch(() => 0)) return once(server.close(), 'close').then(() => port);
  }
  assert.fail('there is no free port');
}

export const port = await freePort(Number(process.env.AGORA_PORT ?? 20_000));
export const home = `http://127.0.0.1:${port}`;
execFileSync(agora, ['init', '--nodes', '1', '--dir', dir, '--http-port', port, '--peer-port', await freePort(port + 1)]);
execFileSync(agora, ['certificate', '--new-ca', '--ca-key', `${dir}/ca.key`, '--hosts', '127.0.0.1', '--out', `${dir}/mail`]);
const settings = readFileSync(config, 'utf8')
  .replace(/^(# ?)?private_networks = .*/gm, 'private_networks = "allow"')
  .replace(/^(# ?)?ca_file = .*/m, 'ca_file = "ca.crt"');
writeFileSync(config, settings);
export const key = settings.match(/^shop = "(.*)"/m)[1];

export async function send(method, path, body) {
  const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json', 'accept-language': 'en' };
  if (method !== 'GET') headers['idempotency-key'] = randomUUID();
  if (method === 'PATCH' || method === 'DELETE') headers['if-match'] = '*';
  const reply = await fetch(`${home}/api/v2${path}`, { method, headers, body: body && JSON.stringify(body) });
  const text = await reply.text();
  return { status: reply.status, body: text && JSON.parse(text) };
}

export async function api(method, path, body) {
  const reply = await send(method, path, body);
  assert.ok(reply.status < 300, `${method} ${path}: ${JSON.stringify(reply.body)}`);
  return reply.body;
}

let node;
/** Kills the node if it runs, and starts it. */
export async function restart() {
  if (node?.kill('SIGKILL')) await once(node, 'exit');
  node = start(agora, ['start', '--config', config, '--exit-with-stdin'], openSync(`${dir}/node.log`, 'a'));
  await until('the node', async () => (await fetch(`${home}/readyz`).catch(() => null))?.ok);
}
await restart();

/** Places and pays an order. Each step is a log entry with several events. */
export async function order() {
  const price = { amount: 100, currency: 'CNY' };
  const variants = [{ code: randomUUID(), price, on_hand: 1 }];
  const product = await api('POST', '/products', { title: '茶 "tea" 🍵', description: 'One\nTwo', status: 'ACTIVE', variants });
  const items = [{ sku_id: product.variants[0].sku_id, quantity: 1 }];
  const account = await api('POST', '/accounts', { name: 'Ada', kind: 'customer' });
  await api('POST', `/wallets/${account.id}/adjust`, { amount: price, reason: 'opening balance' });
  const { order_no } = await api('POST', '/orders', { user_id: account.id, items });
  await api('POST', `/orders/${order_no}/pay`, { provider: 'balance' });
}

export const head = async () => (await api('GET', '/changes?limit=1')).head_index;
export const eventIds = async after => (await api('GET', `/changes?after=${after}&types=*&limit=1000`)).data.map(({ id }) => id);
