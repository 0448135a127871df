// The shop's automations, their failures, and templates for new ones.

import { useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Icon } from '../../browser/components/basic.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { NewRule, RuleBadge } from '../components/rule.js';
import { Empty } from '../components/state.js';
import { RunsCard } from './automations/runs.js';
import { templates } from './automations/templates.js';
import { actions, obstacleText, stepText, triggers } from './automations/words.js';

/** @param {import('../../browser/types').ListedAutomation} one */
const row = one => html`
  <li class="card-part" key=${one.id}>
    <div class="line">
      <a class="strong" href=${href(`/automations/${one.id}`)}>
        ${one.name}
      </a>
      <span class="push">
        ${one.obstacle ? html`
          <${Badge} tone="warn" glyph="alert">
            ${t('Needs attention')}
          <//>
        ` : html`
          <${RuleBadge} of=${one} />
        `}
      </span>
    </div>
    <p class="small dim">
      ${[triggers()[one.trigger], one.condition && actions().CHECK.name, ...one.steps.map(stepText)].filter(Boolean).join(' → ')}
    </p>
    ${one.obstacle && html`<p class="small bad">${obstacleText(one)}</p>`}
  </li>
`;

const Templates = () => html`
  <${Card} flush title=${t('Templates')}>
    <ul>
      ${Object.entries(templates()).map(([template, { about, automation }]) => html`
        <li class="card-part line" key=${template}>
          <${Icon} name=${actions()[automation.steps[0].action].icon} />
          <div>
            <p class="strong">${automation.name}</p>
            <p class="small dim">${about}</p>
          </div>
          <a class="btn push" data-size="s" href=${href('/automations/new', { template })}>
            ${t('Use template')}
          </a>
        </li>
      `)}
    </ul>
  <//>
`;

export default function Automations() {
  const { data, error } = useList('/automations');
  return html`
    <${Page}
      title=${t('Automations')}
      width="narrow"
      call=${{ path: '/automations' }}
      actions=${
        html`<${NewRule} to="/automations/new" needs="orders:write">
          ${t('New automation')}
        <//>`
      }>
      <${RunsCard} title=${t('Failed runs')} query=${{ failed: 1 }} />
      ${data ? html`
        <${Card} flush title=${t('Your automations')}>
          ${data.data.length ? html`
            <ul>${data.data.map(row)}</ul>
          ` : html`
            <${Empty} icon="zap" title=${t('No automations yet')}>
              ${t('Let the shop hold, tag or cancel orders, and send messages or coupons.')}
            <//>
          `}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${may('orders:write') && html`<${Templates} />`}
    <//>
  `;
}
