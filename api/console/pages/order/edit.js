// Changes an unpaid order. A quote would count the order's own coupons and stock as taken, so the new total
// comes from the edit itself: the server rejects it, with that total, until the person has confirmed it.

import { send } from '../../lib/api.js';
import { money, split } from '../../lib/format.js';
import { t } from '../../lib/i18n.js';
import { html, useState } from '../../lib/ui.js';
import { AddressFields } from '../../components/address.js';
import { Icon } from '../../components/basic.js';
import { useShippingMethods } from '../../components/choices.js';
import { useWrite } from '../../components/edit.js';
import { useDraft } from '../../components/form.js';
import { Code, Optional } from '../../components/inputs.js';
import { ActionDialog } from '../../components/overlay.js';
import { Quantities } from '../../components/skus.js';

/** @param {{ order: import('../../types').Order, onClose: () => void }} props */
export function EditOrder({ order, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const methods = useShippingMethods().filter(([id]) => id !== order.shipping_method?.id);
  const { values, field } = useDraft(
    {
      items: order.lines.filter(line => !line.gift).map(({ sku_id, quantity }) => ({ sku_id, quantity })),
      coupon_codes: order.promotions?.flatMap(one => one.coupon_code ?? []).join(', '),
      address: order.address,
    },
    problem,
  );
  const [sent, setSent] = useState('');
  const latest = sent === JSON.stringify(values) ? problem : null;
  const [before, after] = [order.totals.grand_total, latest?.code === 'PRICE_CHANGED' && latest.body.details.grand_total];
  const save = () => {
    setSent(JSON.stringify(values));
    const address = values.address === order.address ? undefined : values.address;
    const body = { ...values, address, coupon_codes: split(values.coupon_codes ?? ''), expected_total: after || before };
    run(() => send('POST', `/orders/${order.order_no}/lines:edit`, body), t('Order edited'));
  };
  return html`
    <${ActionDialog}
      title=${t('Edit order')}
      note=${t('It is priced again by the current rules. You confirm a new total before it is saved.')}
      verb=${after ? t('Save for {amount}', { amount: money(after) }) : t('Save')}
      ready=${values.items.length > 0}
      busy=${busy}
      problem=${!after && latest}
      onRun=${save}
      onClose=${onClose}>
      <${Quantities} ...${field('items', t('Add a product'))} shortages=${latest?.body?.details?.shortages} />
      <div class="grid-2">
        <${Code} ...${field('coupon_codes', t('Coupon codes'))} />
        <${Optional}
          ...${field('shipping_method_id', t('Shipping method'))}
          none=${order.shipping_method?.name ?? t('No shipping')}
          options=${methods}
        />
      </div>
      <details class="more">
        <summary>${t('Delivery address')}</summary>
        <${AddressFields} field=${field} />
      </details>
      ${after && html`
        <div class="banner" role="status">
          <${Icon} name="info" />
          <p>${t('The total changes from {before} to {after}.', { before: money(before), after: money(after) })}</p>
        </div>
      `}
    <//>
  `;
}
