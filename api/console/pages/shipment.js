// One parcel: where it is, what it contains, and its papers.

import { useResource } from '../lib/api.js';
import { ago } from '../../browser/lib/format.js';
import { carrierOf, journeyOf, trackingStatuses } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { lineOf } from '../../browser/lib/orders.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons, Button, usePost } from '../components/actions.js';
import { AddressLines } from '../components/address.js';
import { Annotation } from '../components/annotation.js';
import { Copy, statusBadge, Time } from '../../browser/components/basic.js';
import { Select, Text } from '../../browser/components/fields.js';
import { ItemLine } from '../components/item-line.js';
import { locationName, useLocations } from '../components/locations.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { orderLink, Principal } from '../components/payments.js';
import { parcelFields, PrintButtons } from '../components/shipping.js';
import { Banner } from '../components/state.js';
import { Timeline } from '../../browser/components/timeline.js';

/** @typedef {import('../../browser/lib/fulfilment.js').Shipment} Shipment */

/** @param {{ id: string }} props */
export default function ShipmentPage({ id }) {
  const path = `/shipments/${id}`;
  const { data, error } = useResource(path);
  const { data: order } = useResource(data && `/orders/${data.order_no}`);
  const locations = useLocations();
  const back = /** @type {[string, string]} */ (['/shipments/parcels', t('Parcels')]);
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const parcel = /** @type {Shipment} */ (data);
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${parcel.tracking_no ?? t('Parcel')}
      note=${carrierOf(parcel)}
      badge=${
        html`
          ${statusBadge(trackingStatuses(), parcel.tracking.status)}
          ${parcel.tracking_no && html`<${Copy} text=${parcel.tracking_no} label=${t('Copy tracking number')} />`}
        `
      }
      actions=${
        html`
          <${PrintButtons} ids=${[id]} />
          <${ActionButtons} of=${actions(parcel)} path=${path} needs="shipments:write" />
        `
      }>
      <div class="beside">
        <div class="stack">
          <${Tracking} of=${parcel} />
          <${Card} title=${t('Items')}>
            <div class="stack">
              ${order &&
                parcel.lines.map(({ line_id, quantity }) => html`
                  <${ItemLine}
                    key=${line_id}
                    of=${lineOf(order, line_id)}
                    note=${lineOf(order, line_id)?.sku_code}>${`× ${quantity}`}<//>
                `)}
            </div>
          <//>
        </div>
        <aside class="stack">
          ${order?.address && html`
            <${Card} title=${t('Delivery address')}>
              <${AddressLines} of=${order.address} />
            <//>
          `}
          <${Card} title=${t('Record')}>
            <${Pairs}
              end
              of=${[
                [t('Order'), orderLink(parcel.order_no)],
                [t('Date'), html`<${Time} at=${parcel.created_at} exact />`],
                locations.length > 1 && [t('Shipped from'), locationName(locations, parcel.location_id)],
                parcel.created_by && [t('Shipped by'), html`<${Principal} id=${parcel.created_by} />`],
                parcel.note && [t('Note'), parcel.note],
              ]}
            />
          <//>
          <${Annotation} of=${data} />
        </aside>
      </div>
    <//>
  `;
}

/** @param {{ of: Shipment }} props */
function Tracking({ of: parcel }) {
  const { service, status, last_error, next_call_at, lacks_callbacks, replaced_waybill } = parcel.tracking;
  const { busy, post, failure } = usePost();
  const isOpen = status !== 'DELIVERED';
  return html`
    ${status === 'EXCEPTION' && !parcel.tracking_no && html`
      <${Banner}
        tone="warn"
        text=${t(
          'When this parcel leaves, correct its tracking number. If it never will, open a return on its order, and set the parcel to “Returned to sender”.',
        )}
      />
    `}
    ${replaced_waybill && html`<${ReplacedWaybill} ...${replaced_waybill} />`}
    ${lacks_callbacks && html`
      <${Banner}
        tone="warn"
        text=${t(
          'Kuaidi100’s updates don’t reach the shop, so tracking is up to a day late. Check the shop’s public address, and ask Kuaidi100 to enable HTTPS callbacks.',
        )}
      />
    `}
    ${last_error && html`
      <${Banner}
        tone=${next_call_at ? 'warn' : 'bad'}
        detail=${last_error}
        text=${
          next_call_at
            ? t('The call to the provider failed. Next attempt: {time}.', { time: ago(next_call_at) })
            : t('The shop has stopped calling the provider about this.')
        }
      />
    `}
    ${failure}
    <${Card}
      title=${t('Tracking')}
      foot=${isOpen && !service && t('No carrier account tracks this parcel. Update its status here.')}
      end=${
        isOpen &&
        service &&
        may('shipments:write') && html`
          <${Button}
            icon="refresh-cw"
            size="s"
            busy=${busy}
            onClick=${() => post(`/shipments/${parcel.id}/tracking`, t('Asking the carrier'))}>
            ${t('Ask the carrier')}
          <//>
        `
      }>
      <${Timeline} of=${journeyOf(parcel)} />
    <//>
  `;
}

/** @param {import('../../browser/types').ReplacedWaybill} waybill */
function ReplacedWaybill({ tracking_no: no, status, last_error }) {
  const text = {
    CANCELLING: t('The replaced waybill {no} will be cancelled within 30 minutes, unless a parcel gets its number.', { no }),
    CANCELLED: t('The replaced waybill {no} is cancelled. Destroy its label.', { no }),
    FAILED: t('The shop couldn’t cancel the replaced waybill {no}. Cancel it at the carrier.', { no }),
  }[status];
  return html`<${Banner} tone=${status === 'FAILED' ? 'bad' : undefined} text=${text} detail=${last_error} />`;
}

/** @param {Shipment} parcel @returns {import('../components/actions.js').Action[]} */
const actions = ({ carrier, tracking_no, tracking }) => [
  {
    path: 'events',
    when: tracking.status !== 'DELIVERED',
    main: true,
    icon: 'map-pin',
    label: t('Update status'),
    note: t('The buyer sees this. A delivery cannot be undone.'),
    initial: { status: 'DELIVERED' },
    form: field => html`
      <${Select}
        ...${field('status', t('Status'))}
        options=${Object.entries(trackingStatuses())
          .slice(1)
          .map(([status, [label]]) => [status, label])}
      />
      <${Text} autofocus ...${field('place', t('City'))} />
      <${Text} ...${field('description', t('Description'))} />
    `,
  },
  {
    path: 'correct',
    when: true,
    icon: 'pencil',
    label: t('Correct tracking number'),
    note:
      tracking.service === 'sf' || tracking.service === 'app'
        ? t('Tracking starts again with the new number. An unused waybill is cancelled.')
        : t('Tracking starts again with the new number.'),
    verb: t('Save'),
    initial: { carrier, tracking_no },
    required: ['carrier', 'tracking_no'],
    form: parcelFields,
  },
  {
    path: 'void',
    when: true,
    danger: true,
    icon: 'undo-2',
    label: t('Entered by mistake'),
    note: t(
      'Frees the tracking number and cancels an unused waybill. The items stay deducted, and an open order waits for them.',
    ),
    verb: t('Save'),
    initial: { description: t('This parcel has not left yet.') },
    form: field => html`<${Text} autofocus ...${field('description', t('Description'))} help=${t('The buyer sees this.')} />`,
  },
];
