// The saved addresses of a customer.

import { Badge } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Address, AddressEditor } from './address.js';
import { get, ownContact, send } from './api.js';
import { Failure, Loaded, useAction } from './page.js';

const PATH = '/me/addresses';

/** @param {object} props */
export const AddressBook = props => html`
  <${Loaded} load=${() => get(PATH)}>${(/** @type {any} */ { data }) => html`<${List} first=${data} ...${props} />`}<//>
`;

/** @param {{ first: any[], country: string, regions: string }} props */
function List({ first, country, regions }) {
  const [entries, setEntries] = useState(first);
  const [edited, edit] = useState(/** @type {any} */ (null));
  const { problem, on } = useAction();
  /** @param {string} method @param {string | undefined} id @param {object} [body] */
  const write = async (method, id, body) => {
    setEntries((await send(method, id ? `${PATH}/${id}` : PATH, body)).data);
    edit(null);
  };
  if (edited) {
    const save = (/** @type {object} */ address) =>
      write(edited.id ? 'PUT' : 'POST', edited.id, { address, is_default: edited.is_default });
    return html`<${AddressEditor} address=${edited.address} regions=${regions} home=${country} onSave=${save} onCancel=${() => edit(null)} />`;
  }
  const { name, phone } = ownContact();
  return html`
    ${entries.length ? html`
      <ul class="records">
        ${entries.map(entry => html`
          <li key=${entry.id}>
            <${Address} of=${entry.address} />
            <div class="line">
              ${entry.is_default ? html`
                <${Badge}>${t('Default')}<//>
              ` : html`
                <button
                  class="btn"
                  data-kind="quiet"
                  data-size="s"
                  onClick=${on(() => write('PUT', entry.id, { address: entry.address, is_default: true }))}>
                  ${t('Make default')}
                </button>
              `}
              <button class="btn" data-size="s" onClick=${() => edit(entry)}>
                ${t('Edit')}
              </button>
              <button class="btn" data-size="s" onClick=${on(() => write('DELETE', entry.id))}>
                ${t('Remove')}
              </button>
            </div>
          </li>
        `)}
      </ul>
    ` : html`
      <p class="dim">${t('You have no saved addresses.')}</p>
    `}
    <${Failure} of=${problem} />
    <div>
      <button class="btn" onClick=${() => edit({ address: { name, phone, country } })}>
        ${t('Add an address')}
      </button>
    </div>
  `;
}
