// Sends the samples of Agora's protocol through the app and the SDK to the imitation.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PDFDocument } from 'pdf-lib';
import { Webhook } from 'standardwebhooks';
import { createApp } from './app.mjs';
import { imitate, listen } from './imitation.mjs';

const SECRET = `whsec_${btoa('a secret for this test')}`;
const samples = JSON.parse(readFileSync(new URL('../../subjects/providers/src/apps/protocol.json', import.meta.url)));
const { state, client } = await imitate();
const app = await listen(createApp(client, { country: 'US' }, SECRET));

/** Returns the answer, or the status of an error. */
async function call(type, fields, secret = SECRET) {
  const body = JSON.stringify({ type, version: 1, test: false, data: { ...samples[type.replace('.', '_')].data, ...fields } });
  const now = new Date();
  const signature = new Webhook(secret).sign('1', now, body);
  const headers = { 'webhook-id': '1', 'webhook-timestamp': Math.floor(now / 1000), 'webhook-signature': signature };
  const response = await fetch(app, { method: 'POST', headers, body });
  return response.ok ? response.json() : response.status;
}

test('fees are in cents, and weights in ounces', async () => {
  assert.deepEqual((await call('shipping.rates')).rates[1], { service: 'USPS:GroundAdvantage', fee_minor: 820, currency: 'USD' });
  assert.equal(state.shipments[0].parcel.weight, 38.3);
  assert.equal(state.shipments[0].to_address.state, 'NY');
  assert.deepEqual(await call('shipping.rates', { to: { country: 'US' } }), { rates: [] });
  assert.equal(await call('shipping.rates', {}, `whsec_${btoa('another')}`), 401);
});

test('a label is bought once although the response is lost, and is printed, tracked and refunded', async () => {
  state.losesPurchases = true;
  assert.equal(await call('waybill.create'), 503);
  state.losesPurchases = false;
  const waybills = [await call('waybill.create'), await call('waybill.create', { reference: 'shp_2', service: null })];
  assert.equal(await call('waybill.create', { reference: 'shp_3', cash_on_delivery_minor: 1 }), 422);
  assert.deepEqual(state.shipments.flatMap(one => one.selected_rate?.service ?? []), ['Priority', 'GroundAdvantage']);

  assert.equal((await PDFDocument.load((await call('waybill.labels', { waybills })).pdf)).getPageCount(), 2);
  for (const parcel of [waybills[0], { tracking_no: 'TYPED' }, { tracking_no: 'TYPED' }])
    assert.deepEqual((await call('waybill.track', parcel)).events.map(event => event.status), ['DELIVERED']);
  assert.equal(state.trackers.length, 3);

  assert.deepEqual([await call('waybill.cancel', waybills[1]), await call('waybill.cancel', waybills[1])], [{}, {}]);
  assert.equal(state.shipments.at(-1).refund_status, 'submitted');
});
