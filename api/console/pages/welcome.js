// The first screen of an empty shop: its name and country, and what the server proposes for them.

import { useResource } from '../lib/api.js';
import { allCurrencies, CURRENCY_OF } from '../lib/currencies.js';
import { digits, time } from '../../browser/lib/format.js';
import { shopLanguages, t } from '../../browser/lib/i18n.js';
import { countries, regionsOf } from '../../browser/lib/regions.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { paymentMethods } from '../components/choices.js';
import { tidy, useWrite } from '../components/edit.js';
import { Check, Select, Text } from '../../browser/components/fields.js';
import { bind } from '../components/form.js';
import { Minor, Optional, Percent } from '../components/inputs.js';
import { Card, UnloadedCard } from '../components/page.js';
import { Mark } from '../components/shell.js';
import { Reason } from '../components/state.js';
import { CountryNotes } from './settings/country-notes.js';
import { likelyCountry, likelyZone, ownAddress, setUp, zoneOptions } from './today/setup.js';

/** @typedef {import('../../browser/types').SetupProposal} Proposal */
/** @typedef {{ field: import('../components/form.js').Binder, values: any, proposal: Proposal }} LineProps */

/** @param {Proposal} proposal */
const defaultsOf = ({ country, language, currency, time_zone, tax, shipping, payment }) => ({
  name: '',
  language,
  currency: currency ?? CURRENCY_OF[country] ?? 'USD',
  time_zone: likelyZone(country, time_zone),
  tax: tax ?? { rate_ppm: null, prices_include_tax: true },
  shipping: shipping ?? { name: t('Standard shipping'), fee_minor: null },
  payment,
  small_business: false,
});

/** A line that was left empty is not sent, and stays on the checklist. @param {any} values */
const requestOf = ({ tax, shipping, payment, ...shop }) => ({
  ...shop,
  country_rules: true,
  public_url: ownAddress(),
  tax: tax.rate_ppm === null ? undefined : tax,
  shipping: shipping.fee_minor === null ? undefined : shipping,
  payment: payment.method ? payment : undefined,
});

export default function Welcome() {
  const setup = useResource('/setup');
  const [place, setPlace] = useState(() => ({ country: likelyCountry(), region: '' }));
  const { data: proposal, error, loading } = useResource('/setup/proposal', place);
  const [edits, setEdits] = useState(/** @type {Record<string, any>} */ ({}));
  const [sent, setSent] = useState({});
  const next = useRef('#/');
  const leave = () => location.replace(next.current);
  const { busy, problem, run } = useWrite(leave);
  useEffect(() => {
    document.title = `${t('Set up shop')} · Agora`;
    if (setup.data?.set_up_at) leave();
  }, [setup.data?.set_up_at]);
  // The browser itself only does this for the first page.
  useEffect(() => /** @type {HTMLElement | null} */ (document.querySelector('[autofocus]'))?.focus(), [!proposal]);
  const values = proposal && { ...defaultsOf(proposal), ...edits, country: place.country };
  // An error is about the values that were sent.
  const fault = sent === edits ? problem : null;
  const field = bind(values, some => setEdits(all => ({ ...all, ...some })), fault);
  const isMarked = fault?.body?.errors?.some((/** @type {any} */ one) => one.pointer !== '/public_url');
  /** @param {string} country */
  const moveTo = country => {
    setPlace({ country, region: '' });
    setEdits(({ name = '', payment }) => ({ name, ...(payment && { payment }) }));
  };
  /** @param {string | null} region */
  const chooseRegion = region => {
    setPlace({ ...place, region: region ?? '' });
    setEdits(({ tax, ...others }) => others);
  };
  /** With other decimal places, the minor units of the fee would be another number. @param {string} currency */
  const chooseCurrency = currency => {
    const fee_minor = digits(currency) === digits(values.currency) ? values.shipping.fee_minor : null;
    setEdits({ ...edits, currency, shipping: { ...values.shipping, fee_minor } });
  };
  /** @param {SubmitEvent} event */
  const submit = event => {
    event.preventDefault();
    next.current = event.submitter?.dataset.next ?? '#/';
    setSent(edits);
    run(() => setUp(requestOf(tidy(values))), t('Your shop is set up'));
  };
  const line = { field, values, proposal };
  return html`
    <main class="welcome">
      <header class="stack" data-gap="s">
        <${Mark} />
        <h1>${t('Let’s set up your shop')}</h1>
        <p class="dim">${t('It takes a minute, and you can change everything later.')}</p>
      </header>
      ${values ? html`
        <form onSubmit=${submit}>
          <${Card} title=${t('Your shop')}>
            <div class="stack">
              <${Text} required autofocus ...${field('name', t('Name of the shop'))} />
              <${Select}
                ...${field('country', t('Country or region'))}
                options=${countries()}
                onInput=${moveTo}
                help=${t('Where your business is. We propose the rest from it.')}
              />
              <${Select}
                ...${field('language', t('Language of the shop'))}
                options=${Object.entries(shopLanguages)}
                help=${t('Built-in languages other than English were translated by a language model.')}
              />
              <${Select} ...${field('currency', t('Currency'))} options=${allCurrencies(values.currency)} onInput=${chooseCurrency} />
              <${Select} ...${field('time_zone', t('Time zone'))} options=${zoneOptions(place.country, values.time_zone)} />
            </div>
          <//>
          <${Card} flush title=${t('For your first sale')}>
            <${Tax} ...${line} region=${place.region} onRegion=${chooseRegion} />
            <${Shipping} ...${line} />
            <${Payment} ...${line} />
            ${proposal.tax_file_sources.length > 0 && html`
              <${Line}
                icon="landmark"
                title=${t('Country rules')}
                note=${t('The setup applies them. You can change each one in the settings.')}>
                <${CountryNotes} sources=${proposal.tax_file_sources} omits=${proposal.tax_file_omits} />
              <//>
            `}
          <//>
          <footer class="stack" data-gap="s">
            <${Reason} of=${!isMarked && fault} />
            <button class="btn" data-kind="main" data-size="l" aria-busy=${busy} disabled=${busy || loading}>
              ${t('Set up shop')}
              <${Icon} name=${busy ? 'loader-circle' : 'arrow-right'} />
            </button>
            <button class="btn" data-next="#/import?kind=PRODUCTS" disabled=${busy || loading}>
              ${t('Set up and import products')}
            </button>
            <a class="small dim" href="#/" onClick=${() => sessionStorage.setItem('agora.welcomed', 'yes')}>
              ${t('Look around first')}
            </a>
          </footer>
        </form>
      ` : html`
        <${UnloadedCard} error=${error} rows=${9} />
      `}
    </main>
  `;
}

/** @param {{ icon: string, title: string, note: any, children: any }} props */
const Line = ({ icon, title, note, children }) => html`
  <div class="card-part proposal" role="group" aria-label=${title}>
    <${Icon} name=${icon} />
    <div class="stack" data-gap="s">
      <h3>${title}</h3>
      ${children}
      <p class="tiny faint">${note}</p>
    </div>
  </div>
`;

/** @param {Proposal} proposal */
function taxNote({ tax, tax_regions, tax_as_of, tax_omits }) {
  if (!tax) return tax_regions.length ? t('Choose your state to see its rate.') : t('Enter your rate, or leave it for later.');
  const date = time(`${tax_as_of}-01`, { year: 'numeric', month: 'long', timeZone: 'UTC' });
  return tax_omits.includes('REGIONAL_TAX')
    ? t('The base rate as of {date}, without local taxes. Please check it; it is no tax advice.', { date })
    : t('The standard rate as of {date}. Please check it; it is no tax advice.', { date });
}

/** @param {LineProps & { region: string, onRegion: (region: string | null) => void }} props */
function Tax({ field, values, proposal, region, onRegion }) {
  const states = regionsOf(proposal.country).filter(([code]) => proposal.tax_regions.some(one => one.region === code));
  const hasRate = (!states.length || !!proposal.tax) && !values.small_business;
  const canBeExempt = !!proposal.tax && !proposal.tax_omits.includes('OTHER_STATES');
  return html`
    <${Line} icon="percent" title=${t('Tax')} note=${taxNote(proposal)}>
      <div class="pair">
        ${states.length > 0 && html`
          <${Optional}
            required
            label=${t('Province or state')}
            none=${t('Choose…')}
            options=${states}
            value=${region}
            onInput=${onRegion}
          />
        `}
        ${hasRate && html`<${Percent} places=${4} ...${field('tax/rate_ppm', t('Tax rate'))} />`}
      </div>
      ${hasRate && html`<${Check} ...${field('tax/prices_include_tax', t('Prices include tax'))} />`}
      ${canBeExempt && html`<${Check} ...${field('small_business', t('I am a small business that charges no tax'))} />`}
    <//>
  `;
}

/** @param {LineProps} props */
const Shipping = ({ field, values }) => html`
  <${Line}
    icon="truck"
    title=${t('Shipping')}
    note=${t('For deliveries within your country. You can add other countries and free shipping later.')}>
    <div class="pair">
      <${Minor} currency=${values.currency} ...${field('shipping/fee_minor', t('Fee per order'))} />
      <${Text} ...${field('shipping/name', t('Name at checkout'))} />
    </div>
  <//>
`;

/** @param {LineProps} props */
function Payment({ field, values: { payment }, proposal }) {
  const methods = paymentMethods();
  const names = proposal.providers.map(one => methods[one].name).join(' / ');
  return html`
    <${Line}
      icon="credit-card"
      title=${t('Payment')}
      note=${t('For online payments, connect {names} later in the settings.', { names })}>
      <div class="pair">
        <${Optional}
          ...${field('payment/method', t('Buyers pay by'))}
          none=${t('Decide later')}
          options=${['bank_transfer', 'cash_on_delivery'].map(one => [one, methods[one].name])}
          help=${methods[payment.method]?.help}
        />
        ${payment.method === 'bank_transfer' && html`
          <${Text}
            required
            lines=${3}
            placeholder=${t('Account holder, bank, IBAN or account number')}
            ...${field('payment/bank_details', t('Bank details'))}
          />
        `}
      </div>
    <//>
  `;
}
