// Changes the items of an order. A quote would count the order's own coupons and stock as taken, so the new total
// comes from the edit itself: the server rejects it, with that total, until the person has confirmed it.

import { send } from '../../lib/api.js';
import { money, split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { isToShip, isUnpaid } from '../../../browser/lib/orders.js';
import { go } from '../../../browser/lib/router.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { AddressFields } from '../../components/address.js';
import { useShippingMethods } from '../../components/choices.js';
import { useWrite } from '../../components/edit.js';
import { Check } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { Code, Optional } from '../../components/inputs.js';
import { ActionDialog } from '../../components/overlay.js';
import { lineKey, Quantities } from '../../components/skus.js';
import { Banner } from '../../components/state.js';
import { useItemFields } from './own-fields.js';

/** @typedef {import('../../../browser/types').Order} Order */

/** @param {Order} order */
export const isEditable = order =>
  (isUnpaid(order) || order.status === 'CONFIRMED') &&
  order.payment_status === 'UNPAID' &&
  !(order.reductions || order.replaces || order.adds_to);

/** @param {Order} order */
export const isExtendable = order =>
  isToShip(order) && order.fulfilment_status === 'UNFULFILLED' && !order.adds_to && !isEditable(order);

/** An item has several lines if units were added at another price. @param {Order} order */
function itemsOf(order) {
  const items = new Map();
  for (const { sku_id, quantity, fields } of order.lines.filter(line => !line.gift)) {
    const key = lineKey({ sku_id, fields });
    items.set(key, { sku_id, quantity: quantity + (items.get(key)?.quantity ?? 0), fields });
  }
  return [...items.values()];
}

/** @param {{ order: Order, onClose: () => void }} props */
export function EditOrder({ order, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const methods = useShippingMethods().filter(([id]) => id !== order.shipping_method?.id);
  const { values, field } = useDraft(
    {
      items: itemsOf(order),
      coupon_codes: order.promotions?.flatMap(one => one.coupon_code ?? []).join(', '),
      address: order.address,
    },
    problem,
  );
  const [sent, setSent] = useState('');
  const latest = sent === JSON.stringify(values) ? problem : null;
  const [before, after] = [order.totals.grand_total, latest?.code === 'PRICE_CHANGED' && latest.body.details.grand_total];
  const below = useItemFields(field, values.items);
  const save = () => {
    setSent(JSON.stringify(values));
    const address = values.address === order.address ? undefined : values.address;
    // An item without `fields` would get the values of another line of its SKU.
    const none = order.lines.some(line => line.fields) ? {} : undefined;
    const items = values.items.map((/** @type {any} */ item) => ({ ...item, fields: item.fields ?? none }));
    const body = { ...values, address, items, coupon_codes: split(values.coupon_codes ?? ''), expected_total: after || before };
    run(() => send('POST', `/orders/${order.order_no}/lines:edit`, body), t('Order edited'));
  };
  return html`
    <${ActionDialog}
      title=${t('Edit order')}
      note=${t(
        'The order keeps its prices and discounts, and what you add has today’s price. You confirm a new total before it is saved.',
      )}
      verb=${after ? t('Save for {amount}', { amount: money(after) }) : t('Save')}
      ready=${values.items.length > 0}
      busy=${busy}
      problem=${!after && latest}
      onRun=${save}
      onClose=${onClose}>
      <${Quantities}
        ...${field('items', t('Add a product'))}
        shortages=${latest?.body?.details?.shortages}
        priced=${values.reprice ? [] : order.lines}
        below=${below}
        hidesOwnPrices
      />
      <div class="grid-2">
        <${Code} ...${field('coupon_codes', t('Coupon codes'))} />
        <${Optional}
          ...${field('shipping_method_id', t('Shipping method'))}
          none=${order.shipping_method?.name ?? t('No shipping')}
          options=${methods}
        />
      </div>
      <${Check} ...${field('reprice', t('Price the whole order by today’s rules'))} />
      <details class="more">
        <summary>${t('Delivery address')}</summary>
        <${AddressFields} field=${field} />
      </details>
      ${after && html`
        <div role="status">
          <${Banner} text=${t('The total changes from {before} to {after}.', { before: money(before), after: money(after) })} />
        </div>
      `}
    <//>
  `;
}

/** @param {{ order: Order, onClose: () => void }} props */
export function AddItems({ order, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const { values, field } = useDraft({ items: [] }, problem);
  const [sent, setSent] = useState('');
  const latest = sent === JSON.stringify(values) ? problem : null;
  const total = latest?.code === 'PRICE_CHANGED' && latest.body.details.grand_total;
  const below = useItemFields(field, values.items);
  const add = async () => {
    setSent(JSON.stringify(values));
    const expected_total = total || { ...order.totals.grand_total, amount: 0 };
    const added = await send('POST', `/orders/${order.order_no}/lines:add`, { ...values, expected_total });
    go(`/orders/${added.order_no}`);
  };
  return html`
    <${ActionDialog}
      title=${t('Add items')}
      note=${t('They become a linked order at today’s prices, which the buyer pays separately. This order stays as it is.')}
      verb=${total ? t('Add for {amount}', { amount: money(total) }) : t('Add items')}
      ready=${values.items.length > 0}
      busy=${busy}
      problem=${!total && latest}
      onRun=${() => run(add, t('Items added'))}
      onClose=${onClose}>
      <${Quantities}
        ...${field('items', t('Add a product'))}
        shortages=${latest?.body?.details?.shortages}
        below=${below}
        hidesOwnPrices
      />
      ${total && html`
        <div role="status">
          <${Banner} text=${t('The buyer pays {amount} more, including tax and any further shipping.', { amount: money(total) })} />
        </div>
      `}
    <//>
  `;
}
