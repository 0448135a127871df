// The card with a product's prices and stock: a form for one variant, and a table for several.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useMemo, useRef, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { Count, Minor } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { PictureOf } from '../../components/pictures.js';
import { Banner } from '../../components/state.js';
import { UnpaidAtOldPrice } from '../../components/unpaid-orders.js';
import { edited, faultsOf, locationsOf, maker, nameOf, newVariant, shown } from './draft.js';
import { useDuties } from './duties.js';
import { canReturn, kept, valuesOf, without } from './matrix.js';
import { Options } from './options.js';
import { SetMany } from './set-many.js';
import { Available, binder, Paid, saleDays, saleFault, VariantForm } from './variant-fields.js';

/** @typedef {import('./matrix.js').Variant} Variant */
/** @typedef {import('../../../browser/types').Product} Product */

/** Number of changed prices up to which the unpaid orders of each are looked up. */
const LOOKUPS_MAX = 5;
/** Number of removed variants that the warning names. */
const NAMES_MAX = 8;

/** @param {Variant} variant */
const keyOf = variant => variant.sku_id ?? variant.key;

/** @param {{ editor: ReturnType<typeof import('../../components/edit.js').useEditor>, skus: import('./draft.js').Skus, paid: Product['sale_prices'] }} props */
export function Variants({ editor: { values, set, fault, problem }, skus, paid }) {
  const { options, variants, media } = /** @type {import('./matrix.js').Matrix & Pick<Product, 'media'>} */ (values);
  const [filter, setFilter] = useState('');
  const [openKey, open] = useState(/** @type {unknown} */ (null));
  const canOpen = !useSetting('/config/stock')?.opening_stock_needs_permission || may('stock:write');
  // A total of several locations does not say where the units are.
  const canRecount = (/** @type {string} */ id) => may('stock:write') && id in skus && locationsOf(skus[id]).length < 2;
  // Rows are rendered only when they change, so their handlers must not keep the values of that time.
  const latest = useRef({ variants, set, skus });
  latest.current = { variants, set, skus };
  /** @param {unknown[]} keys */
  const changer = keys => (/** @type {Partial<Variant>} */ some) => {
    const { variants, set, skus } = latest.current;
    const isChosen = (/** @type {Variant} */ one) => keys.includes(keyOf(one));
    set({
      variants: some.isRemoved
        ? without(variants, isChosen)
        : variants.map(one => (isChosen(one) ? edited(one, some, skus) : one)),
    });
  };

  const duties = useDuties();
  const hasPriorPrices = !!duties.prior_price_days && !!paid && values.status === 'ACTIVE';
  /** @type {import('../../../browser/types').ProductPriorPrices | undefined} */
  const prior = useResource(hasPriorPrices && `/products/${values.id}/prior-prices`).data;

  const live = kept(variants);
  const rows = variants.map(variant => {
    const of = shown(variant, skus);
    return {
      of,
      sku: skus[of.sku_id],
      paid: paid?.find(one => one.sku_id === of.sku_id),
      prior: prior?.variants.find(one => one.sku_id === of.sku_id)?.prior_price,
      duties,
      faults: faultsOf(problem, live.indexOf(variant), of.code),
      canCount: of.sku_id ? canRecount(of.sku_id) : canOpen,
      isFixed: variant.isRemoved ? !canReturn(variants, variant) : live.length === 1,
      change: changer([keyOf(variant)]),
    };
  });
  const choices = options.flatMap((name, at) =>
    valuesOf(live, at).map(value => ({ id: `${at} ${value}`, label: `${name}: ${value}`, at, value })),
  );
  const choice = choices.find(one => one.id === filter);
  const matching = rows.filter(({ of }) => !choice || of.options[choice.at] === choice.value);
  const targets = matching.filter(({ of }) => !of.isRemoved);
  const opened = rows.find(({ of }) => keyOf(of) === openKey);
  const isTable = options.length > 0 || live.length > 1;
  const single = rows.find(({ of }) => !of.isRemoved);

  return html`
    <${Card}
      title=${isTable ? t('Variants') : t('Price and stock')}
      note=${isTable && t('{n} variant|{n} variants', { n: live.length })}
      flush>
      ${!isTable && single && html`
        <div class="card-body">
          <${VariantForm} ...${single} />
        </div>
      `}
      <${Options}
        of=${{ options, variants: variants.length ? variants : [newVariant()] }}
        make=${maker(skus)}
        fault=${fault}
        onInput=${set}
      />
      <${Consequences} rows=${rows} />
      ${isTable && html`
        <div class="list-tools" data-line>
          <${Select}
            unseen
            data-size="s"
            label=${t('Variants on display')}
            value=${choice?.id ?? ''}
            onInput=${setFilter}
            options=${[['', t('All variants')], ...choices.map(one => [one.id, one.label])]}
          />
          ${targets.length > 0 && html`
            <${SetMany}
              of=${targets.map(row => row.of)}
              media=${media}
              canCount=${targets.every(row => row.canCount)}
              change=${changer(targets.map(row => keyOf(row.of)))}
            />
          `}
        </div>
        <div class="table-box">
          <table class="table sheet">
            <thead>
              <tr>
                <th>${t('Variant')}</th>
                <th class="end">${t('Price')}</th>
                <th class="end">${t('Sale price')}</th>
                <th class="end">${t('On hand')}</th>
                <th>
                  <span class="unseen">${t('More actions')}</span>
                </th>
              </tr>
            </thead>
            <tbody>
              ${rows
                .filter(row => matching.includes(row) || Object.keys(row.faults).length)
                .map(row => html`
                  <${SteadyRow} key=${keyOf(row.of)} ...${row} media=${media} onOpen=${() => open(keyOf(row.of))} />
                `)}
            </tbody>
          </table>
        </div>
      `}
      ${opened && html`
        <${Dialog}
          size="l"
          title=${nameOf(opened.of) || t('Variant')}
          note=${t('Changes are saved with the product.')}
          onClose=${() => open(null)}
          footer=${
            html`<button type="button" class="btn" data-kind="main" onClick=${() => open(null)}>
              ${t('Done')}
            </button>`
          }>
          <${VariantForm} ...${opened}>
            <div class="inputs whole">
              ${options.map((name, at) => html`
                <${Text}
                  label=${name || t('Option {n}', { n: at + 1 })}
                  value=${opened.of.options[at]}
                  onInput=${(/** @type {string} */ value) => opened.change({ options: opened.of.options.with(at, value) })}
                />
              `)}
            </div>
          <//>
        <//>
      `}
    <//>
  `;
}

/** What saving will do besides the obvious. @param {{ rows: import('./variant-fields.js').Props[] }} props */
function Consequences({ rows }) {
  const removed = rows.filter(({ of }) => of.isRemoved);
  const names = removed.map(({ of }) => [nameOf(of), of.code].filter(Boolean).join(' · '));
  const repriced = rows.flatMap(({ of, sku }) => (sku && !of.isRemoved && of.price_minor !== sku.price.amount ? sku : []));
  return html`
    <div class="card-part stack consequences" aria-live="polite">
      ${removed.length > 0 && html`
        <${Banner}
          tone="warn"
          text=${t(
            'Saving removes {n} variant from the shop. Its SKU and {units} on hand stay under Stock.|Saving removes {n} variants from the shop. Their SKUs and {units} on hand stay under Stock.',
            {
              n: removed.length,
              units: t('{n} unit|{n} units', { n: removed.reduce((sum, { sku }) => sum + (sku?.on_hand ?? 0), 0) }),
            },
          )}
          detail=${names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ' …' : '')}
        />
      `}
      ${repriced.length > LOOKUPS_MAX ? html`
        <${Banner} text=${t('Unpaid orders keep their old prices.')} />
      ` : (
        repriced.map(sku => html`<${UnpaidAtOldPrice} key=${sku.sku_id} sku=${sku.sku_id} name=${sku.name} />`)
      )}
    </div>
  `;
}

/** @typedef {import('./variant-fields.js').Props & { media: Product['media'], isFixed: boolean, onOpen: () => void }} RowProps */

/** Keeps typing fluent among hundreds of rows. @param {RowProps} props */
const SteadyRow = props => useMemo(() => html`<${Row} ...${props} />`, [props.media, JSON.stringify({ ...props, media: null })]);

/** @param {RowProps} props */
function Row(props) {
  const { of, change, faults = {}, media, isFixed } = props;
  const name = nameOf(of) || of.code || t('New variant');
  if (of.isRemoved)
    return html`
      <tr>
        <td colspan="4" class="dim">
          <s>${name}</s>${' '}
          <span class="small">
            ${of.code} · ${t('will be removed')}
          </span>
        </td>
        <td class="tight end">
          <${Tool}
            kind="quiet"
            icon="undo-2"
            label=${t('Keep {name}', { name })}
            disabled=${isFixed}
            onClick=${() => change({ isRemoved: undefined })}
          />
        </td>
      </tr>
    `;
  const field = (/** @type {string} */ at, /** @type {string} */ label) => ({
    unseen: true,
    unit: undefined,
    ...binder(props)(at, label),
  });
  const inCells = ['price_minor', 'sale_minor', 'units', ...(of.sku_id ? [] : ['code'])];
  const others = Object.keys(faults).filter(at => !inCells.includes(at));
  return html`
    <tr>
      <td>
        <div class="with-thumb">
          ${media.length > 0 && html`
            <${PictureOf}
              name=${name}
              value=${of.picture}
              of=${media}
              onInput=${(/** @type {string | null} */ picture) => change({ picture })}
            />
          `}
          <div>
            <b class="strong">${name}</b>
            ${of.sku_id ? html`
              <p class="tiny faint">${of.code}</p>
            ` : html`
              <${Text} ...${field('code', t('SKU of {name}', { name }))} placeholder=${`${t('SKU')}: ${t('automatic')}`} />
            `}
            <${Paid} ...${props} />
            ${others.length > 0 && html`
              <button type="button" class="small bad fault-link" aria-invalid="true" onClick=${props.onOpen}>
                ${faults[others[0]]}
              </button>
            `}
          </div>
        </div>
      </td>
      <td class="figure-cell" data-label=${t('Price')}>
        <${Minor} currency=${of.currency} ...${field('price_minor', t('Price of {name}', { name }))} />
      </td>
      <td class="figure-cell" data-label=${t('Sale price')}>
        <${Minor}
          currency=${of.currency}
          placeholder="–"
          ...${field('sale_minor', t('Sale price of {name}', { name }))}
          fault=${saleFault(props)}
          help=${of.sale_minor !== null && saleDays(of)}
        />
      </td>
      <td class="figure-cell" data-label=${t('On hand')}>
        ${of.counts_stock ? html`
          <${Count}
            ...${field('units', t('Units on hand of {name}', { name }))}
            disabled=${!props.canCount}
            help=${props.sku && html`<${Available} ...${props} />`}
          />
        ` : html`
          <span class="small dim">${t('Not counted')}</span>
        `}
      </td>
      <td class="tight end">
        <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name })} onClick=${props.onOpen} />
        <${Tool}
          kind="quiet"
          icon="x"
          label=${t('Remove {name}', { name })}
          disabled=${isFixed}
          onClick=${() => change({ isRemoved: true })}
        />
      </td>
    </tr>
  `;
}
