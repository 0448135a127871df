// Compiles the sources for one platform.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Resvg, initWasm } from '@resvg/resvg-wasm';
import { chineseTexts, icon, read, root, write } from './generate.mjs';

const TARGETS = { wechat: 'mp-weixin', alipay: 'mp-alipay', web: 'h5' };
const { tabBar, ...pages } = JSON.parse(read('pages.json'), (name, value) =>
  ['text', 'navigationBarTitleText'].includes(name) ? chineseTexts[value] : value,
);

await initWasm(readFileSync(join(root, 'node_modules/@resvg/resvg-wasm/index_bg.wasm')));

/** The tab bar takes only pictures from the package. @param {string} path @param {string} colour */
function drawTab(path, colour) {
  const svg = icon(path.split(/[/.]/)[1]).replace('currentColor', colour);
  write(`src/${path}`, new Resvg(svg, { fitTo: { mode: 'width', value: 81 } }).render().asPng());
}

/**
 * Returns the folder of the result.
 * @param {string} platform @param {{ url: string, appId: string, name?: string, accent?: string }} settings
 */
export function compile(platform, { url, appId, name = '商城', accent = tabBar.selectedColor }) {
  for (const tab of tabBar.list) {
    drawTab(tab.iconPath, tabBar.color);
    drawTab(tab.selectedIconPath, accent);
  }
  write('src/pages.json', JSON.stringify({ ...pages, tabBar: { ...tabBar, selectedColor: accent } }));

  const manifest = {
    name,
    vueVersion: '3',
    locale: 'zh-Hans',
    uniStatistics: { enable: false },
    'mp-weixin': {
      appid: appId,
      setting: { urlCheck: url.startsWith('https:'), es6: true, enhance: true, minified: true },
      lazyCodeLoading: 'requiredComponents',
    },
    'mp-alipay': { appid: appId, component2: true, styleIsolation: 'apply-shared' },
  };
  write('src/manifest.json', JSON.stringify(manifest));

  const folder = resolve(root, process.env.AGORA_DIST ?? 'dist', platform);
  // Without `CI`, uni-app reports the build and the app's id to its maker.
  const env = { ...process.env, CI: '1', UNI_OUTPUT_DIR: folder, AGORA_BUILD: JSON.stringify({ platform, url, appId, accent }) };
  const command = ['node_modules/@dcloudio/vite-plugin-uni/bin/uni.js', 'build', '-p', TARGETS[platform]];
  execFileSync(process.execPath, command, { cwd: root, env, stdio: ['ignore', 'ignore', 'inherit'] });
  return folder;
}
