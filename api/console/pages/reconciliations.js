// Comparisons of the shop's books with those of its providers, by day.

import { send, useList } from '../lib/api.js';
import { money, number, today } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isOnline, reconciliationStatuses } from '../lib/payments.js';
import { go } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { statusBadge } from '../../browser/components/basic.js';
import { paymentMethods } from '../components/choices.js';
import { FormDialog } from '../components/dialog-form.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Page } from '../components/page.js';
import { coveredTime, methodFilter, methodName, pageOfDocument } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').Reconciliation} Reconciliation */

/** Returns a cell with one amount per currency. @param {(totals: NonNullable<Reconciliation['result']>['totals'][number]) => number} pick */
const sums =
  pick =>
  (/** @type {Reconciliation} */ { result }) =>
    result?.totals.map(one => money({ amount: pick(one), currency: one.currency })).join(' + ') || '–';

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'day', label: t('Date'), phone: 'title', cell: coveredTime },
  { id: 'provider', label: t('Provider'), phone: 'sub', cell: one => methodName(one.provider) },
  { id: 'status', label: t('Status'), phone: 'state', cell: one => statusBadge(reconciliationStatuses(one), one.status) },
  { id: 'open', label: t('Open differences'), end: true, cell: one => (one.result ? number(one.open_differences) : '–') },
  { id: 'paid', label: t('Payments'), end: true, phone: 'end', cell: sums(one => one.remote.paid_minor) },
  { id: 'refunded', label: t('Refunds'), end: true, cell: sums(one => one.remote.refunded_minor) },
  { id: 'fees', label: t('Provider fees'), end: true, cell: sums(one => one.fees_minor) },
];

export default function Reconciliations() {
  const [starting, setStarting] = useState(false);
  const accounts = useList('/payment-providers').data?.data;
  return html`
    <${Page}
      title=${t('Reconciliation')}
      note=${t('Every day, the shop compares its payments and refunds with each provider’s statement.')}
      call=${{ path: '/reconciliations' }}
      actions=${
        may('payments:write') && html`
          <${Button} icon="clipboard-check" kind="main" onClick=${() => setStarting(true)}>
            ${t('Reconcile')}
          <//>
        `
      }>
      <${DataTable}
        id="reconciliations"
        label=${t('Reconciliation')}
        path="/reconciliations"
        count=${false}
        link=${(/** @type {Reconciliation} */ one) => pageOfDocument(one.id)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Needs attention'), query: { status_in: 'DIFFERENCES,AWAITING_FILE,FAILED,UNCONFIRMED' } },
          { label: t('No open differences'), query: { status_in: 'MATCHED' } },
          { label: t('Day closed'), query: { status_in: 'CLOSED' } },
        ]}
        filters=${[{ ...methodFilter(Object.keys(paymentMethods()).filter(isOnline)), label: t('Provider') }]}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="clipboard-check" title=${t('Nothing compared yet')}>
            ${t('The first day appears tomorrow. To compare now, choose “Reconcile”.')}
          <//>`
        }
      />
      ${starting && accounts && html`<${Start} accounts=${accounts} onClose=${() => setStarting(false)} />`}
    <//>
  `;
}

/** @param {{ accounts: import('../../browser/types').ProviderAccount[], onClose: () => void }} props */
function Start({ accounts, onClose }) {
  const apps = Object.keys(paymentMethods()).filter(method => method.startsWith('app_'));
  const options = [
    ...accounts.map(one => [one.id, `${methodName(one.provider)} · ${one.name}`]),
    ...[...apps, 'mock'].map(method => [method, methodName(method)]),
  ];
  const spans = [
    ['today', t('Today')],
    ['yesterday', t('Yesterday')],
    ['day', t('Another day')],
    ['1h', t('The last hour')],
  ];
  /** @param {Record<string, string>} values */
  const write = async ({ account, span, date }) => {
    const { provider = account, id } = accounts.find(one => one.id === account) ?? {};
    const covered = span === '1h' ? { window: span } : { date: span === 'day' ? date : span };
    go(`/reconciliations/${(await send('POST', '/reconciliations', { provider, provider_account_id: id, ...covered })).id}`);
  };
  return html`
    <${FormDialog}
      title=${t('Reconcile')}
      note=${t('The shop downloads the statement if it can. Otherwise you upload it in the next step.')}
      verb=${t('Compare')}
      done=${t('Comparison started')}
      initial=${{ account: accounts.find(one => one.status === 'ACTIVE')?.id ?? 'mock', span: 'today', date: today() }}
      required=${['date']}
      ...${{ write, onClose }}>
      ${(/** @type {import('../components/form.js').Binder} */ field, /** @type {any} */ values) => html`
        <${Select} ...${field('account', t('Provider'))} options=${options} />
        <${Select} ...${field('span', t('Period'))} options=${spans} />
        ${values.span === 'day' && html`<${Text} type="date" max=${today()} ...${field('date', t('Date'))} />`}
      `}
    <//>
  `;
}
