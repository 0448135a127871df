// The brokers and buckets to which the shop sends events, and how far each is behind.

import { useRefreshEvery } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Page } from '../components/page.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { CheckDialog } from './sinks/check.js';
import { SinkDialog } from './sinks/form.js';
import { addressOf, lagText, serviceOf, services, sinkBadge } from './sinks/status.js';
import { typesColumn } from './webhooks/status.js';

/** @typedef {import('../../browser/types').Sink} Sink */

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  {
    id: 'name',
    label: t('Sink'),
    cut: true,
    phone: 'title',
    cell: (/** @type {Sink} */ one) => html`
      <span class="two-lines">
        <b class="strong">${one.name}</b>
        <span class="tiny faint">${`${services()[serviceOf(one)]} · ${addressOf(one)}`}</span>
      </span>
    `,
  },
  { id: 'status', label: t('Status'), tight: true, phone: 'end', cell: sinkBadge },
  typesColumn(),
  { id: 'lag', label: t('Progress'), tight: true, phone: 'sub', cell: one => html`<span class="dim">${lagText(one)}</span>` },
];

export default function Sinks() {
  const [isAdding, setAdding] = useState(false);
  const [made, setMade] = useState('');
  useRefreshEvery(15_000);
  return html`
    <${Page}
      title=${t('Sinks')}
      note=${t('Send the shop’s events to NATS JetStream, Kafka or an object store, in order and without gaps.')}
      call=${{ path: '/sinks' }}
      actions=${
        may('webhooks:write') && html`
          <${Button} icon="plus" kind="main" onClick=${() => setAdding(true)}>
            ${t('New sink')}
          <//>
        `
      }>
      <${DataTable}
        id="sinks"
        label=${t('All sinks')}
        path="/sinks"
        count=${false}
        link=${(/** @type {Sink} */ one) => href(`/sinks/${one.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="database" title=${t('No sinks yet')}>
            ${t('A sink supplies a data warehouse or a message broker. For calls to your own server, use a webhook.')}
          <//>`
        }
      />
      ${isAdding && html`<${SinkDialog} onConnect=${setMade} onClose=${() => setAdding(false)} />`}
      ${made && !isAdding && html`<${CheckDialog} path=${`/sinks/${made}`} onClose=${() => go(`/sinks/${made}`)} />`}
    <//>
  `;
}
