// The languages of the storefront, and the state of a product's or a category's translations.

import { useResource } from '../lib/api.js';
import { shopLanguages, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { statusBadge } from '../../browser/components/basic.js';
import { Card } from './page.js';
import { Ghost } from './state.js';

/** Returns the shop's own language and the others that it offers. Unlike the settings, this needs only `catalog:read`. */
export function useShopLanguages() {
  const { data: shop, error } = useResource('/storefront/shop');
  /** @type {string[]} */
  const further = shop?.languages.filter((/** @type {string} */ code) => code !== shop.language) ?? [];
  return { shop, error, further, own: /** @type {string} */ (shop?.language) };
}

/** @param {string[]} codes */
export const languageOptions = codes => codes.map(code => [code, shopLanguages[code] ?? code]);

/** @param {string} status */
export const translationBadge = status =>
  statusBadge(
    {
      MISSING: [t('Not translated'), '', 'wait'],
      OUTDATED: [t('Outdated'), 'warn', 'alert'],
      INCOMPLETE: [t('Incomplete'), 'info', 'half'],
      CURRENT: [t('Translated'), 'good', 'full'],
    },
    status,
  );

/** Shows nothing before the resource is saved, and in a shop with one language. @param {{ kind: 'product' | 'category', of?: { id?: string } }} props */
export function TranslationsCard({ kind, of }) {
  const { further } = useShopLanguages();
  if (!of?.id || !further.length) return null;
  return html`
    <${Card}
      title=${t('Translations')}
      end=${
        html`<a class="small" href=${href('/shop/translations', { object: kind })}>
          ${t('All')}
        </a>`
      }>
      <div class="stack" data-gap="s">
        ${further.map(code => html`
          <${Language} key=${code} id=${of.id} code=${code} />
        `)}
      </div>
    <//>
  `;
}

/** @param {{ id: string, code: string }} props */
function Language({ id, code }) {
  const { data, error } = useResource(`/translations/${id}/${code}`);
  return html`
    <div class="line">
      <a lang=${code} href=${href(`/shop/translations/${id}/${code}`)}>
        ${shopLanguages[code] ?? code}
      </a>
      ${data ? html`<span class="end">${translationBadge(data.status)}</span>` : !error && html`<${Ghost} width=${30} />`}
    </div>
  `;
}
