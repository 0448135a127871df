// The manufacturers that the pages of products name.

import { send } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { countries } from '../../browser/lib/regions.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Tool } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Check, Text } from '../../browser/components/fields.js';
import { Optional } from '../components/inputs.js';
import { Page } from '../components/page.js';
import { RemoveRule } from '../components/rule.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').Manufacturer} Manufacturer */
/** @typedef {import('../components/form.js').Binder} Binder */

const PATH = '/manufacturers';
export const NOBODY = { name: '', postal_address: '', electronic_address: '' };

export default function Manufacturers() {
  const [edited, edit] = useState(/** @type {Partial<Manufacturer> | null} */ (null));
  const [removed, remove] = useState(/** @type {Manufacturer | null} */ (null));
  const canWrite = may('catalog:write');
  /** @param {Manufacturer} one */
  const tools = one =>
    canWrite && html`
      <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name: one.name })} onClick=${() => edit(one)} />
      <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name: one.name })} onClick=${() => remove(one)} />
    `;
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    { id: 'name', label: t('Name'), cut: true, width: '30%', phone: 'title', cell: one => one.name },
    { id: 'address', label: t('Postal address'), cut: true, width: '40%', phone: 'sub', cell: one => one.postal_address },
    { id: 'person', label: t('Responsible person in the EU'), cut: true, cell: one => one.responsible_person?.name },
    { id: 'tools', label: t('More actions'), end: true, tight: true, phone: 'end', cell: tools },
  ];

  return html`
    <${Page}
      title=${t('Manufacturers')}
      back=${['/products', t('Products')]}
      call=${{ path: PATH }}
      actions=${
        canWrite && html`
          <${Button} icon="plus" kind="main" onClick=${() => edit(NOBODY)}>
            ${t('New manufacturer')}
          <//>
        `
      }>
      <${DataTable}
        id="manufacturers"
        label=${t('All manufacturers')}
        path=${PATH}
        count=${false}
        columns=${columns}
        empty=${
          html`<${Empty} icon="package" title=${t('No manufacturers yet')}>
            ${t('Enter each one once. Then choose it on a product, or for many in the list of products.')}
          <//>`
        }
      />
      ${edited && html`<${Editor} of=${edited} onClose=${() => edit(null)} />`}
      ${removed && html`<${RemoveRule} path=${`${PATH}/${removed.id}`} of=${removed} onClose=${() => remove(null)} />`}
    <//>
  `;
}

/** @param {Binder} field @param {string} at @param {string} nameLabel */
const partyFields = (field, at, nameLabel) => html`
  <${Text} ...${field(`${at}name`, nameLabel)} />
  <${Text} ...${field(`${at}postal_address`, t('Postal address'))} help=${t('In one line, with the country.')} />
  <${Text} ...${field(`${at}electronic_address`, t('E-mail address or contact page'))} />
`;

/** @typedef {Manufacturer & { isForeign: boolean }} Draft */

/** @param {Binder} field @param {Draft} values */
export const manufacturerFields = (field, values) => html`
  ${partyFields(field, '', t('Name'))}
  <${Optional} ...${field('country', t('Country or region'))} none=${t('Choose…')} options=${countries()} />
  <${Check}
    ...${field('isForeign', t('The manufacturer is outside the EU'))}
    help=${t('A manufacturer outside the EU needs a responsible person in it.')}
  />
  ${values.isForeign && partyFields(field, 'responsible_person/', t('Responsible person in the EU'))}
`;

/** @param {Draft} values */
export function saveManufacturer({
  id,
  version,
  name,
  postal_address,
  electronic_address,
  country,
  responsible_person,
  isForeign,
}) {
  const body = { name, postal_address, electronic_address, country, responsible_person: isForeign ? responsible_person : null };
  return id ? send('PATCH', `${PATH}/${id}`, body, { version }) : send('POST', PATH, body);
}

/** @param {{ of: Partial<Manufacturer>, onClose: () => void }} props */
const Editor = ({ of, onClose }) => html`
  <${FormDialog}
    title=${of.name || t('New manufacturer')}
    initial=${{ ...of, isForeign: !!of.responsible_person, responsible_person: of.responsible_person ?? NOBODY }}
    required=${Object.keys(NOBODY)}
    write=${saveManufacturer}
    onClose=${onClose}>
    ${manufacturerFields}
  <//>
`;
