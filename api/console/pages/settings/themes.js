// The themes of the storefront, and the steps from a draft to the published one.

import { send, useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { go, href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge, Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { AddButton } from '../../components/inputs.js';
import { UnloadedCard } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { FieldCard, SettingsPage } from './frame.js';

/** @typedef {import('../../../browser/types').Theme} Theme */

export default function Themes() {
  const { data, error } = useList('/themes');
  const live = useResource('/config/theme').data;
  const host = useResource('/config/console').data;
  const [isAdding, setAdding] = useState(false);
  const badge = html`<${Badge} tone="good">${t('Published')}<//>`;
  return html`
    <${SettingsPage} path="/themes" editNeeds="themes:write">
      <div class="stack">
        <${HostNote} host=${host} />
        <${FieldCard} title=${t('Default theme')} end=${live && !live.theme_id && badge}>
          <p class="small dim">${t('A theme changes the HTML of the shop. Colours, logo and menus need none.')}</p>
          ${may('themes:write') && html`
            <div>
              <${AddButton} onClick=${() => setAdding(true)}>${t('New theme')}<//>
            </div>
          `}
        <//>
        ${data && live ? (
          data.data.map((/** @type {Theme} */ theme) => html`
            <${FieldCard}
              key=${theme.id}
              title=${html`<a href=${href(`/settings/themes/${theme.id}`)}>${theme.name}</a>`}
              note=${html`<${Time} at=${theme.updated_at} />`}
              end=${live.theme_id === theme.id && badge}>
              <${ThemeSteps} theme=${theme} isLive=${live.theme_id === theme.id} host=${host} />
            <//>
          `)
        ) : html`
          <${UnloadedCard} error=${error} />
        `}
      </div>
      ${isAdding && html`<${NewTheme} path="/themes" name="" onClose=${() => setAdding(false)} />`}
    <//>
  `;
}

/** @param {{ host?: { console_url?: string } }} props */
export const HostNote = ({ host }) =>
  host &&
  !host.console_url && html`
    <${Banner} tone="warn" text=${t('Themes are shown only once the console has its own address.')}>
      <a href=${href('/settings/console')}>${t('Console address')}</a>
    <//>
  `;

/** @param {{ path: string, name: string, onClose: () => void }} props */
const NewTheme = ({ path, name, onClose }) => html`
  <${FormDialog}
    title=${t('New theme')}
    initial=${{ name }}
    required=${['name']}
    write=${async (/** @type {object} */ values) => go(`/settings/themes/${(await send('POST', path, values)).id}`)}
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`<${Text} autofocus ...${field('name', t('Name'))} />`}
  <//>
`;

/** @param {{ theme: Theme, isLive: boolean, host?: { console_url?: string }, isUnsaved?: boolean }} props */
export function ThemeSteps({ theme: { id, name, version }, isLive, host, isUnsaved }) {
  const [step, setStep] = useState('');
  const { problem, run } = useWrite();
  const path = `/themes/${id}`;
  const onClose = () => setStep('');
  const preview = async () => {
    // Browsers open a tab only during the click.
    const tab = window.open();
    try {
      const { url } = await send('POST', `${path}/preview`);
      if (tab) tab.opener = null;
      (tab ?? window).location.assign(url);
    } catch (fault) {
      tab?.close();
      throw fault;
    }
  };
  const remove = async () => {
    await send('DELETE', path, undefined, { version });
    go('/settings/themes');
  };
  /** @param {string} label @param {() => void} onClick */
  const button = (label, onClick, isReady = true) => html`
    <button type="button" class="btn" disabled=${isUnsaved || !isReady} onClick=${onClick}>
      ${label}
    </button>
  `;
  const verb = isLive ? t('Use the default theme') : t('Publish');
  return (
    may('themes:write') && html`
      <div class="btn-row">
        ${!isLive && button(t('Preview'), () => run(preview), !!host?.console_url)}
        ${button(verb, () => setStep('switch'), isLive || !!host?.console_url)}
        ${button(t('Edit a copy'), () => setStep('copy'))}
        ${!isLive && button(t('Delete'), () => setStep('delete'))}
      </div>
      <${Reason} of=${problem} />
      ${step === 'copy' && html`<${NewTheme} path=${`${path}/copy`} name=${name} onClose=${onClose} />`}
      ${step === 'switch' && html`
        <${FormDialog}
          title=${isLive ? t('Default theme') : name}
          verb=${verb}
          write=${() => send('POST', `${path}/${isLive ? 'unpublish' : 'publish'}`)}
          onClose=${onClose}>
          ${() => html`
            <p>${t('All buyers see it within seconds. You can go back at any time.')}</p>
            ${!isLive && html`<p>${t('A theme’s scripts can act as the buyer. Publish only themes that you trust.')}</p>`}
          `}
        <//>
      `}
      ${step === 'delete' && html`
        <${FormDialog}
          danger
          title=${t('Delete {name}?', { name })}
          verb=${t('Delete')}
          done=${t('Deleted')}
          write=${remove}
          onClose=${onClose}
        />
      `}
    `
  );
}
