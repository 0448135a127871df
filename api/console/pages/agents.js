// The list of agents and applications.

import { useResource } from '../lib/api.js';
import { headcount } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { agentStatuses, debtBadge, isApproved, useTiers } from '../components/agents.js';
import { Money, statusBadge, Time } from '../../browser/components/basic.js';
import { Banner, Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { AgentsPage } from './agents/frame.js';
import { AgentActions, NewAgent } from './agents/steps.js';
import { Sizes } from './agents/tree.js';

/** @typedef {import('../../browser/types').Agent} Agent */

export default function Agents() {
  const [adding, setAdding] = useState(false);
  const { cursor, from, ...query } = route.value.query;
  const tiers = useTiers().map(({ tier }) => [tier, tier]);
  const settings = useResource('/config/agents').data;
  const applied = useResource('/agents', { status: 'APPLIED', limit: 100 }).data?.data.length;
  const active = useResource(settings?.enabled === false && '/agents', { status: 'ACTIVE', limit: 1 }).data?.data.length;
  const isReviewing = query.status === 'APPLIED';
  const add = may('agents:write') && may('customers:read') && html`
    <${Button} icon="user-plus" kind="main" onClick=${() => setAdding(true)}>
      ${t('New agent')}
    <//>
  `;
  const toSettings = html`
    <a class="btn" href=${href('/agents/settings')}>
      ${t('Settings of agents')}
    </a>
  `;
  return html`
    <${AgentsPage} call=${{ path: '/agents', query }} actions=${add}>
      ${active > 0 && !settings.enabled && html`
        <${Banner} tone="warn" text=${t('Agents are turned off: invite codes don’t work, and new orders earn nothing.')} />
      `}
      <${DataTable}
        key=${isReviewing}
        id=${isReviewing ? 'agent-applications' : 'agents'}
        label=${t('Agents')}
        path="/agents"
        sort="-created_at"
        count=${false}
        search=${t('Name or invite code')}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Applications'), query: { status: 'APPLIED' }, count: applied },
          ...['ACTIVE', 'INACTIVE', 'REJECTED'].map(status => ({ label: agentStatuses()[status][0], query: { status } })),
          { label: t('Owes money'), query: { owing: '1' } },
        ]}
        filters=${tiers.length ? [{ id: 'tier', label: t('Agent tier'), type: 'one', options: tiers }] : []}
        link=${(/** @type {Agent} */ one) => href(`/agents/${one.id}`)}
        columns=${columns(isReviewing)}
        noMatch=${
          isReviewing &&
          !query.q &&
          !query.tier && html`
            <${Empty} icon="inbox" title=${t('No applications are waiting')} action=${!settings?.applications_open && toSettings}>
              ${!settings?.applications_open && t('Customers can apply once you allow it.')}
            <//>
          `
        }
        empty=${
          html`<${Empty}
            icon="users"
            title=${t('No agents yet')}
            action=${
              html`
                <a class="btn" href=${href('/agents/rates')}>
                  ${t('Commission rates')}
                </a>
                ${toSettings}
              `
            }>
            ${t(
              'Agents invite buyers with a link, and earn a share of their orders. Check the commission rates, then make a customer your first agent, or let customers apply.',
            )}
          <//>`
        }
      />
      ${adding && html`<${NewAgent} onClose=${() => setAdding(false)} />`}
    <//>
  `;
}

/** @param {boolean} isReviewing @returns {import('../components/table.js').Column[]} */
const columns = isReviewing => [
  { id: 'name', label: t('Name'), cut: true, width: '26%', phone: 'title', cell: one => one.name },
  {
    id: 'parent',
    label: t('Parent agent'),
    cut: true,
    width: '22%',
    cell: one => one.parent_name ?? html`<span class="faint">–</span>`,
  },
  {
    id: 'since',
    label: t('Created on'),
    sort: ['-created_at', 'created_at'],
    tight: true,
    phone: isReviewing ? 'end' : undefined,
    cell: one => html`<${Time} at=${one.created_at} />`,
  },
  ...(isReviewing ? ofApplications() : ofAgents()),
];

/** @returns {import('../components/table.js').Column[]} */
const ofApplications = () => [
  { id: 'text', label: t('Application'), cut: true, width: '40%', phone: 'sub', cell: one => one.application },
  {
    id: 'decide',
    label: t('Actions'),
    end: true,
    tight: true,
    phone: 'state',
    // A click in a dialog must not open the row.
    cell: one => html`
      <div class="row-actions" onClick=${(/** @type {Event} */ event) => event.stopPropagation()}>
        <${AgentActions} agent=${one} />
      </div>
    `,
  },
];

/** @returns {import('../components/table.js').Column[]} */
const ofAgents = () => [
  { id: 'tier', label: t('Agent tier'), tight: true, cell: one => one.tier && html`<span class="tag">${one.tier}</span>` },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: one => statusBadge(agentStatuses(), one.status) },
  {
    id: 'team',
    label: t('Team'),
    end: true,
    tight: true,
    phone: 'sub',
    cell: one => html`
      <span class="only-phone">
        ${one.tier && `${one.tier} · `}
        <${Sizes} of=${one} />
      </span>
      <span class="not-phone">${headcount(one.team)}</span>
    `,
  },
  { id: 'buyers', label: t('Invited buyers'), end: true, tight: true, cell: one => headcount(one.buyers) },
  {
    id: 'balance',
    label: t('Can be withdrawn'),
    end: true,
    tight: true,
    phone: 'end',
    cell: one => debtBadge(one) || (isApproved(one) && one.available && html`<${Money} of=${one.available} />`),
  },
];
