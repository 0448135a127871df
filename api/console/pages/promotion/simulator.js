// Prices a cart with an unsaved promotion and all other rules. The simulator and the checkout run the same
// code on the server.

import { useResource } from '../../lib/api.js';
import { split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { PlaceFields } from '../../components/address.js';
import { Explanation, useQuote } from '../../components/bill.js';
import { useLevels, useShippingMethods } from '../../components/choices.js';
import { tidy } from '../../components/edit.js';
import { useDraft } from '../../components/form.js';
import { Code, Moment, Optional } from '../../components/inputs.js';
import { Quantities, useSkus } from '../../components/skus.js';
import { Reason } from '../../components/state.js';

/** Number of products among which one in the promotion's currency is sought. */
const CANDIDATES_MAX = 50;
/** The errors of a tier with an empty field. */
const EMPTY_TIER_KEYS = ['must have either min_minor or min_quantity', 'must have either off_minor or off_bps'];

/** Returns a cart with one product to which the promotion applies, if there is one. @param {any} promotion */
function useSample({ scope, prices, currency }) {
  /** @type {string[]} */
  const named = (prices?.map((/** @type {{ sku_id: string }} */ one) => one.sku_id) ?? scope?.sku_ids ?? []).slice(
    0,
    CANDIDATES_MAX,
  );
  const skus = useSkus(named);
  const query = { status_in: 'ACTIVE', category_id: scope?.category_ids?.[0], limit: CANDIDATES_MAX };
  /** @type {import('../../../browser/types').Product[]} */
  const products = useResource(!named.length && '/products', query).data?.data ?? [];
  // A named product in another currency may have a price from a price list. If not, the quote says so.
  const sku_id =
    named.find(id => skus[id]?.price.currency === currency) ??
    named.find(id => skus[id]) ??
    products.find(one => one.price?.currency === currency)?.variants[0]?.sku_id;
  return sku_id ? [{ sku_id, quantity: 1 }] : [];
}

/** @param {{ promotion: any }} props */
export function Simulator({ promotion }) {
  const { id, version, log_index, created_at, updated_at, usage, ...rule } = tidy(promotion);
  const code = rule.code || 'DRAFT';
  const [levels, methods] = [useLevels(), useShippingMethods()];
  // Until the person chooses otherwise, cart, buyer and time are such that the promotion can apply.
  const { values, field } = useDraft({
    items: useSample(rule),
    level: rule.customer_levels[0],
    coupons: rule.needs_coupon ? code : null,
    at: Date.parse(rule.starts_at) > Date.now() ? rule.starts_at : null,
    method: rule.type === 'FREE_SHIPPING' ? methods[0]?.[0] : null,
  });
  const { quote, error, busy } = useQuote(
    '/promotions/simulate',
    values.items.length > 0 && {
      items: values.items,
      currency: rule.currency,
      coupon_codes: split(values.coupons ?? ''),
      customer: { level: values.level },
      at: values.at,
      shipping_method_id: values.method,
      address: values.address?.country ? values.address : undefined,
      draft: { ...rule, code, name: rule.name || t('This promotion'), status: 'ACTIVE' },
      draft_id: id,
    },
  );
  // Empty fields are no mistake while the rule is being written.
  const isUnfinished = error?.body?.errors?.some(
    (/** @type {{ code: string, key: string }} */ one) => one.code === 'REQUIRED' || EMPTY_TIER_KEYS.includes(one.key),
  );
  return html`
    <section class="card simulator" aria-label=${t('Try it')}>
      <div class="card-head">
        <h2>${t('Try it')}</h2>
        <span class="note">${t('with your unsaved changes')}</span>
      </div>
      <div class="card-body stack">
        <${Quantities} ...${field('items', t('Add a product'))} />
      </div>
      <div class="card-part stack">
        <div class="inputs">
          <${Optional} ...${field('level', t('Buyer'))} none=${t('No level')} options=${levels} />
          <${Code} ...${field('coupons', t('Coupon codes'))} />
        </div>
        <details class="more" open=${!!(values.at || values.method) || undefined}>
          <summary>${t('Time and shipping')}</summary>
          <div class="stack">
            <${Moment} ...${field('at', t('Time of the order'))} />
            <${Optional} ...${field('method', t('Shipping method'))} none=${t('No shipping')} options=${methods} />
            <div class="inputs">
              <${PlaceFields} field=${field} at="address" />
            </div>
          </div>
        </details>
      </div>
      <div class="card-part explain" aria-live="polite" aria-busy=${busy}>
        ${quote && html`<${Explanation} of=${quote} focus=${code} />`}
        ${isUnfinished ? html`<p class="small dim">${t('Complete the rule to see what buyers pay.')}</p>` : html`<${Reason} of=${error} />`}
        ${!values.items.length && html`<p class="small dim">${t('Add a product first.')}</p>`}
      </div>
    </section>
  `;
}
