// Follows "General Medusa Application Deployment Guide" at docs.medusajs.com. run.py passes ports and password in the environment.

const { defineConfig } = require('@medusajs/framework/utils');

const { PGPORT, PGPASSWORD: password, REDIS_PORT, POOL_SIZE, MEDUSA_WORKER_MODE } = process.env;
const redisUrl = `redis://:${password}@127.0.0.1:${REDIS_PORT}`;

/** @type {(resolve: string, id: string) => object} */
const inRedis = (resolve, id) => ({ providers: [{ resolve, id, is_default: true, options: { redisUrl } }] });

module.exports = defineConfig({
  projectConfig: {
    databaseUrl: `postgres://postgres:${password}@127.0.0.1:${PGPORT}/postgres`,
    databaseDriverOptions: { connection: { ssl: false }, pool: { max: Number(POOL_SIZE) } },
    redisUrl,
    workerMode: MEDUSA_WORKER_MODE,
    http: { storeCors: '', adminCors: '', authCors: '', jwtSecret: password, cookieSecret: password },
  },
  admin: { disable: true },
  featureFlags: { caching: true },
  modules: [
    { resolve: '@medusajs/medusa/caching', options: inRedis('@medusajs/caching-redis', 'caching-redis') },
    { resolve: '@medusajs/medusa/locking', options: inRedis('@medusajs/medusa/locking-redis', 'locking-redis') },
    { resolve: '@medusajs/medusa/event-bus-redis', options: { redisUrl } },
    { resolve: '@medusajs/medusa/workflow-engine-redis', options: { redis: { redisUrl } } },
  ],
});
