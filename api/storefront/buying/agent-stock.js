// An agent's own stock: its units, counts and movements, and the way to restocks and deliveries.

import { Segments, Text } from '../../browser/components/fields.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Deliveries, NewDelivery } from './agent-deliveries.js';
import { ProductFinder, dateText, variantName } from './agent-parts.js';
import { NewRestock, Restocks } from './agent-restocks.js';
import { get, send } from './api.js';
import { useForm } from './form.js';
import { Failure, Loaded, Notice } from './page.js';
import { Records } from './records.js';

/** @typedef {import('./agent-parts.js').TabProps} TabProps */

/** @param {{ path: string, sku: string, first: number, onDone: () => void }} props `first` is the number of units on record. */
function CountForm({ path, sku, first, onDone }) {
  const [expected, setExpected] = useState(first);
  const form = useForm({ quantity: String(first), reason: '' });
  const save = async () => {
    const { quantity, reason } = form.values;
    const body = { sku_id: sku, quantity: Number(quantity), expected_quantity: expected, reason: reason.trim() };
    await send('POST', `${path}/set`, body).catch(async problem => {
      if (problem.status === 412) setExpected(await onHand(path, sku));
      throw problem;
    });
    onDone();
  };
  /** @type {Record<string, string>} */
  const reasons = {
    VERSION_MISMATCH: t('Your stock has just changed to {n}. Please check your count and save again.', { n: expected }),
    AGENT_STOCK_SHORTAGE: t('Your open deliveries have more units than that.'),
  };
  const reason = reasons[form.problem?.code ?? ''];
  return html`
    <form class="stack narrow" ...${form.submits(save)}>
      <${Text}
        label=${t('Counted units')}
        help=${t('Include those for open deliveries.')}
        type="number"
        inputmode="numeric"
        min="0"
        required
        ...${form.field('quantity')}
      />
      <${Text} label=${t('Reason')} placeholder=${t('Optional')} maxlength="200" ...${form.field('reason')} />
      ${reason ? html`<${Notice} tone="bad" text=${reason} />` : html`<${Failure} of=${form.problem} />`}
      <div>
        <button class="btn" data-kind="main" aria-busy=${form.isBusy}>
          ${t('Save')}
        </button>
      </div>
    </form>
  `;
}

/** @param {string} path @param {string} sku */
const onHand = async (path, sku) => (await get(`${path}?sku_id=${sku}`)).data[0]?.on_hand ?? 0;

/** @param {{ path: string, sku: string, onDone: () => void }} props */
function Count(props) {
  const [isOpen, setOpen] = useState(false);
  return html`
    <button class="btn" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
      ${isOpen ? t('Cancel') : t('Count')}
    </button>
    ${isOpen && html`
      <div class="whole">
        <${Loaded} load=${() => onHand(props.path, props.sku)}>
          ${(/** @type {number} */ first) => html`<${CountForm} first=${first} ...${props} />`}
        <//>
      </div>
    `}
  `;
}

/** @param {TabProps} props */
function Levels({ agent }) {
  const [counts, setCounts] = useState(0);
  const [isAdding, setAdding] = useState(false);
  const path = `/agents/${agent.id}/stock`;
  const isActive = agent.status === 'ACTIVE';
  /** @param {string} sku @param {string} name @param {string} [note] */
  const row = (sku, name, note) => html`
    <span class="two-lines">
      <b dir="auto">${name}</b>
      <small class="dim">${note}</small>
    </span>
    ${isActive && html`<${Count} path=${path} sku=${sku} onDone=${() => setCounts(counts + 1)} />`}
  `;
  return html`
    <div key=${counts} class="stack">
      <${Records} path=${path} none=${t('A restock enters your stock when you confirm that it has arrived.')}>
        ${(/** @type {any} */ { sku_id, name, available, reserved }) =>
          row(
            sku_id,
            name,
            t('Available: {available} · Reserved: {reserved}', { available: number(available), reserved: number(reserved) }),
          )
        }
      <//>
      ${isActive && html`
        <details onToggle=${() => setAdding(true)}>
          <summary class="dim">${t('Count another product')}</summary>
          ${isAdding && html`
            <div class="stack">
              <${ProductFinder}>
                ${(/** @type {any} */ product) => html`
                  <ul class="records">
                    ${product.variants.map((/** @type {any} */ one) => html`
                      <li>${row(one.sku_id, variantName(product, one))}</li>
                    `)}
                  </ul>
                `}
              <//>
            </div>
          `}
        </details>
      `}
    </div>
  `;
}

/** @param {TabProps} props */
function Movements({ agent }) {
  /** @type {Record<string, string>} */
  const types = {
    RESTOCKED: t('Received'),
    RETURNED: t('Sent back'),
    RETURN_CANCELLED: t('Return cancelled'),
    REFUNDED: t('Refunded'),
    RESERVED: t('Reserved'),
    RELEASED: t('Cancelled'),
    SHIPPED: t('Shipped'),
    COUNTED: t('Counted'),
  };
  return html`
    <${Records} path=${`/agents/${agent.id}/stock/movements`} none=${t('Nothing here yet.')}>
      ${(/** @type {any} */ { name, type, on_hand_delta, reserved_delta, reason, created_at }) => html`
        <span class="two-lines">
          <b dir="auto">${name}</b>
          <small class="faint">${[types[type], dateText(created_at), reason].filter(Boolean).join(' · ')}</small>
        </span>
        ${on_hand_delta || !reserved_delta ? html`
          <b>${number(on_hand_delta, { signDisplay: 'exceptZero' })}</b>
        ` : html`
          <span class="faint">(${number(Math.abs(reserved_delta))})</span>
        `}
      `}
    <//>
  `;
}

/** @param {TabProps & { part: string }} props `part` follows the slash in the fragment. */
export function Stock({ part, ...props }) {
  const isActive = props.agent.status === 'ACTIVE';
  if (isActive && part === 'restock') return html`<${NewRestock} ...${props} />`;
  if (isActive && part === 'deliver') return html`<${NewDelivery} ...${props} />`;
  const lists = [
    { name: '', label: t('Stock'), List: Levels },
    { name: 'restocks', label: t('Restocks'), List: Restocks },
    { name: 'deliveries', label: t('Deliveries'), List: Deliveries },
    { name: 'history', label: t('History'), List: Movements },
  ];
  const { name, List } = lists.find(list => list.name === part) ?? lists[0];
  return html`
    ${isActive && html`
      <div class="btn-row">
        <a class="btn" data-kind="main" href="#stock/restock">
          ${t('Order stock')}
        </a>
        <a class="btn" href="#stock/deliver">
          ${t('New delivery')}
        </a>
      </div>
    `}
    <div>
      <${Segments}
        label=${t('Stock')}
        value=${name}
        options=${lists.map(list => [list.name, list.label])}
        onInput=${(/** @type {string} */ next) => (location.hash = `stock/${next}`)}
      />
    </div>
    <${List} ...${props} />
  `;
}
