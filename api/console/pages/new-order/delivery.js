// Where a manual order goes, and how. What staff have not chosen follows the customer's latest delivery.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { addressText } from '../../../browser/lib/regions.js';
import { useSkus } from '../../lib/skus.js';
import { html } from '../../../browser/lib/ui.js';
import { AddressFields } from '../../components/address.js';
import { useShippingMethods } from '../../components/choices.js';
import { Select } from '../../../browser/components/fields.js';
import { Optional } from '../../components/inputs.js';

/** The choices besides the entries of the customer's address book. */
const [TYPED, LATEST, NOWHERE] = ['typed', 'latest', 'nowhere'];
/** The choices that stay when another customer is chosen. */
export const IMPERSONAL = [TYPED, NOWHERE];
/** Number of the customer's newest orders among which an address is looked for. */
const ORDERS_READ = 10;

/**
 * Returns the `fields` of the purchase, the `view` that edits them, and whether a choice `isMissing`.
 * @param {{ values: any, field: import('../../components/form.js').Binder, customer?: import('../../../browser/types').Customer, isRestock: boolean }} draft
 */
export function useDelivery({ values, field, customer, isRestock }) {
  const ids = values.items.map((/** @type {{ sku_id: string }} */ item) => item.sku_id);
  const skus = useSkus(ids);
  const needsShipping = !isRestock && ids.some((/** @type {string} */ id) => skus[id]?.needs_shipping !== false);
  const methods = useShippingMethods();
  /** @type {import('../../../browser/types').Order[]} */
  const orders =
    useResource(!!customer && '/orders', { user_id: customer?.id, sort: '-created_at', limit: ORDERS_READ }).data?.data ?? [];
  const latest = orders.find(order => order.user_id === customer?.id && order.address?.line1);
  const textOf = (/** @type {any} */ address) => [address.name, addressText(address)].filter(Boolean).join(', ');
  const saved = customer?.addresses?.map(one => [one.id, textOf(one.address)]) ?? [];
  const last = latest && (saved.find(([, text]) => text === textOf(latest.address)) ?? [LATEST, textOf(latest.address)]);
  const known = [...new Set(last ? [last, ...saved] : saved)];
  const choice = values.address_id ?? known[0]?.[0] ?? (needsShipping ? '' : NOWHERE);
  const hasAddress = !!choice && choice !== NOWHERE;
  const usual = methods.find(([id]) => id === latest?.shipping_method?.id) ?? methods[0];
  const proposed = needsShipping ? usual?.[0] : undefined;
  const method =
    !hasAddress && needsShipping ? undefined : values.shipping_method_id === undefined ? proposed : values.shipping_method_id;
  const address = choice === TYPED ? values.address : choice === LATEST ? latest?.address : undefined;
  const options = [
    ...(choice ? [] : [['', t('Choose an address')]]),
    ...known,
    [TYPED, t('Enter an address')],
    [NOWHERE, needsShipping ? t('Collected in person') : t('No address')],
  ];
  return {
    fields: { shipping_method_id: method, ...(hasAddress && (address ? { address } : { address_id: choice })) },
    isMissing: !choice,
    view: html`
      <div class="grid-2">
        <${Select} ...${field('address_id', t('Delivery address'))} value=${choice} options=${options} />
        ${methods.length > 0 && (hasAddress || !needsShipping) && html`
          <${Optional}
            ...${field('shipping_method_id', t('Shipping method'))}
            value=${method}
            none=${t('No shipping')}
            options=${methods}
          />
        `}
      </div>
      ${choice === TYPED && html`<${AddressFields} field=${field} />`}
    `,
  };
}
