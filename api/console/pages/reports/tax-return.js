// The sales of a period as tax returns divide them: by reason, place and rate.

import { useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { taxFlags, taxPlaceName, taxRateText, taxReasons } from '../../lib/tax-reasons.js';
import { html } from '../../../browser/lib/ui.js';
import { Card } from '../../components/page.js';
import { Reason } from '../../components/state.js';
import { ReportExport } from './frame.js';

/** @typedef {import('../../../browser/types').TaxReturnRow} TaxReturnRow */

const PATH = '/reports/tax-return';

/** @param {TaxReturnRow} one */
function row(one) {
  const notes = [
    taxReasons()[one.reason],
    one.digital && t('Digital goods'),
    one.sold_in && t('sold in {quarter}', { quarter: one.sold_in }),
    one.vat_id,
  ];
  return html`
    <tr>
      <td class="wrap">
        <div>${[taxPlaceName(one.place), taxRateText(one.rate_ppm)].filter(Boolean).join(' · ')}</div>
        <div class="small dim">${notes.filter(Boolean).join(' · ')}</div>
        ${one.test && html`<div class="small warn">${t('Test payment')}</div>`}
      </td>
      <td class="end">${money(one.taxable)}</td>
      <td class="end">${money(one.tax)}</td>
    </tr>
    ${one.components.map(part => html`
      <tr class="small dim">
        <td colspan="2">
          ${part.name} ${taxRateText(part.rate_ppm)}
        </td>
        <td class="end">${money({ ...one.tax, amount: part.tax_minor })}</td>
      </tr>
    `)}
  `;
}

/** @param {import('../../../browser/types').TaxFlaggedOrder} order */
const flaggedOrder = ({ order_no, number, flags }) => html`
  <li class="card-part" key=${order_no}>
    <a href=${href(`/orders/${order_no}`)}>${number}</a>
    ${flags.map(flag => html`
      <p class="small dim">${taxFlags()[flag]}</p>
    `)}
  </li>
`;

/** @param {{ query: Record<string, any>, currency: string }} props */
export function TaxReturn({ query, currency }) {
  const { data, error, old } = useResource(PATH, query);
  /** @type {TaxReturnRow[]} */
  const rows = data?.rows.filter((/** @type {TaxReturnRow} */ one) => one.tax.currency === currency) ?? [];
  if (error)
    return html`
      <${Card} title=${t('For your tax return')}>
        <${Reason} of=${error} />
      <//>
    `;
  if (rows.every(one => one.reason === 'UNRECORDED')) return null;

  return html`
    <${Card}
      flush
      title=${t('For your tax return')}
      end=${html`<${ReportExport} path=${PATH} query=${query} label=${t('Download')} />`}
      foot=${t('Imported orders are left out. The file also leaves out test payments.')}>
      <table class="table" aria-busy=${old}>
        <thead>
          <tr>
            <th>${t('Tax rate')}</th>
            <th class="end">${t('Sales before tax')}</th>
            <th class="end">${t('Tax')}</th>
          </tr>
        </thead>
        <tbody>${rows.map(row)}</tbody>
      </table>
    <//>
    ${data.flagged.length > 0 && html`
      <${Card}
        flush
        title=${t('Check before you file')}
        foot=${t('To take an order off this list without a correction, give it the tag tax-checked.')}>
        <ul>${data.flagged.map(flaggedOrder)}</ul>
      <//>
    `}
  `;
}
