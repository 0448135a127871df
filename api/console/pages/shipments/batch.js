// The dialog that ships many orders, with one parcel for each order and location. Parcels that are
// rejected stay in the dialog, with their reasons.

import { Problem, refresh, send } from '../../lib/api.js';
import { contentsOf, OWN_DELIVERY } from '../../../browser/lib/fulfilment.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { OrderNo } from '../../../browser/components/basic.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { Check } from '../../../browser/components/fields.js';
import { locationName, useLocations } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import {
  CarrierField,
  CarrierName,
  checkAddresses,
  PrintButtons,
  shipWhole,
  TrackingField,
  usualCarrier,
} from '../../components/shipping.js';
import { Banner } from '../../components/state.js';
import { AddedItems, additionsAt, MaybeSent } from '../order/additions.js';

/** Maximum number of parcels in one request, and in one PDF. */
const BATCH_MAX = 100;

/** @param {Parameters<typeof shipWhole>[0][]} shipments @returns {Promise<{ id?: string, fault?: string }[]>} */
async function shipAll(shipments) {
  try {
    const { results } = await send('POST', '/shipments/batch', { shipments });
    return results.map((/** @type {any} */ { status, shipment, problem }) => ({
      id: shipment?.id,
      fault: problem && new Problem(status, problem).words,
    }));
  } catch (error) {
    if (!(error instanceof Problem && error.code === 'UPGRADING')) throw error;
    const results = await Promise.allSettled(shipments.map(shipWhole));
    return results.map(one => (one.status === 'rejected' ? { fault: one.reason.words ?? t('Can’t reach the server') } : {}));
  }
}

/** A barcode scanner ends each number with Enter, which must lead to the next field and ship nothing. @param {any} event */
function toNextField(event) {
  if (event.key !== 'Enter') return;
  event.stopPropagation();
  event.target.closest('li').nextElementSibling?.querySelector('input').focus();
}

/** @param {{ pending: import('../order/ship.js').Pending[], onClose: () => void }} props */
export function BatchDialog({ pending, onClose }) {
  const locations = useLocations();
  const packed = new Set(pending.flatMap(one => one.added ?? []).map(item => item.order_no));
  const separate = pending.filter(one => !packed.has(one.order.order_no));
  const proposed = separate.flatMap(({ order, parcels, added, carrier: own }) =>
    parcels.map(parcel => {
      // A second parcel from the same location has the backorders.
      const isFirst = parcel === parcels.find(one => one.location_id === parcel.location_id);
      return { order, parcel, added: isFirst ? added : undefined, own, number: '', fault: '' };
    }),
  );
  const [rows, setRows] = useState(proposed.slice(0, BATCH_MAX));
  const [shipped, setShipped] = useState(/** @type {{ id?: string }[]} */ ([]));
  const isMixed = new Set(pending.map(one => one.carrier)).size > 1;
  const [byMethod, setByMethod] = useState(isMixed);
  const [carrier, setCarrier] = useState((!isMixed && pending[0].carrier) || usualCarrier());
  const carrierFor = (/** @type {string | undefined} */ own) => (byMethod && own) || carrier;
  const [{ busy, problem }, setWrite] = useState(/** @type {{ busy?: boolean, problem?: any }} */ ({}));
  const ship = async () => {
    setWrite({ busy: true });
    try {
      await checkAddresses(rows.map(row => row.order));
      const results = await shipAll(
        rows.map(({ order, parcel, added, own, number }) => ({
          order_no: order.order_no,
          ...parcel,
          additions: additionsAt(added, parcel.location_id),
          carrier: carrierFor(own),
          tracking_no: number.trim() || undefined,
        })),
      );
      setShipped([...shipped, ...results.filter(one => !one.fault)]);
      setRows(rows.map((row, at) => ({ ...row, fault: results[at].fault ?? '' })).filter(row => row.fault));
      setWrite({});
    } catch (error) {
      setWrite({ problem: error });
    }
    refresh();
  };
  /** The first number asks for a carrier, as in the dialog of one parcel. @param {number} at @param {string} number */
  const type = (at, number) => {
    if (carrier === OWN_DELIVERY && rows.every(row => !row.number)) setCarrier('');
    setRows(rows.with(at, { ...rows[at], number, fault: '' }));
  };
  const ids = shipped.flatMap(one => one.id ?? []);
  const result = shipped.length > 0 && html`
    <${Banner} tone="good" text=${t('{n} parcel shipped|{n} parcels shipped', { n: shipped.length })} />
    ${ids.length > 0 && html`
      <div class="btn-row">
        <${PrintButtons} ids=${ids} />
      </div>
    `}
  `;
  if (!rows.length)
    return html`
      <${Dialog}
        title=${t('Ship orders')}
        onClose=${onClose}
        footer=${
          html`<button type="button" class="btn" data-kind="main" onClick=${onClose}>
            ${t('Done')}
          </button>`
        }>
        ${result}
      <//>
    `;
  return html`
    <${ActionDialog}
      size="l"
      title=${t('Ship orders')}
      note=${t('Scan or type the tracking numbers. Enter moves to the next parcel.')}
      verb=${t('Ship {n} parcel|Ship {n} parcels', { n: rows.length })}
      ready=${rows.every(row => carrierFor(row.own))}
      ...${{ busy, problem, onClose }}
      onRun=${ship}>
      ${result}
      ${proposed.length > BATCH_MAX && html`
        <${Banner} text=${t('These are the first {n} parcels. The others stay in the list.', { n: BATCH_MAX })} />
      `}
      ${isMixed && html`<${Check} label=${t('Use the carrier of each shipping method')} value=${byMethod} onInput=${setByMethod} />`}
      ${!(byMethod && rows.every(row => row.own)) && html`
        <div class="grid-2">
          <${CarrierField}
            label=${byMethod ? t('Carrier of the other parcels') : t('Carrier')}
            value=${carrier}
            onInput=${setCarrier}
          />
        </div>
      `}
      <ul class="batch" onKeyDown=${toNextField}>
        ${rows.map(({ order, parcel, added, own, number, fault }, at) => html`
          <li>
            <div class="small">
              <div class="line" data-wrap>
                <${OrderNo} of=${order.order_no} />
                <b class="strong">${order.address?.name}</b>
                ${byMethod && own && html`
                  <span class="tag">
                    <${CarrierName} code=${own} />
                  </span>
                `}
                ${locations.length > 1 && html`<span class="tag">${locationName(locations, parcel.location_id)}</span>`}
              </div>
              <p class="dim">${contentsOf(order, parcel.lines)}</p>
              ${order.adds_to && html`<${MaybeSent} first=${order.adds_to} />`}
              <${AddedItems} added=${added} location=${parcel.location_id} />
              ${order.note && html`<p class="warn">${`${t('Note from the buyer')}${colon()}${order.note}`}</p>`}
            </div>
            <${TrackingField}
              unseen
              autofocus=${at === 0}
              label=${t('Tracking number of parcel {n}', { n: at + 1 })}
              carrier=${carrierFor(own)}
              value=${number}
              fault=${problem?.at?.(`/shipments/${at}/tracking_no`) ?? fault}
              onInput=${(/** @type {string} */ text) => type(at, text)}
            />
          </li>
        `)}
      </ul>
    <//>
  `;
}
