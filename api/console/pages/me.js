// The account of the person who is signed in.

import { send } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { begin, session, signOut } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { Card, Page, Pairs } from '../components/page.js';
import { Reason } from '../components/state.js';
import { OwnSignIn } from './me/sign-in.js';
import { roleName } from './staff.js';

export default function Me() {
  const [old, setOld] = useState('');
  const [fresh, setFresh] = useState('');
  const { busy, problem, run } = useWrite(() => {
    setOld('');
    setFresh('');
  });
  const staff = session.value?.staff;
  if (!staff) return null;
  /** @param {Event} event */
  const change = event => {
    event.preventDefault();
    // All sessions end; the response contains a new one.
    run(
      async () => begin(await send('POST', '/me/password', { current_password: old, new_password: fresh })),
      t('Password changed. All other devices were signed out.'),
    );
  };
  return html`
    <${Page} width="narrow" title=${t('Your account')} badge=${html`<${Badge}>${roleName(staff.role)}<//>`}>
      <div class="beside even">
        <${Card} title=${t('Change password')}>
          <form class="stack" onSubmit=${change}>
            <input
              class="unseen"
              type="email"
              autocomplete="username"
              tabindex="-1"
              aria-hidden="true"
              readonly
              value=${staff.email}
            />
            <${Text}
              label=${t('Current password')}
              type="password"
              autocomplete="current-password"
              required
              value=${old}
              fault=${problem?.at?.('/current_password')}
              onInput=${setOld}
            />
            <${Text}
              label=${t('New password')}
              type="password"
              autocomplete="new-password"
              required
              value=${fresh}
              fault=${problem?.at?.('/new_password')}
              onInput=${setFresh}
            />
            <${Reason} of=${problem} />
            <div>
              <button class="btn" data-kind="main" disabled=${busy || !old || !fresh} aria-busy=${busy}>
                ${t('Change password')}
              </button>
            </div>
          </form>
        <//>
        <${Card} title=${t('Signed in as')}>
          <div class="stack">
            <${Pairs}
              of=${[
                [t('Name'), staff.name],
                [t('E-mail'), staff.email],
              ]}
            />
            <div>
              <button type="button" class="btn" onClick=${() => signOut({ everywhere: true })}>
                <${Icon} name="log-out" size="s" />
                ${t('Sign out on all devices')}
              </button>
            </div>
          </div>
        <//>
      </div>
      <${OwnSignIn} />
    <//>
  `;
}
