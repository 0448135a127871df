// Begins the folder of a language in `api/texts`. Of an existing `language.json`, it renews only the plural table.
//
//   node tools/language.mjs sv

import { mkdirSync, writeFileSync } from 'node:fs';
import { format } from 'prettier';
import { canonicalTag, factsOf } from '../lib/language-facts.js';
import { catalogue, readTexts } from './sources.mjs';

const tag = canonicalTag(process.argv[2]);
if (!tag) {
  console.error('expected a BCP 47 tag, such as sv or pt-BR');
  process.exit(1);
}

const facts = factsOf(tag);
const language = { ...facts, ...readTexts(tag, 'language'), plurals: facts.plurals };
const text = await format(JSON.stringify(language), { parser: 'json', printWidth: 130 });

mkdirSync(new URL(tag, catalogue), { recursive: true });
writeFileSync(new URL(`${tag}/language.json`, catalogue), text);
