// The latest bulk changes, from where each can be undone.

import { useRefreshEvery, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Card, Page, UnloadedCard } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { Progress } from './bulk-progress.js';

export default function BulkHistory() {
  const { data, error } = useResource('/bulk-changes', { limit: 20, cursor: route.value.query.cursor });
  /** @type {import('../../../browser/types').BulkChange[]} */
  const all = data?.data ?? [];
  useRefreshEvery(all.some(one => one.status === 'RUNNING') && 1_500);

  return html`
    <${Page} width="narrow" back=${['/products', t('Products')]} title=${t('Bulk changes')} call=${{ path: '/bulk-changes' }}>
      ${!data && html`<${UnloadedCard} error=${error} />`}
      ${data && !all.length && html`
        <${Card}>
          <${Empty} title=${t('No bulk changes yet')}>${t('Their results will be listed here.')}<//>
        <//>
      `}
      ${all.map(one => html`<${Progress} key=${one.id} of=${one} />`)}
      ${data?.next_cursor && html`
        <div class="line">
          <a class="btn" href=${href('/products/changes', { cursor: data.next_cursor })}>${t('Show more')}</a>
        </div>
      `}
    <//>
  `;
}
