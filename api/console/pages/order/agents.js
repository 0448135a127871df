// The agents of an order with their rates, or the agent whose restock it is.

import { rateText } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { AgentLink } from '../../components/agents.js';
import { Card, Pairs } from '../../components/page.js';

/** @param {{ order: import('../../../browser/types').Order }} props */
export function Agents({ order: { agents = [], restock_agent_id, test } }) {
  if (restock_agent_id)
    return html`
      <${Card} title=${t('Agent’s restock')} foot=${t('Its completion adds the units to the agent’s stock.')}>
        <b class="strong">
          <${AgentLink} id=${restock_agent_id} />
        </b>
      <//>
    `;
  const testNote = t(
    'Paid with test money, which earns commission only while the mock is the only channel for withdrawals. Orders paid by wallet or bank transfer earn it.',
  );
  return (
    agents.length > 0 && html`
      <${Card} title=${t('Agents')} foot=${test ? testNote : undefined}>
        <${Pairs}
          end
          of=${agents.map(({ level, agent_id, name, rate_bps }) => [
            level ? `${t('Level {n}', { n: level })} · ${rateText(rate_bps)}` : t('Agent’s own purchase'),
            html`<${AgentLink} id=${agent_id} name=${name} />`,
          ])}
        />
      <//>
    `
  );
}
