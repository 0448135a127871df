// All attempts to pay, whether they succeeded or not.

import { t } from '../lib/i18n.js';
import { paymentStatuses } from '../lib/payments.js';
import { href } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../lib/ui.js';
import { Money } from '../components/basic.js';
import { Export, pageFilters } from '../components/export.js';
import { Page } from '../components/page.js';
import { methodFilter, methodName, moneyColumns, pageOfDocument } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

export default function Payments() {
  const columns = moneyColumns(paymentStatuses(), [
    { id: 'method', label: t('Payment method'), tight: true, phone: 'sub', cell: one => methodName(one.provider) },
    {
      id: 'transaction',
      label: t('Provider’s number'),
      cut: true,
      width: '35%',
      cell: one => html`<span class="mono dim">${one.transaction_id}</span>`,
    },
    { id: 'refunded', label: t('Refunded'), end: true, tight: true, cell: one => html`<${Money} of=${one.refunded} quiet />` },
  ]);
  return html`
    <${Page}
      title=${t('Payments')}
      call=${{ path: '/payments' }}
      actions=${
        html`
          <${Export} table="payments" query=${pageFilters(['status_in', 'provider', 'q'])} />
          ${may('settings:read') && html`
            <a class="btn" href=${href('/settings/payments')}>
              ${t('Payment providers')}
            </a>
          `}
        `
      }>
      <${DataTable}
        id="payments"
        label=${t('Payments')}
        path="/payments"
        count=${false}
        search=${t('Order, payment or provider’s number')}
        link=${(/** @type {{ id: string }} */ one) => pageOfDocument(one.id)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Paid'), query: { status_in: 'CAPTURED,PARTIALLY_REFUNDED,REFUNDED' } },
          { label: t('Awaiting payment'), query: { status_in: 'CREATED,PENDING' } },
          { label: t('Failed'), query: { status_in: 'FAILED' } },
        ]}
        filters=${[methodFilter(), { id: 'created', label: t('Date'), type: 'date' }]}
        columns=${columns}
        empty=${
          html`<${Empty} icon="credit-card" title=${t('No payments yet')}>
            ${t('Payments through a provider appear here. Wallet, cash and transfers are shown on their orders.')}
          <//>`
        }
      />
    <//>
  `;
}
