// The report of tax: taxed and untaxed sales and the tax, by rate and by region.

import { useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Check } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { ReportFigure, SalesFigure } from './figures.js';
import { ReportFrame } from './frame.js';
import { chosenCurrency, reportQuery } from './range.js';
import { SalesTable } from './sales-table.js';
import { InvoiceComparison } from './tax-invoices.js';
import { TaxReturn } from './tax-return.js';

const PATH = '/reports/tax';
/** All channels but that of past orders. */
const OWN_CHANNELS = 'cart,api,manual,restock';
const METRICS = ['net_sales', 'shipping', 'taxable', 'tax', 'total_sales'];

/** By the values of `tax_status`. @returns {Record<string, import('./figures.js').Term>} */
const statuses = () => ({
  taxed: { name: t('Taxed sales'), about: t('Net sales and shipping on which tax was charged, without that tax.') },
  untaxed: {
    name: t('Untaxed sales'),
    about: t('Net sales and shipping with a rate of 0%, or to a place for which you have no rate.'),
  },
  none: {
    name: t('Sales of imported orders'),
    about: t('Net sales and shipping of imported orders. It is unknown which of them were taxed.'),
  },
});

export default function TaxReport() {
  const [{ from, to, as_of }, hasPast] = [reportQuery(), !!route.value.query.past];
  const query = { from, to, as_of, channel: hasPast ? undefined : OWN_CHANNELS };
  const [whole, rates] = [useResource(PATH, query), useResource(PATH, { ...query, dim: 'tax_rate' })];
  const parts = useResource(PATH, { ...query, dim: 'tax_status' });
  // The figures and the tables must not show different ranges as if all were current.
  const report = {
    ...whole,
    data: parts.data && rates.data && whole.data,
    error: whole.error ?? rates.error ?? parts.error,
    old: whole.old || rates.old || parts.old,
  };
  const currencies = report.data?.totals.map((/** @type {any} */ one) => one.currency) ?? [];
  const isChosen = (/** @type {any} */ row) => row.currency === chosenCurrency(currencies);
  /** @param {string} title @param {string} head @param {any} data */
  const table = (title, head, data) => html`
    <${Card}
      flush
      title=${title}
      foot=${
        data.rows.some((/** @type {any} */ row) => row.keys[0]?.id === 'none') && t('The rate is unknown for imported orders.')
      }>
      <${SalesTable} head=${head} rows=${data.rows.filter(isChosen)} total=${data.totals.find(isChosen)} metrics=${METRICS} main="tax" />
    <//>
  `;
  /** @param {[string, import('./figures.js').Term]} status */
  const part = ([id, term]) => {
    const row = parts.data.rows.find((/** @type {any} */ one) => isChosen(one) && one.keys[0]?.id === id);
    const value = row?.figures.taxable ?? { amount: 0, currency: chosenCurrency(currencies) };
    return (row || id !== 'none') && html`<${ReportFigure} ...${term} metric="taxable" cell=${row?.cell} value=${value} show=${money} />`;
  };
  const tools = html`
    <${Check}
      label=${t('Include imported orders')}
      value=${hasPast}
      onInput=${(/** @type {boolean} */ on) => setQuery({ past: on ? 1 : undefined })}
    />
  `;
  return html`
    <${ReportFrame} title=${t('Tax report')} path=${PATH} without=${['compare']} ...${{ query, report, currencies, tools }}>
      ${(/** @type {any} */ data) => html`
        <div class="figures">
          ${Object.entries(statuses()).map(part)}
          ${['tax', 'total_sales'].map(metric => html`
            <${SalesFigure} metric=${metric} total=${data.totals.find(isChosen)} />
          `)}
        </div>
        ${may('payments:read') && html`<${TaxReturn} query=${{ from, to, as_of }} currency=${chosenCurrency(currencies)} />`}
        ${rates.data.rows.some(isChosen) && table(t('By tax rate'), t('Tax rate'), rates.data)}
        ${table(t('By rate and region'), `${t('Tax rate')} / ${t('Country or region')}`, data)}
        ${data.invoices && html`<${InvoiceComparison} of=${data.invoices} currency=${chosenCurrency(currencies)} />`}
      `}
    <//>
  `;
}
