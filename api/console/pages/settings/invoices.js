// Who issues invoices, when, and with which numbers.

import { useResource } from '../../lib/api.js';
import { showsChina } from '../../lib/foreign.js';
import { home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { EU } from '../../../browser/lib/regions.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { useSetting } from '../../components/choices.js';
import { Decimal } from '../../components/inputs.js';
import { Card, Pairs } from '../../components/page.js';
import { HeldNotice, useInvoiceCounter } from '../invoices/frame.js';
import { editorPage, FieldCard } from './frame.js';

function MailStatus() {
  /** @type {import('../../../browser/types').NotificationChannel[] | undefined} */
  const channels = useResource(may('notifications:read') && '/notification-channels').data?.data;
  const isMailed = channels?.some(one => one.status === 'ACTIVE' && one.scenes.includes('invoice.issued'));
  return (
    channels && html`
      <p class="small">
        <a href=${href('/notifications/channels')}>
          ${isMailed ? t('Buyers also get them by e-mail.') : t('To send them, turn on “Invoice by e-mail” for your mail server.')}
        </a>
      </p>
    `
  );
}

/** @param {Pick<import('./frame.js').Editor, 'values' | 'input' | 'field'>} editor */
function ExchangeRates({ values, input, field }) {
  const rates = values.exchange_rates ?? [];
  const row = (/** @type {number} */ at) => html`
    <div class="stack">
      ${input(`exchange_rates/${at}/starts_on`, t('First day'), { type: 'date' })}
      ${input(`exchange_rates/${at}/currency`, t('Currency of the invoice'))}
      ${input(`exchange_rates/${at}/tax_currency`, t('National currency'))}
      <${Decimal}
        places=${9}
        unit=${rates[at].tax_currency}
        ...${field(`exchange_rates/${at}/rate_ppb`, `1 ${rates[at].currency} =`)}
      />
    </div>
  `;

  return html`
    <${FieldCard} title=${t('Invoices in other currencies')}>
      ${input('exchange_rates', t('Exchange rates'), {
        value: rates,
        help: t('With a rate, an invoice also states its tax in your national currency. Add each new rate with its first day.'),
        add: t('Add an exchange rate'),
        blank: { currency: 'USD', tax_currency: home.value, ...rates.at(-1), starts_on: '', rate_ppb: null },
        children: row,
      })}
    <//>
  `;
}

/** @param {import('./frame.js').Editor} editor */
function Form({ values, input, field, set, changed }) {
  const counter = useInvoiceCounter();
  const country = useSetting('/config/trade')?.country ?? '';
  const isInEu = EU.includes(country);
  // There, an invoice states the date of supply. A shop that has issued one keeps its choice.
  const proposesShipped = (isInEu || country === 'JP') && values.issue_when === 'PAID' && !counter?.last_numbers.length;
  const triggers = {
    PAID: [t('When the order is paid'), t('Test payments, free orders and earlier orders get none automatically.')],
    SHIPPED: [t('When the last parcel has left'), t('Choose this if your invoices must state the date of supply.')],
    MANUAL: [t('Only by hand'), t('Open an order and choose “Issue invoice”.')],
  };
  const isRenumbered = changed.some(name => /prefix|yearly|number/.test(name));
  const hasParts = isInEu || !!values.seller_street || changed.includes('seller_street');
  const usesText = values.seller_address || changed.includes('seller_address') || field('seller_address', '').fault;
  const hasText = !hasParts || (!values.seller_street && !!usesText);
  const isChinese = country === 'CN' || home.value === 'CNY';
  const hasVatId = !['AU', 'CA', 'CN', 'JP', 'TW', 'US'].includes(country) || !!values.vat_id || changed.includes('vat_id');
  /** @type {Record<string, string>} */
  const numberNames = { AU: 'ABN', CA: t('GST/HST number'), JP: t('Registration number for qualified invoices') };
  const issuer = values.vat_id?.trim().slice(0, 2).toUpperCase().replace('EL', 'GR');
  const isForeignId = isInEu && EU.includes(issuer) && issuer !== country;
  const isMistyped = country === 'JP' && !!values.tax_no && !/^T(-?\d){13}$/.test(values.tax_no.normalize('NFKC').trim());
  const fapiao = html`
    <${Card} title=${t('China: fapiao')}>
      ${input('collects_fapiao', t('Let buyers ask for a fapiao'), {
        help: t('You issue it in the tax system, and record its number here. This also works with invoices turned off.'),
      })}
    <//>
  `;
  return html`
    <div class="stack">
      <${HeldNotice} />
      ${isChinese && fapiao}
      <${FieldCard} title=${t('Invoices')}>
        ${input('enabled', t('Issue invoices'), {
          onInput: (/** @type {boolean} */ enabled) =>
            set({ enabled, ...(enabled && proposesShipped && { issue_when: 'SHIPPED' }) }),
          help: t('Buyers download them as PDF from their order. A refund of an invoiced order always gets a credit note.'),
        })}
        ${values.enabled &&
          input('issue_when', t('When to issue'), {
            options: Object.entries(triggers).map(([value, [label]]) => [value, label]),
            help: triggers[/** @type {keyof typeof triggers} */ (values.issue_when)][1],
          })}
        ${values.enabled && html`<${MailStatus} />`}
      <//>
      <${FieldCard} title=${t('Seller')} foot=${t('Invoices that were issued stay as they are.')}>
        ${input('seller_name', t('Legal name'))}
        ${hasParts && html`
          ${input('seller_street', t('Street and number'), { help: t('E-invoices need the address in these fields.') })}
          <div class="grid-2" data-wide>
            ${input('seller_postal_code', t('Postal code'))}
            ${input('seller_city', t('City'))}
          </div>
        `}
        ${hasText && input('seller_address', t('Business address'), { lines: 3 })}
        <div class="grid-2" data-wide>
          ${input('tax_no', numberNames[country] ?? t('Tax number'))}
          ${hasVatId &&
            input('vat_id', t('VAT ID'), {
              help: isInEu
                ? t('Without it, businesses in other EU countries pay VAT.')
                : t('Begin with the letters of your country.'),
            })}
        </div>
        ${isForeignId && html`<p class="small warn">${t('This VAT ID is not one of your country.')}</p>`}
        ${isMistyped && html`<p class="small warn">${t('A registration number is a T and 13 digits.')}</p>`}
        ${input('footer', t('Text at the end'), {
          lines: 3,
          help:
            country === 'FR'
              ? t(
                  'Enter your SIREN, register, legal form and capital. For businesses, add the penalty for late payment and the €40 for recovery.',
                )
              : t('Such as bank details, trade register and managing directors.'),
        })}
        ${input('exemption_note', t('Reason for charging no tax'), {
          help: t('Printed for a small business, and for amounts at 0% that get no note automatically.'),
        })}
      <//>
    </div>
    <div class="stack">
      <${FieldCard} title=${t('Numbering')}>
        ${counter && !isRenumbered && html`
          <${Pairs}
            end
            of=${[
              [t('Next invoice'), counter.next_invoice_number],
              [t('Next credit note'), counter.next_credit_note_number],
            ]}
          />
        `}
        ${input('invoice_prefix', t('Prefix of invoices'))}
        ${input('credit_note_prefix', t('Prefix of credit notes'))}
        ${input('yearly', t('Include the year, and begin each year at 1'), { box: true })}
        ${input('first_invoice_number', t('First invoice number'))}
        ${input('first_credit_note_number', t('First credit note number'), {
          help: t('To continue the numbers of another system. Both count only for a prefix that you have never used.'),
        })}
      <//>
      ${values.enabled && !isChinese && html`<${ExchangeRates} ...${{ values, input, field }} />`}
      ${!isChinese && (showsChina() || values.collects_fapiao || changed.includes('collects_fapiao')) && fapiao}
    </div>
  `;
}

export default editorPage(Form, '/config/invoices');
