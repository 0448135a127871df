// Whether staff need a second factor, and the identity providers at which they sign in.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may, session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { SettingsPage, useSettings } from './frame.js';
import { IdentityProviders } from './identity-providers.js';

export default function StaffSignIn() {
  const { data, error, editor } = useSettings('/config/staff');
  /** @type {import('../../../browser/types').Staff[]} */
  const staff = useList('/staff').data?.data ?? [];
  const lacking = staff.filter(one => one.status === 'ACTIVE' && !one.has_second_factor);
  const lacksOwn = lacking.some(one => one.id === session.value?.staff.id);
  return html`
    <${SettingsPage} path="/config/staff" editNeeds="staff:write">
      ${data ? html`
        <${Card} title=${t('Two-step sign-in')}>
          <div class="stack">
            ${editor.input('require_second_factor', t('Require it of all staff'), {
              disabled: lacksOwn || !may('staff:write'),
              help: t('People without it are signed out, and set it up at their next sign-in. API keys keep working.'),
            })}
            ${lacking.length > 0 && html`
              <p class="small dim">${t('{n} person hasn’t set it up.|{n} people haven’t set it up.', { n: lacking.length })}</p>
            `}
            ${lacksOwn && may('staff:write') && html`
              <${Banner} text=${t('Set it up for yourself first.')}>
                <a href="#/me">${t('Your account')}</a>
              <//>
            `}
          </div>
        <//>
        <${IdentityProviders} />
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${editor.view}
    <//>
  `;
}
