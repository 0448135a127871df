// The products to which a promotion applies: categories and SKUs, with exceptions.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Check } from '../../../browser/components/fields.js';
import { Chips, Group } from '../../components/inputs.js';
import { Item, Menu } from '../../components/menu.js';
import { SkuFinder, useSkus } from '../../components/skus.js';

/** @typedef {import('../../components/form.js').Bound} Bound */

/** @param {any} scope */
const hasItems = scope => !!(scope?.sku_ids?.length || scope?.category_ids?.length);

/** @param {any} scope */
export const hasExceptions = scope => !!(scope?.except_sku_ids?.length || scope?.except_category_ids?.length);

/** A `saved` scope with products becomes one for all products only after a confirmation. @param {Bound & { saved?: object }} props */
export function Scope({ value, onInput, saved, ...group }) {
  const isEmptied = hasItems(saved) && !hasItems(value);
  const choose = (/** @type {object} */ scope) => onInput({ ...scope, all: undefined });
  const empty = isEmptied && !value.all ? t('No products') : t('All products');
  return html`
    <${Selection} ...${{ value, empty, ...group }} onInput=${choose} prefix="" />
    ${isEmptied && html`
      <${Check}
        label=${t('Apply it to all products')}
        value=${!!value.all}
        onInput=${(/** @type {boolean} */ all) => onInput({ ...value, all })}
      />
    `}
    <${Selection} ...${{ value, onInput }} label=${t('Except')} prefix="except_" empty=${t('No exceptions')} />
  `;
}

/** @param {Bound & { prefix: string, empty: string }} props */
function Selection({ value, onInput, prefix, empty, ...group }) {
  const [categories, products] = [`${prefix}category_ids`, `${prefix}sku_ids`].map(name => ({
    value: /** @type {string[]} */ (value?.[name] ?? []),
    onInput: (/** @type {string[]} */ ids) => onInput({ ...value, [name]: [...new Set(ids)] }),
  }));
  /** @type {{ id: string, name: string, depth: number }[]} */
  const tree = useList('/categories/tree').data?.data ?? [];
  const skus = useSkus(products.value);
  const adding = (/** @type {string} */ label) => html`
    <${Icon} name="plus" size="s" />
    ${label}
  `;
  return html`
    <${Group} ...${group}>
      <div class="line" data-wrap>
        ${!categories.value.length && !products.value.length && html`<span class="dim">${empty}</span>`}
        <${Chips} ...${categories} name=${(/** @type {string} */ id) => tree.find(one => one.id === id)?.name ?? id} />
        <${Chips} ...${products} name=${(/** @type {string} */ id) => skus[id]?.name ?? id} />
        ${tree.length > 0 && html`
          <${Menu} look="chip" label=${adding(t('Category'))}>
            ${tree.map(({ id, name, depth }) => html`
              <${Item} key=${id} onClick=${() => categories.onInput([...categories.value, id])}>
                ${'\u2003'.repeat(depth - 1) + name}
              <//>
            `)}
          <//>
        `}
        <${Menu} look="chip" label=${adding(t('Product'))}>
          <div class="pad search-pad">
            <${SkuFinder}
              autofocus
              onPick=${(/** @type {{ sku_id: string }} */ sku) => products.onInput([...products.value, sku.sku_id])}
            />
          </div>
        <//>
      </div>
    <//>
  `;
}
