// The frame of all pages of settings.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../lib/ui.js';
import { useEditor } from '../../components/edit.js';
import { Page, Tabs, UnloadedCard } from '../../components/page.js';

/** @typedef {ReturnType<typeof useEditor>} Editor */

/** @param {{ path: string, children: any }} props `path` is that of the API. */
export function SettingsPage({ path, children }) {
  const tabs = [
    ['/settings', t('General')],
    ['/settings/checkout', t('Checkout')],
    ['/settings/payments', t('Payments')],
    ['/settings/shipping', t('Shipping')],
    ['/settings/carriers', t('Carriers')],
    ['/settings/locations', t('Locations')],
    ['/settings/aftersales', t('After-sales')],
    ['/settings/tax', t('Tax')],
    ['/settings/trade', t('Pricing')],
    ['/settings/levels', t('Customer levels')],
    ['/settings/redirects', t('Redirects')],
  ];
  return html`
    <${Page} width="narrow" title=${t('Settings')} call=${{ path }}>
      <${Tabs} of=${tabs} label=${t('Settings')} />
      ${children}
    <//>
  `;
}

/** A page that edits one document. `whole`: the API replaces it with PUT. @param {{ path: string, whole?: boolean, form: (editor: Editor) => any }} props */
export function SettingsEditor({ path, whole, form: Form }) {
  const { data, error } = useResource(path);
  const editor = useEditor(data, {
    path,
    send: whole ? (changes, version) => send('PUT', path, { ...data, ...changes }, { version }) : undefined,
  });
  return html`
    <${SettingsPage} path=${path}>
      ${data ? html`
        <fieldset class="beside bare" disabled=${!may('settings:write')}>
          <${Form} ...${editor} />
        </fieldset>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${editor.view}
    <//>
  `;
}
