// The names of the formats of imported files, which the API has in English.

import { t } from '../../browser/lib/i18n.js';

/** Returns a name such as `Shopify orders` in the person's language. @param {string} name */
export function formatName(name) {
  const [, program, contents] = /^(\S+) (.+)$/.exec(name) ?? ['', '', name];
  /** @type {Record<string, string>} */
  const names = {
    Spreadsheet: t('Spreadsheet'),
    products: t('{program} products', { program }),
    listings: t('{program} listings', { program }),
    'data pack': t('Taobao data pack'),
    'Merchant feed': t('Google Merchant feed'),
    stock: t('{program} stock', { program }),
    inventory: t('{program} inventory', { program }),
    prices: t('{program} prices', { program }),
    'price list': t('{program} price list', { program }),
    customers: t('{program} customers', { program }),
    reviews: t('{program} reviews', { program }),
    cards: t('Gift cards'),
    Reviews: t('Reviews'),
    users: t('{program} users', { program }),
    orders: t('{program} orders', { program }),
    'past orders': t('{program} past orders', { program }),
  };
  return names[contents] ?? name;
}
