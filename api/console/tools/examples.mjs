// Records the examples of the API reference: starts a new demo shop, and sends it the requests of `../reference/tour`.
//
//   node tools/examples.mjs ../../target/debug/agora [port]        uses six ports, by default from 18081

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { recordTour } from '../../reference/tour/tour.mjs';
import { root } from './sources.mjs';

const [program = '../../target/debug/agora', port = '18081'] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'agora-examples-'));
const cluster = spawn(program, ['dev', '--json', '--http-port', port, '--data-dir', folder], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
const ended = once(cluster, 'exit');
const receiver = createServer((_, response) => response.end('ok')).listen(0, '127.0.0.1');
try {
  await once(receiver, 'listening');
  const receiverUrl = `http://127.0.0.1:${receiver.address().port}/agora`;
  const { value: ready } = await createInterface(cluster.stdout)[Symbol.asyncIterator]().next();
  if (!ready) throw new Error(`${program} has not started a cluster`);
  const picture = new Blob([readFileSync(new URL('../docs/images/storefront.jpg', root))]);
  const examples = await recordTour(`http://127.0.0.1:${port}`, JSON.parse(ready), picture, receiverUrl);
  const lines = Object.keys(examples)
    .sort()
    .map(name => `${JSON.stringify(name)}: ${JSON.stringify(examples[name])}`);
  const text = `{\n${lines.join(',\n')}\n}\n`
    .replaceAll(receiverUrl, 'https://erp.example.com/agora')
    .replaceAll(folder, '/var/lib/agora')
    .replaceAll(`http://127.0.0.1:${port}`, 'https://shop.example.com')
    .replace(/127\.0\.0\.1:(\d+)/g, (_, used) => `n${((used - port) % 3) + 1}:${used - port < 3 ? 8081 : 7401}`);
  writeFileSync(new URL('../reference/page/recorded.json', root), text);
  console.log(`${lines.length} examples recorded`);
} finally {
  receiver.close();
  cluster.kill();
  await ended;
  rmSync(folder, { recursive: true });
}
