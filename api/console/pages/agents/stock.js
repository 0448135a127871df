// An agent's own stock: its levels and movements, the restocks that fill it and the deliveries that empty it.

import { send } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons } from '../../components/actions.js';
import { AddressFields } from '../../components/address.js';
import { OrderNo, statusBadge, Time } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { AddButton, Count } from '../../components/inputs.js';
import { Quantities, SkuFinder } from '../../components/skus.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { orderColumns } from '../customer/orders.js';
import { deliveryStatuses, movementNames } from './names.js';

/** @typedef {{ agent: import('../../../browser/types').Agent }} Props */
/** @typedef {import('../../../browser/types').AgentStock} AgentStock */
/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {import('../../components/table.js').Column} Column */

/** @returns {Column} */
const product = () => ({
  id: 'sku',
  label: t('Product'),
  cut: true,
  width: '36%',
  phone: 'title',
  cell: row => html`
    ${row.name} <span class="faint small">${row.sku_code}</span>
  `,
});

/** @param {Column['phone']} phone @returns {Column} */
const when = phone => ({ id: 'at', label: t('When'), tight: true, phone, cell: row => html`<${Time} at=${row.created_at} />` });

/** @param {string} id @param {string} label @param {Column['phone']} [phone] @returns {Column} */
const units = (id, label, phone) => ({
  id,
  label,
  end: true,
  tight: true,
  phone,
  cell: row => html`
    <span class="only-phone faint">${label} </span>
    ${number(row[id])}
  `,
});

/** @param {Props} props */
export function Stock({ agent }) {
  const [counting, setCounting] = useState(/** @type {{ sku?: AgentStock } | null} */ (null));
  const path = `/agents/${agent.id}/stock`;
  /** @type {Column} */
  const count = {
    id: 'count',
    label: t('Actions'),
    end: true,
    tight: true,
    phone: 'state',
    cell: sku => html`
      <button type="button" class="btn" data-size="s" onClick=${() => setCounting({ sku })}>
        ${t('Record a count')}
      </button>
    `,
  };
  return html`
    <${DataTable}
      id="agent-stock"
      label=${t('Stock')}
      path=${path}
      count=${false}
      link=${(/** @type {AgentStock} */ { sku_id }) => href(`/agents/${agent.id}/movements`, { sku_id })}
      tools=${
        may('agents:write') && may('stock:read') && html`<${AddButton} onClick=${() => setCounting({})}>${t('Add a product')}<//>`
      }
      columns=${[
        product(),
        units('on_hand', t('On hand'), 'sub'),
        units('reserved', t('Reserved')),
        units('available', t('Available'), 'end'),
        ...(may('agents:write') ? [count] : []),
      ]}
      empty=${
        html`<${Empty} icon="boxes" title=${t('This agent has no stock')}>
          ${t('Units arrive when a restock is completed. To record what the agent already has, add a product.')}
        <//>`
      }
    />
    ${counting && html`<${CountDialog} path=${path} known=${counting.sku} onClose=${() => setCounting(null)} />`}
  `;
}

/** @param {{ path: string, known?: AgentStock, onClose: () => void }} props */
const CountDialog = ({ path, known, onClose }) => html`
  <${FormDialog}
    title=${t('Record a count')}
    initial=${{ sku: known }}
    required=${['sku']}
    write=${(/** @type {any} */ { sku, quantity, reason }) =>
      send('POST', `${path}/set`, { sku_id: sku.sku_id, quantity, expected_quantity: known?.on_hand, reason })
    }
    onClose=${onClose}>
    ${(/** @type {Binder} */ field, /** @type {any} */ { sku }) =>
      sku ? html`
        <b class="strong">
          ${sku.name} <span class="faint small">${sku.sku_code}</span>
        </b>
        <${Count} autofocus ...${field('quantity', t('Units counted'))} help=${t('Including those of open deliveries.')} />
        <${Text} ...${field('reason', t('Reason'))} />
      ` : html`
        <${SkuFinder} autofocus onPick=${field('sku', '').onInput} />
      `
    }
  <//>
`;

/** @param {number} delta */
const signed = delta => (delta ? number(delta, { signDisplay: 'always' }) : html`<span class="faint">–</span>`);

/** @returns {Column[]} */
const movementColumns = () => [
  product(),
  {
    id: 'type',
    label: t('Reason'),
    cut: true,
    width: '36%',
    phone: 'sub',
    cell: ({ type, order_id, reason }) => {
      const no = order_id?.replace('ord_', '');
      return html`
        ${movementNames()[type]}${' '}
        ${no && html`
          <a href=${href(`/orders/${no}`)}>
            <${OrderNo} short of=${no} />
          </a>
        `}
        ${reason && html`<span class="faint"> · ${reason}</span>`}
      `;
    },
  },
  when('state'),
  { id: 'change', label: t('On hand'), end: true, tight: true, phone: 'end', cell: row => signed(row.on_hand_delta) },
  { id: 'reserved', label: t('Reserved'), end: true, tight: true, cell: row => signed(row.reserved_delta) },
  units('on_hand_after', t('On hand afterwards')),
];

/** @param {Props} props */
export const Movements = ({ agent }) => html`
  <${DataTable}
    id="agent-movements"
    label=${t('Stock movements')}
    path=${`/agents/${agent.id}/stock/movements`}
    count=${false}
    filters=${[
      { id: 'type', label: t('Reason'), type: 'one', options: Object.entries(movementNames()) },
      { id: 'sku_id', label: t('One product'), type: 'exact' },
    ]}
    columns=${movementColumns()}
  />
`;

/** @param {Props} props */
export const Restocks = ({ agent }) => html`
  <${DataTable}
    id="agent-restocks"
    label=${t('Restocks')}
    path=${`/agents/${agent.id}/restocks`}
    count=${false}
    link=${(/** @type {import('../../../browser/types').Order} */ order) => href(`/orders/${order.order_no}`)}
    tools=${
      may('orders:write') &&
      agent.status === 'ACTIVE' && html`
        <a class="btn" data-size="s" href=${href('/orders/new', { restock: agent.id })}>
          ${t('New restock')}
        </a>
      `
    }
    columns=${orderColumns().map(column => ({ ...column, sort: undefined }))}
    empty=${
      html`<${Empty} icon="shopping-bag" title=${t('No restocks yet')}>
        ${t('A restock is an order at the prices of the agent’s tier. It earns no commission.')}
      <//>`
    }
  />
`;

/** @param {import('../../../browser/types').AgentDelivery} delivery @returns {import('../../components/actions.js').Action[]} */
const deliverySteps = ({ status, carrier, tracking_no }) => [
  {
    path: 'ship',
    when: status === 'RESERVED',
    plain: true,
    icon: 'truck',
    label: t('Mark as shipped'),
    done: t('Agent’s delivery shipped'),
    initial: { carrier: carrier ?? '', tracking_no: tracking_no ?? '' },
    form: field => html`
      <${Text} ...${field('carrier', t('Carrier'))} />
      <${Text} ...${field('tracking_no', t('Tracking number'))} />
    `,
  },
  {
    path: 'cancel',
    when: status === 'RESERVED',
    danger: true,
    icon: 'x',
    label: t('Cancel delivery'),
    note: t('Its units become available again.'),
    cancel: t('Close'),
    done: t('Agent’s delivery cancelled'),
  },
];

/** @param {string} path @returns {Column[]} */
const deliveryColumns = path => [
  {
    id: 'items',
    label: t('Items'),
    cut: true,
    width: '36%',
    phone: 'title',
    cell: (/** @type {import('../../../browser/types').AgentDelivery} */ { lines }) =>
      lines.map(line => `${line.quantity} × ${line.name}`).join(comma()),
  },
  {
    id: 'about',
    label: t('Details'),
    cut: true,
    width: '36%',
    phone: 'sub',
    cell: row => [row.recipient?.name, row.carrier, row.tracking_no, row.note].filter(Boolean).join(' · '),
  },
  when(undefined),
  { id: 'status', label: t('Status'), tight: true, phone: 'end', cell: row => statusBadge(deliveryStatuses(), row.status) },
  {
    id: 'steps',
    label: t('Actions'),
    end: true,
    tight: true,
    phone: 'state',
    cell: row => html`
      <div class="row-actions">
        <${ActionButtons} of=${deliverySteps(row)} path=${`${path}/${row.id}`} needs="agents:write" />
      </div>
    `,
  },
];

/** @param {Props} props */
export function Deliveries({ agent }) {
  const [adding, setAdding] = useState(false);
  const path = `/agents/${agent.id}/deliveries`;
  const country = useSetting('/config/trade')?.country;
  const mayAdd = may('agents:write') && may('stock:read') && agent.status === 'ACTIVE';
  const about = t('A delivery is a sale from the agent’s own stock. It moves no money in the shop.');
  const statuses = Object.entries(deliveryStatuses()).map(([status, [label]]) => [status, label]);
  return html`
    <${DataTable}
      id="agent-deliveries"
      label=${t('Agent’s deliveries')}
      path=${path}
      count=${false}
      filters=${[{ id: 'status', label: t('Status'), type: 'one', options: statuses }]}
      tools=${mayAdd && html`<${AddButton} onClick=${() => setAdding(true)}>${t('New delivery')}<//>`}
      columns=${deliveryColumns(path)}
      empty=${
        html`<${Empty} icon="truck" title=${t('The agent has delivered nothing yet')}>
          ${about}
        <//>`
      }
    />
    ${adding && html`
      <${FormDialog}
        title=${t('New delivery')}
        note=${about}
        initial=${{ items: [], recipient: { country } }}
        write=${(/** @type {any} */ { items, note, hasRecipient, recipient }) =>
          send('POST', path, { items, note, recipient: hasRecipient ? recipient : undefined })
        }
        onClose=${() => setAdding(false)}>
        ${(/** @type {Binder} */ field, /** @type {any} */ { hasRecipient }) => html`
          <${Quantities}
            autofocus
            ...${field('items', t('Add a product'))}
            show=${(/** @type {AgentStock} */ sku) => [sku.name, sku.sku_code]}
          />
          <${Check} ...${field('hasRecipient', t('Add a recipient'))} />
          ${hasRecipient && html`<${AddressFields} field=${field} at="recipient" />`}
          <${Text} ...${field('note', t('Note'))} />
        `}
      <//>
    `}
  `;
}
