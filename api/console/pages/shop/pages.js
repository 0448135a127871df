// The pages that the merchant writes, below the legal ones that are not published yet.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon, Time } from '../../../browser/components/basic.js';
import { Card, Page } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { useShopLanguages } from '../../components/translations.js';
import { pageBadge, roleNames, useExpected } from './page-words.js';

/** @typedef {import('../../../browser/types').Page} Row */

export default function Pages() {
  const create = may('catalog:write') && html`
    <a class="btn" data-kind="main" href=${href('/shop/pages/new')}>
      <${Icon} name="plus" size="s" />
      ${t('New page')}
    </a>
  `;
  return html`
    <${Page} width="narrow" title=${t('Pages')} call=${{ path: '/pages' }} actions=${create}>
      ${may('catalog:write') && html`<${Offers} />`}
      <${DataTable}
        id="pages"
        label=${t('All pages')}
        path="/pages"
        count=${false}
        link=${(/** @type {Row} */ row) => href(`/shop/pages/${row.id}`)}
        columns=${[
          {
            id: 'title',
            label: t('Title'),
            cut: true,
            width: '45%',
            phone: 'title',
            cell: (/** @type {Row} */ row) => row.title,
          },
          {
            id: 'slug',
            label: t('Address in the shop'),
            cut: true,
            width: '35%',
            phone: 'sub',
            cell: (/** @type {Row} */ row) => `/pages/${row.slug}`,
          },
          { id: 'status', label: t('Status'), tight: true, phone: 'end', cell: pageBadge },
          { id: 'updated', label: t('Updated'), tight: true, cell: (/** @type {Row} */ row) => html`<${Time} at=${row.updated_at} />` },
        ]}
        empty=${
          html`<${Empty} icon="file-text" title=${t('No pages yet')}>
            ${t('Tell buyers who you are, or answer their questions.')}
          <//>`
        }
      />
    <//>
  `;
}

function Offers() {
  const { shop } = useShopLanguages();
  const isExpected = useExpected(shop?.country);
  /** @type {Row[] | undefined} */
  const pages = useList('/pages').data?.data;
  const open = Object.entries(roleNames())
    .map(([role, name]) => ({ role, name, page: pages?.find(one => one.role === role) }))
    .filter(({ role, page }) => isExpected(role) && page?.status !== 'PUBLISHED');
  if (!shop || !pages || !open.length) return null;
  return html`
    <${Card}
      flush
      title=${t('Legal pages')}
      end=${
        html`<a class="btn" data-size="s" href=${href('/shop/legal')}>
          ${t('Paste all at once')}
        </a>`
      }>
      ${open.map(({ role, name, page }) => html`
        <div class="card-part line" key=${role}>
          <a href=${page ? href(`/shop/pages/${page.id}`) : href('/shop/pages/new', { role })}>${name}</a>
          <span class="end">${pageBadge(page)}</span>
        </div>
      `)}
    <//>
  `;
}
