// The editor of themes. The tests of the API cover previews and publishing, which need a second host.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, signIn, trouble, visit } from './browser.mjs';
import { api, run, signInApi } from './shop.mjs';

const button = (name, within = page) => within.getByRole('button', { name, exact: true });
const content = () => page.getByLabel('Content of the file');

async function save() {
  await button('Save').click();
  await page.locator('.save-bar').waitFor({ state: 'detached' });
}

async function addFile(name, text) {
  await button('Add a file').click();
  await dialog().getByLabel('File name').fill(name);
  await button('Add', dialog()).click();
  await dialog().waitFor({ state: 'detached' });
  await content().fill(text);
}

test('an author corrects a template, and the merchant fills in its section', async () => {
  await signInApi();
  await visit({ ...PHONE, bypassCSP: true });
  await signIn();
  await open('/settings/themes');
  await assertAccessible('themes');
  await button('New theme').click();
  await dialog().getByLabel('Name').fill(`Theme ${run}`);
  await button('Save', dialog()).click();

  const note = { label: 'Notice', settings: [{ key: 'words', type: 'text', label: 'Greeting' }] };
  await addFile('theme.json', JSON.stringify({ sections: { note } }));
  await addFile('sections/note.html', '<p>\n{{ section.settings.word }}</p>\n');
  await button('Save').click();
  await page.getByText('line 2, column 21: unknown setting `word`: did you mean `words`?').waitFor();
  assert.match(trouble.pop(), /400/);
  await content().fill('<p>{{ section.settings.words }}</p>\n');
  await save();

  await button('Notice').click();
  await page.getByLabel('Greeting').fill('Welcome');
  await save();
  await assertAccessible('a theme');
  const path = `/themes/${page.url().split('/').at(-1)}`;
  assert.deepEqual((await api('GET', path)).sections, [{ template: 'note', position: 0, settings: { words: 'Welcome' } }]);
  assert.deepEqual(Object.keys((await api('GET', `${path}/files`)).files), ['sections/note.html', 'theme.json']);
  assert.ok(await button('Publish').isDisabled(), 'the console has no host of its own');
});
