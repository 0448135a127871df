// Lists texts without a Chinese translation, and translations that are unused or in the wrong file.
//
//   node tools/words.mjs

import { readFileSync } from 'node:fs';
import reference from '../../reference/page/zh-CN.js';
import storefront from '../../storefront/buying/zh-CN.js';
import first from '../lib/zh-CN/first.js';
import { root, sourcesIn, withImports } from './sources.mjs';

/** Texts of the frame whose keys are computed. */
const COMPUTED = ['System default', 'Light', 'Dark', ...['min', 'h', 'd'].flatMap(unit => [`{n} ${unit} ago`, `in {n} ${unit}`])];

/** Returns the texts of some files, each with a file that uses it. @param {string[]} files */
function textsOf(files) {
  const used = new Map(files.includes('app.js') ? COMPUTED.map(text => [text, 'computed']) : []);
  for (const file of files.filter(name => !name.startsWith('vendor/'))) {
    const source = readFileSync(new URL(file, root), 'utf8').replace(/^\s*(\/\/|\*).*/gm, '');
    for (const [, , text] of source.matchAll(/\bt\(\s*(['"])((?:\\.|(?!\1).)*)\1/g)) used.set(text.replaceAll("\\'", "'"), file);
    // Texts in lookup tables, which are translated where they are displayed.
    if (/basic\.js$/.test(file))
      for (const [, text] of source.matchAll(/: \['([A-Z][^']*)', '\w*', '\w+'\]/g)) used.set(text, file);
    if (/shell\.js$/.test(file))
      for (const [, label, group] of source.matchAll(/(?:label: '([A-Z][^']*)'|^ +'([A-Z][^']*)',$)/gm))
        used.set(label ?? group, file);
  }
  return used;
}

const used = textsOf(['app.js', ...sourcesIn('lib', 'components', 'pages')]);
// The pages of a first visit show no errors of fields.
const early = textsOf(withImports('app.js', 'pages/login.js', 'pages/today.js').filter(file => file !== 'lib/faults.js'));
const translations = await Promise.all(sourcesIn('lib/zh-CN').map(file => import(new URL(file, root).href)));
const known = translations.flatMap(part => Object.keys(part.default));

const faults = Object.entries({
  missing: [...used.keys()].filter(text => !known.includes(text)),
  'missing in the storefront': [...textsOf([...sourcesIn('../storefront'), 'lib/fulfilment.js']).keys()].filter(
    text => !(text in storefront),
  ),
  'missing in the reference': [...textsOf(sourcesIn('../reference/page')).keys()].filter(text => !(text in reference)),
  unused: known.filter(text => !used.has(text)),
  twice: known.filter((text, at) => known.indexOf(text) !== at),
  'move to first.js': known.filter(text => early.has(text) && !(text in first)),
}).flatMap(([fault, texts]) => texts.map(text => `${fault}  ${JSON.stringify(text)}   ${used.get(text) ?? ''}`));
for (const fault of faults) console.log(fault);
console.log(`${used.size - faults.length} passed, ${faults.length} failed`);
process.exitCode = faults.length ? 1 : 0;
