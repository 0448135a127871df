// Copies third-party code into api/browser/vendor/, where the browser can load it without a build step. Imports
// become relative, since an import map would be an inline script, which the content policy forbids.
//
//   npm install && npm run vendor

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { areaList } from '@vant/area-data';

const from = new URL('../node_modules/', import.meta.url);
const to = new URL('../../browser/vendor/', import.meta.url);
mkdirSync(new URL('licences/', to), { recursive: true });

const read = path => readFileSync(new URL(path, from), 'utf8');
const version = name => JSON.parse(read(`${name}/package.json`)).version;
const banner = (name, licence) => `/*! ${name} ${version(name)}, ${licence}: see licences/ */\n`;

const files = { preact: 'preact.js', 'preact/hooks': 'preact-hooks.js', '@preact/signals-core': 'signals-core.js' };
const relative = source =>
  source
    .replace(/(from|import)"([^"./][^"]*)"/g, (_, word, name) => `${word}"./${files[name]}"`)
    .replace(/\n?\/\/# sourceMappingURL=.*/, '');

const modules = [
  ['preact', 'MIT', 'preact/dist/preact.mjs', 'preact.js'],
  ['preact', 'MIT', 'preact/hooks/dist/hooks.mjs', 'preact-hooks.js'],
  ['@preact/signals-core', 'MIT', '@preact/signals-core/dist/signals-core.mjs', 'signals-core.js'],
  ['@preact/signals', 'MIT', '@preact/signals/dist/signals.mjs', 'signals.js'],
  ['htm', 'Apache-2.0', 'htm/dist/htm.mjs', 'htm.js'],
  ['uqr', 'MIT', 'uqr/dist/index.mjs', 'uqr.js'],
];
for (const [name, licence, source, target] of modules) {
  writeFileSync(new URL(target, to), banner(name, licence) + relative(read(source)));
}

copyFileSync(new URL('@fontsource-variable/figtree/files/figtree-latin-wght-normal.woff2', from), new URL('figtree.woff2', to));

for (const name of [
  'preact',
  '@preact/signals',
  'htm',
  'uqr',
  'lucide-static',
  '@fontsource-variable/figtree',
  '@vant/area-data',
]) {
  copyFileSync(new URL(`${name}/LICENSE`, from), new URL(`licences/${name.replace(/^@/, '').replace('/', '-')}.txt`, to));
}

// China's districts by province and city. A code of GB/T 2260 has two digits for each level.
const areas = {};
for (const [code, name] of Object.entries(areaList.county_list)) {
  const cities = (areas[`CN-${code.slice(0, 2)}`] ??= {});
  // The city numbers 90 and 5002 only group the counties of a province and of Chongqing.
  if (code.slice(2, 4) === '90') cities[name] = [];
  else (cities[areaList.city_list[`${code.slice(0, 4).replace('5002', '5001')}00`]] ??= []).push(name);
}
writeFileSync(new URL('chinese-areas.js', to), `${banner('@vant/area-data', 'MIT')}export default ${JSON.stringify(areas)};\n`);

// The icons in use. To add one, add its Lucide name and run this script.
const icons = `archive arrow-down arrow-left arrow-right arrow-up ban boxes check chevron-down chevron-left chevron-right
  chevrons-up-down circle-alert circle-check circle-help circle-x clipboard-check clock code copy corner-down-right credit-card
  database download ellipsis external-link eye file-text globe hard-drive history image image-plus inbox info key-round layers
  layout-dashboard list-filter loader-circle lock log-out menu minus monitor moon package package-open pencil percent plus
  refresh-cw rotate-ccw search server settings shield-check shopping-bag shopping-cart sliders-horizontal star store sun tag
  trash-2 triangle-alert truck undo-2 upload user user-plus users wallet warehouse webhook wifi-off x
  bold heading italic link list
  banknote calendar chart-column gift house landmark pause play qr-code receipt-text smartphone ticket zap
  arrow-left-right bell map-pin printer`.split(/\s+/);
const inner = name =>
  read(`lucide-static/icons/${name}.svg`)
    .replace(/<!--.*?-->|<svg[^>]*>|<\/svg>/gs, '')
    .replace(/\s+/g, ' ')
    .replace(/ \/>/g, '/>')
    .replace(/> </g, '><')
    .trim();
writeFileSync(
  new URL('icons.js', to),
  banner('lucide-static', 'ISC') +
    `export default ${JSON.stringify(Object.fromEntries(icons.map(name => [name, inner(name)])), null, 1)};\n`,
);

console.log(`vendored ${modules.length} modules, 1 font, ${icons.length} icons`);
