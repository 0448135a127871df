// All invoices and credit notes, and their files for the accountant.

import { useResource } from '../lib/api.js';
import { monthOptions, today } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { EU } from '../../browser/lib/regions.js';
import { href, route, setQuery } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Money } from '../../browser/components/basic.js';
import { Export, pageFilters } from '../components/export.js';
import { Select } from '../../browser/components/fields.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { dayText, FileButtons, paperNote, signed } from './invoices/documents.js';
import { InvoicesPage, useInvoiceSettings } from './invoices/frame.js';

/** @typedef {import('../../browser/types').Invoice} Invoice */

function filters() {
  const { q, ...others } = pageFilters(['q', 'type', 'issued_gte', 'issued_lte'])();
  return { ...others, number: q };
}

/** Returns the filters of a month. @param {string} month such as 2026-11 */
function daysOf(month) {
  const [year, count] = month.split('-').map(Number);
  return { issued_gte: `${month}-01`, issued_lte: new Date(Date.UTC(year, count, 0)).toISOString().slice(0, 10) };
}

function MonthChoice() {
  const { issued_gte: first = '', issued_lte: last } = route.value.query;
  const months = monthOptions(today().slice(0, 7));
  const [chosen] = months.find(([month]) => first === `${month}-01` && last === daysOf(month).issued_lte) ?? [''];
  return html`
    <${Select}
      unseen
      data-size="s"
      label=${t('Choose a month')}
      value=${chosen}
      options=${[['', first || last ? t('Choose a month') : t('All months')], ...months]}
      onInput=${(/** @type {string} */ month) =>
        setQuery({ ...(month ? daysOf(month) : { issued_gte: '', issued_lte: '' }), cursor: undefined, from: undefined })
      }
    />
  `;
}

/** @param {'net_minor' | 'tax_minor' | 'gross_minor'} name */
const amount = name => (/** @type {Invoice} */ one) => html`<${Money} of=${signed(one, name)} />`;

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'number', label: t('Document number'), tight: true, phone: 'title', cell: one => one.number },
  { id: 'date', label: t('Date'), tight: true, cell: one => dayText(one.issued_on) },
  { id: 'order', label: t('Order'), tight: true, cell: one => one.order_number },
  { id: 'buyer', label: t('Bill to'), cut: true, width: '35%', phone: 'sub', cell: ({ buyer }) => buyer?.company ?? buyer?.name },
  { id: 'note', label: t('Note'), tight: true, cell: one => html`<span class="dim">${paperNote(one)}</span>` },
  { id: 'net', label: t('Net amount'), end: true, tight: true, off: true, cell: amount('net_minor') },
  { id: 'tax', label: t('Tax'), end: true, tight: true, cell: amount('tax_minor') },
  { id: 'gross', label: t('Total'), end: true, tight: true, phone: 'end', cell: amount('gross_minor') },
  { id: 'pdf', label: t('File'), end: true, tight: true, phone: 'state', cell: one => html`<${FileButtons} of=${one} />` },
];

export default function Invoices() {
  const settings = useInvoiceSettings();
  /** @type {Invoice | undefined} */
  const any = useResource('/invoices', { limit: 1 }).data?.data[0];
  const hasXml = EU.includes(any?.seller.country ?? '') || 'lacks_xml' in route.value.query;
  const files = () => ({ ...filters(), ...(hasXml && { xml: '1' }) });
  const setUp = html`
    <a class="btn" data-kind="main" href=${href('/settings/invoices')}>
      ${t('Set up invoices')}
    </a>
  `;
  const advice =
    settings?.enabled && settings.issue_when !== 'MANUAL'
      ? t(
          'New orders get theirs automatically, unless they have a test payment. For an earlier order, open it and choose “Issue invoice”.',
        )
      : t('Open an order and choose “Issue invoice”.');
  return html`
    <${InvoicesPage}
      path="/invoices"
      actions=${
        any && html`
          <${Export} table="invoices" query=${filters} />
          ${any.buyer && html`<${Export} table="invoice-pdfs" label=${t('Download all PDFs')} query=${files} />`}
        `
      }>
      <${DataTable}
        id="invoices"
        label=${t('Invoices')}
        path="/invoices"
        count=${false}
        search=${t('Whole document number')}
        searchAs="number"
        link=${may('orders:read') ? (/** @type {Invoice} */ one) => href(`/orders/${one.order_no}`) : undefined}
        views=${[
          { label: t('All'), query: {} },
          { label: t('Invoices'), query: { type: 'INVOICE' } },
          { label: t('Credit notes'), query: { type: 'CREDIT_NOTE' } },
          ...(hasXml ? [{ label: t('Without e-invoice'), query: { lacks_xml: '1' } }] : []),
        ]}
        filters=${[{ id: 'issued', label: t('Date'), type: 'date' }]}
        tools=${html`<${MonthChoice} />`}
        columns=${columns()}
        empty=${
          settings?.enabled === false ? html`
            <${Empty} icon="file-text" title=${t('Invoices are turned off')} action=${may('settings:write') && setUp}>
              ${t('Enter your company’s details once. Each order then gets a numbered invoice, and each refund a credit note.')}
            <//>
          ` : html`
            <${Empty} icon="file-text" title=${t('No invoices yet')}>
              ${advice}
            <//>
          `
        }
      />
    <//>
  `;
}
