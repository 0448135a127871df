// Changes the selected products, after a preview.

import { send, useList } from '../../lib/api.js';
import { digits, home, money, split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge, Icon } from '../../../browser/components/basic.js';
import { useQuote } from '../../components/bill.js';
import { labelOf, useTaxClasses } from '../../components/choices.js';
import { useWrite } from '../../components/edit.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { Minor, Moment, Optional, Percent } from '../../components/inputs.js';
import { Item, Menu } from '../../components/menu.js';
import { ActionDialog } from '../../components/overlay.js';
import { Banner, Loading, Reason } from '../../components/state.js';
import { useDuties, useManufacturers } from '../product/duties.js';
import { Failures } from './bulk-progress.js';

/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {{ categories: [string, string][], taxClasses: [string, string][], manufacturers: [string, string][] }} Names */
/**
 * `change` returns nothing while the input is incomplete. `show` tells what a product has before and after.
 * @typedef {{ label: string, icon: string, initial?: object, form?: (field: Binder, values: any) => any, change: (values: any) => any,
 *   show: (values: import('../../../browser/types').BulkValues) => any }} Kind
 */

/** @returns {Record<string, [label: string, field: string, sign: number]>} */
const ways = () => ({
  lessShare: [t('Lower by a percentage'), 'by_bps', -1],
  lessAmount: [t('Lower by an amount'), 'by_minor', -1],
  moreShare: [t('Raise by a percentage'), 'by_bps', 1],
  moreAmount: [t('Raise by an amount'), 'by_minor', 1],
  fixed: [t('Set to an amount'), 'to_minor', 1],
});

/** @returns {Record<string, [label: string, step: number, ending: number]>} */
function roundings() {
  const unit = 10 ** digits(home.value);
  const step = unit === 1 ? 100 : unit;
  const like = (/** @type {number} */ ending) =>
    t('Like {price}', { price: money({ amount: 19 * step + ending, currency: home.value }) });
  return Object.fromEntries(
    [0, 90, 95, 99].map(part => [`ending ${part}`, [like((step * part) / 100), step, (step * part) / 100]]),
  );
}

/** @param {Binder} field @param {any} values @param {boolean} [isSale] */
function formulaFields(field, values, isSale) {
  const offered = Object.entries(ways()).filter(([, [, name, sign]]) => !isSale || sign < 0 || name === 'to_minor');
  return html`
    <${Select} ...${field('way', isSale ? t('Sale price') : t('Price'))} options=${offered.map(([way, [label]]) => [way, label])} />
    ${ways()[values.way][1] === 'by_bps' ? html`
      <${Percent} key="share" autofocus ...${field('by_bps', t('Percentage'))} />
    ` : html`
      <${Minor} key="amount" ...${field('amount', t('Amount'))} />
    `}
    <${Optional}
      ...${field('rounding', t('Rounding'))}
      none=${t('Exact')}
      options=${Object.entries(roundings()).map(([id, [label]]) => [id, label])}
    />
  `;
}

/** @param {any} values */
function formula({ way, by_bps, amount, rounding }) {
  const [, name, sign] = ways()[way];
  const [, step_minor, ending_minor] = roundings()[rounding] ?? [];
  const size = name === 'by_bps' ? by_bps : amount;
  return typeof size === 'number' && { [name]: sign * size, step_minor, ending_minor };
}

/** Returns the range of the prices of the first variants. @param {import('../../../browser/types').Money[]} prices */
function range(prices) {
  const texts = prices.toSorted((a, b) => a.amount - b.amount).map(price => money(price));
  return [...new Set([texts[0], texts.at(-1)])].join(' – ');
}

/** @param {Names} names @returns {Kind[]} */
function kinds({ categories, taxClasses, manufacturers }) {
  /** @param {string} label @param {string} icon @param {string} status @returns {Kind} */
  const ofStatus = (label, icon, status) => ({ label, icon, change: () => ({ status }), show: one => html`<${Badge} of=${one.status} />` });
  /** @param {string} label @param {string} name @returns {Kind} */
  const ofCategory = (label, name) => ({
    label,
    icon: 'layers',
    form: field => html`<${Optional} ...${field('id', t('Category'))} none=${t('Choose…')} options=${categories} />`,
    change: ({ id }) => id && { [name]: [id] },
    show: one => one.category_ids.map(id => labelOf(categories, id).trim()).join(', '),
  });
  /** @param {string} label @param {string} name @returns {Kind} */
  const ofTags = (label, name) => ({
    label,
    icon: 'tag',
    form: field => html`<${Text} autofocus ...${field('tags', t('Tags'))} help=${t('Separate them with commas.')} />`,
    change: ({ tags = '' }) => split(tags).length > 0 && { [name]: split(tags) },
    show: one => one.tags.join(', '),
  });
  /** @type {Kind['show']} */
  const paid = one => range(one.variants.map(variant => variant.sale?.price ?? variant.price));
  /** @type {Kind['show']} */
  const prices = ({ variants }) => {
    const sales = variants.flatMap(variant => variant.sale?.price ?? []);
    return html`
      ${range(variants.map(variant => variant.price))}
      ${sales.length > 0 && html`
        <div class="small dim">
          ${t('Sale price')} ${range(sales)}
        </div>
      `}
    `;
  };
  /** @type {Kind} */
  const ofManufacturer = {
    label: t('Set the manufacturer'),
    icon: 'package',
    form: field => html`<${Optional} ...${field('id', t('Manufacturer'))} none=${t('Choose…')} options=${manufacturers} />`,
    change: ({ id }) => id && { manufacturer_id: id },
    show: one => one.manufacturer_id && labelOf(manufacturers, one.manufacturer_id),
  };
  return [
    {
      label: t('Change prices'),
      icon: 'banknote',
      initial: { way: 'moreShare' },
      form: formulaFields,
      change: values => formula(values) && { price: formula(values) },
      show: prices,
    },
    {
      label: t('Start a sale'),
      icon: 'percent',
      initial: { way: 'lessShare' },
      form: (field, values) => html`
        ${formulaFields(field, values, true)}
        <div class="variant-form whole">
          <${Moment} ...${field('starts_at', t('Sale starts'))} help=${t('Empty: at once')} />
          <${Moment} end ...${field('ends_at', t('Sale ends'))} help=${t('Empty: never')} />
        </div>
      `,
      change: values =>
        formula(values) && { sale: { price: formula(values), starts_at: values.starts_at, ends_at: values.ends_at } },
      show: paid,
    },
    { label: t('End the sale'), icon: 'ban', change: () => ({ remove_sale: true }), show: paid },
    ofCategory(t('Add to a category'), 'add_category_ids'),
    ofCategory(t('Remove from a category'), 'remove_category_ids'),
    ofTags(t('Add tags'), 'add_tags'),
    ofTags(t('Remove tags'), 'remove_tags'),
    {
      label: t('Change the tax class'),
      icon: 'landmark',
      form: field => html`<${Optional} ...${field('tax_class', t('Tax class'))} none=${t('Choose…')} options=${taxClasses} />`,
      change: ({ tax_class }) => tax_class && { tax_class },
      show: one => labelOf(taxClasses, one.tax_class ?? 'standard'),
    },
    ofStatus(t('Publish'), 'eye', 'ACTIVE'),
    ofStatus(t('Make a draft'), 'pencil', 'DRAFT'),
    ofStatus(t('Archive'), 'archive', 'ARCHIVED'),
    ...(manufacturers.length ? [ofManufacturer] : []),
  ];
}

/** @param {{ selection: object, count: number, label?: string, onStarted: () => void }} props `selection` is a part of the body. */
export function BulkMenu(props) {
  const [chosen, choose] = useState(-1);
  const tree = useList('/categories/tree').data?.data ?? [];
  const all = kinds({
    categories: tree.map((/** @type {any} */ one) => [one.id, '\u2003'.repeat(one.depth - 1) + one.name]),
    taxClasses: useTaxClasses('standard'),
    manufacturers: useManufacturers(useDuties().product_safety),
  });
  return html`
    <${Menu}
      size="s"
      label=${
        html`
          ${props.label ?? t('Change selected')}
          <${Icon} name="chevron-down" size="s" />
        `
      }>
      ${all.map((kind, at) => html`
        <${Item} icon=${kind.icon} onClick=${() => choose(at)}>
          ${kind.label}
        <//>
      `)}
    <//>
    ${all[chosen] && html`<${BulkDialog} ...${props} kind=${all[chosen]} onClose=${() => choose(-1)} />`}
  `;
}

/** @param {{ kind: Kind, selection: object, count: number, onStarted: () => void, onClose: () => void }} props */
function BulkDialog({ kind, selection, count, onStarted, onClose }) {
  const { values, field } = useDraft(kind.initial ?? {});
  const { busy, problem, run } = useWrite(onStarted);
  const change = kind.change(values);
  const body = !!change && { ...selection, change: { ...change, currency: home.value } };
  const rehearsal = useQuote('/bulk-changes/preview', body);
  const preview = /** @type {import('../../../browser/types').BulkPreview | undefined} */ (
    /** @type {unknown} */ (rehearsal.quote)
  );
  const n = !rehearsal.busy && preview?.results.changed;
  return html`
    <${ActionDialog}
      size="l"
      title=${kind.label}
      note=${t('{n} product|{n} products', { n: count })}
      verb=${n ? t('Change {n} product|Change {n} products', { n }) : t('Change selected')}
      ready=${!!n}
      onRun=${() => run(() => send('POST', '/bulk-changes', body))}
      ...${{ busy, problem, onClose }}>
      ${kind.form && html`<div class="inputs">${kind.form(field, values)}</div>`}
      <${Reason} of=${rehearsal.error} />
      ${preview ? html`
        <${Preview} of=${preview} change=${change || {}} show=${kind.show} isOld=${rehearsal.busy} />
      ` : (
        rehearsal.busy && html`<${Loading} rows=${3} />`
      )}
    <//>
  `;
}

/** @param {{ of: import('../../../browser/types').BulkPreview, change: object, show: Kind['show'], isOld: boolean }} props */
const Preview = ({ of: { results, examples, on_sale }, change, show, isOld }) => html`
  <div class="stack" aria-busy=${isOld}>
    ${results.failed > 0 && html`
      <${Failures}
        of=${results}
        change=${change}
        text=${t('{n} product can’t be changed and is left out|{n} products can’t be changed and are left out', {
          n: results.failed,
        })}
      />
    `}
    ${on_sale > 0 && html`
      <${Banner}
        tone="warn"
        text=${t('{n} product is on sale|{n} products are on sale', { n: on_sale })}
        detail=${t(
          'Sale prices stay, but the struck-through price changes. Showing a price that you never charged may be unlawful.',
        )}
      />
    `}
    ${examples.length > 0 && html`
      <table class="table bulk-preview" data-plain>
        <thead>
          <tr>
            <th>${t('Product')}</th>
            <th>${t('Before')}</th>
            <th>${t('After')}</th>
          </tr>
        </thead>
        <tbody>
          ${examples.map(one => html`
            <tr key=${one.product_id}>
              <td>${one.title}</td>
              <td class="dim">${show(one.before) || '–'}</td>
              <td class="strong">${show(one.after) || '–'}</td>
            </tr>
          `)}
        </tbody>
      </table>
    `}
    <p class="small dim">
      ${[
        results.changed > examples.length && t('And {n} more.', { n: results.changed - examples.length }),
        results.unchanged > 0 && t('{n} product needs no change.|{n} products need no change.', { n: results.unchanged }),
        results.changed > 0 && t('You can undo this for 30 days.'),
      ]
        .filter(Boolean)
        .join(' ')}
    </p>
  </div>
`;
