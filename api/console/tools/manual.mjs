// Checks the merchant's manual against the console: all languages have the same topics, their screens and links are
// routes, and they quote only labels that exist. `words.mjs` ensures that each translated text is in use.
//
//   node tools/manual.mjs

import { readdirSync, readFileSync } from 'node:fs';
import { topicsOf } from '../lib/manual.js';
import { pages } from '../lib/routes.js';
import { readTexts, root } from './sources.mjs';

const WORDS_MAX = 120;

const read = file => readFileSync(new URL(file, root), 'utf8');
const routes = ['/', ...pages.map(([path]) => path)];
/** The places whose pages have a button for help. */
const places = [...read('lib/places.js').matchAll(/path: '([^']+)'([^}]*)/g)]
  .filter(([, , rest]) => !rest.includes('isTechnical'))
  .map(([, path]) => path);

/** The manual quotes the plural, and writes a placeholder as an ellipsis. @param {any} text */
const asQuoted = text =>
  (text.other ?? text)
    .split('|')
    .at(-1)
    .replace(/\{\w+\}/g, '…');

/** Returns the label for each English one. A text without a plural comes last, so that it wins. @param {string} tag */
const labelsOf = tag =>
  new Map(
    ['errors', 'console-start', 'console']
      .flatMap(area => Object.entries(readTexts(tag, area)))
      .sort(([a], [b]) => b.includes('|') - a.includes('|'))
      .map(pair => pair.map(asQuoted)),
  );

const tags = readdirSync(new URL('manual', root)).map(name => name.replace('.md', ''));
const sources = tags.map(tag => read(`manual/${tag}.md`));
const english = topicsOf(read('manual/en.md'));
const translations = tags
  .filter(tag => tag !== 'en')
  .map(tag => ({ tag, labels: labelsOf(tag), topics: topicsOf(read(`manual/${tag}.md`)) }));
const spansOf = topic => topic.blocks.flatMap(block => block.lines.flat());
const quotedIn = topic => spansOf(topic).filter(span => span.isLabel || span.to);
const outlineOf = topic => String([topic.screens, topic.blocks.map(block => block.lines.length)]);

function* faultsOf(topic) {
  const quoted = quotedIn(topic);
  const links = quoted.flatMap(span => span.to ?? []);
  for (const path of [...topic.screens, ...links]) if (!routes.includes(path)) yield `${path} is no route`;
  for (const path of links)
    if (!sources.every(source => source.includes(`\n[${path}]: `))) yield `the link ${path} is not defined`;
  for (const { text } of quoted) if (!translations[0].labels.has(text)) yield `the console has no text “${text}”`;
  const words = spansOf(topic).flatMap(span => span.text.match(/\S*\w\S*/g) ?? []).length;
  if (words > WORDS_MAX) yield `${words} words, at most ${WORDS_MAX}`;

  for (const translation of translations) yield* differencesOf(topic, translation);
}

function* differencesOf(topic, { tag, labels, topics }) {
  const translated = topics.find(one => one.id === topic.id);
  if (!translated) return yield `missing in ${tag}`;
  if (outlineOf(translated) !== outlineOf(topic)) yield `other screens or steps in ${tag}`;
  const wanted = quotedIn(topic).map(span => `“${labels.get(span.text)}” ${span.to ?? ''}`);
  const found = quotedIn(translated).map(span => `“${span.text}” ${span.to ?? ''}`);
  for (const one of wanted) if (!found.includes(one)) yield `${tag} lacks ${one}`;
  for (const one of found) if (!wanted.includes(one)) yield `only ${tag} has ${one}`;
}

const faults = [
  ...english.flatMap(topic => [...faultsOf(topic)].map(fault => `${topic.id}: ${fault}`)),
  ...translations
    .flatMap(({ topics }) => topics)
    .filter(topic => !english.some(one => one.id === topic.id))
    .map(topic => `${topic.id}: missing in English`),
  ...places.filter(path => !english.some(topic => topic.screens.includes(path))).map(path => `${path} has no topic`),
];
for (const fault of faults) console.log(fault);
console.log(`${english.length} topics, ${faults.length} faults`);
process.exitCode = faults.length ? 1 : 0;
