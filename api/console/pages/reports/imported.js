// The note that a report counts imported orders, which the tax report leaves out.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { reportQuery } from './range.js';

/** Nothing unless the range has imported sales. @param {{ filters?: Record<string, string>, currency?: string }} props */
export function ImportedNote({ filters, currency }) {
  const { from, to, as_of } = reportQuery();
  const { data } = useResource('/reports/sales', { from, to, as_of, ...filters, currency, dim: 'channel', metrics: 'net_sales' });
  if (!data?.rows.some((/** @type {import('../../../browser/types').SalesRow} */ row) => row.keys[0]?.id === 'imported'))
    return null;
  return html`
    <p class="small dim">
      ${t('This report includes imported orders. The tax report leaves them out, unless you include them there.')}
    </p>
  `;
}
