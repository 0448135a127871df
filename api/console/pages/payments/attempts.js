// All attempts to pay, whether they succeeded or not.

import { t } from '../../../browser/lib/i18n.js';
import { paymentStatuses } from '../../lib/payments.js';
import { html } from '../../../browser/lib/ui.js';
import { Money } from '../../../browser/components/basic.js';
import { methodFilter, methodName, moneyColumns, pageOfDocument } from '../../components/payments.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { PaymentsPage } from './frame.js';

export default function Attempts() {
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
    <${PaymentsPage} path="/payments" table="payments" filters=${['status_in', 'provider', 'q']}>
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
            ${t('Each attempt to pay through a provider appears here, also if it fails.')}
          <//>`
        }
      />
    <//>
  `;
}
