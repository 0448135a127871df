// `/agent`: the portal of an agent, or the application of a customer who is none.

import { Badge } from '../../browser/components/basic.js';
import { Select, Text } from '../../browser/components/fields.js';
import { home } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Commissions } from './agent-commissions.js';
import { Overview, Rates } from './agent-overview.js';
import { Sales } from './agent-sales.js';
import { Statements } from './agent-statements.js';
import { Stock } from './agent-stock.js';
import { Team } from './agent-team.js';
import { Withdrawals } from './agent-withdrawals.js';
import { customer, get, ignore, resume, send } from './api.js';
import { loadCart } from './cart.js';
import { useForm } from './form.js';
import { mailPage } from './mail-links.js';
import { Failure, Loaded, Notice, link, starter } from './page.js';
import { Settled } from './send-once.js';
import { SignIn } from './sign-in.js';
import { Tabs, useFragment } from './tabs.js';

/** @typedef {import('../../browser/types').Agent} Agent */

/** @param {{ first?: Agent, applications?: string }} props `applications` is present if customers may apply. */
function Application({ first, applications }) {
  const [agent, setAgent] = useState(first);
  const form = useForm({ name: first?.name ?? customer.value.name, application: first?.application ?? '' });
  const apply = async () => {
    // This binds the customer to the agent whose link they have followed, who then becomes the parent.
    await loadCart().catch(ignore(403));
    setAgent(await send('POST', '/me/agent', { name: form.values.name.trim(), application: form.values.application?.trim() }));
  };
  return html`
    <form class="stack narrow entrance" ...${form.submits(apply)}>
      <h1 class="big">${t('Become an agent')}</h1>
      ${agent?.status === 'REJECTED' && html`<${Notice} tone="warn" text=${`${t('We have declined your application.')} ${agent.reason}`} />`}
      ${agent?.status === 'APPLIED' ? html`
        <${Notice} tone="good" text=${t('We have your application. You’ll find our answer here.')} />
      ` : applications === undefined ? html`
        <${Notice} text=${t('We aren’t taking applications at the moment.')} />
      ` : html`
        <p class="dim">${t('Invite buyers, and earn a commission on their orders.')}</p>
        <${Loaded} load=${() => get('/config/commission')}>${(/** @type {any} */ rates) => html`<${Rates} of=${rates} />`}<//>
        <${Text} label=${t('Name')} help=${t('The people you invite see this name.')} required ...${form.field('name')} />
        <${Text}
          label=${t('What should we know?')}
          placeholder=${t('Optional')}
          lines="3"
          maxlength="200"
          ...${form.field('application')}
        />
        <${Failure} of=${form.problem} />
        <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
          ${t('Send application')}
        </button>
      `}
      <a class="btn" data-kind="quiet" href=${link('/account')}>
        ${t('Your account')}
      </a>
    </form>
  `;
}

/** @param {{ agent: Agent, currencies: string[], fragment: string }} props */
function Portal({ agent, currencies, fragment, ...props }) {
  const [currency, setCurrency] = useState(currencies[0]);
  const tabs = [
    { hash: '#overview', label: t('Overview'), Content: Overview, hasCurrency: true },
    { hash: '#sales', label: t('Sales'), Content: Sales, hasCurrency: true },
    { hash: '#commissions', label: t('Commissions'), Content: Commissions },
    { hash: '#withdrawals', label: t('Withdrawals'), Content: Withdrawals, hasCurrency: true },
    { hash: '#stock', label: t('Stock'), Content: Stock },
    { hash: '#team', label: t('Team'), Content: Team },
    { hash: '#statements', label: t('Statements'), Content: Statements, hasCurrency: true },
  ];
  const [name, part = ''] = fragment.split('/');
  const { hash, Content, hasCurrency } = tabs.find(tab => tab.hash === name) ?? tabs[0];
  return html`
    <div class="status portal">
      <header>
        <h1 class="big">${t('Agent portal')}</h1>
        <p class="dim line" data-wrap>
          <bdi>${agent.name}</bdi>
          ${agent.tier && html`<${Badge}>${agent.tier_name ?? agent.tier}<//>`}
        </p>
      </header>
      ${agent.status === 'INACTIVE' && html`
        <${Notice}
          tone="warn"
          text=${t('You are not an active agent, so you can’t invite, earn or restock. You can still withdraw your money.')}
        />
      `}
      <${Settled} view=${fragment + currency}>
        <${Tabs} label=${t('Agent portal')} current=${hash} tabs=${tabs} />
        ${hasCurrency && currencies.length > 1 && html`
          <div class="narrow">
            <${Select} label=${t('Currency')} value=${currency} options=${currencies.map(code => [code, code])} onInput=${setCurrency} />
          </div>
        `}
        <${Content} key=${hash + currency} ...${props} agent=${agent} currency=${currency} part=${part} />
      <//>
    </div>
  `;
}

/** Returns the customer's agent. It has currencies once it is approved. */
async function load() {
  const agent = customer.value.agent_id && (await get('/me/agent'));
  if (!['ACTIVE', 'INACTIVE'].includes(agent?.status)) return { agent };
  const { currencies } = await get(`/agents/${agent.id}/balance`);
  return { agent, currencies: [...new Set([home.value, ...currencies])] };
}

/** @param {{ applications?: string }} props */
function Page(props) {
  const fragment = useFragment();
  const page = mailPage(fragment);
  if (page) return page;
  const note =
    props.applications === undefined
      ? t('This is the portal for our agents. Sign in to see your commissions and withdrawals.')
      : t('This is the portal for our agents, who invite buyers and earn a commission. Sign in, or create an account to apply.');
  if (!customer.value) return html`<${SignIn} note=${note} />`;
  return html`
    <${Loaded} key=${customer.value.id} load=${load}>
      ${(/** @type {any} */ { agent, currencies }) =>
        currencies ? html`
          <${Portal} ...${props} agent=${agent} currencies=${currencies} fragment=${fragment} />
        ` : html`
          <${Application} ...${props} first=${agent} />
        `
      }
    <//>
  `;
}

export const start = starter(props => html`<${Loaded} load=${resume}>${() => html`<${Page} ...${props} />`}<//>`);
