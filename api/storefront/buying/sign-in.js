// Signing in and registering.

import { Text } from '../../browser/components/fields.js';
import { t } from '../../browser/lib/i18n.js';
import { shortNumber } from '../../browser/lib/orders.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { begin, ignore, send } from './api.js';
import { loadCart } from './cart.js';
import { useCustomerFields } from './customer-fields.js';
import { useForm } from './form.js';
import { ProviderButtons, SmsForm, WechatButton, signInWays } from './identities.js';
import { InvitedBy, inviteCode } from './invitation.js';
import { LegalLinks } from './legal.js';
import { guestOrders, memory } from './memory.js';
import { Failure, Notice, link } from './page.js';

const PASSWORD_CHARS_MIN = 10;
const PROVIDER_PATH = '/auth/customer/oidc';

/** @param {object} props */
export const NewPassword = props => html`
  <${Text}
    type="password"
    autocomplete="new-password"
    required
    minlength=${PASSWORD_CHARS_MIN}
    help=${t('Use at least {n} characters', { n: PASSWORD_CHARS_MIN })}
    ...${props}
  />
`;

/** @param {any} session */
async function arrive(session) {
  begin(session);
  if (new URLSearchParams(location.search).get('next') === 'checkout') location.replace(link('/checkout'));
  else await loadCart().catch(ignore(403));
}

/** @param {{ note?: string }} props */
export function SignIn({ note }) {
  const [isNew, setNew] = useState(false);
  const form = useForm({});
  const { email, password, name } = form.values;
  const { fields, inputs } = useCustomerFields(isNew, form.problem);
  const signIn = () => send('POST', '/auth/customer/login', { email, password });
  const register = () =>
    send('POST', '/auth/register', { email, password, name: name.trim(), fields }).catch(async problem => {
      // The account may be the result of an attempt whose response was lost.
      const session = problem.status === 409 && (await signIn().catch(ignore(401)));
      if (!session) throw problem;
      return session;
    });
  const enter = async () => {
    const session = await (isNew ? register() : signIn());
    if (isNew) memory.registered.set(session.customer.id);
    await arrive(session);
  };
  const enterBy = (/** @type {string} */ path) => async (/** @type {object} */ proof) =>
    arrive(await send('POST', path, { ...proof, invite_code: inviteCode() }));
  const [ways, setWays] = useState(/** @type {import('./identities.js').Ways} */ ({ sms: false, wechat: false, providers: [] }));
  const [isBySms, setBySms] = useState(false);
  // A password works also if this fails.
  useEffect(() => void signInWays().then(setWays, () => {}), []);
  if (isBySms)
    return html`
      <div class="stack narrow entrance">
        <h1 class="big">${t('Sign in')}</h1>
        <p class="dim">${t('If you are new here, this creates your account.')}</p>
        <${SmsForm} verb=${t('Sign in')} use=${enterBy('/auth/sms-login')} />
        <${LegalLinks} />
        <button type="button" class="btn" data-kind="quiet" onClick=${() => setBySms(false)}>
          ${t('Sign in another way')}
        </button>
      </div>
    `;
  const title = isNew ? t('Create account') : t('Sign in');
  return html`
    <div class="sections narrow entrance">
      <form class="stack" ...${form.submits(enter)}>
        <h1 class="big">${title}</h1>
        <${InvitedBy} />
        ${note && html`<${Notice} text=${note} />`}
        ${ways.wechat && html`<${WechatButton} purpose="SIGN_IN" label=${t('Sign in with WeChat')} use=${enterBy('/auth/wechat')} />`}
        <${ProviderButtons} of=${ways.providers} path=${PROVIDER_PATH} use=${enterBy(PROVIDER_PATH)} />
        ${ways.sms && html`
          <button type="button" class="btn" data-size="l" onClick=${() => setBySms(true)}>
            ${t('Sign in with a code by SMS')}
          </button>
        `}
        ${isNew && html`<${Text} label=${t('Name')} autocomplete="name" required ...${form.field('name')} />`}
        <${Text} label=${t('E-mail')} type="email" autocomplete="username" required ...${form.field('email')} />
        ${isNew ? html`
          <${NewPassword} label=${t('Password')} ...${form.field('password')} />
          ${inputs}
        ` : html`
          <${Text} label=${t('Password')} type="password" autocomplete="current-password" required ...${form.field('password')} />
          <a href="#forgot">${t('Forgot your password?')}</a>
        `}
        ${form.problem?.status === 401 ? (
          !isNew && html`<${Notice} tone="bad" text=${t('This e-mail address and password don’t match.')} />`
        ) : html`
          <${Failure} of=${form.problem} />
        `}
        ${(isNew || ways.wechat || ways.providers.length > 0) && html`<${LegalLinks} />`}
        <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
          ${title}
        </button>
        <button type="button" class="btn register" data-kind="quiet" onClick=${() => setNew(!isNew)}>
          ${isNew ? t('I already have an account') : t('New here? Create an account')}
        </button>
        <a class="btn" data-kind="quiet" href="#find">
          ${t('Find my order')}
        </a>
      </form>
      <${GuestOrders} />
    </div>
  `;
}

export const GuestOrders = () =>
  guestOrders().length > 0 && html`
    <section class="stack">
      <h2>${t('Guest orders from this browser')}</h2>
      <ul class="records">
        ${guestOrders().map(({ no }) => html`
          <li>
            <a href=${link(`/o/${no}`)}>${t('Order {no}', { no: shortNumber(no) })}</a>
          </li>
        `)}
      </ul>
    </section>
  `;
