// The cards beside a product: categories, tags, properties and tax.

import { useList } from '../../lib/api.js';
import { split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { useSetting, useTaxClasses } from '../../components/choices.js';
import { Check, Parsed } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';

/** @param {string[]} list */
export const join = list => list.join(', ');

/** @param {Record<string, string>} attributes */
export const lines = attributes =>
  Object.entries(attributes)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\n');

/** @param {string} text @returns {Record<string, string>} */
const properties = text =>
  Object.fromEntries(
    text
      .split('\n')
      .map(line => line.split(/[:：](.*)/s).map(part => part.trim()))
      .filter(([name, value]) => name && value),
  );

/** @param {import('../../../browser/types').TaxSettings} tax @param {string} code */
function downloadNote({ classes }, code) {
  const digital = classes.filter(one => one.digital);
  if (!digital.length || classes.some(one => one.code === code && (one.digital || one.on_site))) return undefined;
  return code === 'standard' && digital.some(one => !one.rates?.length)
    ? t('Variants without shipping are taxed as digital goods. For services on site, add a tax class and mark it so.')
    : t('This class is for physical goods. A download needs a digital one.');
}

/** @param {{ editor: import('../../components/declared.js').Editor }} props */
export function Details({ editor: { values, field, input, set } }) {
  const taxClass = values.tax_class ?? 'standard';
  const taxClasses = useTaxClasses(taxClass);
  const tax = useSetting('/config/tax');
  const hasDownload = values.variants?.some((/** @type {any} */ one) => one.needs_shipping === false);
  return html`
    <${Categories} of=${values.category_ids} matched=${values.matched_category_ids} set=${set} />
    <${Card} title=${t('Details')}>
      <div class="stack">
        <${Parsed} ...${field('tags', t('Tags'))} help=${t('Separate them with commas.')} show=${join} read=${split} />
        <${Parsed}
          ...${field('attributes', t('Properties'))}
          lines=${3}
          help=${t('One per line, such as “Material: cotton”.')}
          show=${lines}
          read=${properties}
        />
        ${input('tax_class', t('Tax class'), {
          value: taxClass,
          options: taxClasses,
          help: hasDownload && tax?.policy && downloadNote(tax, taxClass),
        })}
        ${values.id &&
          input('slug', t('Address in the shop'), { help: t('The last part of the product’s address in the shop.') })}
        ${input('hidden', t('Hide from lists and search'), {
          box: true,
          help: t('Buyers who have its address can still order it.'),
        })}
      </div>
    <//>
  `;
}

/** @param {{ of: string[], matched?: string[], set: (some: object) => void }} props */
function Categories({ of, matched, set }) {
  const { data: tree } = useList('/categories/tree');
  return html`
    <${Card} title=${t('Categories')}>
      ${tree?.data.length === 0 && html`
        <p class="small dim">
          ${t('There are no categories yet.')} <a href="#/categories">${t('Create one')}</a>
        </p>
      `}
      <div class="stack tree-pick" data-gap="s">
        ${(tree?.data ?? []).map((/** @type {any} */ one) => html`
          <div key=${one.id} style=${{ paddingInlineStart: `${(one.depth - 1) * 1.25}rem` }}>
            <${Check}
              label=${one.name}
              help=${matched?.includes(one.id) && t('Included by its condition')}
              value=${of.includes(one.id)}
              onInput=${(/** @type {boolean} */ on) =>
                set({ category_ids: on ? [...of, one.id] : of.filter(id => id !== one.id) })
              }
            />
          </div>
        `)}
      </div>
    <//>
  `;
}
