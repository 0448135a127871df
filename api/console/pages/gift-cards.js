// All gift cards with their balances, and what the shop owes for them.

import { send, useResource } from '../lib/api.js';
import { home, money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Icon, Time } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Export } from '../components/export.js';
import { Amount, Text } from '../../browser/components/fields.js';
import { cardBadge, cardFields, cardName, cardSources } from '../components/gift-cards.js';
import { Page } from '../components/page.js';
import { Secret } from '../components/secret.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

const PATH = '/gift-cards';

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'code', label: t('Gift card'), tight: true, phone: 'title', cell: cardName },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: cardBadge },
  { id: 'source', label: t('Source'), tight: true, phone: 'sub', cell: one => cardSources()[one.source] },
  { id: 'note', label: t('Note'), cut: true, width: '40%', cell: one => [one.email, one.note].filter(Boolean).join(' · ') },
  { id: 'at', label: t('Date'), tight: true, cell: one => html`<${Time} at=${one.created_at} exact />` },
  { id: 'amount', label: t('Initial value'), end: true, tight: true, cell: one => money(one.amount) },
  {
    id: 'balance',
    label: t('Balance'),
    end: true,
    tight: true,
    phone: 'end',
    cell: one => html`<b class="strong">${money(one.balance)}</b>`,
  },
];

export default function GiftCards() {
  const [isIssuing, setIssuing] = useState(false);
  const [code, setCode] = useState('');
  /** @type {import('../../browser/types').LedgerSum[]} */
  const accounts = useResource(may('payments:read') && '/ledger/trial-balance').data?.accounts ?? [];
  const owed = accounts
    .filter(one => one.account === 'gift_cards')
    .map(({ credit, debit, currency }) => money({ amount: credit - debit, currency }))
    .join(' + ');

  const issue = async (/** @type {any} */ values) =>
    setCode((await send('POST', PATH, { ...values, email: values.email || null })).code);
  const actions = html`
    <${Export} table="gift-cards" />
    ${may('wallets:write') && html`
      <a class="btn" href=${href('/import', { kind: 'GIFT_CARDS' })}>
        <${Icon} name="upload" size="s" />
        ${t('Import')}
      </a>
      <${Button} kind="main" icon="plus" onClick=${() => setIssuing(true)}>
        ${t('Issue gift card')}
      <//>
    `}
  `;
  return html`
    <${Page}
      title=${t('Gift cards')}
      note=${owed && t('{amount} not yet spent', { amount: owed })}
      call=${{ path: PATH }}
      actions=${actions}>
      <${DataTable}
        id="gift-cards"
        label=${t('Gift cards')}
        path=${PATH}
        count=${false}
        search=${t('Last four characters of the code')}
        searchAs="last_characters"
        searchText=${(/** @type {string} */ typed) => typed.replace(/[\s-]/g, '').slice(-4)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Code withheld'), query: { withheld: 1 } },
        ]}
        filters=${[{ id: 'order_no', label: t('Order'), type: 'exact' }]}
        link=${(/** @type {{ id: string }} */ one) => href(`${PATH}/${one.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="gift" title=${t('No gift cards yet')}>
            ${t('To sell gift cards, add a product and tick “This is a gift card”. You can also issue or import them here.')}
          <//>`
        }
      />
      ${isIssuing && html`
        <${FormDialog}
          title=${t('Issue gift card')}
          verb=${t('Issue gift card')}
          initial=${{ amount: { currency: home.value } }}
          write=${issue}
          onClose=${() => setIssuing(false)}>
          ${(/** @type {import('../components/form.js').Binder} */ field) => html`
            <${Amount} autofocus ...${field('amount', t('Amount'))} />
            <${Text} type="email" ...${field('email', t('Send the code to (optional)'))} />
            ${cardFields(field)}
          `}
        <//>
      `}
      ${code && html`
        <${Secret}
          title=${t('Gift card code')}
          note=${t('Anybody who has this code can spend the card. It is shown only now.')}
          text=${code}
          onClose=${() => setCode('')}
        />
      `}
    <//>
  `;
}
