// Checks that every error which the API reports about a field has a translation in `lib/faults.js`, and
// every problem of an imported row one in `pages/import-problems.js`. Both are read from the source of
// the API, next to this folder.
//
//   node tools/faults.mjs

import { readdirSync, readFileSync } from 'node:fs';

// The module reads the language and the preferences of a browser, and updates its clock.
Object.assign(globalThis, {
  setInterval: () => 0,
  document: { documentElement: { lang: 'en' } },
  localStorage: { getItem: () => null, setItem() {} },
});
const { isKnown } = await import('../lib/faults.js');

const source = new URL('../../src/', import.meta.url);
/** Messages of requests that no page of the console sends, by the file that has them. */
const elsewhere = {
  'accounts.rs': [/^must be customer or house$/],
  'orders/bodies.rs': [/^the only payment provider is balance$/, /^must have 1 to \d+ orders/],
  'price_lists.rs': [/^SKU .+ does not exist$/, /^there is another price of this SKU/],
  'product_bodies.rs': [/^must be a hash of 64/],
};

const messages = readdirSync(source, { recursive: true })
  .map(name => String(name).replaceAll('\\', '/'))
  .filter(name => name.endsWith('.rs') && !/(^|\/)tests?(\/|\.rs)/.test(name))
  .flatMap(file => {
    const [code] = readFileSync(new URL(file, source), 'utf8').split('#[cfg(test)]');
    return (
      [...code.matchAll(/format_args!\(\s*"((?:\\.|[^"\\])*)"/gs)]
        // Joined lines, and an example for each value.
        .map(([, text]) => text.replace(/\\\n\s*/g, '').replace(/\{[^}]*\}/g, '7'))
        // Pointers, addresses and values alone are not messages.
        .filter(text => / /.test(text) && !/^(\/|https?:)/.test(text))
        .map(text => ({ file, text }))
    );
  });
const missing = messages.filter(
  ({ file, text }) => !isKnown(text) && !elsewhere[/** @type {keyof typeof elsewhere} */ (file)]?.some(one => one.test(text)),
);
for (const { file, text } of missing) console.log(`missing  ${JSON.stringify(text)}   ${file}`);
console.log(`${messages.length - missing.length} errors of fields passed, ${missing.length} failed`);

const read = path => readFileSync(new URL(path, import.meta.url), 'utf8');
const codes = /enum ProblemCode \{([^}]*)/
  .exec(read('../../files/src/problem.rs'))[1]
  .match(/\w+/g)
  .map(name => name.replace(/\B[A-Z]/g, '_$&').toUpperCase());
const untranslated = codes.filter(code => !read('../pages/import-problems.js').includes(` ${code}: t(`));
for (const code of untranslated) console.log(`missing  ${code}   pages/import-problems.js`);
console.log(`${codes.length - untranslated.length} problems of rows passed, ${untranslated.length} failed`);
process.exitCode = missing.length || untranslated.length || !messages.length ? 1 : 0;
