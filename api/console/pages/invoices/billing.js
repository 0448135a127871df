// The billing data of an order: its dialogs, and its request for a 发票.

import { send } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { AddressFields } from '../../components/address.js';
import { Badge, Copy } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { Pairs } from '../../components/page.js';
import { Banner } from '../../components/state.js';

/** @typedef {import('../../../browser/types').OrderBilling & { version?: number, order: NonNullable<import('../../../browser/types').OrderBilling['order']> }} Billing */
/** @typedef {import('../../../browser/types').FapiaoTitle} FapiaoTitle */
/** @typedef {import('../../components/form.js').Binder} Binder */

/** @returns {Record<string, string>} */
const fapiaoKinds = () => ({
  PERSON: t('Ordinary fapiao for a person'),
  ORDINARY: t('Ordinary fapiao for a company'),
  SPECIAL: t('Special VAT fapiao'),
});

/** @param {FapiaoTitle | null} [title] */
const kindOf = title => (title?.holder === 'PERSON' ? 'PERSON' : (title?.kind ?? ''));

/** @param {FapiaoTitle} title */
export const fapiaoKind = title => fapiaoKinds()[kindOf(title)];

/** Returns the names and labels of the fields of a kind of 发票. @param {string} kind @returns {string[][]} */
const fapiaoFields = kind => [
  ['title', t('Fapiao title')],
  ...(kind === 'PERSON' ? [] : [['tax_no', t('Taxpayer number')]]),
  ...(kind === 'SPECIAL'
    ? [
        ['registered_address', t('Registered address')],
        ['registered_phone', t('Registered phone')],
        ['bank_name', t('Bank name')],
        ['bank_account', t('Bank account number')],
      ]
    : []),
  ['email', t('E-mail for the fapiao')],
];

/** @param {Billing} billing */
export function fapiaoBadge({ fapiao_no, fapiao_gross_minor, order }) {
  if (fapiao_no && fapiao_gross_minor !== order.gross_minor)
    return html`
      <${Badge} tone="bad" glyph="alert">
        ${t('To reverse')}
      <//>
    `;
  if (fapiao_no)
    return html`
      <${Badge} tone="good" glyph="full">
        ${t('Fapiao issued')}
      <//>
    `;
  if (!order.gross_minor) return html`<${Badge} glyph="stop">${t('Not needed')}<//>`;
  return order.is_paid ? html`
    <${Badge} tone="warn" glyph="half">
      ${t('To issue')}
    <//>
  ` : html`
    <${Badge} glyph="wait">${t('Unpaid')}<//>
  `;
}

/** @param {{ field: Binder, at: string, delivery?: object }} props `at` begins the paths; a new address begins as `delivery`. */
function InvoiceFields({ field, at, delivery }) {
  const address = field(`${at}address`, t('Use a different billing address'));
  return html`
    <div class="grid-2">
      <${Text} ...${field(`${at}company`, t('Company'))} />
      <${Text} ...${field(`${at}vat_id`, t('VAT ID'))} />
    </div>
    <${Check}
      ...${address}
      onInput=${(/** @type {boolean} */ on) => address.onInput(on ? { ...delivery, company: undefined } : null)}
    />
    ${address.value && html`<${AddressFields} hasCompany=${false} field=${field} at=${`${at}address`} />`}
  `;
}

/** @param {{ field: Binder }} props */
function FapiaoFields({ field }) {
  const { label, value, onInput } = field('fapiao', t('Fapiao'));
  /** @param {string} kind */
  const choose = kind => {
    const kept = Object.fromEntries(fapiaoFields(kind).map(([name]) => [name, value?.[name] ?? '']));
    onInput(kind ? { ...kept, ...(kind === 'PERSON' ? { holder: kind } : { holder: 'COMPANY', kind }) } : null);
  };
  const options = [['', t('No fapiao')], ...Object.entries(fapiaoKinds())];
  return html`
    <${Select} label=${label} value=${kindOf(value)} options=${options} onInput=${choose} />
    ${value && html`
      <div class="grid-2">
        ${fapiaoFields(kindOf(value)).map(([name, label]) => html`
          <${Text} key=${name} ...${field(`fapiao/${name}`, label)} />
        `)}
      </div>
    `}
  `;
}

/** @param {{ billing: Billing, delivery?: object, hasInvoice: boolean, hasFapiao: boolean, onClose: () => void }} props */
export const BillingDialog = ({ billing, delivery, hasInvoice, hasFapiao, onClose }) => html`
  <${FormDialog}
    title=${t('Edit billing details')}
    initial=${billing.details}
    write=${(/** @type {object} */ details) =>
      send('PUT', `/orders/${billing.order_no}/billing`, details, { version: billing.version })
    }
    onClose=${onClose}>
    ${(/** @type {Binder} */ field) => html`
      ${hasInvoice && html`<${InvoiceFields} field=${field} at="" delivery=${delivery} />`}
      ${hasFapiao && html`<${FapiaoFields} field=${field} />`}
    `}
  <//>
`;

/** @param {{ invoice: import('../../../browser/types').Invoice, billing: Billing, delivery?: object, onClose: () => void }} props */
export const CorrectDialog = ({ invoice, billing, delivery, onClose }) => html`
  <${FormDialog}
    title=${t('Correct invoice {no}', { no: invoice.number })}
    note=${t(
      'A credit note cancels it. The new invoice has these details, and the seller from your settings. To lower the amount, refund instead.',
    )}
    verb=${t('Issue new invoice')}
    done=${t('Invoice issued')}
    initial=${{ billing: { ...billing.details, fapiao: undefined } }}
    write=${(/** @type {object} */ body) => send('POST', `/invoices/${invoice.id}/correct`, body)}
    onClose=${onClose}>
    ${(/** @type {Binder} */ field) => html`<${InvoiceFields} field=${field} at="billing/" delivery=${delivery} />`}
  <//>
`;

/** Has all that the tax system asks for, to be copied. @param {{ billing: Billing, onClose: () => void }} props */
export function FapiaoDialog({ billing, onClose }) {
  const { order_no, order, fapiao_no, fapiao_gross_minor: recorded, details } = billing;
  const title = /** @type {any} */ (details?.fapiao);
  const amount = (/** @type {number} */ amount) => money({ amount, currency: order.currency });
  const copied = (/** @type {string} */ text) => html`
    <span class="line copied">
      ${text} <${Copy} text=${text} />
    </span>
  `;
  const facts = title ? fapiaoFields(kindOf(title)).filter(([name]) => title[name]) : [];
  /** @param {{ fapiao_no?: string }} values */
  const write = values => send('POST', `/fapiao-requests/${order_no}/number`, { fapiao_no: values.fapiao_no || null });
  return html`
    <${FormDialog}
      title=${t('Fapiao for order {no}', { no: order.number })}
      note=${title && fapiaoKind(title)}
      initial=${{ fapiao_no }}
      required=${fapiao_no ? [] : ['fapiao_no']}
      ...${{ write, onClose }}>
      ${(/** @type {Binder} */ field) => html`
        ${recorded !== null && recorded !== order.gross_minor && html`
          <${Banner}
            tone="warn"
            text=${t('It was issued for {amount}, but the order has changed. Reverse it in the tax system first.', {
              amount: amount(recorded),
            })}
          />
        `}
        <${Pairs}
          of=${[
            ...facts.map(([name, label]) => [label, copied(title[name])]),
            ...order.rates.map(rate => [
              t('Tax rate {rate}%', { rate: String(rate.tax_rate_ppm / 10_000) }),
              t('{gross}, of which {tax} is tax', { gross: amount(rate.gross_minor), tax: amount(rate.tax_minor) }),
            ]),
            [t('Total'), html`<b class="strong">${amount(order.gross_minor)}</b>`],
          ]}
        />
        <${Text}
          autofocus
          ...${field('fapiao_no', t('Fapiao number'))}
          help=${
            fapiao_no
              ? t('Empty the field if the fapiao was reversed and has no successor.')
              : t('Issue the fapiao in the tax system, then enter its number. The buyer sees it.')
          }
        />
      `}
    <//>
  `;
}
