// The steps of a merchant who writes a page, replaces a word of the storefront and adds a language.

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

  await tour.create('createScript', 'shop_script_id', { service: 'GOOGLE_ANALYTICS', site_id: 'G-AB12CD34EF', paused: true });
  await tour.call('changeScript', { purpose: 'MARKETING' });
  await tour.call('getScript');
  await tour.call('deleteScript');
  await tour.call('replaceCss', { css: '.store-head .name { text-transform: uppercase }' });
  const links = { product: 'https://www.shop.example/products/{slug}' };
  await tour.call('replaceFrontEnd', { origins: ['https://www.shop.example'], links });
  // It would end the sessions of the tour.
  tour.describe('replaceConsoleSettings', { body: { console_url: 'https://admin.shop.example' }, version: '"v1"' });

  tour.ids.language = 'de';
  await tour.call('replaceRootFiles', { files: [{ name: 'MP_verify_a1B2c3.txt', text: 'a1B2c3' }] });
  await tour.call('replaceShopWords', { texts: { Cart: 'Einkaufskorb' } });
  await tour.call('getShopWords');
  await tour.call('listStorefrontTexts');
  await tour.call('replaceTranslatedNames', { names: { 'Standard delivery': 'Standardversand' } });
  await tour.call('getTranslatedNames');

  await tour.call('sendEnquiry', { name: 'Ada King', email: 'ada@example.com', text: 'Do you ship to Norway?' }, { key: '' });
  tour.ids.enquiry_id = (await tour.call('listEnquiries', undefined, { query: { open: '1', limit: 1 } })).data[0].id;
  await tour.call('closeEnquiry');
  await tour.call('reopenEnquiry');
  await tour.call('getEnquiry');
  await tour.call('deleteEnquiry');

  tour.ids.tag = 'sv';
  await tour.call('uploadLanguage', {
    tag: 'sv',
    name: 'Svenska',
    formats: {
      group: ' ',
      grouped_digits_min: 4,
      decimal: ',',
      symbol: 'AFTER',
      time: '%Y-%m-%d %H:%M',
      colon: ': ',
      comma: ', ',
    },
    plurals: { one: [1] },
    texts: { storefront: { Cart: 'Varukorg', '{n} product|{n} products': { one: '{n} produkt', other: '{n} produkter' } } },
  });
  await tour.call('listLanguages');
  await tour.call('getLanguageTemplate');
  // The whole template has thousands of texts.
  const { response } = tour.examples.getLanguageTemplate;
  const { Cart, Checkout } = response.texts.storefront;
  response.texts = { storefront: { Cart, Checkout } };
  await tour.call('deleteLanguage');
}
