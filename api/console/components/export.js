// The button that downloads a table for a spreadsheet.

import { get } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { today } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { toast } from '../../browser/components/toast.js';

/**
 * Returns the `query` of an export that has the page's dates, and its filters with these names.
 * @param {string[]} names
 */
export const pageFilters = names => () =>
  Object.fromEntries(Object.entries(route.value.query).filter(([name]) => names.includes(name) || name.startsWith('created_')));

/**
 * @param {{ table: 'products' | 'stock' | 'prices' | 'redirects' | 'orders' | 'past-orders' | 'customers' | 'payments' | 'receipts' | 'refunds' | 'ledger'
 *   | 'invoices' | 'invoice-pdfs' | 'fapiao-requests' | 'subscribers' | 'reviews' | 'gift-cards',
 *   name?: string, label?: string, query?: () => Record<string, string> }} props
 * `query`: filters, for the tables that have some. `name`: that of the file.
 */
export function Export({ table, name = table, label = t('Export'), query = () => ({}) }) {
  const [busy, setBusy] = useState(false);
  const run = async () => {
    setBusy(true);
    try {
      // A workbook keeps leading zeros of codes, which spreadsheets remove from CSV.
      const format = table === 'invoice-pdfs' ? undefined : (query().format ?? 'xlsx');
      const { headers, body } = await get(`/exports/${table}`, { ...query(), format });
      // The server's name has the time of a past state.
      const named = query().as_of && /filename="([^"]+)"/.exec(headers.get('content-disposition') ?? '')?.[1];
      download(body, named || `${name}-${today()}.${format ?? 'zip'}`);
    } catch (error) {
      toast(/** @type {any} */ (error).words ?? t('Can’t reach the server'));
    } finally {
      setBusy(false);
    }
  };
  return html`
    <button type="button" class="btn" aria-busy=${busy} disabled=${busy} onClick=${run}>
      <${Icon} name="download" size="s" />
      ${label}
    </button>
  `;
}
