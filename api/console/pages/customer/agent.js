// Whether a customer is an agent, or which agent has invited the customer.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { AgentField, AgentLink, agentStatuses, isApproved, useAgent } from '../../components/agents.js';
import { statusBadge, Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Card, Pairs } from '../../components/page.js';
import { NewAgent } from '../agents/steps.js';

/** @param {{ customer: import('../../../browser/types').Customer }} props */
export function AgentCard({ customer }) {
  const [doing, setDoing] = useState(/** @type {'appoint' | 'bind' | null} */ (null));
  const close = () => setDoing(null);
  const agent = useAgent(customer.agent_id);
  const above = agent && isApproved(agent) ? agent.parent_id : customer.referrer_id;
  const mayChange = may('agents:write') && !customer.agent_id && !customer.erased_at;
  if (!may('agents:read') || (customer.registration === 'GUEST' && !customer.agent_id)) return null;
  if (!isInUse('AGENTS') && !customer.agent_id && !customer.referrer_id) return null;
  return html`
    <${Card}
      title=${t('Agent')}
      end=${
        mayChange && html`
          <${Tool} kind="quiet" icon="pencil" label=${t('Change the customer’s agent')} onClick=${() => setDoing('bind')} />
        `
      }
      foot=${
        mayChange && html`
          <${Button} icon="user-plus" size="s" onClick=${() => setDoing('appoint')}>
            ${t('Make an agent')}
          <//>
        `
      }>
      <${Pairs}
        end
        of=${[
          agent && [t('Name'), html`<${AgentLink} id=${agent.id} name=${agent.name} />`],
          agent && [t('Status'), statusBadge(agentStatuses(), agent.status)],
          [agent ? t('Parent agent') : t('Invited by'), above ? html`<${AgentLink} id=${above} />` : t('None')],
        ]}
      />
    <//>
    ${doing === 'appoint' && html`<${NewAgent} customer=${customer} onClose=${close} />`}
    ${doing === 'bind' && html`
      <${FormDialog}
        title=${t('Change the customer’s agent')}
        note=${t('The agent earns with the customer’s new orders. Placed orders keep their agents.')}
        initial=${{ referrer_id: customer.referrer_id ?? null }}
        write=${(/** @type {object} */ values) => send('PUT', `/customers/${customer.id}/referrer`, values)}
        onClose=${close}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${AgentField} ...${field('referrer_id', t('Invited by'))} />
        `}
      <//>
    `}
  `;
}
