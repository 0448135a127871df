// One product with its variants. Texts, options and new variants are saved together, as one log entry.

import { get, refresh, send, useList, useResource } from '../lib/api.js';
import { uuid } from '../lib/browser.js';
import { home, money, number, split } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { href } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html, useMemo, useRef, useState } from '../lib/ui.js';
import { Annotation } from '../components/annotation.js';
import { Badge, Icon, Time, Tool } from '../components/basic.js';
import { useSetting, useTaxClasses } from '../components/choices.js';
import { tidy, useEditor, useWrite } from '../components/edit.js';
import { Amount, Check, Parsed, Select, Text } from '../components/fields.js';
import { Count } from '../components/inputs.js';
import { Confirm, Dialog, Item, Menu } from '../components/overlay.js';
import { PictureOf, Pictures } from '../components/pictures.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Reason } from '../components/state.js';
import { toast } from '../components/toast.js';
import { UnpaidAtOldPrice } from '../components/unpaid-orders.js';
import { levelTone } from './stock/levels.js';

/** @typedef {import('../types').Product} Product */
/**
 * A variant in the form. A new one has a code, a price and units, an existing one only a changed price.
 * @typedef {{ sku_id?: string, options: string[], barcode: string | null, weight_g: number | null, picture: string | null,
 *   counts_stock?: boolean, needs_shipping?: boolean, can_backorder?: boolean, sellable?: boolean,
 *   code?: string, price?: import('../types').Money, on_hand?: number }} Variant
 */

/** @returns {Variant} */
const newVariant = () => ({
  options: [],
  barcode: null,
  weight_g: null,
  picture: null,
  code: '',
  // Empty, so that nobody sells for nothing by mistake.
  price: { amount: /** @type {any} */ (undefined), currency: home.value },
  on_hand: 0,
});

/** A code for a variant without one: the beginning of the name, and a number that hardly ever occurs twice. @param {string} title */
const newCode = title => {
  const name =
    title
      .normalize('NFKD')
      .replace(/[^a-z0-9]/gi, '')
      .slice(0, 4)
      .toUpperCase() || 'SKU';
  return `${name}-${uuid().slice(0, 6).toUpperCase()}`;
};

const blank = () => ({
  title: '',
  description: '',
  status: 'DRAFT',
  category_ids: [],
  tags: [],
  attributes: {},
  options: [],
  variants: [newVariant()],
  media: [],
});

const back = () => /** @type {[string, string]} */ (['/products', t('Products')]);

/** @param {{ id: string }} props */
export default function ProductPage({ id }) {
  const { data: product, error } = useResource(id !== 'new' && `/products/${id}`);
  const fresh = useMemo(blank, []);
  if (id === 'new') return html`<${Edit} product=${fresh} />`;
  if (product) return html`<${Edit} product=${product} />`;
  return html`
    <${Page} title=${t('Product')} back=${back()}>
      <${UnloadedCard} error=${error} rows=${9} />
    <//>
  `;
}

/** @param {{ product: Product }} props */
function Edit({ product }) {
  const isNew = !product.id;
  const { data: stock } = useResource(!isNew && product.variants.length > 0 ? '/stock' : null, {
    product_id: product.id,
    limit: 200,
  });
  /** @type {Record<string, import('../types').StockLevel>} */
  const skus = Object.fromEntries((stock?.data ?? []).map((/** @type {any} */ row) => [row.sku_id, row]));
  const [asking, ask] = useState('');
  const archiving = useWrite(() => ask(''));
  const join = (/** @type {string[]} */ list) => list.join(', ');

  const editor = useEditor(product, {
    path: `/products/${product.id}`,
    fields: [
      { name: 'title', label: t('Name') },
      { name: 'description', label: t('Description') },
      { name: 'slug', label: t('Address') },
      { name: 'category_ids', label: t('Categories'), show: list => t('{n} category|{n} categories', { n: list.length }) },
      { name: 'tags', label: t('Tags'), show: join },
      {
        name: 'attributes',
        label: t('Properties'),
        show: all => join(Object.entries(all).map(([name, value]) => `${name}: ${value}`)),
      },
      { name: 'options', label: t('Options'), show: join },
      {
        name: 'variants',
        label: t('Variants'),
        show: list => list.map(told).join('\n'),
      },
      { name: 'media', label: t('Images'), show: list => list.length },
      { name: 'hidden', label: t('Hide from lists and search'), show: on => (on ? t('Yes') : t('No')) },
    ],
    send: async (changes, version) => {
      const all = isNew ? tidy(editor.values) : changes;
      const named = (/** @type {Variant} */ one) =>
        one.sku_id || one.code ? one : { ...one, code: newCode(editor.values.title) };
      // The page of the SKU changes `sellable` without a new version of the product, so it may be outdated.
      const variants = all.variants?.map((/** @type {Variant} */ one) => ({ ...named(one), sellable: undefined }));
      const body = variants ? { ...all, variants } : all;
      if (isNew) return `/products/${(await send('POST', '/products', body)).id}`;
      const saved = await send('PATCH', `/products/${product.id}`, body, { version });
      // The server has unlisted the removed variants for visitors. This stops the orders of programs too.
      const kept = (body.variants ?? product.variants).map((/** @type {Variant} */ one) => one.sku_id);
      for (const { sku_id } of product.variants) {
        if (kept.includes(sku_id)) continue;
        const { body: sku } = await get(`/skus/${sku_id}`);
        await send('PATCH', `/skus/${sku_id}`, { sellable: false }, { version: sku.version });
      }
      return saved;
    },
  });
  const { values, field, set, fault } = editor;
  const taxClass = values.tax_class ?? 'standard';
  const taxClasses = useTaxClasses(taxClass);
  /** A SKU that another product has. */
  const taken = /** @type {any} */ (editor.problem?.body?.details)?.sku_code;
  const locked = !may('catalog:write');

  const publish = async () => {
    await send('POST', `/products/${product.id}/publish`, {});
    toast(t('Published'));
    refresh();
  };
  return html`
    <${Page}
      width="narrow"
      back=${back()}
      title=${values.title || (isNew ? t('New product') : t('Untitled'))}
      badge=${html`<${Badge} of=${product.status} />`}
      note=${
        isNew ? (
          t('A draft is only visible to staff until you publish it.')
        ) : html`
          ${t('Updated')} <${Time} at=${product.updated_at} /> · ${t('version {n}', { n: product.version })}
        `
      }
      call=${isNew ? undefined : { path: `/products/${product.id}` }}
      object=${isNew ? undefined : product.id}
      actions=${
        !isNew && html`
          ${product.status === 'ACTIVE' && html`
            <a class="btn" href=${`/p/${product.slug}`} target="_blank">
              <${Icon} name="external-link" size="s" />
              ${t('View in shop')}
            </a>
          `}
          ${!locked && product.status !== 'ACTIVE' && html`
            <${Act} run=${publish} main>
              ${t('Publish')}
            <//>
          `}
          ${!locked && product.status !== 'ARCHIVED' && html`
            <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
              <${Item} icon="archive" tone="bad" onClick=${() => ask('archive')}>
                ${t('Archive')}
              <//>
            <//>
          `}
        `
      }>
      <fieldset class="beside bare" disabled=${locked}>
        <div class="stack">
          <${Card} label=${t('Name and description')}>
            <div class="stack">
              <${Text}
                label=${t('Name')}
                value=${values.title}
                fault=${fault('/title')}
                autofocus=${isNew}
                onInput=${(/** @type {string} */ title) => set({ title })}
              />
              <${Text}
                label=${t('Description')}
                lines=${5}
                value=${values.description}
                fault=${fault('/description')}
                onInput=${(/** @type {string} */ description) => set({ description })}
              />
            </div>
          <//>
          <${Pictures}
            of=${values.media}
            fault=${fault('/media')}
            onInput=${(/** @type {Product['media']} */ media) => set({ media })}
          />
          <${Variants} values=${values} set=${set} fault=${fault} taken=${taken} skus=${skus} sales=${product.sale_prices} />
          <${Handling} variants=${values.variants} set=${set} />
        </div>
        <aside class="stack">
          <${Categories} of=${values.category_ids} set=${set} />
          <${Card} title=${t('Details')}>
            <div class="stack">
              <${Parsed}
                label=${t('Tags')}
                help=${t('Separate them with commas.')}
                value=${values.tags}
                show=${join}
                read=${split}
                fault=${fault('/tags')}
                onInput=${(/** @type {string[]} */ tags) => set({ tags })}
              />
              <${Parsed}
                label=${t('Properties')}
                lines=${3}
                help=${t('One per line, such as “Origin: Hangzhou”.')}
                value=${values.attributes}
                show=${lines}
                read=${properties}
                fault=${fault('/attributes')}
                onInput=${(/** @type {object} */ attributes) => set({ attributes })}
              />
              ${!isNew && html`
                <${Text}
                  label=${t('Address')}
                  help=${t('The last part of the product’s address in the shop.')}
                  value=${values.slug}
                  fault=${fault('/slug')}
                  onInput=${(/** @type {string} */ slug) => set({ slug })}
                />
              `}
              <${Check}
                label=${t('Hide from lists and search')}
                help=${t('Buyers who have its address can still order it.')}
                value=${values.hidden}
                onInput=${(/** @type {boolean} */ hidden) => set({ hidden })}
              />
            </div>
          <//>
          <${Card} title=${t('Tax and shipping')}>
            <div class="stack">
              <${Select} ...${field('tax_class', t('Tax class'))} value=${taxClass} options=${taxClasses} />
              <div class="inputs">
                ${values.variants.map(
                  (/** @type {Variant} */ one, /** @type {number} */ at) =>
                    one.needs_shipping !== false && html`
                      <${Count}
                        unit="g"
                        ...${field(`variants/${at}/weight_g`, [t('Weight'), ...one.options].filter(Boolean).join(' · '))}
                      />
                    `,
                )}
              </div>
            </div>
          <//>
          <${Annotation} of=${product} />
        </aside>
      </fieldset>
      ${editor.view}
      ${asking === 'archive' && html`
        <${Confirm}
          title=${t('Archive this product?')}
          verb=${t('Archive')}
          busy=${archiving.busy}
          problem=${archiving.problem}
          onClose=${() => ask('')}
          onConfirm=${() => archiving.run(() => send('POST', `/products/${product.id}/archive`, {}), t('Archived'))}>
          <p>${t('It can no longer be ordered. Orders and stock stay as they are, and you can publish it again.')}</p>
        <//>
      `}
    <//>
  `;
}

/** @param {Variant} variant */
const told = ({ options, code, sku_id: id, price }) =>
  [options.join(' / ') || code || id, price && money(price)].filter(Boolean).join(': ');

/** @param {Record<string, string>} attributes */
const lines = attributes =>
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

/** A button that shows while its action runs, and why it failed. @param {{ run: () => Promise<void>, main?: boolean, children: any }} props */
function Act({ run, main, children }) {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  const start = () => {
    setBusy(true);
    run()
      .catch(setProblem)
      .finally(() => setBusy(false));
  };
  return html`
    <button type="button" class="btn" data-kind=${main && 'main'} disabled=${busy} aria-busy=${busy} onClick=${start}>
      ${children}
    </button>
    ${problem && html`
      <${Dialog} title=${children} onClose=${() => setProblem(null)}>
        <${Reason} of=${problem} />
      <//>
    `}
  `;
}

/** @param {{ of: string[], set: (some: object) => void }} props */
function Categories({ of, set }) {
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

/** @param {{ variants: Variant[], set: (some: object) => void }} props */
function Handling({ variants, set }) {
  /** @param {number} at @param {keyof Variant} name */
  const setter = (at, name) => (/** @type {boolean} */ on) =>
    set({ variants: variants.map((one, n) => (n === at ? { ...one, [name]: on } : one)) });
  return html`
    <${Card}
      title=${t('Stock and delivery')}
      foot=${t('Goods that are not counted can always be ordered. Open orders keep what they hold.')}>
      <div class="stack">
        ${variants.map((one, at) => html`
          <fieldset key=${one.sku_id ?? `new-${at}`} class="stack bare" data-gap="s">
            ${variants.length > 1 && html`<legend class="small dim">${one.options.filter(Boolean).join(', ') || at + 1}</legend>`}
            <${Check} label=${t('Count the stock')} value=${one.counts_stock !== false} onInput=${setter(at, 'counts_stock')} />
            ${one.counts_stock !== false && html`
              <${Check} label=${t('Keep selling when sold out')} value=${one.can_backorder} onInput=${setter(at, 'can_backorder')} />
            `}
            <${Check} label=${t('Needs shipping')} value=${one.needs_shipping !== false} onInput=${setter(at, 'needs_shipping')} />
          </fieldset>
        `)}
      </div>
    <//>
  `;
}

/** @param {{ values: any, set: (some: object) => void, fault: (pointer: string) => string | undefined, taken?: string, skus: Record<string, import('../types').StockLevel>, sales: Product['sale_prices'] }} props */
function Variants({ values, set, fault, taken, skus, sales }) {
  const isStockLocked = useSetting('/config/stock')?.opening_stock_needs_permission && !may('stock:write');
  const { variants, options } = /** @type {{ variants: Variant[], options: string[] }} */ (values);
  /** @param {number} at @param {Partial<Variant>} change */
  const setOne = (at, change) => set({ variants: variants.map((one, n) => (n === at ? { ...one, ...change } : one)) });
  /** @param {string[]} names */
  const setOptions = names => {
    set({ options: names, variants: variants.map(one => ({ ...one, options: names.map((_, n) => one.options[n] ?? '') })) });
  };
  const rows = useRef(/** @type {HTMLElement | null} */ (null));
  const add = () => {
    // Most variants cost the same.
    const last = variants.at(-1);
    const next = { ...newVariant(), options: options.map(() => '') };
    set({ variants: [...variants, { ...next, price: last?.price ?? skus[last?.sku_id ?? '']?.price ?? next.price }] });
    requestAnimationFrame(() => /** @type {HTMLElement | null} */ (rows.current?.querySelector('tr:last-child input'))?.focus());
  };
  return html`
    <${Card}
      title=${t('Variants')}
      note=${t('{n} variant|{n} variants', { n: variants.length })}
      end=${
        html`<button type="button" class="btn" data-size="s" onClick=${add}>
          <${Icon} name="plus" size="s" />
          ${t('Add')}
        </button>`
      }
      flush>
      <div class="card-part stack">
        <${Parsed}
          label=${t('What differs between the variants')}
          placeholder=${t('such as: Size, Colour')}
          help=${t('Leave it empty if there is only one variant.')}
          value=${options}
          show=${(/** @type {string[]} */ names) => names.join(', ')}
          read=${split}
          fault=${fault('/options')}
          onInput=${setOptions}
        />
        ${variants.map(
          ({ sku_id: id, price }) =>
            id &&
            price &&
            skus[id] &&
            price.amount !== skus[id].price.amount && html`<${UnpaidAtOldPrice} key=${id} sku=${id} name=${skus[id].name} />`,
        )}
      </div>
      <div class="table-box">
        <table class="table sheet">
          <thead>
            <tr>
              ${options.map(name => html`
                <th key=${name}>${name}</th>
              `)}
              <th>${t('SKU')}</th>
              <th class="end">${t('Price')}</th>
              <th class="end">${t('On hand')}</th>
              <th class="end">${t('Available')}</th>
              <th>
                <span class="unseen">${t('More actions')}</span>
              </th>
            </tr>
          </thead>
          <tbody ref=${rows}>
            ${variants.map((variant, n) => {
              const sku = skus[variant.sku_id ?? ''];
              const name = variant.options.join(', ') || sku?.sku_code || variant.code || String(n + 1);
              const price = variant.price ?? sku?.price;
              const sale = sales?.find(one => one.sku_id === variant.sku_id);
              return html`
                <tr key=${variant.sku_id ?? `new-${n}`}>
                  ${options.map((option, at) => html`
                    <td key=${option} data-label=${option}>
                      <${Text}
                        unseen
                        label=${`${option}, ${n + 1}`}
                        fault=${fault(`/variants/${n}/options/${at}`)}
                        placeholder="…"
                        value=${variant.options[at]}
                        onInput=${(/** @type {string} */ text) =>
                          setOne(n, { options: options.map((_, k) => (k === at ? text : (variant.options[k] ?? ''))) })
                        }
                      />
                    </td>
                  `)}
                  <td class="faint" data-label=${t('SKU')}>
                    ${variant.sku_id ? (
                      sku?.sku_code
                    ) : html`
                      <${Text}
                        unseen
                        label=${`${t('SKU')}, ${n + 1}`}
                        fault=${
                          taken && variant.code?.trim() === taken
                            ? t('“{code}” is already in use', { code: taken })
                            : (fault(`/variants/${n}/code`) ?? fault(`/variants/${n}`))
                        }
                        placeholder=${t('automatic')}
                        value=${variant.code}
                        onInput=${(/** @type {string} */ code) => setOne(n, { code })}
                      />
                    `}
                  </td>
                  <td class="price" data-label=${t('Price')}>
                    ${price && html`
                      <${Amount}
                        unseen
                        label=${t('Price of {name}', { name })}
                        value=${price}
                        fault=${fault(`/variants/${n}/price/amount`) ?? fault(`/variants/${n}/price`)}
                        onInput=${(/** @type {any} */ next) => setOne(n, { price: next })}
                      />
                    `}
                    ${sale && html`
                      <p class="small dim nowrap">
                        ${t('Buyers pay {price} now', { price: money(sale.price) })}
                        <br />
                        ${sale.price_list_id && html`<a href=${href(`/price-lists/${sale.price_list_id}`)}>${t('Price list')}</a>`}
                        ${sale.price_list_id && sale.has_promotion && ' + '}
                        ${sale.has_promotion && t('Promotion')}
                      </p>
                    `}
                  </td>
                  <td class="end" data-label=${t('On hand')}>
                    ${variant.sku_id ? html`
                      <a href=${href(`/stock/${variant.sku_id}`)} title=${t('To change stock, add a stock movement')}>
                        ${sku && number(sku.on_hand)}
                      </a>
                    ` : html`
                      <input
                        class="input end"
                        type="number"
                        min="0"
                        aria-label=${`${t('On hand')}, ${n + 1}`}
                        value=${variant.on_hand}
                        disabled=${isStockLocked}
                        title=${isStockLocked ? t('The warehouse enters the stock') : undefined}
                        onInput=${(/** @type {any} */ event) =>
                          setOne(n, { on_hand: Math.max(0, Math.trunc(Number(event.target.value)) || 0) })
                        }
                      />
                    `}
                  </td>
                  <td class="end" data-label=${t('Available')}>
                    ${variant.counts_stock === false ? html`
                      <span class="dim">${t('Not counted')}</span>
                    ` : sku ? html`
                      <b class=${levelTone(sku.available) || 'strong'}>${number(sku.available)}</b>
                    ` : html`
                      <span class="faint">–</span>
                    `}
                  </td>
                  <td class="tight">
                    ${values.media.length > 1 && html`
                      <${PictureOf}
                        name=${name}
                        value=${variant.picture}
                        of=${values.media}
                        onInput=${(/** @type {string | null} */ picture) => setOne(n, { picture })}
                      />
                    `}
                    <${Tool}
                      kind="quiet"
                      icon="x"
                      label=${t('Remove {name}', { name })}
                      disabled=${variants.length === 1}
                      onClick=${() => set({ variants: variants.filter(one => one !== variant) })}
                    />
                  </td>
                </tr>
              `;
            })}
          </tbody>
        </table>
      </div>
    <//>
  `;
}
