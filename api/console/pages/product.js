// One product with its variants. Texts, options, prices and new variants are saved together, as one log entry.

import { send, useList, useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useMemo, useState } from '../../browser/lib/ui.js';
import { ActionButtons, usePost } from '../components/actions.js';
import { Annotation } from '../components/annotation.js';
import { AsOf } from '../components/as-of.js';
import { Badge, Icon, Time } from '../../browser/components/basic.js';
import { withInputs } from '../components/declared.js';
import { FormDialog } from '../components/dialog-form.js';
import { tidy, useEditor } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { OwnFieldsCard } from '../components/own-fields.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Pictures } from '../components/pictures.js';
import { TranslationsCard } from '../components/translations.js';
import { Description } from './product/description.js';
import { Details, join, lines } from './product/details.js';
import { check, nameOf, newVariant, requested, saveSkus, shown } from './product/draft.js';
import { BuyerInformation } from './product/duties.js';
import { kept } from './product/matrix.js';
import { PastPrices } from './product/past.js';
import { SearchListing } from './product/search-listing.js';
import { Variants } from './product/variants.js';
import { StockRefusal } from './stock/refusal.js';

/** @typedef {import('../../browser/types').Product} Product */
/** @typedef {import('./product/matrix.js').Variant} Variant */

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
  // The prices come with the stock, and must not arrive while somebody types one.
  const { data: stock, error: refusal } = useList(id !== 'new' && '/stock', { product_id: id });
  const fresh = useMemo(blank, []);
  if (id === 'new') return html`<${Edit} product=${fresh} />`;
  const { as_of } = route.value.query;
  if (as_of) return html`<${PastPrices} id=${id} as_of=${as_of} title=${product?.title} stock=${stock?.data} />`;
  if (product && (stock || refusal)) return html`<${Edit} product=${product} stock=${stock} />`;
  return html`
    <${Page} title=${t('Product')} back=${back()}>
      <${UnloadedCard} error=${error} rows=${9} />
    <//>
  `;
}

/** The fields that can conflict with the edits of another person. @param {import('./product/draft.js').Skus} skus */
function editedFields(skus) {
  /** @param {Variant} variant */
  const told = variant => {
    const { code, price_minor: amount, currency } = shown(variant, skus);
    return [nameOf(variant) || code, typeof amount === 'number' && money({ amount, currency })].filter(Boolean).join(': ');
  };
  /** @type {import('../components/edit.js').EditField[]} */
  const fields = [
    { name: 'description_format', label: t('Description format'), show: format => (format === 'MARKDOWN' ? 'Markdown' : '') },
    { name: 'category_ids', label: t('Categories'), show: list => t('{n} category|{n} categories', { n: list.length }) },
    { name: 'attributes', label: t('Properties'), show: lines },
    { name: 'options', label: t('Options'), show: join },
    { name: 'variants', label: t('Variants'), show: list => kept(list).map(told).join('\n') },
    { name: 'media', label: t('Images'), show: list => list.length },
  ];
  return fields;
}

/** @param {{ product: Product, stock?: { data: import('../../browser/types').StockLevel[] } }} props */
function Edit({ product, stock }) {
  const isNew = !product.id;
  const skus = Object.fromEntries((stock?.data ?? []).map((/** @type {any} */ row) => [row.sku_id, row]));
  const [refusals, setRefusals] = useState(/** @type {Awaited<ReturnType<typeof saveSkus>>} */ ([]));
  const publishing = usePost();
  // Without a description, there is no look that formatting could change.
  const loaded = product.description ? product : { ...product, description_format: 'MARKDOWN' };

  const draft = useEditor(loaded, {
    path: `/products/${product.id}`,
    fields: editedFields(skus),
    send: async (changes, version) => {
      const all = tidy(draft.values);
      const { variants, ...body } = isNew ? all : changes;
      if (variants) check(all);
      body.variants = variants && requested(variants, skus, all.title);
      if (isNew || 'description' in body) body.description_format = all.description ? all.description_format : undefined;
      if (isNew) return `/products/${(await send('POST', '/products', body)).id}`;
      await send('PATCH', `/products/${product.id}`, body, { version });
      setRefusals(await saveSkus(variants ?? [], skus));
    },
  });
  const editor = withInputs(draft, '/products/{product_id}');
  const { values, input, set, fault } = editor;
  /** @param {Product['media']} media */
  const setMedia = media => {
    const isLost = (/** @type {Variant} */ one) => one.picture && !media.some(({ hash }) => hash === one.picture);
    /** @type {Variant[]} */
    const variants = values.variants;
    set({ media, variants: variants.map(one => (isLost(one) ? { ...one, picture: null } : one)) });
  };
  const locked = !may('catalog:write');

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
          ${!editor.changed.length && html`<${AsOf} />`}
          ${product.status === 'ACTIVE' && html`
            <a class="btn" href=${`/p/${product.slug}`} target="_blank">
              <${Icon} name="external-link" size="s" />
              ${t('View in shop')}
            </a>
          `}
          ${!locked && product.status !== 'ACTIVE' && html`
            <button
              type="button"
              class="btn"
              data-kind="main"
              disabled=${publishing.busy}
              aria-busy=${publishing.busy}
              onClick=${() => publishing.post(`/products/${product.id}/publish`, t('Published'))}>
              ${t('Publish')}
            </button>
          `}
          <${ActionButtons} of=${actionsOf(product)} path=${`/products/${product.id}`} needs="catalog:write" />
        `
      }>
      ${publishing.failure}
      ${refusals.length > 0 && html`
        <div class="stack" data-gap="s" tabindex="-1" ref=${showOnce}>
          <b class="strong">${t('The product was saved, but not the stock of these variants:')}</b>
          ${refusals.map(one => html`
            <${StockRefusal} key=${one.sku} ...${one} />
          `)}
        </div>
      `}
      <div class="beside">
        <fieldset class="stack bare" disabled=${locked}>
          <${Card} label=${t('Name and description')}>
            <div class="stack">
              ${input('title', t('Name'), { autofocus: isNew })}
              <${Description} editor=${editor} />
            </div>
          <//>
          <${Pictures} of=${values.media} fault=${fault('/media')} onInput=${setMedia} />
          <${Variants} editor=${editor} skus=${skus} paid=${product.sale_prices} />
          <${OwnFieldsCard} on="product" field=${editor.field} />
          <${BuyerInformation} editor=${editor} />
          <${SearchListing} editor=${editor} />
        </fieldset>
        <aside class="stack">
          <fieldset class="stack bare" disabled=${locked}>
            <${Details} editor=${editor} />
          </fieldset>
          ${!isNew && html`<${TranslationsCard} kind="product" of=${product} />`}
          <${Annotation} of=${product} />
        </aside>
      </div>
      ${editor.view}
    <//>
  `;
}

/** @param {HTMLElement | null} element */
const showOnce = element => element?.focus();

/** @param {Product} product @returns {import('../components/actions.js').Action[]} */
const actionsOf = ({ id, title, status }) => [
  {
    path: 'duplicate',
    when: true,
    icon: 'copy',
    label: t('Duplicate'),
    dialog: onClose => html`
      <${FormDialog}
        title=${t('Duplicate')}
        note=${t('The copy is a draft of the saved product. Its variants have new SKUs, and no stock, barcodes or sale prices.')}
        verb=${t('Duplicate')}
        done=${t('This is the copy')}
        initial=${{ title: t('{name} (copy)', { name: title }) }}
        required=${['title']}
        write=${async (/** @type {object} */ body) =>
          go(`/products/${(await send('POST', `/products/${id}/duplicate`, body)).id}`)
        }
        onClose=${onClose}>
        ${(/** @type {import('../components/form.js').Binder} */ field) => html`<${Text} autofocus ...${field('title', t('Name'))} />`}
      <//>
    `,
  },
  {
    path: 'archive',
    when: status !== 'ARCHIVED',
    icon: 'archive',
    danger: true,
    label: t('Archive'),
    title: t('Archive this product?'),
    done: t('Archived'),
    form: () => html`<p>${t('It can no longer be ordered. Orders and stock stay as they are, and you can publish it again.')}</p>`,
  },
];
