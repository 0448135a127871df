// The invoices and credit notes of an order, its billing data, and its request for a 发票.

import { send, useList, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { addressText } from '../../../browser/lib/regions.js';
import { may, mayInvoice } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon, Money } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Card, Pairs } from '../../components/page.js';
import { BillingDialog, CorrectDialog, fapiaoBadge, FapiaoDialog, fapiaoKind } from '../invoices/billing.js';
import { dayText, FileButtons, paperNote, signed, xmlNote } from '../invoices/documents.js';
import { HeldNotice, useInvoiceSettings } from '../invoices/frame.js';

/** @typedef {import('../../../browser/types').Invoice} Invoice */
/** @typedef {import('../invoices/billing.js').Billing} Billing */

/** @param {{ order: import('../../../browser/types').Order }} props */
export function Invoices({ order }) {
  const settings = useInvoiceSettings();
  /** @type {Billing | undefined} */
  const billing = useResource(`/orders/${order.order_no}/billing`).data;
  /** @type {Invoice[]} */
  const papers = useList(may('payments:read') && '/invoices', { order_no: order.order_no }).data?.data ?? [];
  const [dialog, open] = useState(/** @type {any} */ (null));
  if (!billing) return null;
  const { details, fapiao_no } = billing;
  const { is_invoiced: isInvoiced, gross_minor: gross } = billing.order;
  const valid = papers.find(paper => paper.type === 'INVOICE' && !paper.cancelled_by);
  const hasInvoice = !!settings?.enabled && !isInvoiced;
  const hasFapiao = !!(settings?.collects_fapiao || details?.fapiao) && !fapiao_no;
  const facts = [
    [t('Company'), details?.company],
    [t('VAT ID'), details?.vat_id],
    [t('Billing address'), details?.address && [details.address.name, addressText(details.address)].filter(Boolean).join(', ')],
  ].filter(([, value]) => value);
  if (!papers.length && !facts.length && !details?.fapiao && !(gross && (hasInvoice || hasFapiao))) return null;

  const props = { billing, delivery: order.address, onClose: () => open(null) };
  /** The dialog keeps the data with which it was opened. @param {string} label @param {any} Dialog @param {object} [more] */
  const button = (label, Dialog, more) =>
    mayInvoice() && html`
      <button type="button" class="btn" data-size="s" onClick=${() => open(html`<${Dialog} ...${props} ...${more} />`)}>
        ${label}
      </button>
    `;
  const trigger = settings?.issue_when ?? 'MANUAL';
  const needsSupplyDate = trigger === 'PAID' && order.taxes?.some(tax => tax.category === 'K');
  const plan = {
    PAID: !order.test && !billing.order.is_paid && t('It is issued when the order is paid.'),
    SHIPPED:
      !order.test &&
      !['SHIPPED', 'DELIVERED'].includes(order.fulfilment_status) &&
      t('It is issued when the last parcel has left.'),
    MANUAL: false,
  }[needsSupplyDate ? 'SHIPPED' : trigger];
  return html`
    ${hasInvoice && html`<${HeldNotice} />`}
    <${Card}
      title=${t('Invoice')}
      end=${
        details &&
        (hasInvoice || hasFapiao) &&
        button(hasInvoice ? t('Edit billing details') : t('Edit fapiao request'), BillingDialog, { hasInvoice, hasFapiao })
      }
      flush>
      ${papers.toReversed().map(paper => html`
        <${Row}
          key=${paper.id}
          icon=${paper.type === 'INVOICE' ? 'file-text' : 'undo-2'}
          name=${
            paper.type === 'INVOICE' ? t('Invoice {no}', { no: paper.number }) : t('Credit note {no}', { no: paper.number })
          }
          note=${[dayText(paper.issued_on), paperNote(paper), paper === valid && xmlNote(paper)].filter(Boolean).join(' · ')}>
          ${paper === valid && details && button(t('Correct invoice'), CorrectDialog, { invoice: paper })}
          <b class="strong">
            <${Money} of=${signed(paper, 'gross_minor')} />
          </b>
          <${FileButtons} of=${paper} />
        <//>
      `)}
      ${hasInvoice && gross > 0 && html`
        <${Row} icon="file-text" name=${t('No invoice yet')} note=${plan}>
          ${button(t('Issue invoice'), IssueDialog, { isTest: order.test })}
        <//>
      `}
      ${details?.fapiao && html`
        <${Row}
          icon="receipt-text"
          name=${details.fapiao.title}
          note=${[fapiaoKind(details.fapiao), fapiao_no].filter(Boolean).join(' · ')}>
          ${fapiaoBadge(billing)}
          ${button(fapiao_no ? t('Change number') : t('Record number'), FapiaoDialog)}
        <//>
      `}
      ${facts.length > 0 && html`
        <div class="card-part">
          <${Pairs} of=${facts} />
        </div>
      `}
    <//>
    ${dialog}
  `;
}

/** @param {{ icon: string, name: string, note?: any, children: any }} props */
const Row = ({ icon, name, note, children }) => html`
  <div class="card-part line paper-row" data-gap="l">
    <${Icon} name=${icon} />
    <span class="two-lines">
      <b class="strong">${name}</b>
      ${note && html`<small class="faint">${note}</small>`}
    </span>
    <span class="end line">${children}</span>
  </div>
`;

/** @param {{ billing: Billing, isTest?: boolean, onClose: () => void }} props */
const IssueDialog = ({ billing: { order_no, order }, isTest, onClose }) => html`
  <${FormDialog}
    title=${t('Issue an invoice for {amount}?', { amount: money({ amount: order.gross_minor, currency: order.currency }) })}
    verb=${t('Issue invoice')}
    done=${t('Invoice issued')}
    write=${() => send('POST', '/invoices', { order_no })}
    onClose=${onClose}>
    ${() => html`
      <p>${t('It gets the next number, and the buyer can download it. After that, only a credit note can cancel it.')}</p>
      ${isTest && html`<p class="warn">${t('This order has a test payment, but the invoice counts in your books.')}</p>`}
    `}
  <//>
`;
