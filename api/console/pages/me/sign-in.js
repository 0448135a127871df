// The second factor of the person who is signed in, and the linked accounts at identity providers.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { begin, session } from '../../lib/session.js';
import { html, signal, useState } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { AppSetup, CodeField, RecoveryCodes } from '../../components/second-factor.js';
import { leaveFor } from '../login/provider-visit.js';

/** @typedef {import('../../../browser/types').MySignIn} MySignIn */
/** @typedef {import('../../components/form.js').Binder} Binder */

/** New recovery codes. A setup replaces the session, which may mount the page again. */
const fresh = signal(/** @type {string[] | undefined} */ (undefined));
session.subscribe(now => now || (fresh.value = undefined));

/** A code works once, so the request is not repeated. @param {string} path @param {object} body */
const sendOnce = (path, body) => send('POST', path, body, { retries: 0 });

/**
 * A button whose request needs a code or the password.
 * @param {{ own: MySignIn, label: string, path: string, onDone: (reply: any) => void }} props
 */
function Confirmed({ own, label, path, onDone }) {
  const [isOpen, setOpen] = useState(false);
  /** @param {Record<string, string>} values */
  const write = ({ code }) => sendOnce(path, { code, current_password: password || undefined }).then(onDone);
  // Apart from the dialog's values, which lose the blanks at their ends.
  const [password, setPassword] = useState('');
  const close = () => {
    setOpen(false);
    setPassword('');
  };
  return html`
    <button type="button" class="btn" onClick=${() => setOpen(true)}>
      ${label}
    </button>
    ${isOpen && html`
      <${FormDialog} title=${label} note=${t('Confirm that it’s you.')} verb=${t('Continue')} done="" write=${write} onClose=${close}>
        ${(/** @type {Binder} */ field) =>
          own.has_second_factor ? html`
            <${CodeField} ...${field('code', '')} />
          ` : html`
            <${Text}
              ...${field('current_password', t('Current password'))}
              value=${password}
              onInput=${setPassword}
              type="password"
              autocomplete="current-password"
              autofocus
              help=${t('Not needed within 10 minutes of signing in.')}
            />
          `
        }
      <//>
    `}
  `;
}

/** @param {{ own: MySignIn }} props */
function SecondFactor({ own }) {
  const [setup, setSetup] = useState(/** @type {import('../../../browser/types').SecondFactorSetup | null} */ (null));
  const [isOn, left] = [own.has_second_factor, own.recovery_codes_left];
  const show = (/** @type {{ recovery_codes?: string[] }} */ reply) => (fresh.value = reply.recovery_codes);
  /** @param {{ code: string }} values */
  const verify = async ({ code }) => {
    const reply = await sendOnce('/auth/mfa/verify', { challenge: setup?.challenge, code });
    begin(reply);
    show(reply);
  };
  return html`
    <${Card} title=${t('Two-step sign-in')} end=${html`<${Badge} tone=${isOn ? 'good' : undefined}>${isOn ? t('On') : t('Off')}<//>`}>
      <div class="stack">
        <p class="dim">${t('Signing in also takes a code from an app on your phone, so a stolen password isn’t enough.')}</p>
        ${isOn && html`<p>${t('{n} recovery code is left.|{n} recovery codes are left.', { n: left })}</p>`}
        <div class="line" data-wrap>
          <${Confirmed} own=${own} label=${isOn ? t('Change app') : t('Set up app')} path="/me/mfa/setup" onDone=${setSetup} />
          ${isOn && html`<${Confirmed} own=${own} label=${t('New recovery codes')} path="/me/mfa/recovery-codes" onDone=${show} />`}
          ${isOn && !own.require_second_factor && html`
            <${Confirmed} own=${own} label=${t('Turn off')} path="/me/mfa/remove" onDone=${begin} />
          `}
        </div>
      </div>
      ${setup && html`
        <${FormDialog}
          title=${t('Scan the code with an authenticator app')}
          note=${t('All your other devices will be signed out.')}
          required=${['code']}
          write=${verify}
          onClose=${() => setSetup(null)}>
          ${(/** @type {Binder} */ field) => html`
            <${AppSetup} ...${setup} />
            <${CodeField} isNew ...${field('code', '')} />
          `}
        <//>
      `}
      ${fresh.value && html`
        <${Dialog}
          title=${t('Your recovery codes')}
          note=${t('They are shown only once.')}
          onClose=${() => show({})}
          footer=${
            html`<button type="button" class="btn" data-kind="main" onClick=${() => show({})}>
              ${t('I have saved them')}
            </button>`
          }>
          <${RecoveryCodes} codes=${fresh.value} />
        <//>
      `}
    <//>
  `;
}

/** @param {{ own: MySignIn }} props */
function LinkedAccounts({ own }) {
  /** @type {import('../../../browser/types').SignInProviders | undefined} */
  const offered = useResource('/auth/oidc/providers').data;
  if (!offered?.redirect_uri || !offered.data.length) return null;
  // The cookie of the visit must be one of the host to which the provider returns.
  const isHere = new URL(offered.redirect_uri).hostname === location.hostname;
  return html`
    <${Card} title=${t('Single sign-on')}>
      <div class="stack">
        ${own.identities.map(one => html`
          <p key=${one.issuer}>${t('Linked to an account at {name}', { name: new URL(one.issuer).host })}</p>
        `)}
        ${!own.has_password && html`<p>${t('You have no password. To get one, sign out and choose “Forgot your password?”.')}</p>`}
        <p class="dim">${t('A new password unlinks your accounts.')}</p>
        <div class="line" data-wrap>
          ${offered.data.map(({ id, name }) =>
            isHere ? html`
              <${Confirmed}
                key=${id}
                own=${own}
                label=${t('Link {name}', { name })}
                path=${`/me/oidc/${id}/link`}
                onDone=${(/** @type {{ url: string }} */ { url }) => leaveFor(url)}
              />
            ` : html`
              <a key=${id} class="btn" href=${`${offered.redirect_uri}#/me`}>
                ${t('Link {name}', { name })}
              </a>
            `,
          )}
          ${own.identities.length > 0 && own.has_password && html`
            <${Confirmed} own=${own} label=${t('Unlink')} path="/me/oidc/unlink" onDone=${begin} />
          `}
        </div>
      </div>
    <//>
  `;
}

export function OwnSignIn() {
  const { data, error } = useResource('/me/sign-in');
  if (!data) return html`<${UnloadedCard} error=${error} />`;
  return html`
    <${SecondFactor} own=${data} />
    <${LinkedAccounts} own=${data} />
  `;
}
