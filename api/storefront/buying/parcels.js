// The parcels of an order with their tracking, as its buyer sees them.

import { statusBadge } from '../../browser/components/basic.js';
import { Timeline } from '../../browser/components/timeline.js';
import { carrierOf, contentsOf, journeyOf, linesToPack, trackingStatuses } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';

/** A link if the carrier has a page for parcels. @param {{ carrier?: string, number?: string | null }} props */
export function TrackingNo({ carrier = '', number }) {
  /** @type {{ names: string[], url: string }[]} */
  const pages = JSON.parse(document.querySelector('[data-tracking]')?.getAttribute('data-tracking') ?? '[]');
  const page = pages.find(one => one.names.some(name => name.toLowerCase() === carrier.trim().toLowerCase()));
  if (!number || !page) return html`<b class="tracking-no">${number}</b>`;
  const href = page.url.replace('NUMBER', encodeURIComponent(number.replace(/[\s-]/g, '')));
  return html`
    <a class="tracking-no" href=${href} target="_blank" rel="noreferrer">
      ${number}
    </a>
  `;
}

/** @param {{ of: import('../../browser/lib/fulfilment.js').Shipment[], order: any }} props */
export const Parcels = ({ of, order }) =>
  of.map((parcel, at) => {
    const title =
      of.length > 1 || order.fulfilment_status === 'PARTIALLY_SHIPPED' ? t('Parcel {n}', { n: at + 1 }) : t('Your parcel');
    const [latest, ...earlier] = journeyOf(parcel);
    return html`
      <section class="panel" key=${parcel.id} aria-label=${title}>
        <header aria-live="polite">
          <h2>${title}</h2>
          ${statusBadge(trackingStatuses(), parcel.tracking.status)}
          <p>
            ${carrierOf(parcel)} <${TrackingNo} carrier=${parcel.carrier} number=${parcel.tracking_no} />
          </p>
        </header>
        <p class="dim">${contentsOf(order, linesToPack(order, parcel.lines))}</p>
        <${Timeline} of=${[latest]} />
        ${earlier.length > 0 && html`
          <details>
            <summary>${t('{n} earlier update|{n} earlier updates', { n: earlier.length })}</summary>
            <${Timeline} of=${earlier} />
          </details>
        `}
      </section>
    `;
  });
