// The steps of a merchant who writes a page and replaces a word of the storefront.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function pages(tour) {
  await tour.call('listPageOutlines', undefined, { query: { lang: 'en' } });
  const page = await tour.create('createPage', 'page_id', { title: 'Our tea gardens', body: 'We buy from **three families**.' });
  await tour.call('changePage', { status: 'PUBLISHED', translations: { 'zh-CN': { title: '我们的茶园' } } });
  await tour.call('getPage');
  await tour.call('listPages', undefined, { query: { limit: 1 } });
  const { slug } = tour.ids;
  tour.ids.slug = page.slug;
  await tour.call('listStorefrontPages', undefined, { key: '' });
  await tour.call('getStorefrontPage', undefined, { key: '' });
  tour.ids.slug = slug;
  await tour.call('deletePage');
  await tour.call('getOrderConsent');

  tour.ids.language = 'de';
  await tour.call('replaceRootFiles', { files: [{ name: 'MP_verify_a1B2c3.txt', text: 'a1B2c3' }] });
  await tour.call('replaceShopWords', { texts: { Cart: 'Einkaufskorb' } });
  await tour.call('getShopWords');
  await tour.call('listStorefrontTexts');
}
