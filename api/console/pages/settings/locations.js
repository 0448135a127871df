// The locations of stock, and how orders choose among them.

import { send, useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { PlaceFields } from '../../components/address.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { withInputs } from '../../components/declared.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useEditor } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { AddButton, Code, Count } from '../../components/inputs.js';
import { useLocations } from '../../components/locations.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { SettingsPage } from './frame.js';
import { Regions } from './shipping.js';

const PATH = '/config/stock';

/** @typedef {import('../../../browser/types').StockSettings} StockSettings */
/** @typedef {Partial<import('../../../browser/types').Location>} Location */

export default function LocationSettings() {
  const { data: settings, error } = useResource(PATH);
  return html`
    <${SettingsPage} editNeeds="stock:write" path=${PATH}>
      ${settings ? html`
        <div class="beside">
          ${may('stock:read') && html`<${Locations} settings=${settings} />`}
          <${Allocation} settings=${settings} />
        </div>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}

/** @param {{ settings: StockSettings }} props */
function Allocation({ settings }) {
  const { input, view } = withInputs(useEditor(settings, { path: PATH }), PATH);
  return html`
    <${Card} title=${t('Stock rules')}>
      <fieldset class="stack bare" disabled=${!may('settings:write')}>
        ${input('strategy', t('Take stock from the location'), {
          options: [
            ['PRIORITY', t('With the highest priority')],
            ['NEAREST', t('Nearest to the buyer')],
            ['MOST_STOCK', t('With the most stock')],
          ],
          help: t('A location that has the whole order comes first.'),
        })}
        ${input('allow_split', t('Combine several locations'), {
          help: t('Otherwise all units of a product in an order must be at one location.'),
        })}
        ${input('opening_stock_needs_permission', t('Only warehouse staff enter opening stock'), {
          help: t('Otherwise anybody who edits products can enter the stock of a new one.'),
        })}
        ${input('requests_need_confirmation', t('Back-in-stock requests need a confirmation'), {
          help: t('Otherwise anybody can sign up another person’s address.'),
        })}
      </fieldset>
      ${view}
    <//>
  `;
}

/** @param {{ settings: StockSettings }} props */
function Locations({ settings }) {
  const { data } = useList('/locations');
  const [editing, setEditing] = useState(/** @type {Location | null} */ (null));
  const [removing, setRemoving] = useState(/** @type {Location | null} */ (null));
  /** @param {import('../../components/locations.js').NamedLocation} location */
  const row = ({ id, name, code, address, priority = 0 }) => {
    const isDefault = id === 'default';
    const stored = isDefault
      ? may('settings:write') && { ...settings.default_location, id, name, version: settings.version }
      : may('stock:write') && data?.data.find((/** @type {Location} */ one) => one.id === id);
    return html`
      <div class="card-part line" data-gap="l" key=${id}>
        <${Icon} name="warehouse" />
        <span class="two-lines">
          <a class="strong" href=${href('/stock', { location_id: id })}>
            ${name}
          </a>
          <small class="faint">
            ${[isDefault ? t('Default') : code, `${t('Priority')} ${priority}`, address].filter(Boolean).join(' · ')}
          </small>
        </span>
        ${stored && html`
          <span class="end line">
            ${!isDefault && html`
              <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name })} onClick=${() => setRemoving(stored)} />
            `}
            <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name })} onClick=${() => setEditing(stored)} />
          </span>
        `}
      </div>
    `;
  };
  return html`
    <${Card}
      flush
      title=${t('Locations')}
      note=${t('warehouses and shops')}
      end=${may('stock:write') && html`<${AddButton} onClick=${() => setEditing({})}>${t('Add')}<//>`}>
      ${useLocations().map(row)}
      ${editing && html`<${EditLocation} old=${editing} onClose=${() => setEditing(null)} />`}
      ${removing && html`
        <${FormDialog}
          danger
          title=${t('Delete {name}?', { name: removing.name })}
          note=${t('Its code can then be used again.')}
          verb=${t('Delete')}
          done=${t('Deleted')}
          write=${() => send('DELETE', `/locations/${removing.id}`, undefined, { version: removing.version })}
          onClose=${() => setRemoving(null)}
        />
      `}
    <//>
  `;
}

/** @param {{ old: Location, onClose: () => void }} props */
function EditLocation({ old, onClose }) {
  const { id, version } = old;
  const isDefault = id === 'default';
  /** Fields that were never set are left out, so that this works before an upgrade is finished. @param {Location} values */
  const write = ({ code, name, address, priority, place }) => {
    const body = { name, address, priority: priority ?? (old.priority && 0), place: place?.country ? place : old.place && null };
    if (isDefault) return send('PATCH', PATH, { default_location: body }, { version });
    return id ? send('PATCH', `/locations/${id}`, { code, ...body }, { version }) : send('POST', '/locations', { code, ...body });
  };
  return html`
    <${FormDialog}
      size="l"
      title=${id ? t('Edit location') : t('New location')}
      initial=${old}
      required=${isDefault ? ['name'] : ['name', 'code']}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {Location} */ { place }) => html`
        <div class="grid-2">
          <${Text} autofocus ...${field('name', t('Name'))} />
          <${Code} disabled=${isDefault} ...${field('code', t('Code'))} />
          <${Text} ...${field('address', t('Address'))} />
          <${Count} placeholder="0" ...${field('priority', t('Priority'))} help=${t('Orders prefer the higher number.')} />
          <${PlaceFields} field=${field} at="place" />
          <${Text} disabled=${!place?.country} ...${field('place/city', t('City'))} />
          <${Text} disabled=${!place?.country} type="tel" ...${field('place/phone', t('Phone'))} />
        </div>
        ${place?.country && html`
          <${Regions}
            ...${field('place/serves', t('Counts as the nearest location for'))}
            value=${place.serves ?? []}
            help=${t('Elsewhere, the same city, region and country decide.')}
          />
        `}
      `}
    <//>
  `;
}
