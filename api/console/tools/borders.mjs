// Checks that no code outside the console imports or embeds a file of it. Shared code belongs in `api/browser`.
//
//   node tools/borders.mjs

import { readdirSync, readFileSync } from 'node:fs';
import { root } from './sources.mjs';

const PATH_INTO_CONSOLE = /['"`](\.\.\/)+(api\/)?console[/'"`]/;
/** Build scripts use this pair to turn a path in the source into an address. */
const SERVED_AS = '("../browser/", "../console/")';
/** The tests of the API test the console too. */
const SKIPPED = /^\.\.\/(console|src\/tests)$|\/(node_modules|dist)$/;

/** @param {string} folder @returns {string[]} */
const codeIn = folder =>
  readdirSync(new URL(folder, root), { withFileTypes: true }).flatMap(entry => {
    const path = `${folder}/${entry.name}`;
    if (SKIPPED.test(path)) return [];
    if (entry.isFile()) return /\.(m?js|ts|vue|css|rs)$/.test(path) ? [path] : [];
    return codeIn(path);
  });

const faults = ['..', '../../node'].flatMap(codeIn).flatMap(file =>
  readFileSync(new URL(file, root), 'utf8')
    .split('\n')
    .flatMap((line, at) => (PATH_INTO_CONSOLE.test(line.replace(SERVED_AS, '')) ? [`${file}:${at + 1}`] : [])),
);
for (const fault of faults) console.log(`${fault} uses a file of the console; move that file to api/browser`);
process.exitCode = faults.length ? 1 : 0;
