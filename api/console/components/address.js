// Postal addresses, and the country and region that determine tax and shipping fees.

import { t } from '../../browser/lib/i18n.js';
import { addressText, countries, listedCode, placeName, regionsOf } from '../../browser/lib/regions.js';
import { html } from '../../browser/lib/ui.js';
import { Text } from '../../browser/components/fields.js';
import { Code, Optional } from './inputs.js';

/** @typedef {import('../../browser/types').Address} Address */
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
  const chosen = region.value && listedCode(region.value);
  if (regions.length && chosen && !regions.some(([code]) => code === chosen)) regions.push([chosen, placeName(chosen)]);
  return html`
    <${Optional}
      ...${country}
      none=${open ? t('Anywhere else') : t('Choose…')}
      options=${countries()}
      onInput=${(/** @type {string | null} */ code) => place.onInput({ ...place.value, country: code, region: null })}
    />
    ${regions.length ? html`
      <${Optional} ...${region} value=${chosen} none=${open ? t('All') : t('Choose…')} options=${regions} />
    ` : html`
      <${Code} ...${region} disabled=${!country.value} placeholder=${country.value ? `${country.value}-…` : ''} />
    `}
  `;
}

/** The fields of the address at a path. @param {{ field: Binder, at?: string, hasCompany?: boolean }} props */
export const AddressFields = ({ field, at = 'address', hasCompany = true }) => html`
  <div class="grid-2">
    <${Text} ...${field(`${at}/name`, t('Recipient'))} />
    <${Text} type="tel" ...${field(`${at}/phone`, t('Phone'))} />
    <${PlaceFields} field=${field} at=${at} />
    <${Text} ...${field(`${at}/city`, t('City'))} />
    <${Text} ...${field(`${at}/district`, t('District'))} />
    <${Text} ...${field(`${at}/line1`, t('Street and number'))} />
    <${Text} ...${field(`${at}/line2`, t('Building, floor, room'))} />
    <${Text} ...${field(`${at}/postal_code`, t('Postal code'))} />
    ${hasCompany && html`<${Text} ...${field(`${at}/company`, t('Company'))} />`}
  </div>
`;
