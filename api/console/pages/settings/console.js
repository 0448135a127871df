// Moves the console to a host of its own. An owner does so at the new address, which proves that it works.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { end, may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { UnloadedCard } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { FieldCard, SettingsPage } from './frame.js';

const PATH = '/config/console';

/** @param {{ shop: URL }} props */
function Preparation({ shop }) {
  const isLocal = shop.protocol === 'http:';
  const proposed = isLocal
    ? shop.hostname === 'localhost'
      ? '127.0.0.1'
      : 'localhost'
    : `admin.${shop.hostname.replace(/^www\./, '')}`;
  const [name, setName] = useState(proposed);
  const address = Object.assign(new URL('/console/#/settings/console', shop), {
    hostname: name.trim().replace(/^https?:\/\//, ''),
  });

  return html`
    <${Text} label=${t('Host name of the console')} value=${name} onInput=${setName} autocapitalize="off" />
    ${!isLocal && html`
      <p>${t('Let this name lead to your server in the DNS. Then add it to the names with which you start the shop:')}</p>
      <p class="mono small">
        --domain ${shop.hostname},${address.hostname}
      </p>
    `}
    <div>
      <a class="btn" data-kind="main" href=${address.href}>
        ${t('Continue at this address')}
      </a>
    </div>
  `;
}

/** @param {{ of: import('../../../browser/types').ConsoleSettings, shop: URL | null }} props */
function Steps({ of: { console_url, version }, shop }) {
  const [isAsking, setAsking] = useState(false);
  if (!console_url && !shop) return html`<a href=${href('/settings')}>${t('Enter the shop’s public address')}</a>`;
  if (!console_url && shop?.hostname === location.hostname) return html`<${Preparation} shop=${shop} />`;

  const verb = console_url ? t('Allow every address again') : t('Use only this address');
  const write = () => send('PUT', PATH, { console_url: console_url ? null : location.origin }, { version }).then(end);
  const effect = console_url
    ? t('Scripts and own themes stop. Close all tabs of the shop before you sign in there.')
    : t('If you use single sign-on, first register {address} at its provider.', { address: `${location.origin}/console/` });
  return html`
    ${console_url ? html`
      <${Banner} tone="good" text=${t('Staff sign in only at {address}.', { address: console_url })} />
    ` : html`
      <p class="mono">${location.origin}</p>
    `}
    ${may('staff:write') && html`
      <div>
        <${Button}
          icon=${console_url ? 'refresh-cw' : 'check'}
          kind=${console_url ? undefined : 'main'}
          onClick=${() => setAsking(true)}>
          ${verb}
        <//>
      </div>
    `}
    ${isAsking && html`
      <${FormDialog} title=${verb} verb=${verb} write=${write} onClose=${() => setAsking(false)}>
        ${() => html`
          <p>
            ${t('All staff must sign in again.')} ${effect}
          </p>
        `}
      <//>
    `}
  `;
}

export default function ConsoleAddress() {
  const { data, error } = useResource(PATH);
  const settings = useResource('/settings').data;
  return html`
    <${SettingsPage} path=${PATH} editNeeds="staff:write">
      ${data && settings ? html`
        <${FieldCard} title=${t('Console address')}>
          <p class="dim">
            ${t('Scripts and own themes need the console on another host than the shop. There, they cannot act in your name.')}
          </p>
          <${Steps} of=${data} shop=${settings.public_url ? new URL(settings.public_url) : null} />
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}
