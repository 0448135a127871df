// The recorded OpenAPI document, and the files that are generated from it.

import { readFileSync, writeFileSync } from 'node:fs';
import { root } from './sources.mjs';

export const record = JSON.parse(readFileSync(new URL('../record/openapi.json', root), 'utf8'));

/** @param {string} fault */
export function fail(fault) {
  console.log(fault);
  process.exitCode = 1;
}

/** Writes a file. With `--check`, it fails instead if the file differs. @param {string} path @param {string[]} lines */
export function generate(path, lines) {
  const file = new URL(path, root);
  const text = `// Generated from api/record/openapi.json by \`npm run types\`. Do not edit.\n\n${lines.join('\n')}\n`;

  if (!process.argv.includes('--check')) writeFileSync(file, text);
  else if (readFileSync(file, 'utf8') !== text) fail(`${path} differs from the API; run \`npm run types\``);
}
