// A guest reviews a product on a phone, staff publish and answer the review, and visitors read it.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { PHONE, assertAccessible, dialog, open, page, said, signIn } from './browser.mjs';
import { beginToBuy, fill, orderPath, press, product, see } from './buyer.mjs';
import { api, home, run, signInApi } from './shop.mjs';

before(signInApi);

test('a review goes from the page of an order through the moderation to the page of its product', async () => {
  const item = await product();
  const words = `<b>Mild ${run}`;
  await beginToBuy(item, { bypassCSP: true, ...PHONE });
  await page.getByLabel('Cash on delivery').check();
  await press(/^Place order/);
  await page.waitForURL(/\/o\//);
  const orderPage = page.url();
  await api('POST', `${orderPath()}/ship`, {});
  await api('POST', `${orderPath()}/confirm-payment`, { provider: 'cash_on_delivery' });

  // PrestaShop/PrestaShop#32096: the form had no stars.
  await page.getByRole('radio', { name: '4 stars' }).check();
  await fill('Your review (optional)', words);
  await page.getByLabel('Add photos').setInputFiles({ name: 'tea.png', mimeType: 'image/png', buffer: await page.screenshot() });
  await page.getByAltText('Photo 1').waitFor();
  await assertAccessible('the form');
  await press('Send review');
  await see('Waiting to be published');

  await page.goto(`${home}/console/`);
  await signIn();
  await open('/reviews');
  await assertAccessible('/reviews');
  const entry = page.getByRole('article').filter({ hasText: words });
  await entry.getByRole('button', { name: 'Publish' }).click();
  await said('Published');
  await entry.getByRole('button', { name: 'Reply' }).click();
  await fill('Your reply', 'Thank you');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await said('Saved');
  const [file] = await Promise.all([page.waitForEvent('download'), press('Export')]);
  assert.match(file.suggestedFilename(), /^reviews-.*\.xlsx$/);

  await page.goto(`${home}${item.path}?reviews=pictures`);
  for (const text of [words, 'Verified purchase', 'Thank you', 'How we check reviews']) await see(text);
  const photo = await page.getByAltText('Photo by the reviewer').getAttribute('src');
  assert.equal((await fetch(home + photo)).status, 200);
  await assertAccessible(item.path);

  await page.goto(orderPage);
  page.once('dialog', question => question.accept());
  await press('Delete review');
  await page.getByText(words).waitFor({ state: 'detached' });
});
