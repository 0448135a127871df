// A postal address as fields and as text.

import { Check, Select, Text } from '../../browser/components/fields.js';
import { isAtHome, t } from '../../browser/lib/i18n.js';
import { addressText, countries, formatOf, listedCode, placeName, regionsOf } from '../../browser/lib/regions.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { EditForm, useForm } from './form.js';

const FIELDS = ['name', 'company', 'phone', 'country', 'region', 'city', 'district', 'line1', 'line2', 'postal_code'];
/** Countries with British postcodes but their own shipping fees, by postcode area. @type {Record<string, string>} */
const CHANNEL_ISLANDS = { GY: 'GG', JE: 'JE' };
/** A numeral, or “s/n” for a house without one. Chinese spells numbers out, and often names only a building. */
const HOUSE_NUMBER = /[\p{N}\p{Script=Han}]|\bs\/n\b/iu;
/** The choice that turns a list of Chinese places into a text field. */
const UNLISTED = '其他';

/** Returns the address among the values of a form. @param {Record<string, string>} values */
export const addressIn = values =>
  Object.fromEntries(
    FIELDS.filter(name => values[name]).map(name => [name, name === 'postal_code' ? values[name].toUpperCase() : values[name]]),
  );

/**
 * Opens a saved address in the form if the API has rejected it, so that the buyer can complete it.
 * @param {ReturnType<typeof useForm>} form @param {Record<string, string>} address @param {import('./api.js').Problem} problem
 * @returns {never}
 */
export function reopen(form, address, problem) {
  if (problem.errors?.some(({ pointer }) => pointer.startsWith('/address/'))) form.set({ ...address, address_id: '' });
  throw problem;
}

/** @param {{ of: Record<string, string> }} props */
export const Address = ({ of }) => html`
  <address class="dim">
    <div>${[of.name, of.phone].filter(Boolean).join(' · ')}</div>
    <div>${addressText(of)}</div>
  </address>
`;

/**
 * `regions` has the codes that tax rates and shipping zones name. In their countries, a region is required.
 * `served` has the countries to which the shop sells, or is empty for all. `home` is listed first.
 * @typedef {{ form: ReturnType<typeof useForm>, regions: string, served?: string[], home?: string }} PlaceProps
 */

/** @param {Omit<PlaceProps, 'regions'>} props */
function CountryField({ form, served = [], home }) {
  const { country } = form.values;
  const known = countries().map(([code]) => code);
  const offered = [...new Set([home ?? country, ...known, ...served, country])].filter(
    code => !served.length || served.includes(code) || code === country,
  );
  return html`
    <${Select}
      label=${t('Country or region')}
      autocomplete="country"
      options=${offered.map(code => [code, placeName(code)])}
      ...${form.field('country')}
      onInput=${(/** @type {string} */ code) => form.set({ country: code, region: '' })}
    />
  `;
}

/** Returns what a country calls its regions. @param {string} country */
function regionLabel(country) {
  const kind = formatOf(country).region_kind;
  if (!kind) return t('Province or state');
  /** @type {Record<string, string>} */
  const labels = {
    state: t('State'),
    prefecture: t('Prefecture'),
    emirate: t('Emirate'),
    department: t('Department'),
    county: t('County'),
    island: t('Island'),
  };
  return labels[kind] ?? t('Region');
}

/** @param {PlaceProps & { isPostal?: boolean, reset?: Record<string, string> }} props */
function RegionField({ form, regions, isPostal = false, reset }) {
  const { country } = form.values;
  const { fields = '', required = '' } = formatOf(country);
  const ruled = [...new Set(regions.split(' ').map(listedCode))].filter(code => code.startsWith(`${country}-`));
  const hasRules = ruled.length > 0;
  const named = regionsOf(country);
  const unnamed = ruled.filter(code => !named.some(([one]) => one === code));
  const options = [['', t('Please choose')], ...named, ...unnamed.map(code => [code, placeName(code)])];
  return html`
    ${!named.length && unnamed.length > 0 && html`
      <${Text}
        label=${t('Province or state')}
        help=${t('Its code, such as {code}', { code: unnamed[0] })}
        required
        ...${form.field('region')}
        onInput=${(/** @type {string} */ code) => form.set({ region: code.toUpperCase() })}
      />
    `}
    ${named.length > 0 && ((isPostal && fields.includes('S')) || hasRules) && html`
      <${Select}
        label=${regionLabel(country)}
        autocomplete="address-level1"
        required=${required.includes('S') || hasRules}
        options=${options}
        ...${form.field('region')}
        value=${listedCode(form.values.region ?? '')}
        onInput=${(/** @type {string} */ region) => form.set({ ...reset, region })}
      />
    `}
  `;
}

/** Country and region. @param {PlaceProps} props */
export const PlaceFields = ({ form, regions, served, home }) => html`
  <div class="grid-2">
    <${CountryField} form=${form} served=${served} home=${home} />
    <${RegionField} form=${form} regions=${regions} />
  </div>
`;

/** Returns the districts of each city in the chosen province, for a buyer who reads Chinese. @param {Record<string, string>} values */
function useChineseCities({ country, region }) {
  const [areas, setAreas] = useState(/** @type {Record<string, Record<string, string[]>>} */ ({}));
  const isListed = country === 'CN' && isAtHome(country);
  useEffect(() => {
    if (!isListed) return;
    // Without the file, the buyer types.
    import('../../browser/vendor/chinese-areas.js').then(file => setAreas(file.default)).catch(() => {});
  }, [isListed]);

  return new Map(Object.entries(areas[listedCode(region)] ?? {}));
}

/**
 * A city or district. Lists become outdated, so any name can be typed. A choice also sets the values of `reset`.
 * @param {Pick<PlaceProps, 'form'> & { name: string, listed?: string[], reset?: Record<string, string> }} props
 */
function AreaField({ form, name, listed = [], reset, ...more }) {
  const field = form.field(name);
  // The list that the buyer has left. That of another province or city is offered again.
  const [declined, setDeclined] = useState('');
  const isTyped = !listed.length || declined === String(listed);
  if (isTyped) return html`<${Text} ...${more} ...${field} />`;

  /** @param {string} chosen */
  const choose = chosen => {
    if (chosen === UNLISTED) setDeclined(String(listed));
    form.set({ ...reset, [name]: chosen === UNLISTED ? '' : chosen });
  };
  const options = [...new Set(['', ...listed, field.value, UNLISTED])].map(one => [one, one || t('Please choose')]);
  return html`<${Select} ...${more} ...${field} options=${options} onInput=${choose} />`;
}

/** Asks about a missing house number, but does not insist: many houses have none. @param {Pick<PlaceProps, 'form'>} props */
function StreetFields({ form }) {
  const { line1 = '', line2 = '', unnumbered } = form.values;
  const street = form.field('line1');
  const question = t('Is the house number missing?');
  const isConfirmed = !!line1 && unnumbered === line1;
  // Autofill may put the number alone into the second line. That of a floor does not count.
  const isInDoubt = !isConfirmed && !HOUSE_NUMBER.test(line1) && !/^\d+ ?[a-z]?$/i.test(line2.trim());

  return html`
    <div class="stack" style=${{ gridColumn: '1 / -1' }}>
      <${Text}
        label=${t('Street address')}
        autocomplete="address-line1"
        placeholder=${t('Street and house number')}
        required
        data-question=${isInDoubt ? question : undefined}
        ...${street}
      />
      ${(isConfirmed || street.fault === question) && html`
        <${Check}
          label=${t('This address has no house number')}
          value=${isConfirmed}
          onInput=${(/** @type {boolean} */ isOn) => form.set({ line1, unnumbered: isOn ? line1 : '' })}
        />
      `}
      <${Text}
        label=${t('Apartment, floor, building')}
        autocomplete="address-line2"
        placeholder=${t('Optional')}
        ...${form.field('line2')}
      />
    </div>
  `;
}

/** @param {Pick<PlaceProps, 'form'> & { label: string }} props */
export const CompanyField = ({ form, label }) => html`
  <${Text} label=${label} autocomplete="organization" maxlength="200" placeholder=${t('Optional')} ...${form.field('company')} />
`;

/**
 * The country, the recipient, and then the fields in the order in which the country writes them.
 * @param {PlaceProps & { hasCompany?: boolean }} props
 */
export function AddressFields({ form, regions, served, home, hasCompany = true }) {
  const { country, city, district, postal_code } = form.values;
  const cities = useChineseCities(form.values);
  const withoutListedCity = cities.has(city) ? { city: '', district: '' } : undefined;
  const { fields = '', required = '', layout, postal_example: example = '', postal_kind: kind = '' } = formatOf(country);
  /** @type {Record<string, string>} */
  const postalLabels = { zip: t('ZIP code'), pin: t('PIN code'), eircode: 'Eircode' };
  const postalAdvice = kind
    ? t('Enter a code such as {example}', { example })
    : t('Enter a postal code such as {example}', { example });
  // Japan's format counts the city as a part of the street, but this form has a field for it.
  const needsCity = required.includes('C') || country === 'JP';
  const need = (/** @type {boolean} */ isRequired) => (isRequired ? { required: true } : { placeholder: t('Optional') });
  /** @param {string} typed */
  const enterPostcode = typed => {
    const island = country === 'GB' && CHANNEL_ISLANDS[typed.trim().slice(0, 2).toUpperCase()];
    form.set({ postal_code: typed, ...(island && served?.includes(island) && { country: island }) });
  };
  /** By their signs in a layout. Keys keep the inputs while autofill changes the country. @type {Record<string, any>} */
  const inputs = {
    '%1': html`<${StreetFields} key="street" form=${form} />`,
    '%D': Boolean(fields.includes('D') || district) && html`
      <${AreaField}
        key="district"
        form=${form}
        name="district"
        label=${t('District')}
        autocomplete="address-level3"
        listed=${cities.get(city)}
        ...${need(false)}
      />
    `,
    '%C': html`
      <${AreaField}
        key="city"
        form=${form}
        name="city"
        label=${t('City')}
        autocomplete="address-level2"
        listed=${[...cities.keys()]}
        reset=${withoutListedCity}
        ...${need(needsCity)}
      />
    `,
    '%S': html`<${RegionField} key="region" form=${form} regions=${regions} reset=${withoutListedCity} isPostal />`,
    '%Z': Boolean(fields.includes('Z') || postal_code) && html`
      <${Text}
        key="postal"
        label=${postalLabels[kind] ?? t('Postal code')}
        autocomplete="postal-code"
        ...${need(required.includes('Z'))}
        ...${form.field('postal_code', postalAdvice)}
        onInput=${enterPostcode}
      />
    `,
  };
  const order = new Set([...(layout.match(/%[1DCSZ]/g) ?? []), ...Object.keys(inputs)]);
  return html`
    <${CountryField} form=${form} served=${served} home=${home} />
    <div class="grid-2">
      <${Text} label=${t('Name')} autocomplete="name" required ...${form.field('name')} />
      <${Text} label=${t('Phone')} type="tel" autocomplete="tel" ...${need(country === 'CN')} ...${form.field('phone')} />
    </div>
    ${hasCompany && html`<${CompanyField} form=${form} label=${t('Company at this address')} />`}
    <div class="grid-2">${[...order].map(sign => inputs[sign])}</div>
  `;
}

/** @param {{ address: Record<string, string>, regions: string, served?: string[], home?: string, onSave: (address: object) => Promise<void>, onCancel: () => void }} props */
export function AddressEditor({ address, regions, served, home, onSave, onCancel }) {
  const form = useForm(address);
  return html`
    <${EditForm} form=${form} onSave=${() => onSave(addressIn(form.values))} onCancel=${onCancel}>
      <${AddressFields} form=${form} regions=${regions} served=${served} home=${home} />
    <//>
  `;
}
