// The servers to which the shop sends events, and whether they accept them.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Time } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { Empty, Ghost } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { WebhookDialog, WebhookSecret } from './webhooks/form.js';
import { Guide } from './webhooks/guide.js';
import { resultBadge, titleOf, typesColumn, webhookBadge } from './webhooks/status.js';

/** @typedef {import('../../browser/types').Webhook} Webhook */

/** @param {{ id: string }} props */
function Health({ id }) {
  const { data, loading } = useResource(`/webhooks/${id}/deliveries`, { limit: 1 });
  if (loading) return html`<${Ghost} />`;
  const [last, parked] = [data?.data[0], data?.progress?.parked];
  return html`
    <span class="line">
      ${last ? html`
        ${resultBadge(last)}${' '}
        <span class="dim">
          <${Time} at=${last.at} />
        </span>
      ` : html`
        <span class="faint">–</span>
      `}
      ${parked > 0 && html`<span class="warn nowrap">${t('{n} parked', { n: parked })}</span>`}
    </span>
  `;
}

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  {
    id: 'name',
    label: t('Webhook'),
    cut: true,
    phone: 'title',
    cell: (/** @type {Webhook} */ one) => html`
      <span class="two-lines">
        <b class="strong">${titleOf(one)}</b>
        <span class="tiny faint">${one.url}</span>
      </span>
    `,
  },
  { id: 'status', label: t('Status'), tight: true, phone: 'end', cell: webhookBadge },
  typesColumn(),
  { id: 'health', label: t('Last attempt'), tight: true, phone: 'sub', cell: one => html`<${Health} id=${one.id} />` },
];

export default function Webhooks() {
  const [isAdding, setAdding] = useState(false);
  const [made, setMade] = useState(/** @type {{ id: string, secret: string } | null} */ (null));
  useRefreshEvery(15_000);
  return html`
    <${Page}
      title=${t('Webhooks')}
      note=${t('Tell other systems what happens in the shop, with signed messages.')}
      call=${{ path: '/webhooks' }}
      actions=${
        may('webhooks:write') && html`
          <${Button} icon="plus" kind="main" onClick=${() => setAdding(true)}>
            ${t('New webhook')}
          <//>
        `
      }>
      <${DataTable}
        id="webhooks"
        label=${t('All webhooks')}
        path="/webhooks"
        count=${false}
        link=${(/** @type {Webhook} */ one) => href(`/webhooks/${one.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="webhook" title=${t('No webhooks yet')}>
            ${t('Add the address of your ERP or warehouse system, and choose its events.')}
          <//>`
        }
      />
      <${Guide} />
      ${isAdding && html`<${WebhookDialog} onCreated=${setMade} onClose=${() => setAdding(false)} />`}
      ${made && html`<${WebhookSecret} text=${made.secret} onClose=${() => go(`/webhooks/${made.id}`)} />`}
    <//>
  `;
}
