// The trial balance, now or at the end of a day. Each account leads to its postings.

import { useResource } from '../lib/api.js';
import { today } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Money } from '../../browser/components/basic.js';
import { Export } from '../components/export.js';
import { Text } from '../../browser/components/fields.js';
import { AsOfNote, Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';
import { accountName } from './ledger/accounts.js';
import Entries from './ledger/entries.js';

/** @typedef {import('../../browser/types').TrialBalance} TrialBalance */

const PATH = '/ledger/trial-balance';

/** The totals need `customers:read`, which the postings do not. */
export default function Ledger() {
  return may('customers:read') ? html`<${Totals} />` : html`<${Entries} />`;
}

function Totals() {
  const { as_of } = route.value.query;
  const { data, error } = useResource(PATH, { as_of });
  /** @type {TrialBalance | undefined} */
  const books = data;
  return html`
    <${Page}
      width="narrow"
      title=${t('Ledger')}
      note=${t('Every movement of money is posted as a debit and a credit of the same size.')}
      call=${{ path: PATH, query: { as_of } }}
      badge=${
        books &&
        (books.balanced ? html`
          <${Badge} tone="good" glyph="full">
            ${t('Balanced')}
          <//>
        ` : html`
          <${Badge} tone="bad" glyph="alert">
            ${t('Not balanced')}
          <//>
        `)
      }
      actions=${
        html`
          <${Text}
            unseen
            type="date"
            label=${t('As of')}
            max=${today()}
            value=${as_of ?? today()}
            onInput=${(/** @type {string} */ day) => day && setQuery({ as_of: day === today() ? undefined : day })}
          />
          <${Export} table="ledger" query=${() => (as_of?.includes('-') ? { created_lte: as_of } : {})} />
          <a class="btn" href=${href('/ledger/entries')}>
            ${t('Postings')}
          </a>
        `
      }>
      ${!books && html`<${UnloadedCard} error=${error} rows=${8} />`}
      ${books?.totals.length === 0 && html`
        <${Card}>
          <${Empty} icon="landmark" title=${t('No postings yet')} />
        <//>
      `}
      ${books?.totals.map(total => html`
        <${Balance} key=${total.currency} books=${books} total=${total} />
      `)}
    <//>
  `;
}

/** @param {{ books: TrialBalance, total: TrialBalance['totals'][number] }} props */
function Balance({ books, total }) {
  const { currency } = total;
  /** @param {any} name @param {{ debit: number, credit: number }} sums */
  const cells = (name, { debit, credit }) => html`
    <td class="wrap">${name}</td>
    ${[debit, credit].map(amount => html`
      <td class="end not-phone">
        <${Money} of=${{ amount, currency }} quiet />
      </td>
    `)}
    <td class="end strong">
      <${Money} of=${{ amount: debit - credit, currency }} />
    </td>
  `;
  return html`
    <${Card}
      title=${`${t('Trial balance')} · ${currency}`}
      end=${html`<${AsOfNote} index=${books.as_of_index} />`}
      foot=${t('Income and what the shop owes are credits, so their balances are negative.')}
      flush>
      <table class="table">
        <thead>
          <tr>
            <th>${t('Ledger account')}</th>
            <th class="end not-phone">${t('Debit')}</th>
            <th class="end not-phone">${t('Credit')}</th>
            <th class="end">${t('Balance')}</th>
          </tr>
        </thead>
        <tbody>
          ${books.accounts
            .filter(one => one.currency === currency)
            .map(one => html`
              <tr key=${one.account}>
                ${cells(html`<a href=${href('/ledger/entries', { account: one.account })}>${accountName(one.account)}</a>`, one)}
              </tr>
            `)}
          <tr class="strong">${cells(t('Total'), total)}</tr>
        </tbody>
      </table>
    <//>
  `;
}
