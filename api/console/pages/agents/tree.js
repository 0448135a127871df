// The tree of agents. A team is read when it is opened.

import { useResource } from '../../lib/api.js';
import { headcount } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { AgentLink, agentStatuses, isApproved, useAgent } from '../../components/agents.js';
import { Icon, statusBadge, Tool } from '../../../browser/components/basic.js';
import { Card } from '../../components/page.js';
import { Empty, Fault, Loading } from '../../components/state.js';
import { AgentsPage } from './frame.js';
import { MoveAgent } from './steps.js';

/** @typedef {import('../../../browser/types').TeamMember} Member */

/** Number of levels that fit a phone. A deeper team is shown from its own top. */
const LEVELS_SHOWN = 4;
const PAGE_ROWS = 50;

/** @param {{ of: Pick<Member, 'team' | 'buyers'> }} props */
export const Sizes = ({ of }) => t('Team {team} · Buyers {buyers}', { team: headcount(of.team), buyers: headcount(of.buyers) });

export default function TreePage() {
  const { top } = route.value.query;
  const agent = useAgent(top);
  const up = top && html`
    <span class="btn-row">
      <a class="btn" data-size="s" href=${href('/agents/tree', { top: agent?.parent_id ?? undefined })}>
        <${Icon} name="arrow-up" size="s" />
        ${t('One level up')}
      </a>
      <a class="btn" data-size="s" href=${href('/agents/tree')}>
        ${t('Whole tree')}
      </a>
    </span>
  `;
  return html`
    <${AgentsPage} call=${top ? { path: `/agents/${top}/team` } : { path: '/agents', query: { parent_id: 'none' } }}>
      <${Card} flush title=${top && html`<${AgentLink} id=${top} />`} label=${t('Tree')} end=${up}>
        <${Tree} key=${top} top=${top} />
      <//>
    <//>
  `;
}

/** The agents below `top`, or all. @param {{ top?: string }} props */
export function Tree({ top }) {
  const [moving, setMoving] = useState(/** @type {Member | null} */ (null));
  return html`
    <ul class="agent-tree">
      <${Members} parent=${top} level=${1} onMove=${setMoving} />
    </ul>
    ${moving && html`<${MoveAgent} agent=${moving} onClose=${() => setMoving(null)} />`}
  `;
}

/** @typedef {{ level: number, onMove: (member: Member) => void }} Place */

/** One page of a team, and on request the next. @param {Place & { parent?: string, cursor?: string }} props @returns {any} */
function Members({ parent, cursor, ...place }) {
  const [isContinued, setContinued] = useState(false);
  const query = { parent_id: parent ? undefined : 'none', limit: PAGE_ROWS, cursor };
  const { data, error } = useResource(parent ? `/agents/${parent}/team` : '/agents', query);
  if (error || !data) return html`<li>${error ? html`<${Fault} error=${error} />` : html`<${Loading} rows=${1} />`}</li>`;
  /** @type {Member[]} */
  const members = data.data.filter(isApproved);
  if (!members.length && !data.has_more && !cursor && place.level === 1)
    return html`
      <li>
        <${Empty} icon="users" title=${parent ? t('No team yet') : t('No agents yet')}>
          ${parent && t('Invited buyers who become agents appear here.')}
        <//>
      </li>
    `;
  return html`
    ${members.map(member => html`
      <${Branch} key=${member.id} member=${member} ...${place} />
    `)}
    ${data.has_more &&
      (isContinued ? html`
        <${Members} parent=${parent} cursor=${data.next_cursor} ...${place} />
      ` : html`
        <li class="member">
          <button type="button" class="btn" data-size="s" onClick=${() => setContinued(true)}>
            ${t('Show more')}
          </button>
        </li>
      `)}
  `;
}

/** @param {Place & { member: Member }} props */
function Branch({ member, level, onMove }) {
  const [isOpen, setOpen] = useState(false);
  const { id, name, tier, status } = member;
  const hasTeam = !!member.team?.value;
  const look = { class: 'btn', 'data-kind': 'quiet', 'data-size': 's', 'data-shape': 'square' };
  const label = t('Team of {name}', { name });
  const opener =
    level < LEVELS_SHOWN ? html`
      <button type="button" ...${look} aria-label=${label} aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
        <${Icon} name=${isOpen ? 'chevron-down' : 'chevron-right'} size="s" />
      </button>
    ` : html`
      <a ...${look} aria-label=${label} title=${label} href=${href('/agents/tree', { top: id })}>
        <${Icon} name="arrow-right" size="s" />
      </a>
    `;
  return html`
    <li>
      <div class="member">
        <span>${hasTeam && opener}</span>
        <span class="two-lines">
          <${AgentLink} id=${id} name=${name} />
          <small class="faint">
            ${tier && `${tier} · `}
            <${Sizes} of=${member} />
          </small>
        </span>
        ${status !== 'ACTIVE' && statusBadge(agentStatuses(), status)}
        ${may('agents:write') && html`
          <${Tool} kind="quiet" icon="corner-down-right" label=${t('Move {name}', { name })} onClick=${() => onMove(member)} />
        `}
      </div>
      ${isOpen && hasTeam && html`
        <ul>
          <${Members} parent=${id} level=${level + 1} onMove=${onMove} />
        </ul>
      `}
    </li>
  `;
}
