// The own fields of an order and of its lines.

import { send } from '../../lib/api.js';
import { nameWithValues } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { useQuote } from '../../components/bill.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select } from '../../../browser/components/fields.js';
import { Entries } from '../../components/item-line.js';
import { valueIn } from '../../../browser/components/own-field.js';
import { FieldValues, useOwnFields } from '../../components/own-fields.js';
import { Card } from '../../components/page.js';

/** @typedef {import('../../../browser/types').Order} Order */
/** @typedef {import('../../../browser/types').OwnField} OwnField */
/** @typedef {import('../../components/form.js').Binder} Binder */

/** @param {{ fields: OwnField[], field: Binder, at: number, sku_id: string }} props */
function ItemFields({ fields, field, at, sku_id }) {
  /** @type {{ quote?: any }} */
  const { quote } = useQuote('/quotes/line', { sku_id });
  const asked = fields.filter(one => quote?.asked_fields.includes(one.key));
  return (
    asked.length > 0 && html`
      <div class="item-fields grid-2">
        <${FieldValues} fields=${asked} field=${field} at=${`items/${at}/fields`} />
      </div>
    `
  );
}

/** Returns `below` of `Quantities`, for a form with `items`. @param {Binder} field @param {{ sku_id: string }[]} items */
export function useItemFields(field, items) {
  const fields = useOwnFields('line');
  return (/** @type {number} */ at) => fields.length > 0 && html`<${ItemFields} ...${{ fields, field, at }} sku_id=${items[at].sku_id} />`;
}

/** Without `line_id`, it changes the values of the order itself. @param {{ order: Order, line_id?: number, onClose: () => void }} props */
export function CorrectionDialog({ order: latest, line_id: first, onClose }) {
  const [order] = useState(latest);
  const [line_id, setLine] = useState(first);
  const line = line_id ? order.lines[line_id - 1] : null;
  const before = (line ?? order).fields ?? {};
  const lines = order.lines.flatMap((one, at) => (one.gift ? [] : [[String(at + 1), nameWithValues(one)]]));

  /** @type {{ quote?: any }} */
  const { quote } = useQuote('/quotes/line', !!line && { sku_id: line.sku_id });
  const isOffered = (/** @type {OwnField} */ { key, condition }) =>
    !line || !condition || Object.hasOwn(before, key) || quote?.asked_fields.includes(key);
  const fields = useOwnFields(line ? 'line' : 'order').filter(isOffered);

  // An unchanged value may no longer be valid.
  const isChanged = (/** @type {[string, unknown]} */ [key, value]) =>
    JSON.stringify(value) !== JSON.stringify(valueIn(before, key));
  const write = (/** @type {{ fields: object }} */ values) =>
    send('POST', `/orders/${order.order_no}/fields`, {
      ...values,
      line_id,
      fields: Object.fromEntries(Object.entries(values.fields).filter(isChanged)),
    });
  /** @param {Binder} field @param {number} id */
  const choose = (field, id) => {
    setLine(id);
    field('fields', '').onInput(order.lines[id - 1].fields ?? {});
  };

  return html`
    <${FormDialog}
      title=${t('Own fields')}
      note=${t('The price of the order stays the same.')}
      initial=${{ fields: before }}
      write=${write}
      onClose=${onClose}>
      ${(/** @type {Binder} */ field) => html`
        ${line && html`
          <${Select}
            label=${t('Item of an order')}
            options=${lines}
            value=${String(line_id)}
            onInput=${(/** @type {string} */ id) => choose(field, Number(id))}
          />
        `}
        <${FieldValues} key=${line_id} fields=${fields} field=${field} />
        ${fields.some(one => one.personalises && !Object.hasOwn(before, one.key)) && html`
          <p class="small dim">
            ${t('Personalising an unshipped item ends its right of withdrawal. Agree this with the buyer first.')}
          </p>
        `}
        ${quote && !fields.length && html`<p class="dim">${t('This item has no own fields.')}</p>`}
        ${line && html`<${Check} ...${field('waive_surcharge', t('Waive a higher surcharge'))} />`}
      `}
    <//>
  `;
}

/** @param {{ order: Order, line_id?: number, name: string }} props */
function Correction({ order, line_id, name }) {
  const [isOpen, setOpen] = useState(false);
  if (!may('orders:write')) return null;

  return html`
    <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name })} onClick=${() => setOpen(true)} />
    ${isOpen && html`<${CorrectionDialog} order=${order} line_id=${line_id} onClose=${() => setOpen(false)} />`}
  `;
}

/** Lists the lines that have values. The menu of the order leads to the others. @param {{ order: Order }} props */
export function OrderFields({ order }) {
  const ofOrder = useOwnFields('order');
  const ofLines = useOwnFields('line');
  const listed = order.lines.flatMap((line, at) => (ofLines.length && line.fields ? [{ line, line_id: at + 1 }] : []));
  if (!ofOrder.length && !order.fields && !listed.length) return null;

  return html`
    <${Card} title=${t('Own fields')} end=${ofOrder.length > 0 && html`<${Correction} order=${order} name=${t('Own fields')} />`}>
      <div class="stack" data-gap="s">
        <div class="two-lines">
          <${Entries} of=${order.field_entries} />
        </div>
        ${listed.map(({ line, line_id }) => html`
          <div key=${line_id} class="line">
            <span class="two-lines">
              <small class="entered dim">${nameWithValues(line)}</small>
            </span>
            <div class="end">
              <${Correction} order=${order} line_id=${line_id} name=${line.name} />
            </div>
          </div>
        `)}
      </div>
    <//>
  `;
}
