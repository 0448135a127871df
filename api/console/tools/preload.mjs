// Updates the modulepreload links in index.html, so that the browser fetches all modules of the frame in
// parallel. Run it after adding or removing a file in lib/, components/ or ../browser/.
//
//   node tools/preload.mjs

import { readFileSync, writeFileSync } from 'node:fs';
import { root, withImports } from './sources.mjs';

const links = withImports('app.js')
  .slice(1)
  .map(path => path.replace('../browser/', ''))
  .sort()
  .map(path => `  <link rel="modulepreload" href="${path}">\n`)
  .join('');
const file = new URL('index.html', root);
const page = readFileSync(file, 'utf8');
const preloads = /( *<link rel="modulepreload"[^\n]*\n)*( *<script type="module")/;
writeFileSync(
  file,
  page.replace(preloads, (_, __, script) => links + script),
);
console.log(`${links.split('\n').length - 1} modules`);
