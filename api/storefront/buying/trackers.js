// The services for which a merchant enters only an id. `src/scripts/services.rs` has their hosts.

/** @typedef {{ service: string, site_id: string, name: string, purpose: string, url: string | null, hosts: string[], file: string | null }} Script */
/** @typedef {import('./shop-events.js').Goods} Goods */

/** @type {any} */
const page = window;

/** @param {string} type @param {(goods: Goods) => unknown} report */
const on = (type, report) => addEventListener(`agora:${type}`, (/** @type {any} */ event) => report(event.detail));

/** @param {Script} script */
function google({ site_id, purpose }) {
  page.dataLayer ??= [];
  // The library ignores arrays in place of `arguments`.
  page.gtag ??= function () {
    page.dataLayer.push(arguments);
  };
  const ads = purpose === 'MARKETING' ? 'granted' : 'denied';
  page.gtag('consent', 'default', { analytics_storage: 'granted', ad_storage: ads, ad_user_data: ads, ad_personalization: ads });
  page.gtag('js', new Date());
  page.gtag('config', site_id);

  for (const [type, event] of Object.entries({ view: 'view_item', cart: 'add_to_cart', purchase: 'purchase' }))
    on(type, ({ order_no, items: lines, ...amounts }) => {
      const items = lines.map(({ sku_id, name, price, quantity }) => ({ item_id: sku_id, item_name: name, price, quantity }));
      // Google's value excludes shipping and tax.
      const value = Number(items.reduce((sum, item) => sum + item.price * item.quantity, 0).toFixed(4));
      if (items.length) page.gtag('event', event, { send_to: site_id, transaction_id: order_no, ...amounts, value, items });
    });
  return `https://www.googletagmanager.com/gtag/js?id=${site_id}`;
}

/** @param {Script} script */
function meta({ site_id }) {
  const isFirst = !page.fbq;
  const call = (/** @type {unknown[]} */ ...parts) =>
    page.fbq.callMethod ? page.fbq.callMethod(...parts) : page.fbq.queue.push(parts);
  page.fbq ??= Object.assign(call, { queue: [], push: call, loaded: true, version: '2.0' });
  page._fbq ??= page.fbq;
  // Otherwise the pixel guesses further events from the texts of buttons.
  call('set', 'autoConfig', false, site_id);
  call('init', site_id);
  // Each event reaches all pixels.
  if (!isFirst) return null;

  on('view', () => call('track', 'PageView'));
  for (const [type, event] of Object.entries({ view: 'ViewContent', cart: 'AddToCart', purchase: 'Purchase' }))
    on(type, ({ order_no, value, currency, items }) => {
      const contents = items.map(({ sku_id, quantity }) => ({ id: sku_id, quantity }));
      if (items.length) call('track', event, { value, currency, contents, content_type: 'product' }, { eventID: order_no });
    });
  return 'https://connect.facebook.net/en_US/fbevents.js';
}

/** Its Events API needs no script. @param {Script} script */
function plausible({ site_id, url }) {
  const address = new URL('/api/event', url ?? 'https://plausible.io');
  /** @param {string} name @param {object} [revenue] */
  const send = (name, revenue) =>
    navigator.sendBeacon(
      address,
      JSON.stringify({ name, domain: site_id, url: location.href, referrer: document.referrer, revenue }),
    );

  on('view', () => send('pageview'));
  on('cart', () => send('Add to Cart'));
  on('purchase', ({ currency, value }) => send('Purchase', { currency, amount: value }));
  return null;
}

/** @param {Script} script */
function baidu({ site_id }) {
  page._hmt ??= [];
  on('cart', ({ items }) => page._hmt.push(['_trackEvent', 'cart', 'add', items[0].name]));
  on('purchase', ({ order_no, value, items }) => {
    const item = items.map(one => ({
      skuId: one.sku_id,
      skuName: one.name,
      category: '',
      Price: one.price,
      Quantity: one.quantity,
    }));
    page._hmt.push(['_trackOrder', { orderId: order_no, orderTotal: value, item }]);
  });
  return `https://hm.baidu.com/hm.js?${site_id}`;
}

/** Each prepares its service, and returns the address of its library. @type {Record<string, (script: Script) => string | null>} */
export const SERVICES = { GOOGLE_ANALYTICS: google, META_PIXEL: meta, PLAUSIBLE: plausible, BAIDU_TONGJI: baidu };

/** @type {Record<string, RegExp | undefined>} */
const COOKIES = { GOOGLE_ANALYTICS: /^_g(a|id|cl)/, META_PIXEL: /^_fb[pc]$/, BAIDU_TONGJI: /^(Hm_|HMACCOUNT)/ };

/** A service may have set them for any domain above the shop's. @param {Script} script */
export function removeCookies({ service }) {
  const labels = location.hostname.split('.');
  const domains = ['', ...labels.map((_, at) => labels.slice(at).join('.'))];
  const names = document.cookie.split('; ').map(cookie => cookie.split('=')[0]);

  for (const name of names.filter(one => COOKIES[service]?.test(one)))
    for (const domain of domains) document.cookie = `${name}=; Max-Age=0; Path=/; Domain=${domain}`;
}
