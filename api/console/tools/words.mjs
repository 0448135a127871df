// Checks the catalogue in `api/texts` against the code: lists the texts that are missing, unused, in a file
// twice, or have wrong placeholders or plural forms.
//
//   node tools/words.mjs

import { readdirSync, readFileSync } from 'node:fs';
import { catalogue, isVendored, readTexts, root, sourcesIn, withImports } from './sources.mjs';

/** Texts of the frame whose keys are computed. */
const COMPUTED = ['System default', 'Light', 'Dark', ...['min', 'h', 'd'].flatMap(unit => [`{n} ${unit} ago`, `in {n} ${unit}`])];

/** Returns the texts of some files, each with a file that uses it. @param {string[]} files */
function textsOf(files) {
  const used = new Map(files.includes('app.js') ? COMPUTED.map(text => [text, 'computed']) : []);
  for (const file of files.filter(name => !isVendored(name))) {
    const source = readFileSync(new URL(file, root), 'utf8').replace(/^\s*(\/\/|\*).*/gm, '');
    for (const [, , text] of source.matchAll(/\bt\(\s*(['"])((?:\\.|(?!\1).)*)\1/g)) used.set(text.replaceAll("\\'", "'"), file);
    // Texts in lookup tables, which are translated where they are displayed.
    if (/basic\.js$/.test(file))
      for (const [, text] of source.matchAll(/: \['([A-Z][^']*)', '\w*', '\w+'\]/g)) used.set(text, file);
    if (/places\.js$/.test(file))
      for (const [, label] of source.matchAll(/(?:label: |reports\(|grouped\()'([A-Z][^']*)'/g)) used.set(label, file);
  }
  return used;
}

/** Texts that buyers see in the shared components. */
const OF_COMPONENTS = ['Decrease', 'Increase', 'Enter an amount such as 12.50', '{currency} allows up to {n} decimals'];

const read = (/** @type {string} */ file) => readFileSync(new URL(file, root), 'utf8');
const keysOf = (/** @type {string[]} */ files) => [...textsOf(files).keys()];
/** @param {string[]} files @param {RegExp} pattern */
const matchesIn = (files, pattern) =>
  files.flatMap(file => [...read(file).split('#[cfg(test)]')[0].matchAll(pattern)]).map(match => match[1]);
const placeholders = (/** @type {string} */ text) => [...new Set(text.match(/\{\w*\}/g))].sort();

/** @param {string} folder */
const rustIn = folder =>
  readdirSync(new URL(`../${folder}`, root), { recursive: true })
    .filter(name => name.endsWith('.rs') && !name.endsWith('tests.rs'))
    .map(name => `../${folder}/${name}`);
/** Returns the keys that an English file has under names such as `order.paid.subject`. @param {string} area */
const namedIn = area => Object.entries(readTexts('en', area)).flatMap(([name, keys]) => (name.includes(' ') ? [] : keys));
/** Rust chooses some keys in tables and branches, so any literal counts that is translated. @param {string} area @param {string[]} files */
const literalsOf = (area, files) =>
  Object.keys(readTexts('zh-CN', area)).filter(key => files.some(file => read(file).includes(`"${key}"`)));

const ofConsole = keysOf(['app.js', ...sourcesIn('lib', 'components', 'pages', '../browser')]);
const early = keysOf(withImports('app.js', 'pages/login.js', 'pages/today.js'));
const COUNTRY_FOLDER = '../subjects/pricing/countries/';
const filesOfCountries = readdirSync(new URL(COUNTRY_FOLDER, root)).map(name => COUNTRY_FOLDER + name);
const sentences = readTexts('en', 'errors');

/** The keys that the code uses, by area. */
const needed = {
  'console-start': early,
  console: ofConsole.filter(key => !early.includes(key)),
  errors: [
    ...Object.values(sentences),
    ...matchesIn(['../base/src/response/problem/codes.rs'], /\d{3},\s*"\w+",\s*"([^"]*)"/g),
    ...matchesIn(['../base/src/shared/order_status.rs'], /=> "([a-z][^"]*)"/g),
  ],
  messages: namedIn('messages'),
  outlines: namedIn('outlines'),
  alerts: [
    ...namedIn('alerts'),
    ...literalsOf('alerts', ['../subjects/alerts/src/delivery.rs', '../subjects/notifications/src/facts.rs']),
  ],
  papers: [
    ...literalsOf('papers', [...rustIn('papers/src'), '../language/src/days.rs', ...filesOfCountries]),
    ...matchesIn(rustIn('papers/src'), /(?:Papers, |\.say\()"([^"]*)"/g),
  ],
  reports: [
    ...literalsOf('reports', rustIn('subjects/reports/src')),
    ...matchesIn(rustIn('subjects/reports/src'), /(?:ReportColumn::\w+|StepFigure::new|metric)\([^"()]*"\w+", "([^"]*)"/g),
  ],
  'mini-program': [
    ...keysOf(
      readdirSync(new URL('../miniprogram/src', root), { recursive: true })
        .filter(name => /\.(vue|ts)$/.test(name) && !name.includes('generated'))
        .map(name => `../miniprogram/src/${name}`),
    ),
    ...matchesIn(['../miniprogram/pages.json'], /"(?:navigationBarTitleText|text)": "([^"]*)"/g),
  ],
  reference: keysOf(sourcesIn('../reference/page')),
  storefront: [
    ...keysOf([...sourcesIn('../storefront/buying'), '../browser/lib/fulfilment.js', '../browser/components/own-field.js']),
    ...OF_COMPONENTS,
    ...matchesIn(rustIn('storefront/src'), /\.(?:say|fill)\(\s*"([^"]*)"/g),
    ...matchesIn(
      readdirSync(new URL('../storefront/theme', root), { recursive: true })
        .filter(name => name.endsWith('.html'))
        .map(name => `../storefront/theme/${name}`),
      /\bt\("([^"]*)"/g,
    ),
    ...matchesIn(sourcesIn('pages/shop/look'), /firstText\(look.shop, '([^']*)'/g),
  ],
};

/** Whether a translation has each form of its language, with the right placeholders. @param {string} key @param {any} text @param {Record<string, number[]>} plurals */
function fits(key, text, plurals) {
  const agree = (/** @type {string} */ english, form = '') =>
    form && !form.includes('|') && String(placeholders(english)) === String(placeholders(form));
  if (typeof text === 'string') return agree(key, text);

  const needsOther = Object.values(plurals).flat().length < 200;
  const categories = [...Object.keys({ ...plurals, ...text }), ...(needsOther ? ['other'] : [])];
  const isRight = (/** @type {string} */ name) =>
    agree(key, text[name]) || (name === 'one' && agree(key.split('|')[0], text.one));
  return /\{n\}|\|/.test(key) && categories.every(isRight);
}

/** A language may lack an area. Only one with a parent may lack a part of it. @param {string} tag @param {string} area */
function faultsOf(tag, area) {
  const texts = readTexts(tag, area);
  if (!texts) return [];

  const { parent, plurals } = readTexts(tag, 'language');
  const keys = Object.keys(texts);
  const used = new Set(needed[area]);
  const written = matchesIn([`../texts/${tag}/${area}.json`], /^ {2}"((?:\\.|[^"\\])*)":/gm).sort();
  return Object.entries({
    missing: parent ? [] : [...used].filter(key => !Object.hasOwn(texts, key)),
    // The reference also translates the titles in the OpenAPI document.
    unused: area === 'reference' ? [] : keys.filter(key => !used.has(key)),
    twice: written.filter((key, at) => key === written[at + 1]),
    'wrong placeholders or forms': keys.filter(key => !fits(key, texts[key], plurals)),
  }).flatMap(([fault, found]) => found.map(key => `${tag}/${area}.json: ${fault}  ${JSON.stringify(key)}`));
}

const tags = readdirSync(catalogue).filter(name => !['en', 'src'].includes(name) && !name.includes('.'));
const problemCodes = matchesIn(['../files/src/problem.rs'], /enum ProblemCode \{([^}]*)/g)[0]
  .match(/\w+/g)
  .map(name => name.replace(/\B[A-Z]/g, '_$&').toUpperCase());

const faults = [
  ...tags.flatMap(tag => Object.keys(needed).flatMap(area => faultsOf(tag, area))),
  ...Object.keys(sentences)
    .filter(key => placeholders(sentences[key]).some(name => !key.includes(name)))
    .map(key => `en/errors.json: a placeholder without a value  ${JSON.stringify(key)}`),
  ...problemCodes
    .filter(code => !read('pages/import-problems.js').includes(` ${code}: t(`))
    .map(code => `pages/import-problems.js: missing  ${code}`),
];
for (const fault of faults) console.log(fault);
console.log(`${new Set(Object.values(needed).flat()).size} texts, ${faults.length} faults`);
process.exitCode = faults.length ? 1 : 0;
