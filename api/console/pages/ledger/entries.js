// The postings of the ledger, the newest first.

import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route } from '../../../browser/lib/router.js';
import { isTechnical } from '../../lib/technical.js';
import { html } from '../../../browser/lib/ui.js';
import { AgentLink } from '../../components/agents.js';
import { actorName } from '../../components/actor.js';
import { Time } from '../../../browser/components/basic.js';
import { Index } from '../../components/log-entry.js';
import { Export, pageFilters } from '../../components/export.js';
import { Page } from '../../components/page.js';
import { orderLink, pageOfDocument } from '../../components/payments.js';
import { DataTable } from '../../components/table.js';
import { accountName } from './accounts.js';

/** @typedef {import('../../../browser/types').LedgerEntry} Entry */

/** @param {Entry} entry */
const legs = entry => html`
  <div class="legs">
    ${entry.legs
      .toSorted((a, b) => b.debit - a.debit)
      .map(({ account, currency, debit, credit, agent_id, agent_name }) => html`
        <span class="faint">${debit ? t('Debit') : t('Credit')}</span>
        <span class=${agent_id ? 'pre' : 'cut'}>
          ${accountName(account)}
          ${agent_id && [' · ', html`<${AgentLink} id=${agent_id} name=${agent_name ?? t('Agent')} />`]}
        </span>
        <span class=${debit ? 'end debit' : 'end'}>${money({ amount: debit || credit, currency })}</span>
      `)}
  </div>
`;

/** @returns {Record<string, string>} */
const documentNames = () => ({
  pay: t('Payment'),
  ref: t('Refund'),
  com: t('Commission'),
  wdr: t('Withdrawal'),
  adj: t('Corrections'),
});

/** @param {Entry} entry */
const documents = entry => html`
  <span class="line" data-wrap>
    ${entry.documents.map(id => html`
      <a href=${pageOfDocument(id)}>${documentNames()[id.slice(0, 3)] ?? t('Reconciliation')}</a>
    `)}
  </span>
`;

/** @returns {import('../../components/table.js').Column[]} */
const columns = () => [
  { id: 'at', label: t('Date'), tight: true, phone: 'title', cell: entry => html`<${Time} at=${entry.time} exact />` },
  { id: 'order', label: t('Order'), tight: true, phone: 'end', cell: entry => orderLink(entry.order_no) },
  { id: 'documents', label: t('Details'), cell: documents },
  { id: 'who', label: t('Who'), tight: true, phone: 'state', cell: actorName },
  { id: 'legs', label: t('Postings'), width: '45%', phone: 'sub', cell: legs },
  ...(isTechnical()
    ? [{ id: 'index', label: t('Log entry'), end: true, cell: (/** @type {any} */ entry) => html`<${Index} of=${entry.log_index} />` }]
    : []),
];

export default function Entries() {
  const { account, order_no } = route.value.query;
  const filters = [
    { id: 'created', label: t('Date'), type: 'date' },
    account && { id: 'account', label: accountName(account), type: 'exact' },
    order_no && { id: 'order_no', label: t('One order'), type: 'exact' },
  ];
  return html`
    <${Page}
      width="narrow"
      title=${t('Postings')}
      back=${['/ledger', t('Ledger')]}
      call=${{ path: '/ledger/entries', query: { account, order_no } }}
      actions=${html`<${Export} table="ledger" query=${pageFilters(['account', 'order_no'])} />`}>
      <${DataTable}
        id="postings"
        label=${t('All postings')}
        path="/ledger/entries"
        count=${false}
        filters=${filters.filter(Boolean)}
        columns=${columns()}
      />
    <//>
  `;
}
