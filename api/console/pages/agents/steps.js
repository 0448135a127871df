// What staff do with an agent: appoint, approve, change and move.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { go } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { ActionButtons } from '../../components/actions.js';
import { AgentField, isApproved, TierField } from '../../components/agents.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { CustomerField } from '../../components/finder.js';

/** @typedef {import('../../../browser/types').Agent} Agent */
/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {import('../../components/actions.js').Action} Action */

/** @param {{ customer?: import('../../../browser/types').Customer, onClose: () => void }} props */
export function NewAgent({ customer: given, onClose }) {
  /** @param {any} values */
  const write = async ({ customer, name, tier, parent_id = customer.referrer_id ?? null }) => {
    const made = await send('POST', '/agents', { customer_id: customer.id, name: name || undefined, tier, parent_id });
    go(`/agents/${made.id}`);
  };
  return html`
    <${FormDialog}
      title=${t('New agent')}
      note=${given?.name}
      verb=${t('Make an agent')}
      initial=${{ customer: given }}
      required=${['customer']}
      ...${{ write, onClose }}>
      ${(/** @type {Binder} */ field, /** @type {any} */ { customer, parent_id = customer?.referrer_id }) => html`
        ${!given && html`
          <${CustomerField}
            autofocus
            ...${field('customer', t('Find a customer'))}
            isOff=${(/** @type {import('../../../browser/types').Customer} */ one) => !!one.agent_id}
          />
        `}
        <${Text} ...${field('name', t('Name'))} placeholder=${customer?.name} help=${t('Invited buyers see this name.')} />
        <${TierField} ...${field('tier', t('Agent tier'))} />
        <${AgentField}
          ...${field('parent_id', t('Parent agent'))}
          value=${parent_id}
          help=${t('Without one, the agent is at the top.')}
        />
      `}
    <//>
  `;
}

/** @param {{ agent: Pick<Agent, 'id' | 'name' | 'parent_id'>, onClose: () => void }} props */
export const MoveAgent = ({ agent, onClose }) => html`
  <${FormDialog}
    title=${t('Move {name}', { name: agent.name })}
    note=${t('Team and buyers move along. Placed orders keep their agents.')}
    done=${t('Agent moved')}
    initial=${{ parent_id: null }}
    required=${['reason']}
    verbOf=${(/** @type {Agent} */ values) => (values.parent_id ? t('Move agent') : t('Move to the top'))}
    write=${(/** @type {object} */ values) => send('POST', `/agents/${agent.id}/move`, values)}
    onClose=${onClose}>
    ${(/** @type {Binder} */ field) => html`
      <${AgentField}
        ...${field('parent_id', t('New parent'))}
        except=${agent.id}
        help=${t('Without one, the agent is at the top.')}
      />
      <${Text} ...${field('reason', t('Reason'))} help=${t('Part of the permanent record.')} />
    `}
  <//>
`;

/** Makes a step a PATCH of the agent. @param {Agent} agent @param {Action} action @returns {Action} */
const patching = (agent, action) => ({
  ...action,
  dialog: onClose => html`
    <${FormDialog}
      title=${action.label}
      verb=${action.label}
      ...${action}
      initial=${{ ...action.initial, version: agent.version }}
      write=${(/** @type {any} */ { version, ...values }) => send('PATCH', `/agents/${agent.id}`, values, { version })}
      onClose=${onClose}>
      ${action.form}
    <//>
  `,
});

/** @param {Agent} agent @returns {Action[]} */
const decisions = agent => [
  patching(agent, {
    path: 'approve',
    when: !isApproved(agent),
    main: true,
    icon: 'check',
    label: t('Approve'),
    title: t('Make {name} an agent', { name: agent.name }),
    note: t('The agent can then invite buyers and earn commissions.'),
    done: t('Agent approved'),
    initial: { status: 'ACTIVE', tier: agent.tier },
    form: field => html`
      ${agent.application && html`<p class="small pre">${agent.application}</p>`}
      <${TierField} ...${field('tier', t('Agent tier'))} />
    `,
  }),
  {
    path: 'reject',
    when: agent.status === 'APPLIED',
    plain: true,
    icon: 'x',
    label: t('Reject'),
    title: t('Reject the application of {name}', { name: agent.name }),
    note: t('The customer sees the reason, and may apply again.'),
    done: t('Agent’s application rejected'),
    required: ['reason'],
    form: field => html`<${Text} autofocus ...${field('reason', t('Reason'))} />`,
  },
];

/** @param {Agent} agent @returns {Action[]} */
const changes = agent => [
  patching(agent, {
    path: 'edit',
    when: isApproved(agent),
    plain: true,
    icon: 'pencil',
    label: t('Edit'),
    title: agent.name,
    verb: t('Save'),
    initial: { name: agent.name, tier: agent.tier },
    required: ['name'],
    form: field => html`
      <${Text} ...${field('name', t('Name'))} help=${t('Invited buyers see this name.')} />
      <${TierField} ...${field('tier', t('Agent tier'))} />
    `,
  }),
  patching(agent, {
    path: 'activate',
    when: agent.status === 'INACTIVE',
    main: true,
    icon: 'play',
    label: t('Activate agent'),
    note: t('The agent can then invite buyers and earn commissions.'),
    done: t('Agent activated'),
    initial: { status: 'ACTIVE' },
  }),
  {
    path: 'move',
    when: isApproved(agent),
    icon: 'corner-down-right',
    label: t('Move agent'),
    dialog: onClose => html`<${MoveAgent} ...${{ agent, onClose }} />`,
  },
  patching(agent, {
    path: 'deactivate',
    when: agent.status === 'ACTIVE',
    danger: true,
    icon: 'ban',
    label: t('Deactivate agent'),
    note: t('The agent earns nothing on new orders, loses the tier’s prices and can’t invite. Team, buyers and money stay.'),
    done: t('Agent deactivated'),
    initial: { status: 'INACTIVE' },
    form: field => html`<${Text} autofocus ...${field('reason', t('Reason'))} />`,
  }),
];

/** @param {{ agent: Agent }} props */
export const AgentActions = ({ agent }) => html`
  <${ActionButtons} of=${[...decisions(agent), ...changes(agent)]} path=${`/agents/${agent.id}`} needs="agents:write" />
`;

/** @param {{ agent: Agent }} props */
export function RotateCode({ agent }) {
  const step = {
    path: 'rotate-code',
    when: true,
    plain: true,
    icon: 'refresh-cw',
    label: t('Replace invite code'),
    note: t('Earlier links and printed QR codes stop working. Buyers stay with the agent.'),
    done: t('Invite code replaced'),
  };
  return html`<${ActionButtons} of=${[step]} path=${`/agents/${agent.id}`} needs="agents:write" />`;
}
