// Fills the shop with a look, categories, products and offers.

import { api, cny, picture, product, unique } from './shop.mjs';

/** @param {number} hours */
export const inHours = hours => new Date(Date.now() + hours * 3_600_000).toISOString();

const categories = [];
for (const name of ['绿茶', '普洱', '茶具', '礼盒']) categories.push([(await api('POST', '/categories', { name })).id]);
const [green, dark, ware, gifts] = categories;

const variant = (size, price, on_hand) => ({ code: unique(), options: [size], price: cny(price), on_hand });
export const tea = await product('明前西湖龙井', 0, {
  category_ids: green,
  description_format: 'MARKDOWN',
  description: `清明前采摘，**一芽一叶**。\n\n## 冲泡\n\n| 水温 | 时间 |\n|---|---|\n| 80℃ | 两分钟 |\n\n![茶园](/media/${await picture('garden')})`,
  options: ['净含量'],
  variants: [variant('50克', 6_800, 100), variant('100克', 12_800, 100), variant('250克', 29_800, 0)],
});
export const pot = await product('紫砂西施壶', 30_000, { photo: 'pot', category_ids: ware, tags: ['engraved'] });
export const cup = await product('白瓷盖碗', 5_000, { photo: 'gaiwan', category_ids: ware });
export const cake = await product('古树普洱茶饼', 19_900, { photo: 'cake-dark', category_ids: dark });
export const box = await product('春茶礼盒', 40_000, { photo: 'box', category_ids: gifts });

await api('POST', '/fields', {
  on: 'line',
  key: 'words',
  type: 'text',
  max: 4,
  label: '刻字',
  access: 'BUYER',
  required: true,
  condition: "'engraved' in line.product.tags",
  surcharge: { CNY: '1000' },
});
await api('POST', '/flash-sales', {
  code: 'NOON',
  name: '午间秒杀',
  sku_id: cake.sku,
  price_minor: 9_900,
  quota: 50,
  per_user_cap: 1,
  queue: true,
  ends_at: inHours(3),
});
await api('POST', '/promotions', {
  code: 'SPRING',
  name: '定金 50 抵 80',
  type: 'PRESALE',
  scope: { sku_ids: [box.sku] },
  deposit_minor: 5_000,
  worth_minor: 8_000,
  balance_starts_at: inHours(-1),
  balance_ends_at: inHours(72),
});

const coupon = await api('POST', '/promotions', {
  code: 'NEW',
  name: '新客专享券',
  type: 'FIXED',
  off_minor: 2_000,
  min_minor: 10_000,
  needs_coupon: true,
});
await api('POST', '/coupons/batches', { code: 'NEW', promotion_id: coupon.id, public: true, listed: true, valid_for: '7d' });

await api('PUT', '/config/look', {
  colours: { accent: '#2f6b4f' },
  icon: await picture('icon'),
  announcement: { label: { default: '春茶上新，当天下单当天发货' } },
  contact: { phone: '0571 8888 8888' },
  sections: [
    {
      kind: 'PICTURE',
      picture: await picture('garden'),
      heading: { default: '一杯山里的春天', de: 'Frühling aus den Bergen' },
      text: { default: '自家茶园，当季现采' },
      button: { label: { default: '去尝鲜' }, link: green[0] },
    },
    { kind: 'CATEGORIES' },
    { kind: 'PRODUCTS', product_ids: [tea.id, pot.id] },
  ],
});
