// Common clients for WebSockets and Server-Sent Events resume without a gap.

import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { EventSource } from 'eventsource';
import { WebSocket } from 'ws';
import { api, eventIds, head, key, listen, order, port, restart, start, until } from './shop.mjs';

/** Starts a proxy to the node, which can be cut and restored. */
async function network() {
  const sockets = new Set();
  let isUp = true;
  const server = createServer(socket => {
    sockets.add(socket);
    if (isUp) pipeline(socket, connect(port, '127.0.0.1'), socket, () => sockets.delete(socket));
    else socket.resetAndDestroy();
  });
  const cut = () => {
    isUp = false;
    for (const socket of sockets) socket.destroy();
  };
  return { host: `127.0.0.1:${await listen(server)}`, cut, restore: () => (isUp = true) };
}

/** Follows the shop as the manual says. Returns the frames so far. */
function followWithWs(host, signal) {
  const frames = [];
  const position = {};
  const talk = async () => {
    const { ticket } = await api('POST', '/ws/ticket', {});
    const socket = new WebSocket(`ws://${host}/api/v2/ws?${new URLSearchParams({ ticket, ...position })}`);
    socket.on('message', text => {
      const frame = JSON.parse(text);
      for (const name of ['resume_after', 'lineage']) if (name in frame) position[name] = frame[name];
      frames.push(frame);
    });
    await new Promise(closed => socket.on('close', closed).on('error', closed));
  };
  const follow = async () => {
    while (!signal.aborted)
      await talk()
        .catch(() => {})
        .then(() => sleep(100));
  };
  follow();
  return frames;
}

test('ws, websockets and eventsource miss nothing when the connection or the node is lost', async t => {
  const { host, cut, restore } = await network();
  const after = await head();
  const sockets = { ws: followWithWs(host, t.signal), websockets: start('python3', ['follow.py', host, key]).lines };
  const streamed = [];
  const source = new EventSource(`http://${host}/api/v2/changes?after=${after}&types=*`, {
    fetch: (url, init) => fetch(url, { ...init, headers: { ...init.headers, authorization: `Bearer ${key}` } }),
  });
  source.onmessage = ({ data }) => streamed.push(JSON.parse(data).id);
  t.after(() => {
    source.close();
    cut();
  });
  for (const [name, frames] of Object.entries(sockets)) await until(name, () => frames.length);

  const assertComplete = async () => {
    const expected = await eventIds(after);
    await until('eventsource', () => streamed.includes(expected.at(-1)));
    assert.deepEqual(streamed, expected);
    for (const [name, frames] of Object.entries(sockets)) {
      const ids = () => frames.filter(frame => frame.event === 'event').map(frame => frame.data.id);
      await until(name, () => ids().includes(expected.at(-1)));
      assert.deepEqual(ids(), expected, name);
    }
  };
  await order();
  await assertComplete();

  cut();
  await order();
  restore();
  await order();
  await assertComplete();

  await restart();
  await order();
  await assertComplete();
});
