// How lists and orders show an invoice or a credit note.

import { get } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { toast } from '../../../browser/components/toast.js';

/** @typedef {import('../../../browser/types').Invoice} Invoice */

/** @param {string} day such as 2026-11-20 */
export const dayText = day => time(day, { dateStyle: 'medium', timeZone: 'UTC' });

/** The amounts of a credit note are negative. @param {Invoice} paper @param {'net_minor' | 'tax_minor' | 'gross_minor'} name */
export const signed = (paper, name) => ({
  amount: paper.type === 'INVOICE' ? paper[name] : 0 - paper[name],
  currency: paper.currency,
});

/** Names the document that this one belongs to. @param {Invoice} paper */
export function paperNote({ corrects, cancelled_by, replacement }) {
  if (cancelled_by) return t('Cancelled by {no}', { no: cancelled_by });
  if (corrects)
    return corrects.is_cancelled ? t('Cancels {no}', { no: corrects.number }) : t('Corrects {no}', { no: corrects.number });
  if (replacement) return t('Replaces {no}', { no: replacement.number });
}

/** Says why a business has not got its electronic invoice. @param {Invoice} paper */
export function xmlNote({ expects_xml, xml_obstacle }) {
  /** @type {Record<string, string>} */
  const notes = {
    SELLER_INCOMPLETE: t('No e-invoice: enter your VAT ID in the settings, then correct the invoice.'),
    BUYER_INCOMPLETE: t('No e-invoice: correct the invoice, and add the buyer’s address.'),
    TAX_UNEXPLAINED: t('No e-invoice: an amount has no tax and no reason for it.'),
  };
  if (expects_xml && xml_obstacle) return notes[xml_obstacle] ?? t('No e-invoice: its standard can’t express these amounts.');
}

/** Only people who see the buyer get the files. @param {{ of: Invoice }} props */
export function FileButtons({ of: { id, number, buyer, expects_xml, xml_obstacle } }) {
  /** @param {string} type */
  const save = type =>
    get(`/invoices/${id}/${type}`).then(
      ({ body }) => download(body, `${number.replaceAll('/', '-')}.${type}`),
      error => toast(error.words ?? t('Can’t reach the server')),
    );
  return (
    buyer && html`
      ${expects_xml && !xml_obstacle && html`
        <button
          type="button"
          class="btn"
          data-kind="quiet"
          data-size="s"
          aria-label=${t('E-invoice {no} as XML', { no: number })}
          onClick=${() => save('xml')}>
          XML
        </button>
      `}
      <${Tool} kind="quiet" icon="download" label=${t('Download {no}', { no: number })} onClick=${() => save('pdf')} />
    `
  );
}
