// Checks the merchant's manual against the console: both languages have the same topics, their screens and links are
// routes, and they quote only labels that exist. `words.mjs` ensures that each translated text is in use.
//
//   node tools/manual.mjs

import { readFileSync } from 'node:fs';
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
const translations = ['errors', 'console-start', 'console'].map(area => readTexts('zh-CN', area));
/**
 * The Chinese label of each English one. The manual quotes the plural, and writes a placeholder as an ellipsis.
 * A text without a plural comes last, so that it wins.
 */
const labels = new Map(
  translations
    .flatMap(part => Object.entries(part))
    .sort(([a], [b]) => b.includes('|') - a.includes('|'))
    .map(pair =>
      pair.map(text =>
        text
          .split('|')
          .at(-1)
          .replace(/\{\w+\}/g, '…'),
      ),
    ),
);

const sources = ['manual/en.md', 'manual/zh-CN.md'].map(read);
const [english, chinese] = sources.map(topicsOf);
const spansOf = topic => topic.blocks.flatMap(block => block.lines.flat());
const quotedIn = topic => spansOf(topic).filter(span => span.isLabel || span.to);
const outlineOf = topic => String([topic.screens, topic.blocks.map(block => block.lines.length)]);

function* faultsOf(topic) {
  const quoted = quotedIn(topic);
  const links = quoted.flatMap(span => span.to ?? []);
  for (const path of [...topic.screens, ...links]) if (!routes.includes(path)) yield `${path} is no route`;
  for (const path of links)
    if (!sources.every(source => source.includes(`\n[${path}]: `))) yield `the link ${path} is not defined`;
  for (const { text } of quoted) if (!labels.has(text)) yield `the console has no text “${text}”`;
  const words = spansOf(topic).flatMap(span => span.text.match(/\S*\w\S*/g) ?? []).length;
  if (words > WORDS_MAX) yield `${words} words, at most ${WORDS_MAX}`;

  const translated = chinese.find(one => one.id === topic.id);
  if (!translated) return yield 'missing in Chinese';
  if (outlineOf(translated) !== outlineOf(topic)) yield 'other screens or steps in Chinese';
  const wanted = quoted.map(span => `“${labels.get(span.text)}” ${span.to ?? ''}`);
  const found = quotedIn(translated).map(span => `“${span.text}” ${span.to ?? ''}`);
  for (const one of wanted) if (!found.includes(one)) yield `the Chinese text lacks ${one}`;
  for (const one of found) if (!wanted.includes(one)) yield `only the Chinese text has ${one}`;
}

const faults = [
  ...english.flatMap(topic => [...faultsOf(topic)].map(fault => `${topic.id}: ${fault}`)),
  ...chinese.filter(topic => !english.some(one => one.id === topic.id)).map(topic => `${topic.id}: missing in English`),
  ...places.filter(path => !english.some(topic => topic.screens.includes(path))).map(path => `${path} has no topic`),
];
for (const fault of faults) console.log(fault);
console.log(`${english.length} topics, ${faults.length} faults`);
process.exitCode = faults.length ? 1 : 0;
