// What a buyer wants on the invoice, at checkout and on the order's page, and the order's invoices.

import { Icon } from '../../browser/components/basic.js';
import { Check, Select, Text } from '../../browser/components/fields.js';
import { download } from '../../browser/lib/browser.js';
import { money } from '../../browser/lib/format.js';
import { isAtHome, t } from '../../browser/lib/i18n.js';
import { addressText } from '../../browser/lib/regions.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { AddressFields, CompanyField, addressIn } from './address.js';
import { get, getFile, send } from './api.js';
import { EditForm, useForm } from './form.js';
import { Failure, useAction } from './page.js';
import { VatOfOrder } from './vat-result.js';
import { isInWechat } from './wechat.js';

/** @typedef {ReturnType<typeof useForm>} Form */

/** Keeps the names apart from those of the delivery address, which is in the same form. */
const PREFIX = 'billing_';
/** Domestic buyers in these countries are asked for no VAT id. */
const WITHOUT_VAT_IDS = ['AU', 'CA', 'CN', 'JP', 'KR', 'NZ', 'TW', 'US'];
/** @type {Record<string, string>} */
const VAT_EXAMPLES = { AT: 'ATU12345678', ES: 'ESB12345678', FR: 'FR12345678901', GB: 'GB123456789', IT: 'IT12345678901' };
const SPECIAL_FIELDS = ['registered_address', 'registered_phone', 'bank_name', 'bank_account'];
/** The shop issues documents a moment after the step of the order that causes them. */
const ISSUE_WAIT_MS = 2_000;

/** @param {Record<string, string>} values @param {(name: string) => string} rename */
const renamed = (values, rename) => Object.fromEntries(Object.entries(values).map(([name, value]) => [rename(name), value]));

/** Returns the part of the checkout's form that has the billing data. @param {Form} form @param {string} country @returns {Form} */
export function billingPart(form, country) {
  const own = Object.fromEntries(Object.entries(form.values).filter(([name]) => name.startsWith(PREFIX)));
  return {
    ...form,
    values: { country, ...renamed(own, name => name.slice(PREFIX.length)) },
    set: some => form.set(renamed(some, name => PREFIX + name)),
    field: (name, advice) => ({
      ...form.field(PREFIX + name, advice),
      ...(name === 'country' && !own.billing_country && { value: country }),
    }),
  };
}

/** @param {Record<string, string>} values */
function fapiaoIn(values) {
  const { fapiao: choice, title, tax_no, email } = values;
  if (!choice) return undefined;
  if (choice === 'PERSON') return { holder: 'PERSON', title, email };
  const further = choice === 'SPECIAL' ? SPECIAL_FIELDS.map(name => [name, values[name]]) : [];
  return { kind: choice, holder: 'COMPANY', title, tax_no, email, ...Object.fromEntries(further) };
}

/** Returns the billing data among the values of a form. @param {Record<string, string>} values */
export const billingIn = values => ({
  address: values.has_address ? addressIn({ ...values, company: '' }) : undefined,
  company: values.company,
  vat_id: values.vat_id,
  fapiao: fapiaoIn(values),
});

/** @param {{ form: Form, regions: string, home: string, vatNotice?: unknown }} props */
const InvoiceFields = ({ form, regions, home, vatNotice }) => html`
  <div class="grid-2">
    <${CompanyField} form=${form} label=${t('Company')} />
    ${(!WITHOUT_VAT_IDS.includes(home) || form.values.country !== home || !!form.values.vat_id) && html`
      <${Text}
        label=${t('VAT ID')}
        placeholder=${t('Optional')}
        ...${form.field(
          'vat_id',
          t('Enter a VAT ID such as {example}', { example: VAT_EXAMPLES[form.values.country] ?? 'DE123456789' }),
        )}
      />
    `}
  </div>
  ${vatNotice}
  <${Check}
    label=${t('Use a different billing address')}
    value=${!!form.values.has_address}
    onInput=${(/** @type {boolean} */ isOn) => form.set({ has_address: isOn ? 'on' : '' })}
  />
  ${form.values.has_address ? html`<${AddressFields} form=${form} regions=${regions} home=${home} hasCompany=${false} />` : null}
`;

/** @param {{ form: Form }} props */
function FapiaoFields({ form }) {
  const { fapiao: choice } = form.values;
  const choices = [
    ['', t('No fapiao')],
    ['PERSON', t('Ordinary fapiao for a person')],
    ['ORDINARY', t('Ordinary fapiao for a company')],
    ['SPECIAL', t('Special VAT fapiao')],
  ];
  const labels = [t('Registered address'), t('Registered phone'), t('Bank name'), t('Bank account number')];
  return html`
    <${Select} label=${t('Chinese tax invoice (fapiao)')} options=${choices} ...${form.field('fapiao')} />
    ${!!choice && html`
      <div class="grid-2">
        <${Text} label=${t('Fapiao title')} required maxlength="200" ...${form.field('title')} />
        ${choice !== 'PERSON' && html`
          <${Text} label=${t('Taxpayer number')} required ...${form.field('tax_no', t('Compare it with the business licence'))} />
        `}
        ${choice === 'SPECIAL' &&
          SPECIAL_FIELDS.map((name, at) => html`
            <${Text} key=${name} label=${labels[at]} required maxlength="200" ...${form.field(name)} />
          `)}
        <${Text} label=${t('E-mail for the fapiao')} type="email" placeholder=${t('Optional')} ...${form.field('email')} />
      </div>
    `}
  `;
}

/** The title of a fapiao already names the buyer. @param {Record<string, string>} values */
const wantsOnlyFapiao = ({ fapiao, company, vat_id, has_address }) =>
  isAtHome('CN') && !!fapiao && !company && !vat_id && !has_address;

/** `offered` has the words `invoice` and `fapiao`. @param {{ form: Form, offered: string, regions: string, home: string }} props */
const BillingFields = ({ form, offered, ...more }) => html`
  ${offered.includes('invoice') && !(offered.includes('fapiao') && wantsOnlyFapiao(form.values)) && html`
    <${InvoiceFields} form=${form} ...${more} />
  `}
  ${offered.includes('fapiao') && html`<${FapiaoFields} form=${form} />`}
`;

/** Returns the fapiao that is selected at first. In Chinese, asking for an invoice means asking for one. @param {string} offered */
const firstFapiao = offered => (offered.includes('fapiao') && (isAtHome('CN') || !offered.includes('invoice')) ? 'PERSON' : '');

/** One line until the buyer ticks it. @param {{ form: Form, offered: string, regions: string, home: string, help?: unknown }} props */
export const CheckoutBilling = props => html`
  <div class="stack">
    <${Check}
      label=${t('Add invoice details')}
      help=${props.help}
      value=${!!props.form.values.is_wanted}
      onInput=${(/** @type {boolean} */ isOn) =>
        props.form.set({ is_wanted: isOn ? 'on' : '', fapiao: props.form.values.fapiao || firstFapiao(props.offered) })
      }
    />
    ${!!props.form.values.is_wanted && html`<${BillingFields} ...${props} />`}
  </div>
`;

/** @param {{ details: any, country?: string, offered: string, regions: string, home: string, onSave: (details: object) => Promise<void>, onCancel: () => void }} props */
function BillingEditor({ details, country, offered, regions, home, onSave, onCancel }) {
  const { address, company, vat_id, fapiao } = details;
  const choice = fapiao?.holder === 'PERSON' ? 'PERSON' : fapiao?.kind;
  const form = useForm({
    country: country ?? home,
    ...address,
    has_address: address ? 'on' : '',
    company,
    vat_id,
    ...fapiao,
    fapiao: choice ?? (address || company || vat_id ? '' : firstFapiao(offered)),
  });
  const save = () => {
    const edited = billingIn(form.values);
    return onSave({
      ...(offered.includes('invoice') ? edited : details),
      fapiao: offered.includes('fapiao') ? edited.fapiao : fapiao,
    });
  };
  return html`
    <${EditForm} form=${form} onSave=${save} onCancel=${onCancel}>
      <${BillingFields} form=${form} offered=${offered} regions=${regions} home=${home} />
    <//>
  `;
}

/** @param {{ order: any, token?: string, offered: string, regions: string, home: string }} props */
export function Invoices({ order, token, offered, regions, home }) {
  const [known, setKnown] = useState(/** @type {any} */ (null));
  const [isEditing, setEditing] = useState(false);
  const { isBusy, problem, on } = useAction();
  const path = `/orders/${order.order_no}/billing`;
  /** If it fails, the order is still shown, and its next change tries again. @param {number} [index] */
  const read = index =>
    Promise.all([get(path, token, index), get(`/invoices?order_no=${order.order_no}&limit=200`, token, index)]).then(
      ([billing, papers]) => setKnown({ ...billing, papers: papers.data.toReversed() }),
      () => {},
    );
  useEffect(() => {
    read();
    const timer = setTimeout(read, ISSUE_WAIT_MS);
    return () => clearTimeout(timer);
  }, [order.version]);
  if (!known) return null;
  const { details, papers, fapiao_no } = known;
  /** @type {{ number: string, reason: string }[]} */
  const replaced = papers.flatMap((/** @type {any} */ paper) => paper.replacement ?? []);
  const isFixed = (/** @type {string} */ word) => (word === 'invoice' ? known.order.is_invoiced : fapiao_no);
  const open =
    known.order.gross_minor > 0
      ? offered
          .split(' ')
          .filter(word => word && !isFixed(word))
          .join(' ')
      : '';
  const facts = [details.company, details.vat_id, details.fapiao?.title, details.fapiao?.tax_no].filter(Boolean).join(' · ');
  if (!papers.length && !open && !facts && !details.address) return null;
  /** @param {object} edited */
  const save = async edited => {
    await read((await send('PUT', path, edited, token)).log_index);
    setEditing(false);
  };
  /** @param {any} paper */
  const label = ({ type, number, gross_minor: amount, currency }) =>
    `${type === 'INVOICE' ? t('Invoice {no}', { no: number }) : t('Credit note {no}', { no: number })} · ${money({ amount, currency })}`;
  /** @param {any} paper @param {string} type */
  const saveFile = async ({ id, number }, type) =>
    download(await getFile(`/invoices/${id}/${type}`, token), `${number.replaceAll('/', '-')}.${type}`);
  return html`
    <div class="stack" data-gap="s">
      <h2>${t('Invoice')}</h2>
      ${facts && html`<p class="dim">${facts}</p>`}
      <${VatOfOrder} check=${known.vat_check} order=${order} />
      ${details.address && html`<p class="dim">${[details.address.name, addressText(details.address)].filter(Boolean).join(', ')}</p>`}
      ${details.fapiao && html`
        <p class="dim">${fapiao_no ? t('Fapiao number: {no}', { no: fapiao_no }) : t('We have your request for a fapiao.')}</p>
      `}
      ${replaced.some(one => one.reason === 'TAX') && html`
        <p class="dim">
          ${t('We have corrected the tax of this order. The latest invoice has the final amount, and we refund any difference.')}
        </p>
      `}
      <div class="btn-row papers" aria-busy=${isBusy}>
        ${papers.map((/** @type {any} */ paper) => html`
          <button class="btn" key=${paper.id} disabled=${isInWechat()} onClick=${on(() => saveFile(paper, 'pdf'))}>
            <${Icon} name="download" size="s" />
            ${label(paper)}
            ${replaced.some(one => one.number === paper.number) && ` · ${t('Cancelled')}`}
          </button>
          ${paper.expects_xml && !paper.xml_obstacle && html`
            <button class="btn" disabled=${isInWechat()} onClick=${on(() => saveFile(paper, 'xml'))}>
              <${Icon} name="download" size="s" />
              ${t('E-invoice {no} (XML)', { no: paper.number })}
            </button>
          `}
        `)}
        ${open && !isEditing && html`
          <button class="btn" onClick=${() => setEditing(true)}>
            ${facts || details.address ? t('Change invoice details') : t('Add invoice details')}
          </button>
        `}
      </div>
      ${papers.length > 0 && isInWechat() && html`
        <p class="dim small">${t('To download an invoice, open this page in your browser.')}</p>
      `}
      <${Failure} of=${problem} />
      ${open && isEditing && html`
        <${BillingEditor}
          ...${{ details, regions, home }}
          country=${order.address?.country}
          offered=${open}
          onSave=${save}
          onCancel=${() => setEditing(false)}
        />
      `}
    </div>
  `;
}
