// Finds the source files of the console, for the other tools. Paths are relative to its folder.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

export const root = new URL('../', import.meta.url);
export const catalogue = new URL('../texts/', root);

/** Returns a file of the catalogue, if it exists. @param {string} tag @param {string} area */
export function readTexts(tag, area) {
  const file = new URL(`${tag}/${area}.json`, catalogue);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

/** Returns the scripts and style sheets in some folders and below. @param {string[]} folders */
export const sourcesIn = (...folders) =>
  folders.flatMap(folder =>
    readdirSync(new URL(folder, root), { recursive: true })
      .map(name => `${folder}/${String(name).replaceAll('\\', '/')}`)
      .filter(name => /\.(m?js|css)$/.test(name)),
  );

/** @param {string} path */
export const isVendored = path => path.startsWith('../browser/vendor/');

/** Returns the modules, followed by all that they import statically. @param {string[]} paths */
export function withImports(...paths) {
  const seen = new Set(paths);
  for (const path of seen) {
    if (path === '../browser/vendor/countries.js') continue; // Only the build has it.
    const file = new URL(path, root);
    const imports = readFileSync(file, 'utf8').matchAll(/^(?:import|export)\b[^'"(]*['"](\.[^'"]+)['"]|from"(\.[^"]+)"/gm);
    for (const [, own, vendored] of imports) seen.add(posix.join(posix.dirname(path), own ?? vendored));
  }
  return [...seen];
}
