// Whether the shop works with agents, and the rules of their withdrawals.

import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';
import { changeText } from '../audit/values.js';
import { FieldCard } from '../settings/frame.js';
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
function Form({ values, input }) {
  const placeholder = t('No limit');
  const isLocked = !may('settings:write');
  const foot = isLocked
    ? t('Only those who may change the shop’s settings can change these rules.')
    : t('Changes apply to new requests.');
  return html`
    <fieldset class="bare stack" disabled=${isLocked}>
      <${FieldCard} title=${t('Withdrawals')} foot=${foot}>
        ${input('withdrawals/channels', t('Ways to pay agents'), {
          options: Object.entries(payoutChannels()).map(([channel, words]) => [channel, ...words]),
        })}
        ${!values.withdrawals.channels.length && html`<${Banner} tone="warn" text=${t('Agents can’t withdraw their money.')} />`}
        <div class="grid-2" data-wide>
          ${input('withdrawals/min_minor', t('Smallest withdrawal'), { placeholder })}
          ${input('withdrawals/max_minor', t('Largest withdrawal'), { placeholder })}
          ${input('withdrawals/daily_limit_minor', t('Limit per agent and day'), { placeholder })}
          ${input('withdrawals/approval_above_minor', t('Two approvals above'), {
            placeholder,
            help: t('Up to this amount, one is enough.'),
          })}
          ${input('withdrawals/fee_bps', t('Fee'), { help: t('Deducted from what the agent receives.') })}
        </div>
      <//>
      <${FieldCard} title=${t('Protection against losses')}>
        ${input('release_after_returns', t('Commissions wait for the return period'), {
          help: t('None is released while its buyer can still return the goods.'),
        })}
        ${input('debts_set_off', t('Agents’ debts are set off'), {
          help: t(
            'Against refunds of their own orders, and against withdrawals to their wallets. Say so in your terms for agents.',
          ),
        })}
        ${input('new_payees_confirmed', t('Agents confirm new accounts'), {
          help: t('For withdrawals that staff request in their name.'),
        })}
        ${input('unpaid_restocks_max_bps', t('Limit on agents’ unpaid restocks'), {
          placeholder: t('No limit'),
          help: t('The share of an item’s stock that all agents together can hold without paying.'),
        })}
      <//>
    </fieldset>
    <${FieldCard} title=${t('Agents')}>
      ${input('enabled', t('Work with agents'), {
        help: t('While this is off, invite codes don’t work and new orders earn nothing. The first agent turns it on.'),
      })}
      ${input('applications_open', t('Customers may apply'), {
        help: t('They apply at {address}. You approve each one.', { address: `${location.host}/agent` }),
      })}
    <//>
  `;
}
