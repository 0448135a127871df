// Analytics and other scripts of the storefront.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { AddButton, Rows } from '../../components/inputs.js';
import { UnloadedCard } from '../../components/page.js';
import { RemoveRule } from '../../components/rule.js';
import { Banner } from '../../components/state.js';
import { FieldCard, SettingsPage } from './frame.js';

/** @typedef {import('../../../browser/types').ShopScript} Script */

const PATH = '/scripts';

/** @returns {Record<string, { name: string, purpose: Script['purpose'], idLabel?: string, example?: string }>} */
const services = () => ({
  GOOGLE_ANALYTICS: { name: 'Google Analytics', purpose: 'ANALYTICS', idLabel: t('Measurement ID'), example: 'G-AB12CD34EF' },
  META_PIXEL: { name: 'Meta Pixel', purpose: 'MARKETING', idLabel: t('Pixel ID'), example: '123456789012345' },
  PLAUSIBLE: { name: 'Plausible', purpose: 'ANALYTICS', idLabel: t('Domain at Plausible'), example: 'shop.example' },
  BAIDU_TONGJI: { name: t('Baidu Tongji'), purpose: 'ANALYTICS', idLabel: t('The 32 characters after “hm.js?”') },
  OWN: { name: t('Own script'), purpose: 'MARKETING' },
});

/** @returns {Record<string, string>} */
const purposes = () => ({
  ANALYTICS: t('After consent to statistics'),
  MARKETING: t('After consent to marketing'),
  NECESSARY: t('Always, without consent'),
});

/** @param {import('../../components/form.js').Binder} field */
const ownFields = field => html`
  <${Text} ...${field('name', t('Name'))} help=${t('Buyers read it when they are asked for consent.')} />
  <${Text} type="url" ...${field('url', t('Address of the script'))} placeholder="https://chat.example/widget.js" />
  <${Text} lines=${6} class="input mono" spellcheck=${false} ...${field('source', 'JavaScript')} />
  <${Rows} ...${field('hosts', t('Further sites that it uses'))} add=${t('Add a site')} blank="">
    ${(/** @type {number} */ at) => html`
      <${Text} unseen placeholder="https://*.chat.example" ...${field(`hosts/${at}`, t('Site {n}', { n: at + 1 }))} />
    `}
  <//>
`;

/** @param {{ of: Script, onClose: () => void }} props */
function Editor({ of, onClose }) {
  const { name: title, idLabel, example } = services()[of.service];
  /** @param {Script} values */
  const write = ({ service, site_id, name, purpose, url, source, hosts, paused }) => {
    const body = { service, site_id, name, purpose, url: url || null, source: source || null, hosts, paused };
    return of.id ? send('PATCH', `${PATH}/${of.id}`, body, { version: of.version }) : send('POST', PATH, body);
  };

  return html`
    <${FormDialog} title=${title} initial=${of} required=${[idLabel ? 'site_id' : 'name']} write=${write} onClose=${onClose}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        ${idLabel ? html`<${Text} ...${field('site_id', idLabel)} placeholder=${example} autocapitalize="off" />` : ownFields(field)}
        ${of.service === 'PLAUSIBLE' && html`
          <${Text} type="url" ...${field('url', t('Own server'))} placeholder="https://plausible.io" />
        `}
        <${Select}
          ...${field('purpose', t('When it runs'))}
          options=${Object.entries(purposes())}
          help=${t('Name the service in your privacy policy.')}
        />
        <${Check} ...${field('paused', t('Paused'))} />
      `}
    <//>
  `;
}

export default function Scripts() {
  const { data, error } = useResource(PATH, { limit: 50 });
  const lacksHost = useResource('/config/console').data?.console_url === null;
  const [edited, edit] = useState(/** @type {object | null} */ (null));
  const [removed, remove] = useState(/** @type {Script | null} */ (null));
  const canWrite = may('themes:write');

  /** @param {Script} one */
  const row = one => html`
    <div class="line" key=${one.id}>
      <div class="cut">
        <b>${one.name}</b>
        <p class="small dim">${one.paused || lacksHost ? t('Paused') : purposes()[one.purpose ?? '']}</p>
      </div>
      ${canWrite && html`
        <span class="end line">
          <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name: one.name ?? '' })} onClick=${() => edit(one)} />
          <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name: one.name ?? '' })} onClick=${() => remove(one)} />
        </span>
      `}
    </div>
  `;

  return html`
    <${SettingsPage} path=${PATH} editNeeds="themes:write">
      ${data ? html`
        <${FieldCard}
          title=${t('Scripts')}
          foot=${t(
            'Scripts do not run in the checkout or the account. They can still act as the buyer, so add only those that you trust.',
          )}>
          ${lacksHost && html`
            <${Banner} tone="warn" text=${t('Scripts run only while the console has an address of its own.')}>
              <a href=${href('/settings/console')}>${t('Console address')}</a>
            <//>
          `}
          ${data.data.map(row)}
          ${canWrite && html`
            <div class="line" data-wrap>
              ${Object.entries(services()).map(([service, { name, purpose }]) => html`
                <${AddButton} key=${service} onClick=${() => edit({ service, purpose, hosts: [], paused: lacksHost })}>
                  ${name}
                <//>
              `)}
            </div>
          `}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${edited && html`<${Editor} of=${edited} onClose=${() => edit(null)} />`}
      ${removed && html`<${RemoveRule} path=${`${PATH}/${removed.id}`} of=${removed} onClose=${() => remove(null)} />`}
    <//>
  `;
}
