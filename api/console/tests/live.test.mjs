// Pages that update themselves.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { assertAccessible, open, page, signIn, visit } from './browser.mjs';
import { api, home, run, signInApi } from './shop.mjs';

before(signInApi);

for (const hasSockets of [true, false]) {
  test(`a list updates itself ${hasSockets ? 'with' : 'without'} sockets, but not under the pointer`, async () => {
    const name = `Live ${run} ${hasSockets}`;
    const create = suffix => api('POST', '/accounts', { name: `${name} ${suffix}`, kind: 'customer' });
    const rows = () => page.getByRole('row').filter({ hasText: name });
    await visit({ bypassCSP: true }, '');
    if (!hasSockets) await page.routeWebSocket(/./, socket => socket.close());
    await page.goto(`${home}/console/`);
    await signIn();
    await open('/customers');
    await create('first');
    await rows().hover();
    await create('second');
    await page.getByRole('button', { name: '1 new' }).waitFor();
    assert.equal(await rows().count(), 1);
    await page.getByRole('button', { name: /^Inbox/ }).click();
    await rows().nth(1).waitFor();
    await page.locator('.inbox :is(.empty, .message)').first().waitFor();
    await assertAccessible('the inbox');
  });
}
