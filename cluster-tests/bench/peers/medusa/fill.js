// Creates the shop of `agora bench checkout` in Medusa, with UNITS of the first product, and writes its ids to FILE.
//
//   medusa exec fill.js UNITS FILE

const { writeFileSync } = require('node:fs');
const flows = require('@medusajs/medusa/core-flows');

const PRODUCTS = 1000;
const PRODUCTS_AT_ONCE = 100;
const UNITS = 1_000_000;

/** @param {import('@medusajs/framework/types').ExecArgs} options */
exports.default = async function fill({ container, args: [firstUnits, file] }) {
  /** @type {(name: string, input: object) => Promise<any>} */
  const run = async (name, input) => (await flows[`${name}Workflow`](container).run({ input })).result;
  /** @type {(entity: string, fields: string[]) => Promise<any[]>} */
  const all = async (entity, fields) => (await container.resolve('query').graph({ entity, fields })).data;

  const [channel] = await run('createSalesChannels', { salesChannelsData: [{ name: 'Web' }] });
  const [store] = await all('store', ['id']);
  const supported_currencies = [{ currency_code: 'cny', is_default: true, is_tax_inclusive: true }];
  await run('updateStores', { selector: { id: store.id }, update: { supported_currencies, default_sales_channel_id: channel.id } });
  const [key] = await run('createApiKeys', { api_keys: [{ title: 'Web', type: 'publishable', created_by: '' }] });
  await run('linkSalesChannelsToApiKey', { id: key.id, add: [channel.id] });

  const china = { name: 'China', currency_code: 'cny', countries: ['cn'], payment_providers: ['pp_system_default'], is_tax_inclusive: true };
  const [region] = await run('createRegions', { regions: [china] });
  await run('createTaxRegions', [{ country_code: 'cn', provider_id: 'tp_system', default_tax_rate: { name: 'VAT', code: 'VAT', rate: 20 } }]);
  const application_method = { type: 'percentage', target_type: 'items', allocation: 'across', value: 10, currency_code: 'cny' };
  await run('createPromotions', {
    promotionsData: [{ code: 'TEN', type: 'standard', status: 'active', is_automatic: true, application_method }],
  });

  const [location] = await run('createStockLocations', { locations: [{ name: 'Warehouse' }] });
  await run('linkSalesChannelsToStockLocation', { id: location.id, add: [channel.id] });
  const service_zones = [{ name: 'China', geo_zones: [{ type: 'country', country_code: 'cn' }] }];
  const set = await container.resolve('fulfillment').createFulfillmentSets({ name: 'Post', type: 'shipping', service_zones });
  for (const fulfillment of [{ fulfillment_provider_id: 'manual_manual' }, { fulfillment_set_id: set.id }]) {
    await container.resolve('link').create({ stock_location: { stock_location_id: location.id }, fulfillment });
  }
  const [profile] = await run('createShippingProfiles', { data: [{ name: 'Parcels', type: 'default' }] });
  const [shipping] = await run('createShippingOptions', [
    {
      name: 'Post',
      price_type: 'flat',
      provider_id: 'manual_manual',
      service_zone_id: set.service_zones[0].id,
      shipping_profile_id: profile.id,
      type: { label: 'Post', description: 'Post', code: 'post' },
      prices: [{ currency_code: 'cny', amount: 12 }],
    },
  ]);

  /** @type {(at: number) => number} */
  const price = at => 1000 * (1 + (at % 10));
  /** @type {(at: number) => object} */
  const product = at => ({
    title: `Fine tea ${at}`,
    status: 'published',
    shipping_profile_id: profile.id,
    sales_channels: [{ id: channel.id }],
    options: [{ title: 'Size', values: ['Tin'] }],
    variants: [
      {
        title: 'Tin',
        sku: `TEA-${at}`,
        manage_inventory: true,
        options: { Size: 'Tin' },
        prices: [{ currency_code: 'cny', amount: price(at) / 100 }],
      },
    ],
  });
  const variants = [];
  for (let first = 0; first < PRODUCTS; first += PRODUCTS_AT_ONCE) {
    const products = Array.from({ length: PRODUCTS_AT_ONCE }, (_, at) => product(first + at));
    for (const { variants: [{ id, sku }] } of await run('createProducts', { products })) {
      const at = Number(sku.slice('TEA-'.length));
      variants[at] = { id, price: price(at) };
    }
  }
  const inventory_levels = (await all('inventory_item', ['id', 'sku'])).map(({ id, sku }) => ({
    inventory_item_id: id,
    location_id: location.id,
    stocked_quantity: sku === 'TEA-0' ? Number(firstUnits) : UNITS,
  }));
  await run('createInventoryLevels', { inventory_levels });
  writeFileSync(file, JSON.stringify({ variants, shipping: shipping.id, region: region.id, key: key.token }));
};
