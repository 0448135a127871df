// Naming and choosing agents and their tiers.

import { useResource } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge } from '../../browser/components/basic.js';
import { Finder } from './finder.js';
import { AddButton, Code, Group } from './inputs.js';
import { ActionDialog } from './overlay.js';

/** @typedef {import('../../browser/types').Agent} Agent */
/** @typedef {import('./form.js').Bound} Bound */

const TIER_CHARS_MAX = 40;

/** @returns {import('../lib/payments.js').Statuses} */
export const agentStatuses = () => ({
  APPLIED: [t('Has applied'), 'warn', 'wait'],
  ACTIVE: [t('Enabled'), 'good', 'full'],
  INACTIVE: [t('Deactivated'), '', 'stop'],
  REJECTED: [t('Rejected'), '', 'stop'],
});

/** Whether an agent can have a team, buyers and money. @param {{ status: string }} agent */
export const isApproved = ({ status }) => status === 'ACTIVE' || status === 'INACTIVE';

/** Marks an agent who owes money. @param {Agent} agent */
export const debtBadge = ({ owed }) =>
  !!owed?.amount && html`
    <${Badge} tone="bad" glyph="alert">
      ${t('Owes {amount}', { amount: money(owed) })}
    <//>
  `;

/** @param {string | null} [id] @returns {Agent | undefined} */
export function useAgent(id) {
  const { data } = useResource(!!id && may('agents:read') && `/agents/${id}`);
  return data?.id === id ? data : undefined;
}

/** @returns {import('../../browser/types').AgentTier[]} */
export const useTiers = () => useResource(may('agents:read') && '/agents/tiers').data?.data ?? [];

/** Reads the name unless it is given. @param {{ id: string, name?: string | null }} props */
export function AgentLink({ id, name }) {
  const read = useAgent(name ? null : id);
  return may('agents:read') ? html`<a href=${href(`/agents/${id}`)}>${name || read?.name || '…'}</a>` : name || id;
}

/** Its value is the id of an agent, or `null`. `except` cannot be chosen. @param {Bound & { help?: string, except?: string }} props */
export function AgentField({ label, value, onInput, fault, help, except }) {
  const chosen = useAgent(value);
  return html`
    <${Group} ...${{ label, fault, help }} unseen=${!value}>
      ${value ? html`
        <div class="line">
          <b class="strong cut">${chosen?.name ?? '…'}</b>
          <button type="button" class="btn end" data-size="s" onClick=${() => onInput(null)}>
            ${t('Remove')}
          </button>
        </div>
      ` : html`
        <${Finder}
          label=${label}
          placeholder=${t('Name or invite code')}
          path="/agents"
          onPick=${(/** @type {Agent} */ one) => onInput(one.id)}
          isOff=${(/** @type {Agent} */ one) => one.id === except || !isApproved(one)}
          show=${(/** @type {Agent} */ one) => [
            one.name,
            one.status === 'ACTIVE' ? one.invite_code : agentStatuses()[one.status][0],
          ]}
        />
      `}
    <//>
  `;
}

const isTierCode = (/** @type {string} */ text) => /^[A-Z\d_-]+$/.test(text) && text.length <= TIER_CHARS_MAX;

/** Returns a code that resembles a name in capital letters, or '' if it has no Latin letters or digits. @param {string} name */
const codeLike = name =>
  name
    .normalize('NFD')
    .replace(/([AOU])\u0308/g, '$1E')
    .replace(/\p{M}/gu, '')
    .match(/[A-Z\d-]+/g)
    ?.join('_')
    .slice(0, TIER_CHARS_MAX) ?? '';

/** A tier is any code, so the field says whether prices are known for the typed one. @param {Bound} props */
export function TierField(props) {
  const tiers = useTiers();
  const lists = tiers.find(one => one.tier === props.value)?.price_lists.map(list => list.name) ?? [];
  const help = lists.length
    ? t('Price lists: {names}', { names: lists.join(comma()) })
    : props.value
      ? t('No price list names this tier yet.')
      : t('Optional. A code such as GOLD, which can have its own prices and rates.');
  const isWrong = !!props.value && !isTierCode(props.value);
  const proposal = isWrong && codeLike(props.value);
  const fault = isWrong
    ? t('A code has up to {n} of these: A to Z, 0 to 9, - and _. It has no spaces.', { n: TIER_CHARS_MAX })
    : props.fault;
  return html`
    <${Code} list="agent-tiers" help=${help} ...${props} fault=${fault} />
    ${proposal && html`
      <div>
        <button type="button" class="btn" data-size="s" onClick=${() => props.onInput(proposal)}>
          <span class="cut">${t('Use {code}', { code: proposal })}</span>
        </button>
      </div>
    `}
    <datalist id="agent-tiers">
      ${tiers.map(({ tier }) => html`
        <option value=${tier} />
      `)}
    </datalist>
  `;
}

/** A tier is not stored by itself: `onAdd` puts the code into the rule that is being edited. @param {{ onAdd: (tier: string) => void }} props */
export function AddTier({ onAdd }) {
  const [isAsking, setAsking] = useState(false);
  const [tier, setTier] = useState(/** @type {string | null} */ (null));
  const close = () => {
    setAsking(false);
    setTier(null);
  };
  const add = () => {
    if (tier) onAdd(tier);
    close();
  };
  return html`
    <${AddButton} onClick=${() => setAsking(true)}>${t('New agent tier')}<//>
    ${isAsking && html`
      <${ActionDialog} title=${t('New agent tier')} verb=${t('Add')} ready=${isTierCode(tier ?? '')} onRun=${add} onClose=${close}>
        <${TierField}
          autofocus
          label=${t('Code')}
          value=${tier}
          onInput=${setTier}
          help=${t('Such as GOLD. Once you have saved this page, you can choose it for agents.')}
        />
      <//>
    `}
  `;
}
