// One gift card: its balance, where the money went, and what staff can change.

import { send, useResource } from '../lib/api.js';
import { lastMinute, money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { OrderNo } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Amount, Check, Select, Text } from '../../browser/components/fields.js';
import { cardBadge, cardFields, cardName, cardSources } from '../components/gift-cards.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { Banner } from '../components/state.js';
import { Timeline } from '../../browser/components/timeline.js';

/** @typedef {import('../../browser/types').GiftCardDetails} GiftCard */

/** @param {string} id */
function orderLink(id) {
  const no = id.replace('ord_', '');
  return html`
    <a href=${href(`/orders/${no}`)}>
      <${OrderNo} of=${no} />
    </a>
  `;
}

/** @param {GiftCard} card @param {string} path @returns {import('../components/actions.js').Action[]} */
const actionsOf = ({ amount, disabled, expires_at, note, version, email, order_id, obstacle, withheld }, path) => [
  {
    path: '',
    when: true,
    plain: true,
    icon: 'pencil',
    label: t('Edit'),
    dialog: onClose => html`
      <${FormDialog}
        title=${t('Gift card')}
        initial=${{ disabled, expires_at, note, version }}
        write=${(/** @type {any} */ { version, ...values }) => send('PATCH', path, values, { version })}
        onClose=${onClose}>
        ${(/** @type {import('../components/form.js').Binder} */ field) => html`
          ${cardFields(field)}
          <${Check} ...${field('disabled', t('Disabled'))} help=${t('The card keeps its balance, but pays nothing.')} />
        `}
      <//>
    `,
  },
  {
    path: 'adjust',
    when: true,
    plain: true,
    icon: 'wallet',
    label: t('Correct balance'),
    initial: { sign: '1', amount: { currency: amount.currency } },
    required: ['reason'],
    form: field => html`
      <${Select}
        ...${field('sign', t('Type'))}
        options=${[
          ['1', t('Add money')],
          ['-1', t('Take money off')],
        ]}
      />
      <${Amount} autofocus ...${field('amount', t('Amount'))} />
      <${Text} ...${field('reason', t('Reason'))} />
    `,
    body: values => ({ amount_minor: values.sign * values.amount.amount, reason: values.reason }),
  },
  {
    path: 'resend',
    when: (email || order_id) && (!obstacle || (withheld && !disabled)),
    plain: true,
    icon: 'mail',
    label: t('Send again'),
    note: order_id
      ? t(
          'The code goes to the buyer’s present address. If staff have changed it, check it first: an owner confirms it by sending.',
        )
      : t('The code goes to the same address as before, if the shop has an e-mail channel.'),
  },
];

/** @param {{ id: string }} props */
export default function GiftCardPage({ id }) {
  const path = `/gift-cards/${id}`;
  const back = ['/gift-cards', t('Gift cards')];
  const { data, error } = useResource(path);
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {GiftCard} */
  const card = data;
  const movements = (card.movements ?? []).map(({ at, amount, order_id, reason }) => ({
    at,
    icon: amount.amount < 0 ? 'minus' : 'plus',
    what: money(amount),
    detail: order_id && orderLink(order_id),
    quote: reason,
  }));
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      object=${id}
      title=${`${t('Gift card')} ${cardName(card)}`}
      badge=${cardBadge(card)}
      actions=${html`<${ActionButtons} of=${actionsOf(card, path)} path=${path} needs="wallets:write" />`}>
      ${card.obstacle === 'BLOCKED' && html`
        <${Banner} tone="warn" text=${t('The card pays nothing while its order is on hold or disputed.')} />
      `}
      ${card.withheld && html`
        <${Banner}
          tone="warn"
          text=${t('The code was not sent, because staff have changed the buyer’s address. An owner can send it.')}
        />
      `}
      <div class="beside">
        <${Card} title=${t('Details')}>
          <${Pairs}
            of=${[
              [t('Balance'), html`<b class="strong">${money(card.balance)}</b>`],
              [t('Initial value'), money(card.amount)],
              !!card.revoked_minor && [t('Refunded'), money({ ...card.amount, amount: card.revoked_minor })],
              !!card.lost_minor && [
                t('Spent before the payment was reversed'),
                money({ ...card.amount, amount: card.lost_minor }),
              ],
              [t('Source'), cardSources()[card.source]],
              card.order_id && [t('Order'), orderLink(card.order_id)],
              card.email && [t('E-mail'), card.email],
              [t('Expires'), card.expires_at ? lastMinute(card.expires_at) : t('No expiry')],
              card.note && [t('Internal note'), card.note],
            ]}
          />
        <//>
        <${Card} title=${t('History')}>
          <${Timeline} of=${movements} />
        <//>
      </div>
    <//>
  `;
}
