// The dialog that ships one parcel of an order. It starts with the server's proposal: all that is
// reserved at one location.

import { get, send } from '../../lib/api.js';
import { chosenLines, linesToPack, unitsOf } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { lineOf } from '../../../browser/lib/orders.js';
import { href } from '../../../browser/lib/router.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { useWrite } from '../../components/edit.js';
import { Stepper, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { ItemLine } from '../../components/item-line.js';
import { LocationField } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import { checkAddresses, parcelFields, shipWhole, usualCarrier } from '../../components/shipping.js';
import { Banner, Loading, Reason } from '../../components/state.js';
import { AddedItems, AdditionNotices, additionsAt } from './additions.js';

/** @typedef {import('../../../browser/types').PendingOrder} Pending */
/** @typedef {{ onClose: () => void, onDone: () => void }} Callbacks */

/**
 * Reads once what some orders have left to ship, so that a form does not change while it is filled in.
 * @param {{ orders: string[], title: string, onClose: () => void, children: (pending: Pending[]) => any }} props
 */
export function WithProposals({ orders, title, onClose, children }) {
  const [{ pending, error }, setResult] = useState(/** @type {{ pending?: Pending[], error?: unknown }} */ ({}));
  useEffect(() => {
    Promise.all(orders.map(order_no => get('/shipments/pending', { order_no }))).then(
      replies => setResult({ pending: replies.flatMap(reply => reply.body.data).filter(one => one.parcels.length) }),
      fault => setResult({ error: fault }),
    );
  }, []);
  if (pending?.length) return children(pending);
  return html`
    <${Dialog} title=${title} onClose=${onClose}>
      ${pending ? html`
        <${Banner}
          text=${t('Nothing can be shipped now. The items have been shipped, or wait for a refund or an after-sales decision.')}
        />
      ` : error ? html`
        <${Reason} of=${error} />
      ` : html`
        <${Loading} rows=${8} />
      `}
    <//>
  `;
}

/** @param {{ no: string } & Callbacks} props */
export const ShipDialog = ({ no, ...callbacks }) => html`
  <${WithProposals} orders=${[no]} title=${t('Ship a parcel')} onClose=${callbacks.onClose}>
    ${(/** @type {Pending[]} */ [pending]) => html`<${ParcelForm} ...${pending} ...${callbacks} />`}
  <//>
`;

/** @param {Pending['parcels']} parcels */
function unitsByLine(parcels) {
  const units = /** @type {Record<string, number>} */ ({});
  for (const { line_id, quantity } of parcels.flatMap(one => one.lines)) units[line_id] = (units[line_id] ?? 0) + quantity;
  return units;
}

/** @param {Pending & Callbacks} props */
function ParcelForm({ order, parcels, added, carrier, onClose, onDone }) {
  const { busy, problem, run } = useWrite(onDone);
  // A second parcel from the same location has the units that were sold without stock.
  const reservedAt = (/** @type {string} */ id) => unitsByLine(parcels.filter(one => one.location_id === id).slice(0, 1));
  const [{ location_id }] = parcels;
  const { values, field, set } = useDraft(
    { location_id, units: reservedAt(location_id), carrier: carrier ?? usualCarrier(), tracking_no: '', note: '' },
    problem,
  );
  const left = chosenLines(unitsByLine(parcels));
  const lines = chosenLines(values.units);
  const later = unitsOf(left) - unitsOf(lines);
  const goods = linesToPack(order, left);
  // A gift card that the proposal includes stays in the request, unseen.
  const shown = left.filter(line => goods.includes(line) || reservedAt(values.location_id)[line.line_id] !== line.quantity);
  const packed = lines.filter(line => shown.some(one => one.line_id === line.line_id));
  const packedToo = (added ?? []).filter(one => one.location_id === values.location_id);
  const isMoved = lines.some(line => line.quantity > (reservedAt(values.location_id)[line.line_id] ?? 0));
  const body = {
    order_no: order.order_no,
    lines,
    additions: additionsAt(added, values.location_id),
    location_id: values.location_id,
    carrier: values.carrier,
    tracking_no: values.tracking_no.trim() || undefined,
    note: values.note.trim() || undefined,
  };
  const write = () =>
    send('POST', '/shipments', body).catch(fault =>
      fault.code === 'UPGRADING' && !later ? shipWhole(body) : Promise.reject(fault),
    );
  /** @param {string} id */
  const moveTo = id => set({ location_id: id, ...(parcels.some(one => one.location_id === id) && { units: reservedAt(id) }) });
  return html`
    <${ActionDialog}
      title=${t('Ship a parcel')}
      note=${
        later
          ? t('{n} unit stays for a later parcel.|{n} units stay for a later parcel.', { n: later })
          : unitsOf(shown) > 1 && t('Reduce the quantities to ship in several parcels.')
      }
      verb=${t('Ship {n} unit|Ship {n} units', { n: unitsOf([...packed, ...packedToo]) })}
      ready=${packed.length > 0 && !!values.carrier}
      ...${{ busy, problem, onClose }}
      onRun=${() => run(() => checkAddresses([order]).then(write), t('Shipped'))}>
      <${AdditionNotices} order=${order} />
      <${AddedItems} added=${added} location=${values.location_id} />
      ${order.note && html`<${Banner} tone="warn" text=${t('Note from the buyer')} detail=${order.note} />`}
      <${LocationField}
        ...${field('location_id', t('Ship from'))}
        onInput=${moveTo}

        help=${isMoved && t('Some units are not reserved here. They will be taken from this location’s available stock.')}
      />
      ${shown.map(({ line_id: id, quantity }) => html`
        <${ItemLine} key=${id} of=${lineOf(order, id)} note=${`${lineOf(order, id)?.sku_code} · ${t('{n} to ship', { n: quantity })}`}>
          <${Stepper} eager ...${field(`units/${id}`, lineOf(order, id)?.name ?? '')} value=${values.units[id] ?? 0} max=${quantity} />
        <//>
      `)}
      <div class="grid-2">${parcelFields(field)}</div>
      ${problem?.code === 'DUPLICATE_TRACKING_NO' && html`
        <a class="small" target="_blank" href=${href(`/shipments/${problem.body.details.existing_id}`)}>
          ${t('View the parcel with this number')}
        </a>
      `}
      <${Text} ...${field('note', t('Note'))} placeholder=${t('Only staff see this.')} />
    <//>
  `;
}
