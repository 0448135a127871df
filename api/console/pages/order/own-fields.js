// The own fields of an order and of its lines.

import { send } from '../../lib/api.js';
import { nameWithValues } from '../../lib/fulfilment.js';
import { t } from '../../lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../lib/ui.js';
import { Tool } from '../../components/basic.js';
import { useQuote } from '../../components/bill.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Entries } from '../../components/item-line.js';
import { valueIn } from '../../components/own-field.js';
import { FieldValues, useOwnFields } from '../../components/own-fields.js';
import { Card } from '../../components/page.js';

/** @typedef {import('../../types').Order} Order */
/** @typedef {import('../../types').OwnField} OwnField */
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

/** @param {{ order: Order, line_id?: number, fields: OwnField[], name: string }} props */
function Correction({ order, line_id, fields, name }) {
  const [before, setBefore] = useState(/** @type {object | null} */ (null));
  if (!may('orders:write') || !fields.length) return null;

  const title = t('Edit {name}', { name });
  const open = () => setBefore((line_id ? order.lines[line_id - 1] : order).fields ?? {});
  // An unchanged value may no longer be valid.
  const isChanged = (/** @type {[string, unknown]} */ [key, value]) =>
    JSON.stringify(value) !== JSON.stringify(valueIn(before, key));
  const write = (/** @type {{ fields: object }} */ values) =>
    send('POST', `/orders/${order.order_no}/fields`, {
      line_id,
      fields: Object.fromEntries(Object.entries(values.fields).filter(isChanged)),
    });
  return html`
    <${Tool} kind="quiet" icon="pencil" label=${title} onClick=${open} />
    ${before && html`
      <${FormDialog}
        title=${title}
        note=${t('The price of the order stays the same.')}
        initial=${{ fields: before }}
        write=${write}
        onClose=${() => setBefore(null)}>
        ${(/** @type {Binder} */ field) => html`<${FieldValues} fields=${fields} field=${field} />`}
      <//>
    `}
  `;
}

/** Lists the lines that have values, or that could have some whatever their product. @param {{ order: Order }} props */
export function OrderFields({ order }) {
  const ofOrder = useOwnFields('order');
  const ofLines = useOwnFields('line');
  const isForAll = ofLines.some(one => !one.condition || one.access !== 'BUYER');
  const listed = order.lines.flatMap((line, at) =>
    ofLines.length && !line.gift && (line.fields || isForAll) ? [{ line, line_id: at + 1 }] : [],
  );
  if (!ofOrder.length && !order.fields && !listed.length) return null;

  return html`
    <${Card} title=${t('Own fields')} end=${html`<${Correction} order=${order} fields=${ofOrder} name=${t('Own fields')} />`}>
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
              <${Correction} order=${order} line_id=${line_id} fields=${ofLines} name=${line.name} />
            </div>
          </div>
        `)}
      </div>
    <//>
  `;
}
