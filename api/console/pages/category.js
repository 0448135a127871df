// What buyers see of a category: its name, text and picture, their translations, and its products.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Icon } from '../../browser/components/basic.js';
import { useEditor } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { MarkdownField } from '../components/markdown.js';
import { OwnFieldsCard } from '../components/own-fields.js';
import { Card, Page, UnloadedPage } from '../components/page.js';
import { PictureField } from '../components/picture-field.js';
import { TranslationsCard } from '../components/translations.js';
import { ProductOrder } from './category/product-order.js';
import { ConditionEditor } from './conditions/editor.js';

/** @param {{ id: string }} props */
export default function Category({ id }) {
  const path = `/categories/${id}`;
  const { data: category, error } = useResource(path);
  const { field, values, set, fault, view } = useEditor(
    category && { description: '', picture: null, condition: null, product_order: [], ...category },
    {
      path,
      fields: [
        {
          name: 'picture',
          label: t('Image'),
          show: picture =>
            picture && html`
              <img src=${`/media/${picture.hash}/160`} alt="" />
              ${picture.alt}
            `,
        },
      ],
    },
  );
  /** @type {[string, string]} */
  const back = ['/categories', t('Categories')];
  if (!category) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const isVisible = category.status === 'ACTIVE';
  return html`
    <${Page}
      width="narrow"
      title=${category.name}
      back=${back}
      object=${id}
      call=${{ path }}
      badge=${html`<${Badge} of=${category.status}>${isVisible ? t('Visible') : t('Hidden')}<//>`}
      actions=${
        html`
          <a class="btn" href=${href('/products', { category_id: id })}>
            ${t('Products')}
          </a>
          ${isVisible && html`
            <a class="btn" href=${`/c/${id.replace('cat_', '')}`} target="_blank">
              <${Icon} name="external-link" size="s" />
              ${t('View in shop')}
            </a>
          `}
        `
      }>
      <fieldset class="beside bare" disabled=${!may('catalog:write')}>
        <div class="stack">
          <${Card} label=${t('Category')}>
            <div class="stack">
              <${Text} ...${field('name', t('Name'))} />
              <${MarkdownField}
                lines=${5}
                ...${field('description', t('Description'))}
                help=${t('Shown above the products of this category.')}
              />
            </div>
          <//>
          <${Card} title=${t('Fill automatically')}>
            <${ConditionEditor}
              place="CATEGORY"
              ...${field('condition', t('Add every product for which'))}
              help=${t('Matching products join and leave by themselves, and get the discounts of this category.')}
            />
          <//>
          <${ProductOrder} category=${id} ...${field('product_order', t('Order of the products'))} />
        </div>
        <div class="stack">
          <${Card}>
            <div class="stack">
              <${PictureField}
                label=${t('Image')}
                value=${values.picture?.hash}
                fault=${fault('/picture/hash')}
                onInput=${(/** @type {string | null} */ hash) =>
                  set({ picture: hash && { hash, alt: values.picture?.alt ?? '' } })
                }
              />
              ${values.picture && html`<${Text} ...${field('picture/alt', t('What it shows'))} />`}
            </div>
          <//>
          <${OwnFieldsCard} on="category" field=${field} />
          <${TranslationsCard} kind="category" of=${category} />
        </div>
      </fieldset>
      ${view}
    <//>
  `;
}
