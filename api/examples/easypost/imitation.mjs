// A local imitation of the parts of EasyPost's API that the app uses.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import EasyPost from '@easypost/api';
import { PDFDocument } from 'pdf-lib';

const RATES = [
  { id: 'rate_1', object: 'Rate', carrier: 'USPS', service: 'Priority', rate: '9.45', currency: 'USD' },
  { id: 'rate_2', object: 'Rate', carrier: 'USPS', service: 'GroundAdvantage', rate: '8.20', currency: 'USD' },
];
const SCANS = [
  { status: 'unknown', datetime: '2027-01-01T08:00:00Z', message: '' },
  { status: 'delivered', datetime: '2027-01-01T10:30:00Z', message: 'Delivered', tracking_location: { city: 'NEW YORK' } },
];

/** @param {number} status @param {string} message */
const failure = (status, message) => [status, { error: { code: 'ERROR', message, errors: [] } }];

/** Returns the server's address. @param {import('node:http').Server} server */
export async function listen(server) {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${server.address().port}`;
}

export async function imitate() {
  const state = { shipments: [], trackers: [], losesPurchases: false };
  const label = await PDFDocument.create();
  label.addPage([288, 432]);

  function track(tracking_code, shipment_id) {
    state.trackers.push({ id: `trk_${state.trackers.length}`, object: 'Tracker', tracking_code, shipment_id, tracking_details: SCANS });
    return state.trackers.at(-1);
  }

  function respond({ pathname, searchParams }, body) {
    const [, , list, id, action] = pathname.split('/');
    if (list === 'trackers' && body.tracker) return [201, track(body.tracker.tracking_code, null)];
    if (list === 'trackers') return [200, { trackers: state.trackers.filter(one => one.tracking_code === searchParams.get('tracking_code')) }];
    if (!id) {
      if (!body.shipment.to_address.zip) return failure(422, 'The ZIP code is missing.');
      state.shipments.push({ ...body.shipment, id: `shp_${state.shipments.length}`, object: 'Shipment', rates: RATES });
      return [201, state.shipments.at(-1)];
    }

    const shipment = state.shipments.find(one => one.id === id || one.reference === id);
    if (!shipment) return failure(404, 'Not found.');
    if (action === 'buy') {
      if (shipment.tracking_code) return failure(422, 'It has postage already.');
      shipment.selected_rate = RATES.find(rate => rate.id === body.rate.id);
      shipment.tracking_code = track(`940010000000000000000${state.trackers.length}`, shipment.id).tracking_code;
      shipment.postage_label = { label_url: `${origin}/label.pdf` };
      if (state.losesPurchases) return failure(504, 'Timeout.');
    }
    if (action === 'refund') {
      if (shipment.refund_status) return failure(422, 'It is refunded already.');
      shipment.refund_status = 'submitted';
    }
    return [200, shipment];
  }

  const server = createServer(async (request, response) => {
    if (request.url === '/label.pdf') return response.end(await label.save());
    const [status, body] = respond(new URL(request.url, origin), JSON.parse((await text(request)) || '{}'));
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  const origin = await listen(server);
  return { state, client: new EasyPost('imitated', { baseUrl: `${origin}/v2/` }) };
}
