// Translates Agora's calls into those of EasyPost.

import { createServer } from 'node:http';
import { PDFDocument } from 'pdf-lib';
import { Webhook } from 'standardwebhooks';

/** In inches and ounces. */
const BOX = { length: 10, width: 8, height: 4, weight: 3 };
const GRAMS_PER_OUNCE = 28.3495;
const BODY_BYTES_MAX = 1_000_000;
/** The other statuses say nothing about a parcel's way. */
const STATUSES = {
  pre_transit: 'CREATED',
  in_transit: 'IN_TRANSIT',
  out_for_delivery: 'OUT_FOR_DELIVERY',
  available_for_pickup: 'OUT_FOR_DELIVERY',
  delivered: 'DELIVERED',
  return_to_sender: 'RETURNING',
  failure: 'EXCEPTION',
};

/** @param {string} message staff read it on the shipment */
const refusal = message => Object.assign(Error(message), { statusCode: 422 });

/** @param {number} days */
const daysAgo = days => new Date(Date.now() - days * 86_400_000).toISOString();

/** @param {{ carrier: string, service: string }} rate */
const serviceOf = rate => `${rate.carrier}:${rate.service}`;

/** @param {{ rate: string, currency: string }} rate */
function minorOf({ rate, currency }) {
  const { maximumFractionDigits } = new Intl.NumberFormat('en', { style: 'currency', currency }).resolvedOptions();
  return Math.round(Number(rate) * 10 ** maximumFractionDigits);
}

/** @param {import('@easypost/api').default} easypost @param {{ country: string }} from_address */
function calls(easypost, from_address) {
  function createShipment({ to, lines }, more) {
    const { name, phone, city, country } = to;
    const to_address = { name, company: to.company, phone, city, country, street1: to.line1, street2: to.line2, state: to.region?.slice(3), zip: to.postal_code };
    const grams = lines.reduce((sum, line) => sum + line.weight_g, 0);
    const weight = Math.ceil((BOX.weight + grams / GRAMS_PER_OUNCE) * 10) / 10;
    return easypost.Shipment.create({ from_address, to_address, parcel: { ...BOX, weight }, ...more });
  }

  // Without a start, the list has only the last month.
  const trackersOf = async tracking_code => (await easypost.Tracker.all({ tracking_code, start_datetime: daysAgo(90), end_datetime: daysAgo(-1) })).trackers;

  async function shipmentOf({ tracking_no }) {
    const id = (await trackersOf(tracking_no)).find(one => one.shipment_id)?.shipment_id;
    if (!id) throw refusal(`EasyPost has no label with the number ${tracking_no}`);
    return easypost.Shipment.retrieve(id);
  }

  return {
    async 'shipping.rates'(goods) {
      const { rates, messages } = await createShipment(goods).catch(error => {
        if (error.statusCode !== 422) throw error;
        return { rates: [] };
      });
      // Without any rate, a carrier's error may be an outage. The shop's fallback then keeps the order.
      const usable = rates.filter(rate => rate.currency === goods.currency);
      if (!usable.length && (rates.length || messages?.length)) throw refusal(messages?.[0]?.message ?? 'the rates are in another currency');
      return { rates: usable.map(rate => ({ service: serviceOf(rate), fee_minor: minorOf(rate), currency: rate.currency })) };
    },

    async 'waybill.create'(parcel) {
      if (parcel.cash_on_delivery_minor) throw refusal('book cash on delivery by hand');
      if (parcel.to.country !== from_address.country) throw refusal('book a parcel with customs forms by hand');

      // EasyPost's own ids begin with shp_ too.
      const reference = `agora-${parcel.reference}`;
      const shipment = await easypost.Shipment.retrieve(reference).catch(error => {
        if (error.statusCode !== 404) throw error;
        return createShipment(parcel, { reference, options: { label_format: 'PDF' } });
      });
      if (shipment.tracking_code) return { tracking_no: shipment.tracking_code };

      const isWanted = rate => (parcel.service ? serviceOf(rate) === parcel.service : rate.carrier.toLowerCase().startsWith(parcel.carrier));
      const [cheapest] = shipment.rates.filter(isWanted).sort((one, other) => one.rate - other.rate);
      if (!cheapest) throw refusal(`EasyPost has no rate for ${parcel.service ?? parcel.carrier}`);
      return { tracking_no: (await easypost.Shipment.buy(shipment.id, cheapest.id)).tracking_code };
    },

    async 'waybill.labels'({ waybills }) {
      const labelOf = async waybill => {
        const { postage_label } = await shipmentOf(waybill);
        return PDFDocument.load(await (await fetch(postage_label.label_url)).arrayBuffer());
      };
      const all = await PDFDocument.create();
      for (const label of await Promise.all(waybills.map(labelOf))) {
        for (const page of await all.copyPages(label, label.getPageIndices())) all.addPage(page);
      }
      return { pdf: await all.saveAsBase64() };
    },

    async 'waybill.track'({ tracking_no }, isTest) {
      // A new tracker costs money, so the sample of a check gets none.
      const [known] = await trackersOf(tracking_no);
      if (isTest) return { events: [] };

      const { tracking_details } = known ?? (await easypost.Tracker.create({ tracking_code: tracking_no }));
      const eventOf = one => ({ at: one.datetime, status: STATUSES[one.status], description: one.message ?? '', place: one.tracking_location?.city });
      return { events: tracking_details.map(eventOf).filter(event => event.status) };
    },

    async 'waybill.cancel'(waybill) {
      const shipment = await shipmentOf(waybill);
      const { refund_status } = shipment.refund_status ? shipment : await easypost.Shipment.refund(shipment.id);
      if (refund_status === 'rejected') throw refusal('the carrier has rejected the refund');
      return {};
    },
  };
}

/** @param {import('node:http').IncomingMessage} request @param {string} secret */
async function verified(request, secret) {
  let body = '';
  for await (const chunk of request.setEncoding('utf8')) {
    body += chunk;
    if (body.length > BODY_BYTES_MAX) throw Error('the body is too large');
  }
  return new Webhook(secret).verify(body, request.headers);
}

/** @param {import('@easypost/api').default} easypost @param {{ country: string }} from @param {string} secret */
export function createApp(easypost, from, secret) {
  const handlers = calls(easypost, from);
  return createServer(async (request, response) => {
    const reply = (status, body) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    const call = await verified(request, secret).catch(() => null);
    if (!call) return reply(401, { message: 'wrong signature' });
    if (!Object.hasOwn(handlers, call.type)) return reply(404, { message: 'unknown type' });

    try {
      reply(200, await handlers[call.type](call.data, call.test));
    } catch (error) {
      // The shop repeats a call only after an outage.
      reply([400, 404, 422].includes(error.statusCode) ? 422 : 503, { message: error.message });
    }
  });
}
