// Writes the sources that come from elsewhere: the API's types, shared code, icons, the Chinese texts, the formats
// of addresses, and China's districts.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { areaList } from '@vant/area-data';

export const root = fileURLToPath(new URL('..', import.meta.url));

/** @param {string} path */
export const read = path => readFileSync(join(root, path), 'utf8');

/** @param {string} path @param {string | Uint8Array} content */
export function write(path, content) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
}

/** @param {string} name that of an icon of Lucide */
export const icon = name =>
  read(`node_modules/lucide-static/icons/${name}.svg`)
    .replace(/<!--.*?-->|class=".*?"/g, '')
    .replace('stroke-width="2"', 'stroke-width="1.7"')
    .replace(/\s+/g, ' ')
    .trim();

/** Returns a rule for each class `i-NAME` in the sources. */
function iconRules() {
  const sources = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' }).filter(path => /\.(vue|ts)$/.test(path));
  const names = new Set(sources.flatMap(path => read(`src/${path}`).match(/(?<=['" ]i-)[a-z][a-z\d-]*/g) ?? []));
  return [...names].map(name => `.i-${name}{-webkit-mask-image:url("data:image/svg+xml;base64,${btoa(icon(name))}")}`);
}

/** @param {string} name */
const chineseFile = name => JSON.parse(read(`../texts/zh-CN/${name}.json`));
export const chineseTexts = chineseFile('mini-program');

/** Returns the texts of the package, and the keys of each page's title and of the tabs. */
function textsModule() {
  const { formats, plurals } = chineseFile('language');
  const { pages, subPackages, tabBar } = JSON.parse(read('pages.json'));
  const all = [...pages, ...subPackages.flatMap(one => one.pages.map(page => ({ ...page, path: `${one.root}/${page.path}` })))];
  const titles = Object.fromEntries(all.map(page => [page.path, page.style.navigationBarTitleText]));
  return `import type { Catalogue } from '../lib/texts';
export const CHINESE: Catalogue = ${JSON.stringify({ tag: 'zh-CN', formats, plurals, texts: chineseTexts })};
export const TITLES: Record<string, string> = ${JSON.stringify(titles)};
export const TABS = ${JSON.stringify(tabBar.list)};`;
}

/** Returns the part of the countries' data that writes an address, with the credits that its licences require. */
function countriesModule() {
  const { credits, countries } = JSON.parse(read('../../actors/domain/data/countries.json'));
  const formats = Object.entries(countries).map(([code, { layout, latin_layout, abbreviates, regions }]) => [
    code,
    { layout, latin_layout, abbreviates, regions: abbreviates ? undefined : regions },
  ]);
  return `import type { AddressFormat } from './address-layout';
export const COUNTRIES: { credits: string[]; formats: Record<string, AddressFormat> } =
  ${JSON.stringify({ credits, formats: Object.fromEntries(formats) })};`;
}

execFileSync(process.execPath, [join(root, '../sdk/generate.mjs')]);
write('src/generated/icons.css', iconRules().join('\n'));
write('src/generated/texts.ts', textsModule());
write('src/generated/countries.ts', countriesModule());
// A package can contain only files below its own folder.
write('src/generated/money.ts', read('../sdk/src/money.ts').replace('./api.js', '@sdk'));
write('src/generated/text-forms.js', read('../browser/lib/text-forms.js'));
write('src/generated/address-layout.js', read('../browser/lib/address-layout.js').replace('../types', '@sdk'));
const levels = [areaList.province_list, areaList.city_list, areaList.county_list];
write('src/buy/generated/areas.ts', `export const AREAS: Record<string, string>[] = ${JSON.stringify(levels)};`);
