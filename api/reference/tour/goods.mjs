// The steps about what the shop sells: catalogue, stock, rules and settings.

import { cny, inDays } from './recorder.mjs';

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

/** @param {Recorder} tour @param {Blob} picture */
export async function catalogue(tour, picture) {
  const { ids } = tour;
  const parent = await tour.create('createCategory', 'category_id', { name: 'Oolong' });
  const file = await tour.call('uploadFile', undefined, { file: ['oolong.jpg', picture], query: { name: 'oolong.jpg' } });
  ids.file_id = file.id;
  const product = await tour.create('createProduct', 'product_id', {
    title: 'High mountain oolong',
    description: 'Lightly roasted, picked in spring.',
    category_ids: [parent.id],
    media: [{ hash: file.hash, alt: 'Rolled oolong leaves' }],
    options: ['Size'],
    variants: [{ code: 'OOL-100', options: ['100 g'], price: cny(12_800), weight_g: 120, on_hand: 200 }],
  });
  await tour.call('changeProduct', { tags: ['oolong', 'spring'] });
  await tour.call('publishProduct');
  await tour.call('getPriorPrices');
  await tour.create('createManufacturer', 'manufacturer_id', {
    name: 'Alishan Tea Farm',
    postal_address: '12 Ridge Road, 605 Chiayi, Taiwan',
    electronic_address: 'farm@example.com',
    country: 'TW',
  });
  await tour.call('changeManufacturer', { electronic_address: 'safety@example.com' });
  await tour.call('getManufacturer');
  await tour.call('deleteManufacturer');
  await tour.create('createField', 'own_field_id', {
    on: 'product',
    key: 'brewing_seconds',
    type: 'integer',
    label: 'Brewing time',
    access: 'PUBLIC',
  });
  await tour.call('changeField', { label: 'Brewing time in seconds', min: 0 });
  await tour.call('getField');
  await tour.create('createCategory', 'category_id', { name: 'Spring harvest' });
  await tour.call('changeCategory', { name: 'Spring teas' });
  await tour.call('moveCategory', { parent_id: parent.id });
  await tour.create('createSku', 'sku_id', { sku_code: 'TIN-250', name: 'Tea tin, 250 g', price: cny(3_900) });
  await tour.call('changeSku', { price: cny(4_200) });
  await tour.call('replaceSkuPolicy', { purchase_cap_per_user: 5 });
  await tour.call('getSkuPolicy');
  tour.describe('dismissPriorPrice', { body: { price_minor: 39 }, status: 200, response: { log_index: 4_210 } });
  ids.spare_sku_id = ids.sku_id;
  ids.sku_id = product.variants[0].sku_id;
  ids.code = 'OOL-100';
  await tour.call('getSkuByCode');
  await tour.create('createPriceList', 'price_list_id', { code: 'GOLD-CLUB', name: 'Gold', customer_levels: ['GOLD'] });
  await tour.call('changePriceList', { name: 'Prices for gold members' });
  await tour.call('replacePrices', { prices: [{ sku_id: ids.sku_id, price_minor: 11_500 }] });
  await tour.call('resolvePrice', undefined, { query: { sku_id: ids.sku_id, level: 'GOLD' } });

  const list =
    'Slug,Title,SKU,Price,Currency,Stock\nbamboo-scoop,Bamboo scoop,SCP-1,18.00,CNY,40\ntea-cloth,Tea cloth,CLT-1,ask,CNY,25\n';
  /** @type {import('./recorder.mjs').Options} */
  const upload = { file: ['products.csv', new Blob([list])] };
  await tour.call('previewImport', undefined, upload);
  ids.import_id = (await tour.call('startImport', undefined, upload)).id;
  await tour.until('getImport', one => one.status === 'COMPLETED');
  tour.describe('cancelImport', { response: { ...tour.examples.startImport.response, status: 'CANCELLED' } });
  await tour.call('previewImportUndo');
  await tour.call('undoImport');
}

/** @param {Recorder} tour */
export async function stock(tour) {
  const { ids } = tour;
  const { sku_id } = ids;
  const place = { country: 'CN', region: 'CN-33', city: 'Hangzhou' };
  const store = await tour.create('createLocation', 'location_id', { code: 'HGH', name: 'Hangzhou store', place });
  await tour.call('changeLocation', { address: '18 Example Road' });
  await tour.call('receiveStock', { lines: [{ sku_id, quantity: 50 }], reason: 'Purchase order 1042' });
  await tour.call('adjustStock', { sku_id, delta: -2, reason: 'Samples for a tasting' });
  await tour.call('countStock', { sku_id, quantity: 247, expected_quantity: 248, reason: 'Monthly count' });
  await tour.call('damageStock', { sku_id, quantity: 3, reason: 'Wet carton' });
  await tour.call('restoreStock', { sku_id, quantity: 1, reason: 'Dry inside' });
  await tour.call('writeOffStock', { sku_id, quantity: 2, reason: 'Spoilt' });
  await tour.call('replaceSafetyPolicy', { mode: 'MANUAL', quantity: 10, low_threshold: 20 });
  await tour.call('replaceSkuCost', { unit_cost: { amount: 4_000, currency: 'CNY' } });
  await tour.call('getSkuCost');

  const reservation = { owner: 'till-2', lines: [{ sku_id, quantity: 1 }], ttl_s: 600 };
  await tour.create('createReservation', 'reservation_id', reservation);
  await tour.call('extendReservation', { ttl_s: 900 });
  await tour.call('getReservation');
  await tour.call('commitReservation');
  await tour.create('createReservation', 'reservation_id', reservation);
  await tour.call('releaseReservation');

  const [main] = (await tour.call('listStockLocations')).data;
  const transfer = {
    from_location_id: main.id,
    to_location_id: store.id,
    lines: [{ sku_id, quantity: 20 }],
    reference: 'Weekly van',
  };
  await tour.create('createTransfer', 'transfer_id', transfer);
  await tour.call('cancelTransfer');
  await tour.create('createTransfer', 'transfer_id', transfer);
  await tour.call('shipTransfer', { lines: transfer.lines });
  await tour.call('receiveTransfer', { lines: [{ sku_id, quantity: 19, damaged: 1 }] });
  await tour.call('getLocation');
  await tour.create('createLocation', 'location_id', { code: 'FAIR', name: 'Stand at the tea fair', place });

  await tour.call('changeAlertSettings', { low_threshold: 10 });
  ids.stock_alert_id = (await tour.until('listStockAlerts', page => page.data.length)).data[0].id;
  await tour.call('getStockAlert');
  await tour.call('acknowledgeStockAlert');
  await tour.create('startBooksCheck', 'books_check_id');
  await tour.until('getBooksCheck', one => one.status !== 'RUNNING');
  await tour.create('startStockCheck', 'stock_check_id');
  const check = await tour.until('getStockCheck', one => one.status !== 'RUNNING');
  const figures = { figure: 'reserved', source: 'HOLDERS', live: 3, expected: 2, repairable: true };
  const found = { ...check, diff_count: 1, diffs: [{ sku_id, sku_code: 'OOL-100', location_id: store.id, ...figures }] };
  const repair = { note: 'No order holds the third unit', requested_by: check.started_by, approved_by: null };
  tour.describe('requestStockRepair', {
    body: { note: repair.note },
    response: { ...found, status: 'REPAIR_REQUESTED', repair },
  });
  tour.describe('approveStockRepair', {
    response: { ...found, status: 'REPAIRED', repair: { ...repair, approved_by: ids.staff_id } },
  });
}

/** @param {Recorder} tour */
export async function rules(tour) {
  const { ids } = tour;
  const purchase = { items: [{ sku_id: ids.sku_id, quantity: 2 }], address: { country: 'CN', region: 'CN-31' } };
  const zones = [{ regions: ['CN'], first: 1_000, first_fee_minor: 1_000, step: 500, step_fee_minor: 400 }];
  const template = await tour.create('createShippingTemplate', 'shipping_template_id', { code: 'PARCEL', by: 'WEIGHT', zones });
  await tour.call('changeShippingTemplate', { zones: [{ ...zones[0], free_over_minor: 29_900 }] });
  await tour.call('importPostcodeRates', undefined, {
    file: ['rates.csv', new Blob(['State,ZipCode,Rate\nNY,10001,0.08875\n'])],
  });
  await tour.call('listPostcodeRates');
  ids.region = 'US-NY';
  await tour.call('deletePostcodeRates');
  await tour.create('createShippingMethod', 'shipping_method_id', { code: 'PARCEL', name: 'Parcel', template_id: template.id });
  await tour.call('changeShippingMethod', { name: 'Parcel, 2 to 3 days' });
  await tour.call('getShippingQuote', purchase);
  await tour.call('getQuote', { ...purchase, shipping_method_id: ids.shipping_method_id });

  const welcome = {
    code: 'WELCOME20',
    name: '¥20 off ¥200',
    type: 'FIXED',
    off_minor: 2_000,
    min_minor: 20_000,
    needs_coupon: true,
  };
  const promotion = await tour.create('createPromotion', 'promotion_id', welcome);
  await tour.call('changePromotion', { ends_at: inDays(30) });
  await tour.call('simulatePromotions', { items: purchase.items, draft: { code: 'SPRING10', type: 'PERCENT', off_bps: 1_000 } });
  const batch = { code: 'WELCOME20', promotion_id: promotion.id, public: true, total_max: 1_000, valid_for: '7d' };
  await tour.create('createCouponBatch', 'coupon_batch_id', batch);
  await tour.call('changeCouponBatch', { total_max: 2_000 });
  await tour.call('claimCoupon', { code: batch.code, customer_id: ids.account_id }).then(coupon => (ids.code = coupon.code));
  for (const name of ['getCoupon', 'getCouponBatch', 'getCouponBatchUsage', 'getPromotion', 'getShippingTemplate'])
    await tour.call(name);

  const sale = { code: 'TIN-DAY', sku_id: ids.spare_sku_id, price_minor: 1_900, quota: 100, per_user_cap: 1, queue: true };
  await tour.create('createFlashSale', 'flash_sale_id', { ...sale, starts_at: inDays(1), ends_at: inDays(2) });
  await tour.call('changeFlashSale', { quota: 150 });
  await tour.call('joinQueue', { customer_id: ids.account_id });
  await tour.call('rehearseFlashSale', { buyers: 20, units: 10 });
  await tour.until('listRehearsals', list => list.data[0].status === 'FINISHED');
  await tour.call('stopRehearsal');

  await tour.create('createCouponBatch', 'coupon_batch_id', { code: 'LEAFLET', promotion_id: promotion.id });
  await tour.call('printCoupons', { count: 2 });

  // Only what is unused can be deleted.
  await tour.create('createShippingTemplate', 'shipping_template_id', { code: 'FREIGHT', by: 'WEIGHT', zones });
  await tour.create('createCouponBatch', 'coupon_batch_id', { ...batch, code: 'FLYER' });
  await tour.create('createPromotion', 'promotion_id', { ...welcome, code: 'AUTUMN20' });
}

/** @param {Recorder} tour */
export async function settings(tour) {
  const trade = { currency: 'CNY', country: 'CN', time_zone: 'Asia/Shanghai' };
  await tour.call('changeSettings', { normal_order_overtime: '30m' });
  await tour.call('changeCheckoutSettings', { line_quantity_max: 20 });
  await tour.call('changeAftersaleSettings', { return_window: '14d', return_address: '2 Example Road, Chengdu' });
  await tour.call('changeStockSettings', { strategy: 'NEAREST' });
  await tour.call('changeCustomerLevels', { growth_per_unit: 2 });
  await tour.call('replaceTradeSettings', { ...trade, prices_include_tax: true });
  await tour.call('changeTradeSettings', { max_total_discount_bps: 5_000 });
  await tour.call('replaceTaxSettings', {
    classes: ['standard', 'ware'].map(code => ({ code, rates: [{ country: 'CN', rate_ppm: 130_000 }] })),
  });
  await tour.call('reviewDefaults', { take: ['bank_transfer_overtime'] });
  await tour.call('setUpShop', { name: 'Three Hills Tea', ...trade });
  await tour.call('replaceConsumerRules', { withdrawal: { days: 7, return_days: 7 }, required_pages: ['PRIVACY'] });
  await tour.call('applyCountry', { replace: ['consumer/withdrawal'] });
}
