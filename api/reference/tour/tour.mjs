// A day in the demo shop that uses every operation once. Reads without parameters need no step.

import { events } from './events.mjs';
import { channels } from './channels.mjs';
import { catalogue, rules, settings, stock } from './goods.mjs';
import { messages, openChannel } from './notifications.mjs';
import { mailLinks } from './mail-links.mjs';
import { restock } from './restock.mjs';
import { sockets } from './live.mjs';
import { integrators } from './integrators.mjs';
import { cluster, services } from './operating.mjs';
import { customer, signOut, staff } from './people.mjs';
import { Recorder } from './recorder.mjs';
import { aftersales, books, carts, orders, payments } from './selling.mjs';
import { webhooks } from './webhooks.mjs';
import { templates } from './templates.mjs';

/**
 * @param {string} home @param {any} shop What `agora dev --json` prints. @param {Blob} picture
 * @param {string} receiverUrl A server for webhooks.
 */
export async function recordTour(home, shop, picture, receiverUrl) {
  const reply = await fetch(`${home}/api/v2/openapi.json`, { headers: { Authorization: `Bearer ${shop.shop_key}` } });
  const document = await reply.json();
  const tour = new Recorder(home, document, shop);
  tour.describe('getOpenApi', { response: { openapi: document.openapi, info: { title: document.info.title }, paths: {} } });
  await catalogue(tour, picture);
  const colleague = await staff(tour);
  await stock(tour);
  const buyer = await customer(tour);
  await rules(tour);
  await openChannel(tour);
  await carts(tour, buyer);
  await orders(tour);
  await payments(tour, colleague);
  await aftersales(tour, picture);
  await integrators(tour);
  await books(tour);
  await events(tour);
  await webhooks(tour, receiverUrl);
  await messages(tour, buyer, colleague);
  await sockets(tour);
  await services(tour);
  await channels(tour);
  await settings(tour);
  await templates(tour);
  mailLinks(tour);
  restock(tour);
  await tour.readTheRest();
  const deleted = ['ApiKey', 'Session', 'FlashSale', 'CouponBatch', 'Promotion', 'ShippingTemplate', 'Category', 'Location'];
  for (const kind of deleted) await tour.call(`delete${kind}`);
  await tour.call('deletePastOrder');
  await tour.call('archiveProduct');
  await tour.call('signOutCustomerEverywhere', undefined, { key: buyer });
  await tour.call('signOutEverywhere', undefined, { key: colleague });
  await signOut(tour);
  await tour.call('resetCustomerPassword');
  await tour.call('resetPassword');
  await cluster(tour);
  return tour.examples;
}
