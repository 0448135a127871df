// Choosing and showing SKUs. Rules and carts contain only their ids.

import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { useSkus } from '../lib/skus.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Thumb, Tool } from '../../browser/components/basic.js';
import { Stepper } from '../../browser/components/fields.js';
import { Finder } from './finder.js';
import { Count, Minor } from './inputs.js';

export { useSkus };

/** @typedef {import('../../browser/types').StockLevel} StockLevel */
/** @typedef {{ sku_id: string, quantity: number, fields?: Record<string, unknown> }} Units */

/** Returns a text that is equal for lines with the same SKU and values. @param {{ sku_id: string, fields?: object }} line */
export const lineKey = ({ sku_id, fields = {} }) =>
  JSON.stringify([
    sku_id,
    Object.entries(fields)
      .filter(([, value]) => value !== null)
      .map(([key, value]) => [key, Array.isArray(value) ? [...value].sort() : String(value).trim()])
      .sort(),
  ]);

const PAGE_ROWS = 25;

/** @param {{ onPick: (sku: StockLevel) => void, priceOf?: (sku: StockLevel) => any, [more: string]: any }} props */
export const SkuFinder = ({ priceOf = sku => money(sku.price), ...props }) => html`
  <${Finder}
    label=${t('Add a product')}
    placeholder=${t('Name or SKU')}
    path="/stock"
    show=${(/** @type {StockLevel} */ sku) => [
      sku.name,
      [
        `${sku.sku_code} · `,
        priceOf(sku),
        ` · ${sku.counts_stock === false ? t('Not counted') : t('{n} available', { n: sku.available })}`,
      ],
    ]}
    ...${props}
  />
`;

/** @param {{ of?: StockLevel, note?: string, fault?: string }} props */
export const SkuLabel = ({ of, note, fault }) => html`
  <span class="with-thumb">
    <${Thumb} of=${of?.picture} name=${of?.name ?? ''} />
    <span class="two-lines">
      <b class="strong small">${of?.name ?? '…'}</b>
      <small class=${fault ? 'bad' : 'faint'}>${fault ?? note ?? (of && `${money(of.price)} · ${of.sku_code}`)}</small>
    </span>
  </span>
`;

/**
 * SKUs with their quantities: a cart, gifts, or the contents of a bundle.
 * @param {{ value: Units[], onInput: (next: Units[]) => void, shortages?: { sku_id: string, available: number }[],
 *   priced?: import('../../browser/types').QuoteLine[], beside?: (sku: StockLevel) => any, [more: string]: any }} props `beside` renders a further field of a row.
 * `below` renders the own fields of the row at a position. A SKU with values gets another row when it is picked again.
 * With `hidesOwnPrices`, only the rows of `priced` have a price.
 */
export function Quantities({ value, onInput, shortages = [], priced = [], beside, below, hidesOwnPrices, ...finder }) {
  const skus = useSkus(value.map(line => line.sku_id));
  /** @param {number} at @param {number} quantity */
  const put = (at, quantity) => onInput(quantity ? value.with(at, { ...value[at], quantity }) : value.toSpliced(at, 1));
  /** @param {StockLevel} sku */
  const add = ({ sku_id }) => {
    const at = value.findIndex(line => lineKey(line) === lineKey({ sku_id }));
    if (at < 0) onInput([...value, { sku_id, quantity: 1 }]);
    else put(at, value[at].quantity + 1);
  };
  return html`
    <${SkuFinder} onPick=${add} ...${finder} />
    ${value.length > 0 && html`
      <ul class="picked">
        ${value.map(({ sku_id, quantity }, at) => {
          const short = shortages.find(one => one.sku_id === sku_id);
          const line = priced.find(one => lineKey(one) === lineKey(value[at]) && !one.gift);
          const plainNote = hidesOwnPrices ? skus[sku_id]?.sku_code : undefined;
          return html`
            <li key=${sku_id + value.slice(0, at).filter(one => one.sku_id === sku_id).length}>
              <${SkuLabel}
                of=${skus[sku_id]}
                note=${line ? `${money(line.unit_price)} · ${line.sku_code}` : plainNote}
                fault=${short && t('only {n} available', { n: short.available })}
              />
              ${skus[sku_id] && beside?.(skus[sku_id])}
              <${Stepper}
                label=${t('Quantity of {title}', { title: skus[sku_id]?.name ?? '' })}
                value=${quantity}
                onInput=${(/** @type {number} */ next) => put(at, next)}
              />
              ${below?.(at)}
            </li>
          `;
        })}
      </ul>
    `}
  `;
}

/**
 * The `prices` of a rule. `graded`: a SKU may have several, each from a quantity.
 * @param {{ field: import('./form.js').Binder, currency: string, graded?: boolean }} props
 */
export function Prices({ field, currency, graded }) {
  /** @type {{ value: { sku_id: string }[], onInput: (next: object[]) => void, fault?: string }} */
  const { value, onInput, fault } = field('prices', t('Prices'));
  const [wanted, setFirst] = useState(0);
  const first = wanted < value.length ? wanted : 0;
  const shown = value.slice(first, first + PAGE_ROWS);
  const skus = useSkus(shown.map(row => row.sku_id));
  /** @param {StockLevel} sku */
  const add = ({ sku_id }) => {
    onInput([{ sku_id, price_minor: null, ...(graded && { min_quantity: 1 }) }, ...value]);
    setFirst(0);
  };
  return html`
    <${SkuFinder}
      fault=${fault}
      onPick=${add}
      isOff=${(/** @type {StockLevel} */ sku) => !graded && value.some(row => row.sku_id === sku.sku_id)}
    />
    ${shown.length > 0 && html`
      <ul class="picked">
        ${shown.map(({ sku_id }, n) => {
          const [at, name] = [first + n, skus[sku_id]?.name ?? ''];
          return html`
            <li key=${value.length - at}>
              <${SkuLabel} of=${skus[sku_id]} fault=${field(`prices/${at}`, '').fault} />
              <div class="line">
                ${graded && html`
                  <${Count}
                    unseen
                    unit=${t('or more')}
                    ...${field(`prices/${at}/min_quantity`, t('Quantity of {title}', { title: name }))}
                  />
                `}
                <${Minor} unseen currency=${currency} ...${field(`prices/${at}/price_minor`, t('Price of {name}', { name }))} />
                <${Tool}
                  kind="quiet"
                  icon="trash-2"
                  label=${t('Remove {name}', { name })}
                  onClick=${() => onInput(value.toSpliced(at, 1))}
                />
              </div>
            </li>
          `;
        })}
      </ul>
    `}
    ${value.length > PAGE_ROWS && html`
      <div class="line small faint">
        <${Tool} icon="chevron-left" label=${t('Previous')} disabled=${!first} onClick=${() => setFirst(first - PAGE_ROWS)} />
        <${Tool}
          icon="chevron-right"
          label=${t('Next')}
          disabled=${first + PAGE_ROWS >= value.length}
          onClick=${() => setFirst(first + PAGE_ROWS)}
        />
        ${t('{from}–{to} of {total}', { from: first + 1, to: first + shown.length, total: value.length })}
      </div>
    `}
  `;
}
