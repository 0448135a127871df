// One agent: team, buyers, money and stock, beside the invitation.

import { useResource } from '../lib/api.js';
import { headcount, money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { AgentLink, agentStatuses, debtBadge, isApproved } from '../components/agents.js';
import { Copy, statusBadge, Time } from '../../browser/components/basic.js';
import { Card, Page, Pairs, Tabs, UnloadedPage } from '../components/page.js';
import { Principal } from '../components/payments.js';
import { QrCode } from '../../browser/components/qr-code.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { CommissionList } from './agents/commission-list.js';
import { MiniProgramCodes } from './agents/mini-program-codes.js';
import { AgentMoney } from './agents/money.js';
import { AgentActions, RotateCode } from './agents/steps.js';
import { Deliveries, Movements, Restocks, Stock } from './agents/stock.js';
import { Tree } from './agents/tree.js';

/** @typedef {import('../../browser/types').Agent} Agent */
/** @typedef {{ agent: Agent }} Props */

/** The tabs by the end of their address. Each has at most one list, whose cursor is in the URL. @returns {Record<string, [string, (props: Props) => any]>} */
const tabs = () => ({
  '': [t('Overview'), Overview],
  buyers: [t('Invited buyers'), Buyers],
  commissions: [t('Commissions'), Commissions],
  balance: [t('Balance'), Balance],
  stock: [t('Stock'), Stock],
  movements: [t('Stock movements'), Movements],
  ...(may('orders:read') && { restocks: [t('Restocks'), Restocks] }),
  deliveries: [t('Agent’s deliveries'), Deliveries],
});

/** @param {{ id: string, tab?: string }} props */
export default function AgentPage({ id, tab = '' }) {
  const [path, back] = [`/agents/${id}`, ['/agents', t('Agents')]];
  const { data: agent, error } = useResource(path);
  if (!agent) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const all = Object.entries(tabs());
  const Content = all.find(([name]) => name === tab && isApproved(agent))?.[1][1] ?? Overview;
  return html`
    <${Page}
      back=${back}
      title=${agent.name}
      badge=${
        html`
          ${statusBadge(agentStatuses(), agent.status)}
          ${debtBadge(agent)}
          <${Copy} text=${id} label=${t('Copy id')} />
        `
      }
      call=${{ path }}
      object=${id}
      actions=${html`<${AgentActions} agent=${agent} />`}>
      ${isApproved(agent) && html`
        <${Tabs} label=${t('Agent')} of=${all.map(([name, [label]]) => [name ? `${path}/${name}` : path, label])} />
      `}
      <${Content} agent=${agent} />
    <//>
  `;
}

/** @param {Props} props */
const Overview = ({ agent }) => html`
  <div class="beside">
    <div class="stack">
      <${Facts} agent=${agent} />
      ${(agent.application || !isApproved(agent)) && html`
        <${Card} title=${t('Application')}>
          <p class="small pre">${agent.application || t('The customer has written nothing.')}</p>
        <//>
      `}
      ${isApproved(agent) && html`
        <${Card} flush title=${t('Team')} note=${headcount(agent.team)}>
          <${Tree} top=${agent.id} />
        <//>
      `}
    </div>
    ${agent.invite_link && html`<${Invitation} agent=${agent} />`}
  </div>
`;

/** @param {Props} props */
function Facts({ agent }) {
  const { id, customer_id, tier, parent_id, parent_name, buyers, available, owed, created_at, changed_by, reason, status } =
    agent;
  const customer = useResource(may('customers:read') && `/customers/${customer_id}`).data;
  return html`
    <${Card} title=${t('Details')}>
      <${Pairs}
        of=${[
          customer && [t('Customer'), html`<a href=${href(`/customers/${customer_id}`)}>${customer.name}</a>`],
          [t('Agent tier'), tier ? html`<span class="tag">${tier}</span>` : t('None')],
          [t('Parent agent'), parent_id ? html`<${AgentLink} id=${parent_id} name=${parent_name} />` : t('None')],
          isApproved(agent) && [t('Invited buyers'), html`<a href=${href(`/agents/${id}/buyers`)}>${headcount(buyers)}</a>`],
          isApproved(agent) &&
            available && [t('Can be withdrawn'), html`<a href=${href(`/agents/${id}/balance`)}>${money(available)}</a>`],
          !!owed?.amount && [t('Owed by the agent'), html`<b class="strong bad">${money(owed)}</b>`],
          [t('Created on'), time(created_at, { dateStyle: 'medium' })],
          status !== 'APPLIED' && changed_by && [t('Last changed by'), html`<${Principal} id=${changed_by} />`],
          reason && [t('Reason'), reason],
        ]}
      />
    <//>
  `;
}

/** @param {Props} props */
function Invitation({ agent }) {
  // Without a public address of the shop, the link is only a path.
  const link = new URL(agent.invite_link ?? '', location.origin).href;
  /** @param {string} text @param {string} label */
  const copyable = (text, label) => html`
    <div class="line">
      <span class="mono small cut" title=${text}>
        ${text}
      </span>
      <span class="end">
        <${Copy} text=${text} label=${label} />
      </span>
    </div>
  `;
  return html`
    <${Card} title=${t('Invitation')} foot=${t('Customers who open the link become this agent’s buyers.')}>
      <div class="stack invitation" data-gap="s">
        <${QrCode} text=${link} label=${t('QR code')} />
        ${copyable(link, t('Copy invite link'))} ${copyable(agent.invite_code, t('Copy invite code'))}
        <${MiniProgramCodes} agentId=${agent.id} />
        <${RotateCode} agent=${agent} />
      </div>
    <//>
  `;
}

/** @param {Props} props */
const Commissions = ({ agent }) => html`<${CommissionList} agentId=${agent.id} />`;

/** @param {Props} props */
const Balance = ({ agent }) => html`<${AgentMoney} agentId=${agent.id} />`;

/** @typedef {import('../../browser/types').AgentBuyer} Buyer */

/** @param {Props} props */
const Buyers = ({ agent }) => html`
  <${DataTable}
    id="agent-buyers"
    label=${t('Invited buyers')}
    path=${`/agents/${agent.id}/buyers`}
    count=${false}
    rowKey=${(/** @type {Buyer} */ one) => one.customer_id ?? one.name + one.created_at}
    link=${may('customers:read') ? (/** @type {Buyer} */ one) => href(`/customers/${one.customer_id}`) : undefined}
    columns=${[
      { id: 'name', label: t('Name'), cut: true, phone: 'title', cell: (/** @type {Buyer} */ one) => one.name },
      {
        id: 'since',
        label: t('Customer since'),
        tight: true,
        phone: 'end',
        cell: (/** @type {Buyer} */ one) => html`<${Time} at=${one.created_at} />`,
      },
    ]}
    empty=${
      html`<${Empty} icon="users" title=${t('No buyers yet')}>
        ${t('Customers who open the link become this agent’s buyers.')}
      <//>`
    }
  />
`;
