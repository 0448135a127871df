// Disputes, and refunds that were made in a provider's dashboard.

import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { reversalStatuses } from '../lib/payments.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Time } from '../../browser/components/basic.js';
import { Page } from '../components/page.js';
import { methodName, moneyColumns } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').Reversal} Reversal */

export default function Reversals() {
  const amount = (/** @type {Reversal} */ one) => html`<b class="strong">${one.amount ? money(one.amount) : '–'}</b>`;
  const nextStep = (/** @type {Reversal} */ { review, respond_by, unsettled_minor }) =>
    respond_by ? html`
      ${t('Respond by')} <${Time} at=${respond_by} exact />
    ` : review ? (
      t('Reviewed')
    ) : unsettled_minor ? (
      t('Check what the buyer is owed')
    ) : (
      t('To review')
    );
  const columns = moneyColumns(reversalStatuses(), [
    { id: 'method', label: t('Payment method'), tight: true, cell: one => methodName(one.provider) },
    { id: 'next', label: t('Next step'), cut: true, width: '45%', phone: 'sub', cell: nextStep },
  ]).map(column => (column.id === 'amount' ? { ...column, cell: amount } : column));
  return html`
    <${Page} title=${t('Disputes')} note=${t('Disputes, and refunds that were made at a provider')} call=${{ path: '/reversals' }}>
      <${DataTable}
        id="reversals"
        label=${t('Disputes')}
        path="/reversals"
        count=${false}
        link=${(/** @type {Reversal} */ one) => href(`/reversals/${one.id}`)}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To review'), query: { flagged: '1' } },
          { label: t('Undecided'), query: { status_in: 'INQUIRY,OPEN' } },
          { label: t('Refunds'), query: { status_in: 'SUSPECTED,REFUNDED,FAILED' } },
        ]}
        columns=${columns}
        empty=${
          html`<${Empty} icon="shield-check" title=${t('No disputes')}>
            ${t('If a buyer disputes a payment, or somebody refunds one in the provider’s dashboard, it appears here.')}
          <//>`
        }
      />
    <//>
  `;
}
