import type { Order, Parcel, TrackingStatus } from '@sdk';
import { call } from '@/lib/api';
import { t } from '@/lib/texts';
import { trackingNames } from './status';

export type Step = { title: string; text?: string; at: string };
/** It has at least one step, the newest first. */
type ShownParcel = { carrier: string; number?: string | null; lines: Order['lines']; steps: Step[] };

/** Texts are getters here, as the language can change after the parcels are loaded. */
const stepOf = (status: TrackingStatus, at: string, text?: string): Step => ({
  get title() {
    return trackingNames()[status];
  },
  text,
  at,
});

function shown({ carrier, carrier_name, tracking_no, tracking, created_at, lines }: Parcel, order: Order): ShownParcel {
  const steps = tracking.events.map(({ status, place, description, at }) => stepOf(status, at, `${place} ${description}`.trim()));
  const contents = order.lines.map((line, at) => ({
    ...line,
    quantity: lines.find(one => one.line_id === (line.line_id ?? at + 1))?.quantity ?? 0,
  }));
  return {
    get carrier() {
      return carrier === 'manual' ? t('Shop delivery') : carrier_name;
    },
    number: tracking_no,
    lines: contents.filter(line => line.quantity),
    steps: steps.length ? steps.reverse() : [stepOf('CREATED', created_at)],
  };
}

export async function loadParcels(order: Order): Promise<ShownParcel[]> {
  const listed = order.shipments && (await call('GET /shipments', { query: { order_no: order.order_no, limit: 200 } }));
  const parcels = listed?.data.reverse().map(parcel => shown(parcel, order)) ?? [];

  // An order that was shipped in one step has its number only in its history.
  const step = order.history.find(one => one.status === 'SHIPPED');
  if (!step || (listed && !step.shipment)) return parcels;

  const steps = [stepOf('CREATED', step.time)];
  return [
    ...parcels,
    {
      get carrier() {
        return step.shipment?.carrier || t('Shop delivery');
      },
      number: step.shipment?.tracking_no,
      lines: listed ? [] : order.lines,
      steps,
    },
  ];
}
