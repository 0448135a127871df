// The saved addresses of a customer.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { addressText } from '../../../browser/lib/regions.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { AddressFields, AddressLines } from '../../components/address.js';
import { Tool } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check } from '../../../browser/components/fields.js';
import { AddButton } from '../../components/inputs.js';
import { Card } from '../../components/page.js';

/** @param {{ customer: import('../../../browser/types').Customer }} props */
export function Addresses({ customer: { id: customerId, name, phone, addresses = [] } }) {
  const [editing, edit] = useState(/** @type {any} */ (null));
  const [removing, remove] = useState(/** @type {any} */ (null));
  const country = useSetting('/config/trade')?.country;
  const [path, mayWrite] = [`/customers/${customerId}/addresses`, may('customers:write')];
  if (!addresses.length && !mayWrite) return null;
  /** @param {{ id?: string }} values */
  const save = ({ id, ...body }) => (id ? send('PUT', `${path}/${id}`, body) : send('POST', path, body));
  return html`
    <${Card}
      flush
      title=${t('Addresses')}
      end=${mayWrite && html`<${AddButton} onClick=${() => edit({ address: { name, phone, country } })}>${t('Add')}<//>`}>
      ${!addresses.length && html`<p class="card-part small dim">${t('No saved addresses')}</p>`}
      ${addresses.map(one => html`
        <div class="card-part line" key=${one.id}>
          <div>
            <${AddressLines} of=${one.address} />
            ${one.is_default && addresses.length > 1 && html`<span class="tag">${t('Default')}</span>`}
          </div>
          ${mayWrite && html`
            <span class="end line">
              <${Tool} kind="quiet" icon="pencil" label=${t('Change address')} onClick=${() => edit(one)} />
              <${Tool} kind="quiet" icon="trash-2" label=${t('Delete address')} onClick=${() => remove(one)} />
            </span>
          `}
        </div>
      `)}
    <//>
    ${editing && html`
      <${FormDialog}
        title=${editing.id ? t('Change address') : t('New address')}
        note=${t('Existing orders keep their addresses.')}
        initial=${editing}
        write=${save}
        onClose=${() => edit(null)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${AddressFields} field=${field} />
          ${addresses.length > 0 && !editing.is_default && html`<${Check} ...${field('is_default', t('Use as the default address'))} />`}
        `}
      <//>
    `}
    ${removing && html`
      <${FormDialog}
        danger
        title=${t('Delete address')}
        note=${addressText(removing.address)}
        verb=${t('Delete')}
        done=${t('Deleted')}
        write=${() => send('DELETE', `${path}/${removing.id}`)}
        onClose=${() => remove(null)}
      />
    `}
  `;
}
