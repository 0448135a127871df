// Signing in with a second factor or at an identity provider. Only people who need it load it.

import { fieldFault } from '../../lib/faults.js';
import { t } from '../../../browser/lib/i18n.js';
import { ask, begin, challenge } from '../../lib/session.js';
import { html, signal, useEffect, useState } from '../../../browser/lib/ui.js';
import { AppSetup, CodeField, RecoveryCodes } from '../../components/second-factor.js';
import { Banner, Loading } from '../../components/state.js';
import Login, { Step } from '../login.js';
import { leaveFor, pageAfterProvider } from './provider-visit.js';

// A change of the language mounts the page again, and these must outlast that.
/** The session that begins when its recovery codes are saved. */
const enrolled = signal(/** @type {import('../../../browser/types').SignedIn | null} */ (null));
const failure = signal(/** @type {any} */ (null));
let isVisiting = false;

/** @param {import('../../../browser/types').SignedIn} [signedIn] without it, the person begins again */
function finish(signedIn) {
  if (signedIn) begin(signedIn);
  if (location.search) return location.replace(pageAfterProvider());
  if (signedIn && location.hash.startsWith('#/password')) location.replace('#/');
  challenge.value = enrolled.value = null;
}

/** @param {any} problem */
function explain({ code, details, detail, message, errors }) {
  if (errors) return fieldFault(errors[0]);
  if (code === 'LINK_EXPIRED') return t('This sign-in has expired. Go back and begin again.');
  if (code === 'DECLINED') return t('The provider hasn’t signed you in.');
  if (details?.reason === 'NO_MEMBER') return t('This account belongs to no active member of staff. Ask an owner.');
  if (details?.reason === 'LINKED_ELSEWHERE') return t('A colleague already signs in with this account.');
  if (details?.reason === 'NOT_LINKED')
    return t('This account isn’t linked yet. Sign in with your password, and link it under “Your account”.');
  return message ? `${message} (${detail})` : t('Can’t reach the server');
}

const Back = () => html`
  <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${() => finish()}>
    ${t('Back to sign-in')}
  </button>
`;

function SecondStep() {
  const [code, setCode] = useState('');
  const [step, signedIn] = [challenge.value, enrolled.value];
  // Browsers honour `autofocus` only once per page.
  useEffect(() => document.querySelector('input')?.focus({ preventScroll: true }), []);
  if (signedIn)
    return html`
      <${Step}
        key="codes"
        title=${t('Your recovery codes')}
        note=${t('They are shown only once.')}
        verb=${t('I have saved them')}
        task=${() => finish(signedIn)}>
        <${RecoveryCodes} codes=${signedIn.recovery_codes} />
      <//>
    `;
  const verify = async () => {
    const reply = await ask('mfa/verify', { challenge: step?.challenge, code });
    if (reply.status !== 200) return { ...reply, body: { message: explain(reply.body) } };
    if (reply.body.recovery_codes) enrolled.value = reply.body;
    else finish(reply.body);
  };
  const note = step?.secret
    ? t('This shop requires it. Scan the code with an authenticator app.')
    : t('Open the authenticator app on your phone.');
  return html`
    <${Step} key="code" title=${t('Two-step sign-in')} note=${note} verb=${t('Sign in')} task=${verify} footer=${html`<${Back} />`}>
      ${step?.secret && html`<${AppSetup} ...${step} />`}
      <${CodeField} isNew=${!!step?.secret} value=${code} onInput=${setCode} />
    <//>
  `;
}

/** Goes to the provider in the address, or continues after the return from it. Returns the problem, if there is one. */
async function visit() {
  const { provider, code, state, iss } = Object.fromEntries(new URLSearchParams(location.search));
  if (provider) {
    const body = await (await fetch(`/api/v2/auth/oidc/start?provider_id=${encodeURIComponent(provider)}`)).json();
    return body.url ? leaveFor(body.url) : body;
  }
  if (!code) return { code: 'DECLINED' };
  const { status, body } = await ask('oidc/callback', { code, state, iss });
  return status === 200 ? finish(body) : body;
}

function AtProvider() {
  useEffect(() => {
    if (!isVisiting)
      visit().then(
        problem => (failure.value = problem),
        () => (failure.value = {}),
      );
    isVisiting = true;
  }, []);
  return html`
    <div class="stack">
      <h1>${t('Sign in')}</h1>
      ${failure.value ? html`<${Banner} tone="bad" text=${explain(failure.value)} />` : html`<${Loading} rows=${2} />`}
      <p>
        <${Back} />
      </p>
    </div>
  `;
}

export default function Further() {
  return html`<${Login} content=${challenge.value ? SecondStep : AtProvider} />`;
}
