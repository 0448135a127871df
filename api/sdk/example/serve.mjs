// Serves the example. Any host for static files can do the same.

import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';

const { AGORA = 'http://127.0.0.1:8081', PORT = 3000 } = process.env;

const server = createServer(async ({ url }, response) => {
  const isScript = /^(\/node_modules\/agora-shop-sdk)?\/dist\/\w+\.js$/.test(url);
  const text = await readFile(new URL(isScript ? `.${url}` : 'index.html', import.meta.url), 'utf8').catch(() => '');
  response.writeHead(text ? 200 : 404, { 'Content-Type': isScript ? 'text/javascript' : 'text/html' });
  response.end(text.replace('$AGORA', AGORA));
});
server.listen(PORT, '127.0.0.1', () => console.log(`http://localhost:${server.address().port}`));
