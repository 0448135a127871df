// The fields of a variant, for its row, its form, and the dialog that sets them for many.

import { money, time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { bind } from '../../components/form.js';
import { Count, Minor, Moment, Optional } from '../../components/inputs.js';
import { FieldValues, useOwnFields } from '../../components/own-fields.js';
import { DismissPrior } from './duties.js';
import { ChangeCode } from '../sku/code.js';
import { levelTone } from '../stock/levels.js';

/**
 * `of` has the values as `shown` returns them. `paid` is the price that buyers get, if it is not the saved own one.
 * @typedef {{ of: any, change: (some: object) => void, faults?: Record<string, string>, canCount?: boolean,
 *   sku?: import('../../../browser/types').StockLevel, paid?: import('../../../browser/types').SalePrice,
 *   prior?: import('../../../browser/types').Money | null, duties?: Partial<import('../../../browser/types').ConsumerRules> }} Props
 */

/** @param {Props} props @returns {import('../../components/form.js').Binder} */
export const binder =
  ({ of, change, faults }) =>
  (name, label) => ({ label, value: of[name], fault: faults?.[name], onInput: value => change({ [name]: value }) });

/** @param {Props} props */
export const saleFault = ({ of: { sale_minor: sale, price_minor: price }, faults }) =>
  typeof sale === 'number' && typeof price === 'number' && sale >= price ? t('Must be below the price') : faults?.sale_minor;

/** Returns the days of a sale, if it has any. @param {{ starts_at: string | null, ends_at: string | null }} sale */
export function saleDays({ starts_at, ends_at }) {
  const day = (/** @type {number} */ at) => (Number.isNaN(at) ? '…' : time(at, { day: 'numeric', month: 'short' }));
  const [from, until] = [starts_at && day(Date.parse(starts_at)), ends_at && day(Date.parse(ends_at) - 1)];
  if (from && until) return `${from} – ${until}`;
  return from ? t('from {day}', { day: from }) : until && t('until {day}', { day: until });
}

/** What buyers pay for the saved variant, and why if its own sale is not the reason. @param {Props} props */
export function Paid({ of, paid, prior }) {
  if (!paid) return null;
  const list = paid.price_list_id && (paid.has_promotion || paid.price.amount !== of.sale?.price.amount);
  return html`
    <p class="small dim paid">
      <b class="strong">${t('Buyers pay {price} now', { price: money(paid.price) })}</b>
      ${list && html`
        ${' · '}
        <a href=${href(`/price-lists/${paid.price_list_id}`)}>${paid.price_list_name ?? t('Price list')}</a>
      `}
      ${paid.has_promotion && html`
        ${' · '}
        <a href=${href('/promotions')}>${t('Promotion')}</a>
      `}
      ${prior !== undefined && ` · ${priorText(prior, paid.price.amount)}`}
    </p>
    ${prior && prior.amount < of.price_minor && html`<${DismissPrior} sku=${of.sku_id} price=${prior} />`}
  `;
}

/** @param {import('../../../browser/types').Money | null} prior @param {number} amount */
function priorText(prior, amount) {
  if (!prior) return t('Nothing is crossed out: no earlier price is recorded');
  const price = money(prior);
  return prior.amount > amount
    ? t('Crossed out: {price}, the lowest recent price', { price })
    : t('Nothing is crossed out: it recently cost {price}', { price });
}

/** @param {Props} props */
function ComparisonFields(props) {
  const { of, duties = {} } = props;
  const field = binder(props);
  return html`
    <${Text} ...${field('content', t('Net content'))} help=${t('Such as 250 g or 0.75 l. Buyers see the price per unit.')} />
    ${of.content && !duties.unit_prices && html`<${Text} ...${field('content_base', t('Reference quantity'))} placeholder="1 kg" />`}
    <${Minor} currency=${of.currency} ...${field('compare_at_minor', t('Compare at'))} help=${t('Shown, but never charged.')} />
    ${!!of.compare_at_minor && html`
      <${Optional}
        ...${field('compare_at_kind', t('That amount is'))}
        none=${duties.prior_price_days ? t('Something else: hide it') : t('A former price')}
        options=${[
          ['PRIOR', t('The lowest price before the reduction')],
          ['RECOMMENDED', t('The manufacturer’s recommended price')],
        ]}
      />
    `}
  `;
}

/** @param {Props} props */
export const Available = ({ sku }) =>
  sku && html`
    <a class=${levelTone(sku.available)} href=${href(`/stock/${sku.sku_id}`)}>
      ${t('{n} available', { n: sku.available })}
    </a>
  `;

/** @param {Props} props */
export const PriceFields = props => html`<${Minor} currency=${props.of.currency} ...${binder(props)('price_minor', t('Price'))} />`;

/** @param {Props} props */
export function SaleFields(props) {
  const field = binder(props);
  return html`
    <${Minor}
      currency=${props.of.currency}
      placeholder=${t('No sale')}
      ...${field('sale_minor', t('Sale price'))}
      fault=${saleFault(props)}
    />
    ${props.of.sale_minor !== null && html`
      <${Moment} ...${field('starts_at', t('Sale starts'))} help=${t('Empty: at once')} />
      <${Moment} end ...${field('ends_at', t('Sale ends'))} help=${t('Empty: never')} />
    `}
  `;
}

/** @param {Props} props */
export const StockFields = props => html`
  <${Count}
    ...${binder(props)('units', t('On hand'))}
    disabled=${!props.canCount}
    help=${props.sku ? html`<${Available} ...${props} />` : !props.canCount && t('The warehouse enters the stock')}
  />
`;

/** @param {Props} props */
export const WeightFields = props => html`<${Count} unit="g" ...${binder(props)('weight_g', t('Weight'))} />`;

/** @param {Props} props */
export function Switches(props) {
  const field = binder(props);
  return html`
    <div class="stack whole" data-gap="s">
      <${Check}
        disabled=${props.of.gift_card}
        ...${field('counts_stock', t('Count the stock'))}
        help=${t('Goods that are not counted can always be ordered. Open orders keep what they hold.')}
      />
      ${props.of.counts_stock && html`<${Check} ...${field('can_backorder', t('Keep selling when sold out'))} />`}
      <${Check} disabled=${props.of.gift_card} ...${field('needs_shipping', t('Needs shipping'))} />
      <${Check}
        ...${field('gift_card', t('This is a gift card'))}
        help=${props.of.gift_card && t('Buyers get a code worth the price. No tax or discount applies to its sale.')}
      />
    </div>
  `;
}

/** @param {Props} props */
function OwnValues({ of, change, faults }) {
  const at = (/** @type {string} */ pointer) => faults?.[pointer.slice(1)];
  return html`<${FieldValues} fields=${useOwnFields('variant')} field=${bind(of, change, { at })} />`;
}

/** @param {Props & { children?: any }} props */
export function VariantForm({ children, ...props }) {
  const { of } = props;
  const field = binder(props);
  return html`
    <div class="variant-form">
      ${children}
      <${PriceFields} ...${props} />
      <${SaleFields} ...${props} />
      <${Paid} ...${props} />
      ${of.counts_stock && html`<${StockFields} ...${props} />`}
      ${of.needs_shipping && html`<${WeightFields} ...${props} />`}
      <div class="stack">
        <${Text} ...${field('code', t('SKU'))} readonly=${!!of.sku_id} placeholder=${of.sku_id ? '' : t('automatic')} />
        ${of.sku_id && html`<${ChangeCode} id=${of.sku_id} code=${of.code} />`}
      </div>
      <${Text} ...${field('barcode', t('Barcode'))} />
      <${ComparisonFields} ...${props} />
      <${OwnValues} ...${props} />
      <${Switches} ...${props} />
    </div>
  `;
}
