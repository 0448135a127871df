// Whether the shop works with agents, and the rules of their withdrawals.

import { t } from '../../lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../lib/ui.js';
import { Check } from '../../components/fields.js';
import { Choices, Minor, Percent } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { changeText } from '../audit/values.js';
import { AgentsEditor } from './frame.js';
import { payoutChannels } from './money-words.js';

export default function AgentSettings() {
  const fields = [
    {
      name: 'withdrawals',
      label: t('Withdrawals'),
      show: (/** @type {object} */ withdrawals) => changeText('agent_settings', { withdrawals }),
    },
  ];
  return html`<${AgentsEditor} path="/config/agents" needs="agents:write" fields=${fields} form=${Form} />`;
}

/** @param {import('../settings/frame.js').Editor} editor */
function Form({ values, field }) {
  /** @param {string} name @param {string} label @param {string} [help] */
  const limit = (name, label, help) => html`<${Minor} ...${field(`withdrawals/${name}`, label)} placeholder=${t('No limit')} help=${help} />`;
  const isLocked = !may('settings:write');
  const foot = isLocked
    ? t('Only those who may change the shop’s settings can change these rules.')
    : t('Changes apply to new requests.');
  return html`
    <fieldset class="bare stack" disabled=${isLocked}>
      <${Card} title=${t('Withdrawals')} foot=${foot}>
        <div class="stack">
          <${Choices}
            ...${field('withdrawals/channels', t('Ways to pay agents'))}
            options=${Object.entries(payoutChannels()).map(([channel, words]) => [channel, ...words])}
          />
          ${!values.withdrawals.channels.length && html`<${Banner} tone="warn" text=${t('Agents can’t withdraw their money.')} />`}
          <div class="grid-2" data-wide>
            ${limit('min_minor', t('Smallest withdrawal'))} ${limit('max_minor', t('Largest withdrawal'))}
            ${limit('daily_limit_minor', t('Limit per agent and day'))}
            ${limit('approval_above_minor', t('Two approvals above'), t('Up to this amount, one is enough.'))}
            <${Percent} ...${field('withdrawals/fee_bps', t('Fee'))} help=${t('Deducted from what the agent receives.')} />
          </div>
        </div>
      <//>
      <${Card} title=${t('Protection against losses')}>
        <div class="stack">
          <${Check}
            look="switch"
            ...${field('release_after_returns', t('Commissions wait for the return period'))}
            help=${t('None is released while its buyer can still return the goods.')}
          />
          <${Check}
            look="switch"
            ...${field('debts_set_off', t('Agents’ debts are set off'))}
            help=${t(
              'Against refunds of their own orders, and against withdrawals to their wallets. Say so in your terms for agents.',
            )}
          />
          <${Check}
            look="switch"
            ...${field('new_payees_confirmed', t('Agents confirm new accounts'))}
            help=${t('For withdrawals that staff request in their name.')}
          />
          <${Percent}
            ...${field('unpaid_restocks_max_bps', t('Limit on agents’ unpaid restocks'))}
            placeholder=${t('No limit')}
            help=${t('The share of an item’s stock that all agents together can hold without paying.')}
          />
        </div>
      <//>
    </fieldset>
    <${Card} title=${t('Agents')}>
      <div class="stack">
        <${Check}
          look="switch"
          ...${field('enabled', t('Work with agents'))}
          help=${t('While this is off, invite codes don’t work and new orders earn nothing. The first agent turns it on.')}
        />
        <${Check}
          look="switch"
          ...${field('applications_open', t('Customers may apply'))}
          help=${t('They apply at {address}. You approve each one.', { address: `${location.host}/agent` })}
        />
      </div>
    <//>
  `;
}
