// The formatter of templates.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

test('a component stays one, whatever its name', context => {
  const folder = mkdtempSync(join(tmpdir(), 'agora-format-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const templates = ['<${a.b} />', '<${a.b} c=${d}>e<//>', '<${tag}>e<//>', '<${A.b} />', '<${A} />', '<a>e</a>'];
  const [file, source] = [join(folder, 'page.js'), templates.map(one => `show(html\`${one}\`);\n`).join('')];
  writeFileSync(file, source);
  execFileSync(process.execPath, [join(import.meta.dirname, '../tools/format.mjs'), file]);
  assert.equal(readFileSync(file, 'utf8'), source);
});
