// The sales that an agent delivers from the agent's own stock.

import { Badge } from '../../browser/components/basic.js';
import { Check, Stepper, Text } from '../../browser/components/fields.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Address, AddressFields, addressIn } from './address.js';
import { QUANTITY_MAX, dateText } from './agent-parts.js';
import { get, send } from './api.js';
import { useForm } from './form.js';
import { Failure, Notice, useAction } from './page.js';
import { Records } from './records.js';
import { sendOnce } from './send-once.js';

/** @typedef {import('./agent-parts.js').TabProps} TabProps */

/** @param {TabProps & { country: string }} props */
export function NewDelivery({ agent, country }) {
  const [lines, setLines] = useState(/** @type {Record<string, { quantity: number, isShort: boolean }>} */ ({}));
  const [hasRecipient, setRecipient] = useState(false);
  const form = useForm({ country });
  const items = Object.entries(lines).flatMap(([sku_id, { quantity }]) => (quantity ? [{ sku_id, quantity }] : []));
  const isReady = items.length > 0 && !Object.values(lines).some(line => line.isShort);
  const create = () => {
    const recipient = hasRecipient ? addressIn(form.values) : undefined;
    return sendOnce(`/agents/${agent.id}/deliveries`, { items, recipient, note: form.values.note?.trim() }, '#stock/deliveries');
  };
  return html`
    <h2>${t('New delivery')}</h2>
    <${Records}
      path=${`/agents/${agent.id}/stock?in_stock=1`}
      none=${t('A restock enters your stock when you confirm that it has arrived.')}>
      ${(/** @type {any} */ { sku_id, name, available }) => html`
        <span class="two-lines">
          <b dir="auto">${name}</b>
          <small class="faint">${t('Available: {n}', { n: available })}</small>
        </span>
        <${Stepper}
          label=${t('Quantity of {name}', { name })}
          value=${lines[sku_id]?.quantity ?? 0}
          max=${QUANTITY_MAX}
          eager
          onInput=${(/** @type {number} */ quantity) =>
            setLines({ ...lines, [sku_id]: { quantity, isShort: quantity > available } })
          }
        />
        ${lines[sku_id]?.isShort && html`
          <div class="whole">
            <${Notice} tone="bad" text=${t('You can deliver at most {n}. Please reduce the quantity.', { n: available })} />
          </div>
        `}
      `}
    <//>
    <form class="stack narrow" ...${form.submits(create)}>
      <${Check} label=${t('Add an address')} value=${hasRecipient} onInput=${setRecipient} />
      ${hasRecipient && html`<${AddressFields} form=${form} regions="" home=${country} />`}
      <${Text} label=${t('Your note')} placeholder=${t('Optional')} maxlength="200" ...${form.field('note')} />
      <${Failure} of=${form.problem} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy} disabled=${!isReady}>
        ${t('Reserve for delivery')}
      </button>
      <a class="btn" data-kind="quiet" href="#stock">
        ${t('Back')}
      </a>
    </form>
  `;
}

/** @param {{ first: any }} props */
function Delivery({ first }) {
  const [{ id, agent_id, status, lines, recipient, carrier, tracking_no, note, created_at }, setDelivery] = useState(first);
  const form = useForm({ carrier: carrier ?? '', tracking_no: tracking_no ?? '' });
  const { isBusy, problem, on } = useAction();
  const path = `/agents/${agent_id}/deliveries/${id}`;
  /** @param {string} step @param {object} body */
  const take = (step, body) =>
    send('POST', `${path}/${step}`, body).then(setDelivery, async rejection => {
      if (rejection.code !== 'INVALID_TRANSITION') throw rejection;
      // Another window, or an attempt whose response was lost, has finished it.
      setDelivery(await get(path));
    });
  const ship = () =>
    take('ship', { carrier: form.values.carrier.trim() || undefined, tracking_no: form.values.tracking_no.trim() || undefined });
  const cancel = async () => confirm(t('Cancel this delivery?')) && take('cancel', {});
  /** @type {Record<string, string[]>} */
  const statuses = { RESERVED: [t('Reserved'), 'warn'], SHIPPED: [t('Shipped'), 'good'], CANCELLED: [t('Cancelled'), ''] };
  return html`
    <span class="two-lines">
      ${lines.map((/** @type {any} */ line) => html`
        <b dir="auto">${`${line.quantity} × ${line.name}`}</b>
      `)}
      <small class="faint">${[dateText(created_at), carrier, tracking_no, note].filter(Boolean).join(' · ')}</small>
    </span>
    <${Badge} tone=${statuses[status][1]}>${statuses[status][0]}<//>
    <div class="whole stack small">
      ${recipient && html`<${Address} of=${recipient} />`}
      ${status === 'RESERVED' && html`
        <form class="stack narrow" ...${form.submits(ship)}>
          <details>
            <summary class="dim">${t('Tracking number')}</summary>
            <div class="grid-2">
              <${Text} label=${t('Carrier')} maxlength="60" ...${form.field('carrier')} />
              <${Text} label=${t('Tracking number')} maxlength="60" ...${form.field('tracking_no')} />
            </div>
          </details>
          <${Failure} of=${form.problem ?? problem} />
          <div class="btn-row">
            <button class="btn" data-kind="main" aria-busy=${form.isBusy}>
              ${t('Mark as shipped')}
            </button>
            <button type="button" class="btn" aria-busy=${isBusy} onClick=${on(cancel)}>
              ${t('Cancel delivery')}
            </button>
          </div>
        </form>
      `}
    </div>
  `;
}

/** @param {TabProps} props */
export const Deliveries = ({ agent }) => html`
  <${Records} path=${`/agents/${agent.id}/deliveries`} none=${t('Record a delivery when you sell from your own stock.')}>
    ${(/** @type {any} */ first) => html`<${Delivery} first=${first} />`}
  <//>
`;
