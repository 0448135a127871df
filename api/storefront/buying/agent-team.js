// An agent's team, down to the last level that the API shows, and the agent's buyers.

import { Badge } from '../../browser/components/basic.js';
import { headcount, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Link, inviteUrl } from './agent-overview.js';
import { Records } from './records.js';

/** @param {string} label @param {{ value: number, exact: boolean }} [count] */
const counted = (label, count) => (count?.value ? `${label} (${headcount(count)})` : label);

/** @param {{ top: string, parent: string }} props */
const Members = ({ top, parent }) => html`
  <${Records} path=${`/agents/${top}/team?parent_id=${parent}`} none=${t('Buyers who become agents join your team.')}>
    ${(/** @type {any} */ member) => html`<${Member} top=${top} member=${member} />`}
  <//>
`;

/** @param {{ top: string, member: any }} props */
function Member({ top, member: { id, name, tier_name, status, level, team, buyers } }) {
  const [isOpen, setOpen] = useState(false);
  return html`
    <span class="two-lines">
      <b dir="auto">${name}</b>
      <small class="faint">${[tier_name, buyers.value > 0 && counted(t('Buyers'), buyers)].filter(Boolean).join(' · ')}</small>
    </span>
    <${Badge}>${status !== 'ACTIVE' ? t('Inactive') : level === 1 ? t('Direct member') : t('Indirect member')}<//>
    ${team?.value > 0 && html`
      <details class="whole" onToggle=${() => setOpen(true)}>
        <summary class="dim small">${counted(t('Team'), team)}</summary>
        ${isOpen && html`<${Members} top=${top} parent=${id} />`}
      </details>
    `}
  `;
}

/** @param {import('./agent-parts.js').TabProps} props */
export const Team = ({ agent, applications }) => html`
  <section class="stack">
    <h2>${counted(t('Team'), agent.team)}</h2>
    <${Members} top=${agent.id} parent=${agent.id} />
    ${applications !== undefined && agent.invite_link && html`
      <details>
        <summary>${t('Invite someone to your team')}</summary>
        <div class="stack">
          <p class="dim">${t('People you invite can also apply as agents, and then join your team.')}</p>
          <${Link} url=${inviteUrl(agent, '/agent')} title=${agent.name} />
        </div>
      </details>
    `}
  </section>
  <section class="stack">
    <h2>${counted(t('Buyers'), agent.buyers)}</h2>
    <${Records} path=${`/agents/${agent.id}/buyers`} none=${t('Customers who follow your link appear here.')}>
      ${(/** @type {any} */ { name, created_at }) => html`
        <b dir="auto">${name}</b>
        <small class="faint push">${time(created_at, { dateStyle: 'medium' })}</small>
      `}
    <//>
  </section>
`;
