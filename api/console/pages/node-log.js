// The latest log lines of the node that responds.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { SearchField } from '../components/table.js';

const PATH = '/cluster/log';
const SHOWN_MAX = 200;

export default function NodeLogPage() {
  const { data, error } = useResource(PATH);
  const log = /** @type {import('../../browser/types').NodeLog | undefined} */ (data);
  const wanted = (route.value.query.q ?? '').trim().toLowerCase();
  const found = log?.lines.filter(line => line.toLowerCase().includes(wanted)) ?? [];
  const shown = found.slice(-SHOWN_MAX).reverse();
  return html`
    <${Page}
      title=${t('Log')}
      call=${{ path: PATH }}
      note=${t('The newest lines of one node, with times in UTC. Personal data is masked.')}>
      ${!log && html`<${UnloadedCard} error=${error} />`}
      ${log && html`
        <${Card} title=${t('Node {n}', { n: log.node })}>
          <${SearchField} placeholder=${t('Level, route or trace id')} />
          ${shown.length === 0 && html`<p class="log-line">${t('No lines found.')}</p>`}
          ${shown.map(line => html`
            <p key=${line} class="log-line mono">
              ${line}
            </p>
          `)}
        <//>
      `}
    <//>
  `;
}
