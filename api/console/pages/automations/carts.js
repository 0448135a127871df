// The reminder of an abandoned cart, and the sales that such reminders have recovered.

import { useResource } from '../../lib/api.js';
import { home, money, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Period, Text } from '../../../browser/components/fields.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';
import { orderLink } from '../../components/payments.js';
import { Translations } from './steps.js';

/** @typedef {import('../../components/form.js').Binder} Binder */

const ORDERS_MAX = 10;

/** @param {{ field: Binder }} props */
export function ReminderCard({ field }) {
  /** @type {Binder} */
  const message = (path, label) => field(`steps/1/${path}`, label);
  return html`
    <${Card} title=${t('Cart reminder')}>
      <div class="stack">
        <div class="grid-2">
          <${Period} ...${field('steps/0/duration', t('Time after the last change'))} />
        </div>
        <${Text} ...${message('title', t('Subject'))} />
        <${Text}
          lines=${3}
          ...${message('text', t('Text'))}
          help=${t('The items, a link to the cart and a link to unsubscribe are added.')}
        />
        <${Translations} field=${message} />
        <p class="small dim">
          ${t('Only confirmed addresses that have agreed to offers get it.')} <a href=${href('/newsletter')}>${t('Newsletter')}</a>
        </p>
      </div>
    <//>
  `;
}

export function RecoveredSales() {
  const { data, error } = useResource('/cart-reminders/totals');
  /** @type {import('../../../browser/types').ListedCartReminder[]} */
  const latest = useResource('/cart-reminders', { limit: 200 }).data?.data ?? [];
  if (!data) return html`<${UnloadedCard} error=${error} />`;

  /** @type {import('../../../browser/types').CartReminderTotals} */
  const { reminders, restored, orders, recovered } = data;
  const sums = recovered.length ? recovered : [{ amount: 0, currency: home.value }];
  const figures = [
    [t('Reminders'), number(reminders)],
    [t('Carts restored'), number(restored)],
    [t('Orders'), number(orders)],
    [t('Paid, less refunds'), html`<b>${sums.map(sum => money(sum)).join(' + ')}</b>`],
  ];
  const sales = latest.flatMap(one => (one.order_no && one.recovered ? [[orderLink(one.order_no), money(one.recovered)]] : []));
  return html`
    <${Card}
      title=${t('Recovered sales')}
      foot=${t('All reminders of 90 days. An order counts if the buyer used the link and ordered within a week.')}>
      <${Pairs} end of=${figures} />
    <//>
    ${sales.length > 0 && html`
      <${Card} title=${t('Latest orders')}>
        <${Pairs} end of=${sales.slice(0, ORDERS_MAX)} />
      <//>
    `}
  `;
}
