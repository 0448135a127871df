// The orders whose buyers want a 发票. Only the tax system issues one; staff record its number.

import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { mayInvoice } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Money } from '../../../browser/components/basic.js';
import { Export, pageFilters } from '../../components/export.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { fapiaoBadge, FapiaoDialog, fapiaoKind } from './billing.js';
import { InvoicesPage, useInvoiceSettings } from './frame.js';

/** @typedef {import('./billing.js').Billing} Billing */

export default function FapiaoRequests() {
  const [chosen, choose] = useState(/** @type {Billing | null} */ (null));
  const isOff = useInvoiceSettings()?.collects_fapiao === false;
  const { status, due } = route.value.query;
  /** @param {Billing} one */
  const number = one =>
    mayInvoice() ? html`
      <button type="button" class="btn" data-size="s" onClick=${() => choose(one)}>
        ${one.fapiao_no ?? t('Record number')}
      </button>
    ` : (
      one.fapiao_no
    );
  /** @type {import('../../components/table.js').Column[]} */
  const columns = [
    {
      id: 'order',
      label: t('Order'),
      tight: true,
      phone: 'title',
      cell: one => html`
        ${one.order.number} <span class="only-phone">${fapiaoBadge(one)}</span>
      `,
    },
    { id: 'title', label: t('Fapiao title'), cut: true, width: '40%', phone: 'sub', cell: one => one.details?.fapiao.title },
    { id: 'kind', label: t('Type'), tight: true, cell: ({ details }) => details && fapiaoKind(details.fapiao) },
    { id: 'status', label: t('Status'), tight: true, cell: fapiaoBadge },
    {
      id: 'gross',
      label: t('Total'),
      end: true,
      tight: true,
      phone: 'end',
      cell: ({ order }) => html`<${Money} of=${{ amount: order.gross_minor, currency: order.currency }} />`,
    },
    { id: 'number', label: t('Fapiao number'), end: true, tight: true, phone: 'state', cell: number },
  ];
  const empty = html`
    <${Empty} icon="receipt-text" title=${t('No fapiao requests here')}>
      ${isOff
        ? t('Buyers can ask for a fapiao once you turn it on in the settings.')
        : t('Buyers ask for a fapiao at checkout or on the page of their order.')}
    <//>
  `;
  return html`
    <${InvoicesPage} path="/fapiao-requests" actions=${html`<${Export} table="fapiao-requests" query=${pageFilters(['status', 'due'])} />`}>
      <${DataTable}
        id="fapiao"
        label=${t('Fapiao requests')}
        path="/fapiao-requests"
        rowKey="order_no"
        count=${false}
        link=${(/** @type {Billing} */ one) => href(`/orders/${one.order_no}`)}
        views=${[
          { label: t('Without a number'), query: {} },
          { label: t('To issue'), query: { due: '1' } },
          { label: t('Fapiao issued'), query: { status: 'ISSUED' } },
          { label: t('To reverse'), query: { status: 'ISSUED', due: '1' } },
        ]}
        columns=${columns}
        empty=${empty}
        noMatch=${status && due ? html`<${Empty} icon="circle-check" title=${t('No fapiao has to be reversed')} />` : empty}
      />
      ${chosen && html`<${FapiaoDialog} billing=${chosen} onClose=${() => choose(null)} />`}
    <//>
  `;
}
