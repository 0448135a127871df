// One customer: the wallet, the level, and all orders.

import { send, useList, useResource } from '../lib/api.js';
import { home, money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Annotation } from '../components/annotation.js';
import { Badge, Copy, Icon, Time } from '../../browser/components/basic.js';
import { labelOf, useLevels } from '../components/choices.js';
import { useWrite } from '../components/edit.js';
import { Amount, Segments, Text } from '../../browser/components/fields.js';
import { ActionDialog } from '../components/overlay.js';
import { Figure, Page, UnloadedCard } from '../components/page.js';
import { customerName, OnlyPastOrders, pastDate, PastOrdersCard } from '../components/past-orders.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { Addresses } from './customer/addresses.js';
import { AgentCard } from './customer/agent.js';
import { Notes } from './customer/notes.js';
import { orderColumns } from './customer/orders.js';
import { PersonalData } from './customer/personal-data.js';
import { Coupons, Identities, Manage, Profile } from './customer/profile.js';
import { Related } from './customer/related.js';
import { CustomerFields } from './customer/own-fields.js';
import { TaxExemptions } from './customer/tax-exemptions.js';
import { MessagesCard } from './notifications/card.js';

/** @typedef {import('../../browser/types').Order} Order */

/** @param {{ id: string }} props */
export default function CustomerPage({ id }) {
  const { data: customer, error } = useResource(`/customers/${id}`);
  const [changing, setChanging] = useState(false);
  const levels = useLevels();
  /** @type {import('../../browser/types').PastOrder[]} */
  const past = useList(may('customers:read') && '/past-orders', { customer_id: id }).data?.data ?? [];
  const hasPastOrders = past.length > 0;
  const back = /** @type {[string, string]} */ (['/customers', t('Customers')]);
  if (error || !customer)
    return html`
      <${Page} title=${t('Customer')} back=${back}>
        <${UnloadedCard} error=${error} rows=${6} />
      <//>
    `;
  const pastTimes = past.map(order => order.placed_at).sort();
  const [since] = [customer.created_at, customer.imported?.customer_since, pastTimes[0]].filter(Boolean).sort();
  const lastOrderAt = customer.last_order_at ?? pastTimes.at(-1);
  // Imports give past orders to registered accounts, so those of a guest are found by the address.
  const guestEmail = customer.registration === 'GUEST' && !hasPastOrders && customer.email;
  const wallets = customer.wallets.length
    ? customer.wallets
    : [{ available: { amount: 0, currency: home.value }, held: { amount: 0, currency: home.value } }];
  return html`
    <${Page}
      back=${back}
      title=${customerName(customer)}
      badge=${
        html`
          ${customer.status === 'DISABLED' && html`<${Badge} of="DISABLED" />`}
          <${Copy} text=${id} label=${t('Copy id')} />
        `
      }
      note=${
        html`
          ${t('Customer since')} ${pastDate(since)}
        `
      }
      call=${{ path: `/customers/${id}` }}
      object=${id}
      actions=${
        html`
          ${may('wallets:write') &&
            ((customer.registration !== 'GUEST' && !customer.erased_at) ||
              wallets.some((/** @type {any} */ one) => one.available.amount > 0)) && html`
              <button type="button" class="btn" data-kind="main" onClick=${() => setChanging(true)}>
                <${Icon} name="wallet" size="s" />
                ${t('Change wallet')}
              </button>
            `}
          ${may('customers:write') && !customer.erased_at && html`<${Manage} customer=${customer} />`}
        `
      }>
      <div class="figures">
        <${Figure}
          name=${t('Orders')}
          value=${number(customer.orders + (customer.past_orders ?? 0))}
          note=${
            lastOrderAt && html`
              ${t('Last order')} <${Time} at=${lastOrderAt} />
            `
          }
        />
        <${Figure} name=${t('Spent')} value=${money(customer.spent)} note=${hasPastOrders && t('without past orders')} />
        ${(customer.level || levels.length > 0) && html`
          <${Figure}
            name=${t('Level')}
            value=${customer.level ? labelOf(levels, customer.level) : '–'}
            note=${
              t('{n} point|{n} points', { n: customer.growth ?? 0 }) +
              (customer.assigned_level ? ` · ${t('Assigned by staff')}` : '')
            }
          />
        `}
        ${wallets.map((/** @type {any} */ wallet) => html`
          <${Figure}
            key=${wallet.available.currency}
            name=${t('Available in the wallet')}
            value=${money(wallet.available)}
            note=${wallet.held.amount > 0 && t('{amount} held for unpaid orders', { amount: money(wallet.held) })}
          />
        `)}
      </div>
      <div class="beside">
        <div class="stack">
          <${DataTable}
            id="customer-orders"
            label=${t('Orders')}
            path="/orders"
            sort="-created_at"
            fixed=${{ user_id: id }}
            link=${(/** @type {Order} */ order) => href(`/orders/${order.order_no}`)}
            columns=${orderColumns()}
            empty=${hasPastOrders ? html`<${OnlyPastOrders} />` : html`<${Empty} icon="shopping-bag" title=${t('No orders yet')} />`}
          />
          <${PastOrdersCard} query=${guestEmail ? { q: guestEmail } : { customer_id: id }} />
          <${Notes} customer=${customer} />
        </div>
        <aside class="stack">
          ${!customer.erased_at && html`<${Profile} customer=${customer} />`}
          ${customer.related_ids && html`<${Related} ids=${customer.related_ids} />`}
          ${!customer.erased_at && html`<${Addresses} customer=${customer} />`}
          ${customer.registration === 'REGISTERED' && html`<${Identities} customer=${customer} />`}
          ${!customer.erased_at && html`<${CustomerFields} customer=${customer} />`}
          ${!customer.erased_at && html`<${TaxExemptions} customer=${customer} />`}
          <${AgentCard} customer=${customer} />
          <${Annotation} of=${customer} />
          ${may('promotions:read') && html`<${Coupons} customer=${customer} />`}
          <${MessagesCard} query=${{ customer_id: id }} />
          <${PersonalData} customer=${customer} />
        </aside>
      </div>
      ${changing && html`<${Change} customer=${customer} onClose=${() => setChanging(false)} />`}
    <//>
  `;
}

/** @param {{ customer: import('../../browser/types').Customer, onClose: () => void }} props */
function Change({ customer, onClose }) {
  // A guest cannot pay from a wallet.
  const isGuest = customer.registration === 'GUEST';
  const [kind, setKind] = useState(isGuest ? 'withdraw' : 'add');
  const [amount, setAmount] = useState({
    amount: /** @type {any} */ (undefined),
    currency: customer.wallets[0]?.currency ?? home.value,
  });
  const [reason, setReason] = useState('');
  const { busy, problem, run } = useWrite(onClose);
  const signed = { ...amount, amount: kind === 'add' ? amount.amount : -amount.amount };
  const shown = amount.amount > 0 ? money(amount) : '';
  return html`
    <${ActionDialog}
      title=${t('Change wallet')}
      note=${customerName(customer)}
      onClose=${onClose}
      verb=${kind === 'add' ? t('Add {amount}', { amount: shown }) : t('Withdraw {amount}', { amount: shown })}
      busy=${busy}
      ready=${amount.amount > 0 && !!reason.trim()}
      problem=${problem}
      onRun=${() =>
        run(
          () => send('POST', `/wallets/${customer.id}/adjust`, { amount: signed, reason: reason.trim() }),
          ({ status }) => (status === 'REQUESTED' ? t('The credit waits for approval') : t('Saved')),
        )
      }>
      <${Segments}
        label=${t('Type')}
        value=${kind}
        onInput=${setKind}
        options=${[...(isGuest ? [] : [['add', t('Add')]]), ['withdraw', t('Withdraw')]]}
      />
      <${Amount} label=${t('Amount')} autofocus value=${amount} onInput=${setAmount} fault=${problem?.at?.('/amount')} />
      <${Text}
        label=${t('Reason')}
        help=${t('Part of the permanent record.')}
        value=${reason}
        onInput=${setReason}
        fault=${problem?.at?.('/reason')}
      />
    <//>
  `;
}
