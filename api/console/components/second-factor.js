// The parts of two-step sign-in that the sign-in page and the own account share.

import { download } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Copy } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { QrCode } from '../../browser/components/qr-code.js';

/** @param {{ secret: string, uri: string }} props */
export const AppSetup = ({ secret, uri }) => html`
  <div class="stack app-setup">
    <${QrCode} text=${uri} label=${t('QR code for the authenticator app')} />
    <p class="small dim">${t('Can’t scan it? Enter this key in the app:')}</p>
    <div class="line">
      <code class="code secret">${secret.replace(/.{4}\B/g, '$& ')}</code>
      <${Copy} text=${secret} />
    </div>
  </div>
`;

/** @param {{ isNew?: boolean, [more: string]: any }} props `isNew` if only the app's code counts */
export const CodeField = ({ isNew, ...more }) => html`
  <${Text}
    ...${more}
    label=${t('One-time code')}
    help=${isNew ? t('The 6 digits that the app shows.') : t('The 6 digits of your app, or a recovery code.')}
    inputmode=${isNew ? 'numeric' : 'text'}
    autocomplete="one-time-code"
    autocapitalize="none"
    required
    autofocus
  />
`;

/** @param {{ codes: string[] }} props */
export function RecoveryCodes({ codes }) {
  const text = codes.join('\n');
  const save = () => download(new Blob([text, '\n'], { type: 'text/plain' }), `recovery-codes-${location.hostname}.txt`);
  return html`
    <p>${t('If you lose your phone, each of these signs you in once. Keep them away from the phone.')}</p>
    <pre class="code">${text}</pre>
    <div class="line">
      <button type="button" class="btn" onClick=${save}>
        ${t('Download')}
      </button>
      <${Copy} text=${text} />
    </div>
  `;
}
