// Postal addresses, and the country and region that determine tax and shipping fees.

import { t } from '../lib/i18n.js';
import { addressText, countries, regionsOf } from '../lib/regions.js';
import { html } from '../lib/ui.js';
import { Text } from './fields.js';
import { Code, Optional } from './inputs.js';

/** @typedef {import('../types').Address} Address */
/** @typedef {import('./form.js').Binder} Binder */

/** @param {{ of: Address }} props */
export const AddressLines = ({ of }) => html`
  <address class="small">
    <b class="strong">${of.name}</b> <span class="dim">${of.phone}</span>
    <p class="dim">${addressText(of)}</p>
  </address>
`;

/** The `country` and `region` of the object at a path. `open`: both may be left out. @param {{ field: Binder, at: string, open?: boolean }} props */
export function PlaceFields({ field, at, open }) {
  const place = field(at, '');
  const country = field(`${at}/country`, t('Country or region'));
  const region = field(`${at}/region`, t('Province or state'));
  const regions = regionsOf(country.value ?? '');
  if (regions.length && region.value && !regions.some(([code]) => code === region.value))
    regions.push([region.value, region.value]);
  return html`
    <${Optional}
      ...${country}
      none=${open ? t('Anywhere else') : t('Choose…')}
      options=${countries()}
      onInput=${(/** @type {string | null} */ code) => place.onInput({ ...place.value, country: code, region: null })}
    />
    ${regions.length ? html`
      <${Optional} ...${region} none=${open ? t('All') : t('Choose…')} options=${regions} />
    ` : html`
      <${Code} ...${region} disabled=${!country.value} placeholder=${country.value ? t('Code, such as US-NY') : ''} />
    `}
  `;
}

/** The fields of a form's `address`. @param {{ field: Binder }} props */
export const AddressFields = ({ field }) => html`
  <div class="grid-2">
    <${Text} ...${field('address/name', t('Recipient'))} />
    <${Text} type="tel" ...${field('address/phone', t('Phone'))} />
    <${PlaceFields} field=${field} at="address" />
    <${Text} ...${field('address/city', t('City'))} />
    <${Text} ...${field('address/district', t('District'))} />
    <${Text} ...${field('address/line1', t('Street and number'))} />
    <${Text} ...${field('address/line2', t('Building, floor, room'))} />
    <${Text} ...${field('address/postal_code', t('Postal code'))} />
  </div>
`;
