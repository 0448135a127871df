// All refunds. They are started on the page of their order.

import { money } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { refundStatuses } from '../lib/payments.js';
import { html } from '../../browser/lib/ui.js';
import { RefundTabs } from '../components/approval.js';
import { Export, pageFilters } from '../components/export.js';
import { Page } from '../components/page.js';
import { methodFilter, methodName, moneyColumns, pageOfDocument, refundReason } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').Refund} Refund */

/** Names the ways of a refund, and what is left to pay if that is less than its amount. @param {Refund} refund */
function methods({ payouts, amount, to_pay }) {
  const names = [...new Set(payouts.map(one => methodName(one.provider)))].join(comma());
  const isLowered = to_pay && to_pay.amount !== amount.amount;
  return isLowered ? `${t('Pay only {amount}', { amount: money(to_pay) })} · ${names}` : names;
}

export default function Refunds() {
  const columns = moneyColumns(refundStatuses(), [
    { id: 'method', label: t('Refund to'), tight: true, phone: 'sub', cell: methods },
    { id: 'reason', label: t('Reason'), cut: true, width: '45%', cell: refundReason },
  ]);
  return html`
    <${Page}
      title=${t('Refunds')}
      call=${{ path: '/refunds' }}
      actions=${html`<${Export} table="refunds" query=${pageFilters(['status_in', 'provider', 'to_pay'])} />`}>
      <${RefundTabs} />
      <${DataTable}
        id="refunds"
        label=${t('Refunds')}
        path="/refunds"
        count=${false}
        link=${(/** @type {Refund} */ one) => pageOfDocument(one.id)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To approve'), query: { status_in: 'REQUESTED' } },
          { label: t('To pay out'), query: { status_in: 'APPROVED,PROCESSING' } },
          { label: t('To pay by hand'), query: { to_pay: '1' } },
          { label: t('Failed'), query: { status_in: 'FAILED' } },
        ]}
        filters=${[methodFilter(), { id: 'created', label: t('Date'), type: 'date' }]}
        columns=${columns}
        empty=${
          html`<${Empty} icon="undo-2" title=${t('No refunds yet')}>
            ${t('To pay money back, open a paid order and choose “Refund”.')}
          <//>`
        }
      />
    <//>
  `;
}
