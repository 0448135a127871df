import { send, useResource } from '../lib/api.js';
import { readableEmail } from '../../browser/lib/email.js';
import { number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon, Money, Time } from '../../browser/components/basic.js';
import { labelOf, useLevels } from '../components/choices.js';
import { useWrite } from '../components/edit.js';
import { Export } from '../components/export.js';
import { ActionDialog } from '../components/overlay.js';
import { Page } from '../components/page.js';
import { customerName } from '../components/past-orders.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { NewCustomer } from './customer/new.js';

/** @typedef {import('../../browser/types').Customer} Customer */

export default function Customers() {
  const [adding, setAdding] = useState(false);
  const [inviting, setInviting] = useState(false);
  const levels = useLevels();
  const invitations = useResource(may('customers:write') ? '/customers/invite' : null);
  const { cursor, from, ...query } = route.value.query;
  return html`
    <${Page}
      title=${t('Customers')}
      call=${{ path: '/customers', query }}
      actions=${
        html`
          <${Export} table="customers" />
          ${may('customers:write') && html`
            <a class="btn" href=${href('/import', { kind: 'CUSTOMERS' })}>
              <${Icon} name="upload" size="s" />
              ${t('Import')}
            </a>
            ${invitations.data?.has_more && html`
              <button type="button" class="btn" onClick=${() => setInviting(true)}>
                ${t('Invite')}
              </button>
            `}
            <button type="button" class="btn" data-kind="main" onClick=${() => setAdding(true)}>
              <${Icon} name="user-plus" size="s" />
              ${t('New customer')}
            </button>
          `}
        `
      }>
      <${DataTable}
        id="customers"
        label=${t('Customers')}
        path="/customers"
        sort="-created_at"
        fixed=${{ kind: 'customer' }}
        search=${t('Name, e-mail or phone')}
        link=${(/** @type {Customer} */ one) => href(`/customers/${one.id}`)}
        columns=${columns(levels)}
        empty=${
          html`<${Empty} icon="users" title=${t('No customers yet')}>
            ${t('Customers appear here with their first order, or when you add them.')}
          <//>`
        }
      />
      ${adding && html`
        <${NewCustomer} onAdded=${(/** @type {Customer} */ one) => go(`/customers/${one.id}`)} onClose=${() => setAdding(false)} />
      `}
      ${inviting && html`<${Invite} onClose=${() => setInviting(false)} />`}
    <//>
  `;
}

/** @param {Customer} customer */
const allOrders = ({ orders, past_orders = 0 }) => orders + past_orders;

/** @param {import('../components/choices.js').Options} levels */
const columns = levels => [
  {
    id: 'name',
    label: t('Name'),
    cut: true,
    width: '24%',
    phone: 'title',
    cell: customerName,
  },
  {
    id: 'email',
    label: t('E-mail'),
    cut: true,
    width: '24%',
    cell: (/** @type {Customer} */ one) => (one.email ? readableEmail(one.email) : one.phone || html`<span class="faint">–</span>`),
  },
  {
    id: 'level',
    label: t('Level'),
    tight: true,
    cell: (/** @type {Customer} */ { level, registration }) =>
      level ? html`
        <span class="tag">${labelOf(levels, level)}</span>
      ` : html`
        <span class="faint">${registration === 'GUEST' ? t('Guest') : '–'}</span>
      `,
  },
  {
    id: 'since',
    label: t('Customer since'),
    sort: ['-created_at', 'created_at'],
    tight: true,
    cell: (/** @type {Customer} */ one) => html`<${Time} at=${one.created_at} />`,
  },
  {
    id: 'orders',
    label: t('Orders'),
    end: true,
    tight: true,
    phone: 'sub',
    cell: (/** @type {Customer} */ one) => html`
      <span class="only-phone">${t('{n} order|{n} orders', { n: allOrders(one) })}</span>
      <span class="not-phone">${number(allOrders(one))}</span>
    `,
  },
  {
    id: 'last',
    label: t('Last order'),
    sort: ['-last_order_at'],
    tight: true,
    phone: 'state',
    cell: (/** @type {Customer} */ one) => (one.last_order_at ? html`<${Time} at=${one.last_order_at} />` : html`<span class="faint">–</span>`),
  },
  {
    id: 'wallet',
    label: t('Wallet'),
    end: true,
    tight: true,
    cell: (/** @type {Customer} */ one) =>
      one.wallets.length ? (
        one.wallets.map(wallet => html`
          <${Money} of=${wallet.available} />${' '}
        `)
      ) : html`
        <span class="faint">–</span>
      `,
  },
  {
    id: 'spent',
    label: t('Spent'),
    sort: ['-spent'],
    end: true,
    tight: true,
    phone: 'end',
    cell: (/** @type {Customer} */ one) => html`
      <span class="strong">
        <${Money} of=${one.spent} quiet />
      </span>
      ${one.past_orders && html` <small class="faint not-phone">${t('without past orders')}</small>`}
    `,
  },
];

/** @param {{ onClose: () => void }} props */
function Invite({ onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const inviteAll = async () => {
    for (;;) {
      const { has_more, last_at } = await send('POST', '/customers/invite', {});
      if (!has_more) return last_at;
    }
  };
  /** @param {string | null} last */
  const done = last =>
    last
      ? t('All imported customers are invited. Last e-mail: {time}', { time: time(last) })
      : t('No imported customer needs an invitation');
  return html`
    <${ActionDialog}
      title=${t('Invite imported customers')}
      onClose=${onClose}
      verb=${t('Invite')}
      busy=${busy}
      ready
      problem=${problem}
      onRun=${() => run(inviteAll, done)}>
      <p>
        ${t(
          'Each imported customer who has neither a password nor an invitation gets an e-mail with a link to choose one. The shop sends one a second.',
        )}
      </p>
    <//>
  `;
}
