// Signing in with a code by SMS, through WeChat or at an identity provider, and the part of an account that links them.

import { Text } from '../../browser/components/fields.js';
import { clock } from '../../browser/lib/format.js';
import { colon, t } from '../../browser/lib/i18n.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { begin, customer, get, send } from './api.js';
import { useForm } from './form.js';
import { Countdown, Failure, Loaded, Notice, useAction } from './page.js';
import { takeProviderProof, visitProvider } from './provider-visit.js';
import { isInWechat, takeWechatCode, visitWechat } from './wechat.js';

/** @typedef {{ id: string, name: string }} Provider */
/** @typedef {{ sms: boolean, wechat: boolean, providers: Provider[] }} Ways */

const LINK_PATH = '/me/identities/oidc';

/** Returns the ways to sign in that work in this browser. @returns {Promise<Ways>} */
export async function signInWays() {
  const { sms_countries, wechat_apps, identity_providers: providers = [] } = await get('/auth/methods');
  const hasAccount = wechat_apps.some((/** @type {any} */ app) => app.kind === 'OFFICIAL_ACCOUNT');
  return { sms: sms_countries.length > 0, wechat: hasAccount && isInWechat(), providers };
}

/** @param {{ of: import('./api.js').Problem | null }} props */
function CodeFailure({ of }) {
  /** @type {Record<string, string>} */
  const texts = {
    DUPLICATE_EXTERNAL_ID: t('This is linked to another account. Sign in to that one, and remove it there first.'),
    IN_USE: t('This is your only way to sign in. Please add another one first.'),
    RATE_LIMITED: t('No code can be sent at the moment. Use the last one, or try again later.'),
  };
  const text = of?.code === 'RATE_LIMITED' && !['number', 'shop'].includes(of.details.scope) ? '' : texts[of?.code ?? ''];
  return text ? html`<${Notice} tone="bad" text=${text} />` : html`<${Failure} of=${of} />`;
}

/** @param {{ form: ReturnType<typeof useForm> }} props */
const OwnPassword = ({ form }) => html`
  <${Text} label=${t('Your password')} type="password" autocomplete="current-password" required ...${form.field('current_password')} />
`;

/** @typedef {(proof: object) => Promise<unknown>} Change */

/** @param {{ verb: string, use: Change, onCancel: () => void }} props */
function PasswordForm({ verb, use, onCancel }) {
  const form = useForm({});
  return html`
    <form class="stack narrow" ...${form.submits(() => use(form.values))}>
      <${OwnPassword} form=${form} />
      <${CodeFailure} of=${form.problem} />
      <button class="btn" data-kind="main" aria-busy=${form.isBusy}>
        ${verb}
      </button>
      <button type="button" class="btn" data-kind="quiet" onClick=${onCancel}>
        ${t('Cancel')}
      </button>
    </form>
  `;
}

/** Requests a code, and then passes it on. @param {{ verb: string, use: Change, asksPassword?: boolean }} props */
export function SmsForm({ verb, use, asksPassword }) {
  const form = useForm({});
  const { phone = '', code = '', challenge, current_password } = form.values;
  const [sentTo, setSentTo] = useState(/** @type {string | null} */ (null));
  /** The time from which another code can be requested, or 0 if it has passed. */
  const [resendAt, setResendAt] = useState(0);
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (!resendAt) return;
    box.current?.querySelector('input')?.focus();
    const timer = setTimeout(() => setResendAt(0), resendAt - clock());
    return () => clearTimeout(timer);
  }, [resendAt]);
  const request = async () => {
    const sent = await send('POST', '/auth/sms-code', { phone }).catch(problem => {
      // The number has a code, perhaps from a request whose response was lost.
      if (problem.details?.scope === 'number') {
        setSentTo(phone);
        setResendAt(0);
      }
      throw problem;
    });
    setSentTo(phone);
    form.set({ code: '', challenge: sent.challenge });
    setResendAt(clock() + sent.resend_in * 1_000);
  };
  const isSent = sentTo === phone;
  const advice = t('Enter a mobile number of a country that this shop serves. Begin a foreign number with +');
  return html`
    <form class="stack narrow" ...${form.submits(() => (isSent ? use({ phone, code, challenge, current_password }) : request()))}>
      <${Text} label=${t('Mobile number')} type="tel" autocomplete="tel" required ...${form.field('phone', advice)} />
      ${isSent && html`
        <div ref=${box}>
          <${Text}
            label=${t('Code from the SMS')}
            inputmode="numeric"
            autocomplete="one-time-code"
            required
            help=${t('It works for 5 minutes.')}
            ...${form.field('code')}
          />
        </div>
      `}
      ${isSent && asksPassword && html`<${OwnPassword} form=${form} />`}
      <${CodeFailure} of=${form.problem} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
        ${isSent ? verb : t('Send code')}
      </button>
      ${isSent && html`
        <button type="button" class="btn" data-kind="quiet" disabled=${resendAt > 0} onClick=${form.on(request)}>
          ${t('Send a new code')} ${resendAt > 0 && html`<${Countdown} until=${resendAt} />`}
        </button>
      `}
    </form>
  `;
}

/**
 * Leaves for WeChat, and passes on its code when the page is opened again.
 * @param {{ purpose: import('./wechat.js').Purpose, label: string, use: Change }} props
 */
export function WechatButton({ purpose, label, use }) {
  const { isBusy, problem, run, on } = useAction();
  useEffect(() => {
    const proof = takeWechatCode(purpose);
    if (proof) run(() => use(proof));
  }, []);
  // "Back" on WeChat's page may restore this one as it was, so the button does not stay busy.
  const leave = () =>
    Promise.race([visitWechat(purpose), new Promise(done => addEventListener('pagehide', done, { once: true }))]);
  return html`
    <button
      type="button"
      class="btn"
      data-size=${purpose === 'SIGN_IN' ? 'l' : undefined}
      aria-busy=${isBusy}
      onClick=${on(leave)}>
      ${label}
    </button>
    <${CodeFailure} of=${problem} />
  `;
}

/**
 * Leaves for a provider, and passes on its code when the page is opened again.
 * @param {{ of: Provider[], path: string, use: Change, confirmed?: (verb: string, leave: Change) => Promise<unknown> }} props
 * Only linking has `confirmed`.
 */
export function ProviderButtons({ of, path, use, confirmed }) {
  const { isBusy, problem, run, on } = useAction();
  const [returned] = useState(() => takeProviderProof(path));
  useEffect(() => void (returned?.code && run(() => use(returned))), []);

  const isUnfinished = problem ? ['LINK_EXPIRED', 'PROVIDER_ERROR'].includes(problem.code ?? '') : returned && !returned.code;
  const advice =
    problem?.details.reason === 'NOT_LINKED'
      ? t(
          'An account already has your e-mail address. Sign in with its password, or reset it. You can then link both in your profile.',
        )
      : isUnfinished && t('The sign-in wasn’t completed. Try again, or sign in another way.');

  /** @param {Provider} provider */
  const button = ({ id, name }) => {
    const label = confirmed ? t('Link {name}', { name }) : t('Sign in with {name}', { name });
    /** @type {Change} */
    const leave = proof => visitProvider(path, { provider_id: id, ...proof });
    const onClick = on(() => (confirmed ? confirmed(t('Continue'), leave) : leave({})));
    return html`
      <button key=${id} type="button" class="btn" data-size=${confirmed ? undefined : 'l'} aria-busy=${isBusy} onClick=${onClick}>
        ${label}
      </button>
    `;
  };
  return html`
    ${of.map(button)}
    ${advice ? html`<${Notice} tone="bad" text=${advice} />` : html`<${CodeFailure} of=${problem} />`}
  `;
}

/** @param {import('../../browser/types').Identity} identity */
function nameOf({ kind, phone, provider_name, app_id }) {
  if (kind === 'OIDC') return provider_name ?? app_id;
  return phone ?? (kind === 'ALIPAY' ? t('Alipay') : t('WeChat'));
}

/** @param {{ ways: Ways, initial: any[] }} props */
function Linked({ ways, initial }) {
  const [identities, setIdentities] = useState(initial);
  const [isAdding, setAdding] = useState(false);
  const [waiting, setWaiting] = useState(/** @type {{ verb: string, use: Change } | null} */ (null));
  const { problem, on } = useAction();
  const hasPassword = !customer.value.needs_password;
  /** Makes a change at once, or after the customer has entered the password. @param {string} verb @param {Change} change */
  const confirmed = async (verb, change) =>
    hasPassword ? setWaiting({ verb, use: proof => change(proof).then(() => setWaiting(null)) }) : change({});
  const [phone, wechat, alipay] = ['PHONE', 'WECHAT', 'ALIPAY'].map(kind => identities.find(one => one.kind === kind));
  const atProviders = identities.filter(one => one.kind === 'OIDC');
  const unlinked = ways.providers.filter(({ name }) => atProviders.every(one => one.provider_name !== name));
  const link = (/** @type {string} */ kind) => async (/** @type {object} */ proof) => {
    setIdentities((await send('POST', `/me/identities/${kind}`, proof)).data);
    setAdding(false);
    customer.value = await get('/me/profile');
  };
  const linkWechat = (/** @type {object} */ code) => confirmed(t('Link WeChat'), proof => link('wechat')({ ...code, ...proof }));
  const unlink = (/** @type {any} */ identity) =>
    confirmed(`${t('Remove')}${colon()}${nameOf(identity)}`, async proof => {
      begin(await send('POST', `/me/identities/${identity.id}/unlink`, proof));
      setIdentities((await get('/me/identities')).data);
    });
  if (!identities.length && !ways.sms && !ways.wechat && !unlinked.length) return null;
  return html`
    <section class="stack narrow">
      <h2>${t('Ways to sign in')}</h2>
      <ul class="records">
        ${[phone, wechat, alipay, ...atProviders].filter(Boolean).map(one => html`
          <li key=${one.id}>
            <b dir="ltr">${nameOf(one)}</b>
            <button class="btn push" onClick=${on(() => unlink(one))}>
              ${t('Remove')}
            </button>
          </li>
        `)}
      </ul>
      <${CodeFailure} of=${problem} />
      ${waiting && html`<${PasswordForm} ...${waiting} onCancel=${() => setWaiting(null)} />`}
      ${isAdding ? html`
        <${SmsForm} verb=${t('Save')} use=${link('phone')} asksPassword=${hasPassword} />
      ` : (
        ways.sms && html`
          <button class="btn" onClick=${() => setAdding(true)}>
            ${phone ? t('Change mobile number') : t('Add mobile number')}
          </button>
        `
      )}
      ${ways.wechat && !wechat && !waiting && html`<${WechatButton} purpose="LINK" label=${t('Link WeChat')} use=${linkWechat} />`}
      <${ProviderButtons} of=${waiting ? [] : unlinked} path=${LINK_PATH} use=${link('oidc')} confirmed=${confirmed} />
    </section>
  `;
}

export const Identities = () => html`
  <${Loaded} load=${() => Promise.all([signInWays(), get('/me/identities')])}>
    ${(/** @type {any} */ [ways, { data }]) => html`<${Linked} ways=${ways} initial=${data} />`}
  <//>
`;
