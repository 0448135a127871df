// Choosing and naming the locations of stock.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Select } from '../../browser/components/fields.js';

/** @typedef {{ id: string, name: string, code: string, address: string, priority?: number }} NamedLocation */

/** Returns all locations in order of priority, including the default one; none while loading. @returns {NamedLocation[]} */
export function useLocations() {
  const { data } = useResource(may('stock:read') && '/stock/locations');
  return (data?.data ?? []).map((/** @type {NamedLocation} */ one) => ({ ...one, name: one.name || t('Main warehouse') }));
}

/** @param {NamedLocation[]} locations */
export const locationName = (locations, id = 'default') => locations.find(one => one.id === id)?.name ?? '…';

/** @param {NamedLocation[]} locations */
export const locationOptions = locations => locations.map(one => [one.id, one.name]);

/** Returns the filter of a table, or none in a shop with one location. @param {NamedLocation[]} locations */
export const locationFilters = locations =>
  locations.length > 1 ? [{ id: 'location_id', label: t('Location'), type: 'one', options: locationOptions(locations) }] : [];

/** Returns the location of a write. A shop with only one names none, so its events keep their simple form. @param {string} id */
export const useLocationOfWrite = id => (useLocations().length < 2 && id === 'default' ? {} : { location_id: id });

/** Hidden in a shop with one location. @param {{ value: string, onInput: (id: string) => void, [more: string]: any }} props */
export function LocationField(props) {
  const locations = useLocations();
  return locations.length > 1 && html`<${Select} label=${t('Location')} options=${locationOptions(locations)} ...${props} />`;
}
