// Serves the web build on this computer, in a frame of a phone's size, and passes its requests on to the shop.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { preview } from 'vite';

const FRAME = `<!doctype html><meta charset="utf-8"><title>小程序预览</title>
<body style="margin:0;height:100vh;display:grid;place-items:center;background:#e8e9ec">
<iframe src="/" title="小程序" style="width:375px;height:min(780px,94vh);border:8px solid #1f2329;border-radius:28px"></iframe>`;

/** @param {string} folder @param {string} target the shop's address */
export async function servePreview(folder, target) {
  writeFileSync(join(folder, 'phone.html'), FRAME);

  const proxy = { '^/(api|media|console/texts)/': { target, changeOrigin: true } };
  const server = await preview({ configFile: false, build: { outDir: folder }, preview: { host: '127.0.0.1', proxy } });
  return { url: `${server.resolvedUrls.local[0]}phone.html`, close: () => server.close() };
}
