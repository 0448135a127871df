// The library of Standard Webhooks verifies what the shop and `agora webhooks` send.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Webhook } from 'standardwebhooks';
import { agora, api, config, eventIds, head, listen, order, restart, start, until } from './shop.mjs';

const types = ['order.*', 'catalog.*', 'inventory.*'];

/** Starts a server. `paid(n)` waits for the message about the nth payment. */
async function receiver() {
  const calls = [];
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    calls.push({ headers: request.headers, body, event: JSON.parse(body) });
    response.writeHead(204, { connection: 'close' }).end();
  });
  const paid = n => until(`payment ${n}`, () => calls.filter(call => call.event.type === 'order.order.paid')[n - 1]);
  return { url: `http://127.0.0.1:${await listen(server)}/hook`, calls, paid };
}

const verify = (secret, { body, headers }) => new Webhook(secret).verify(body, headers);
const sendTest = words => promisify(execFile)(agora, ['webhooks', 'test', 'order.order.paid', '--config', config, ...words]);

test('deliveries are valid for the secret, and during a rotation also for the previous one', async () => {
  const { url, calls, paid } = await receiver();
  const { id, secret } = await api('POST', '/webhooks', { url, types });
  await order();
  const first = await paid(1);
  await api('POST', `/webhooks/${id}/ping`, {});
  for (const call of calls) assert.equal(verify(secret, call).id, call.headers['webhook-id']);
  assert.throws(() => verify(secret, { ...first, body: `${first.body} ` }), /No matching signature/);

  const secrets = [secret];
  for (const payment of [2, 3]) {
    secrets.unshift((await api('POST', `/webhooks/${id}/rotate-secret`, {})).secret);
    await order();
    for (const valid of secrets.slice(0, 2)) verify(valid, await paid(payment));
  }
  const last = await paid(3);
  assert.throws(() => verify(secret, last), /No matching signature/);
  await api('DELETE', `/webhooks/${id}`);
});

test('forwarded events equal those of a webhook, and continue after the node is killed', async () => {
  const [real, local] = [await receiver(), await receiver()];
  const begin = async () => {
    const program = start(agora, ['webhooks', 'listen', '--forward', local.url, '--json', '--config', config]);
    return { program, ...(await until('the secret', () => program.lines[0])) };
  };
  const webhook = await api('POST', '/webhooks', { url: real.url, types: ['*'] });
  const after = await head();
  const { program, secret } = await begin();
  await order();
  await local.paid(1);
  await restart();
  await order();

  const expected = await eventIds(after);
  await until('a line for each event', () => program.lines.length > expected.length);
  assert.deepEqual(
    local.calls.map(call => verify(secret, call).id),
    expected,
  );
  const constant = headers => ({ ...headers, host: '', 'webhook-timestamp': '', 'webhook-signature': '' });
  // The webhook also has the event of its own creation, which the next one names.
  for (const { event, body, headers } of local.calls.slice(1)) {
    const twin = await until(event.id, () => real.calls.find(call => call.event.id === event.id));
    assert.deepEqual([String(body), constant(headers)], [String(twin.body), constant(twin.headers)]);
  }
  program.kill('SIGINT');
  assert.deepEqual(await once(program, 'exit'), [0, null]);
  assert.equal((await begin()).secret, secret);

  await sendTest(['--forward', local.url]);
  await sendTest(['--webhook', webhook.id]);
  const testOf = ({ calls }) => calls.find(call => call.event.test);
  assert.deepEqual({ ...verify(secret, testOf(local)), id: '' }, { ...verify(webhook.secret, testOf(real)), id: '' });
});
