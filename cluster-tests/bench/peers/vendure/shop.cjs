// Vendure with the shop of `agora bench checkout`. run.py starts it, and passes ports and password in the environment.
//
//   node shop.cjs fill UNITS FILE    creates tables and goods, with UNITS of the first product; writes their ids to FILE
//   node shop.cjs server PORT
//   node shop.cjs worker
//
// The configuration follows "Production configuration", "Horizontal scaling" and "Cache" at docs.vendure.io.

process.env.VENDURE_DISABLE_TELEMETRY = 'true';

const { writeFileSync } = require('node:fs');
const core = require('@vendure/core');
const { HardenPlugin } = require('@vendure/harden-plugin');

const PRODUCTS = 1000;
const UNITS = 1_000_000;
const HOST = '127.0.0.1';
const [role, number, file] = process.argv.slice(2);
const { PGPORT, PGPASSWORD: password, REDIS_PORT, POOL_SIZE } = process.env;

/** @type {import('@vendure/core').VendureConfig} */
const config = {
  apiOptions: { hostname: HOST, port: role === 'server' ? Number(number) : 0, cors: false },
  authOptions: { tokenMethod: 'bearer', superadminCredentials: { identifier: 'owner', password } },
  dbConnectionOptions: {
    type: 'postgres',
    host: HOST,
    port: Number(PGPORT),
    username: 'postgres',
    password,
    database: 'postgres',
    synchronize: role === 'fill',
    poolSize: Number(POOL_SIZE),
  },
  entityOptions: { entityIdStrategy: new core.UuidIdStrategy() },
  paymentOptions: { paymentMethodHandlers: [core.dummyPaymentHandler] },
  logger: new core.DefaultLogger({ level: core.LogLevel.Warn }),
  plugins: [
    HardenPlugin.init({ maxQueryComplexity: 500, apiMode: 'prod' }),
    core.RedisCachePlugin.init({ redisOptions: { host: HOST, port: Number(REDIS_PORT), password } }),
    core.DefaultJobQueuePlugin.init({}),
    core.DefaultSchedulerPlugin.init(),
  ],
};

/** @type {(code: string, values: object) => {code: string, arguments: {name: string, value: string}[]}} */
const operation = (code, values) => ({
  code,
  arguments: Object.entries(values).map(([name, value]) => ({ name, value: String(value) })),
});

/** @param {import('@nestjs/common').INestApplication} app */
async function fill(app) {
  await app.get(core.Populator).populateInitialData({
    defaultLanguage: 'en',
    defaultZone: 'Asia',
    countries: [{ code: 'CN', name: 'China', zone: 'Asia' }],
    taxRates: [{ name: 'Standard', percentage: 20 }],
    shippingMethods: [{ name: 'Post', price: 1200, taxRate: 20 }],
    paymentMethods: [{ name: 'Mock', handler: operation(core.dummyPaymentHandler.code, { automaticSettle: true }) }],
    collections: [],
  });
  const context = await app.get(core.RequestContextService).create({ apiType: 'admin' });
  const table = entity => app.get(core.TransactionalConnection).getRepository(context, entity);
  await table(core.Channel).update(context.channelId, { pricesIncludeTax: true });
  await app.get(core.PromotionService).createPromotion(context, {
    enabled: true,
    conditions: [operation('minimum_order_amount', { amount: 1, taxInclusive: true })],
    actions: [operation('order_percentage_discount', { discount: 10 })],
    translations: [{ languageCode: 'en', name: 'Ten' }],
  });
  const [[tax], [shipping]] = [await table(core.TaxCategory).find(), await table(core.ShippingMethod).find()];
  const importer = app.get(core.FastImporterService);
  await importer.initialize();
  const variants = [];
  for (let at = 0; at < PRODUCTS; at++) {
    const [text, price] = [{ languageCode: 'en', name: `Fine tea ${at}` }, 1000 * (1 + (at % 10))];
    const id = await importer.createProductVariant({
      productId: await importer.createProduct({ translations: [{ ...text, slug: `tea-${at}`, description: '' }] }),
      sku: `TEA-${at}`,
      price,
      taxCategoryId: tax.id,
      stockOnHand: at === 0 ? Number(number) : UNITS,
      trackInventory: 'TRUE',
      translations: [text],
    });
    variants.push({ id, price });
  }
  writeFileSync(file, JSON.stringify({ variants, shipping: shipping.id }));
  process.exit(0);
}

const roles = {
  fill: () => core.bootstrap(config).then(fill),
  server: () => core.bootstrap(config),
  worker: () => core.bootstrapWorker(config).then(worker => worker.startJobQueue()),
};
roles[role]().then(() => console.log('ready'));
