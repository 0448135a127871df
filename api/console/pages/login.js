import { heard, useResource } from '../lib/api.js';
import { lang, languagesWith, setLang, t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { checkPasswordLink, createOwner, requestReset, setPasswordByLink, signIn } from '../lib/session.js';
import { wantsTechnical } from '../lib/technical.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Check, Text } from '../../browser/components/fields.js';
import { Mark } from '../components/shell.js';
import { Banner } from '../components/state.js';

/** @param {Awaited<ReturnType<typeof signIn>>} reply */
function reason(reply) {
  if (!reply || reply.status === 401) return t('This e-mail address and password don’t match.');
  if (reply.body.code === 'MAIL_UNAVAILABLE')
    return t(
      'This shop can’t send e-mail. An owner can set a new password for you, under Staff. If you are the only owner, the person who runs the server can do it with the shop’s key.',
    );
  const seconds = Number(reply.headers.get('retry-after') ?? 60);
  if (reply.status === 429) return t('Too many attempts. Try again in {n} min.', { n: Math.max(1, Math.ceil(seconds / 60)) });
  return reply.body.errors?.[0]?.message ?? reply.body.message ?? t('Couldn’t load this');
}

const PASSWORD_CHARS_MIN = 10;

/**
 * `task` returns the server's reply if it fails.
 * @param {{ title: string, note: string, verb: string, task: () => ReturnType<typeof signIn>, footer: any, others?: any, children: any }} props
 */
export function Step({ title, note, verb, task, footer, others, children }) {
  const [problem, setProblem] = useState('');
  const [busy, setBusy] = useState(false);
  useEffect(() => {
    document.title = `${title} · Agora`;
  }, []);

  /** @param {Event} event */
  const submit = async event => {
    event.preventDefault();
    setProblem('');
    setBusy(true);
    try {
      const reply = await task();
      if (reply && reply.body.code !== 'MFA_REQUIRED') setProblem(reason(reply));
    } catch {
      setProblem(t('Can’t reach the server'));
    } finally {
      setBusy(false);
    }
  };

  return html`
    <form class="stack" onSubmit=${submit}>
      <div>
        <h1>${title}</h1>
        <p class="dim">${note}</p>
      </div>
      ${problem && html`<${Banner} tone="bad" text=${problem} />`}
      ${children}
      <button class="btn" data-kind="main" data-size="l" aria-busy=${busy} disabled=${busy}>
        ${verb}
      </button>
      ${others}
      <p class="small">${footer}</p>
    </form>
  `;
}

/** @param {{ onShop: (name: string) => void }} props */
function Steps({ onShop }) {
  const { path, query } = route.value;
  const [email, setEmail] = useState('');
  const [password, setPassword] = useState('');
  const [visible, setVisible] = useState(false);
  const [sentTo, setSentTo] = useState('');
  const [expired, setExpired] = useState({ token: '', text: '' });
  useEffect(() => {
    const { token } = query;
    if (path !== '/password' || !token) return;
    // Without an answer, saving the password reports the same.
    checkPasswordLink(token).then(
      reply => (reply.status === 410 ? setExpired({ token, text: reason(reply) }) : onShop(reply.body.shop_name ?? '')),
      () => {},
    );
  }, [query.token]);
  const address = html`
    <${Text} label=${t('E-mail')} type="email" autocomplete="username" required autofocus value=${email} onInput=${setEmail} />
  `;
  /** @param {object} props */
  const secret = props => html`
    <${Text}
      label=${t('Password')}
      type=${visible ? 'text' : 'password'}
      required
      value=${password}
      onInput=${setPassword}
      ...${props}
    />
    <${Check} label=${t('Show password')} value=${visible} onInput=${setVisible} />
  `;
  if (path !== '/password')
    return html`
      <${Step}
        key="sign-in"
        others=${html`<${Providers} />`}
        title=${t('Sign in')}
        note=${t('to manage your shop')}
        verb=${t('Sign in')}
        task=${() => signIn(email.trim(), password)}
        footer=${html`<a href="#/password">${t('Forgot your password?')}</a>`}>
        ${address}
        ${secret({ autocomplete: 'current-password' })}
      <//>
    `;
  const choose = async () => {
    const reply = await (query.owner
      ? createOwner(query.owner, email.trim(), password)
      : setPasswordByLink(query.token, password));
    if (!reply) location.replace(query.owner ? '#/welcome' : '#/');
    return reply;
  };
  if (query.owner)
    return html`
      <${Step}
        key="owner"
        title=${t('Welcome to your shop')}
        note=${t('Choose how you sign in. The password needs at least {n} characters.', { n: PASSWORD_CHARS_MIN })}
        verb=${t('Save and sign in')}
        task=${choose}
        footer=${html`<a href="#/">${t('Back to sign-in')}</a>`}>
        ${address}
        ${secret({ autocomplete: 'new-password', minlength: PASSWORD_CHARS_MIN })}
      <//>
    `;
  if (query.token && query.token !== expired.token)
    return html`
      <${Step}
        key="choose"
        title=${t('Choose your password')}
        note=${t('It needs at least {n} characters.', { n: PASSWORD_CHARS_MIN })}
        verb=${t('Save and sign in')}
        task=${choose}
        footer=${html`<a href="#/password">${t('Request a new link')}</a>`}>
        ${secret({ autocomplete: 'new-password', minlength: PASSWORD_CHARS_MIN, autofocus: true })}
      <//>
    `;
  const request = async () => {
    const reply = await requestReset(email.trim());
    setSentTo(reply ? '' : email.trim());
    return reply;
  };
  const sent = t('If {email} belongs to a member of staff, we have sent a link. It works for 30 minutes.', { email: sentTo });
  return html`
    <${Step}
      key="request"
      title=${t('Forgot your password?')}
      note=${t('We’ll e-mail you a link to choose a new one.')}
      verb=${t('Send link')}
      task=${request}
      footer=${html`<a href="#/">${t('Back to sign-in')}</a>`}>
      ${sentTo ? html`<${Banner} text=${sent} />` : query.token && html`<${Banner} tone="bad" text=${expired.text} />`}
      ${address}
    <//>
  `;
}

function Providers() {
  /** @type {import('../../browser/types').SignInProviders | undefined} */
  const offered = useResource('/auth/oidc/providers').data;
  return (
    offered?.redirect_uri &&
    offered.data.map(({ id, name }) => html`
      <a class="btn" data-size="l" href=${`${offered.redirect_uri}?provider=${id}${location.hash}`}>
        ${t('Sign in with {name}', { name })}
      </a>
    `)
  );
}

/** @param {{ content?: any }} props */
export default function Login({ content: Content = Steps }) {
  const [shop, setShop] = useState('');
  return html`
    <main class="login">
      <div class="login-form">
        <span class="brand">
          <${Mark} />
          <span>
            <b>Agora</b>
            <small class="cut">${shop !== 'Agora' && shop}</small>
          </span>
        </span>
        <${Content} onShop=${setShop} />
        <footer class="line small faint">
          <span>${wantsTechnical() && heard.value.node && t('Served by node {n}', { n: heard.value.node })}</span>
          <span class="end">
            ${languagesWith('console-start').map(({ tag: key, name }) => html`
              <button
                type="button"
                class="btn"
                data-kind="quiet"
                data-size="s"
                aria-pressed=${lang.value === key}
                onClick=${() => setLang(key)}>
                ${name}
              </button>
            `)}
          </span>
        </footer>
      </div>
      <div class="login-side" aria-hidden="true">
        <${Square} />
        <p>
          ${t('One shop.')}
          <br />
          ${t('Three nodes.')}
          <br />
          ${t('Nothing else to run.')}
        </p>
      </div>
    </main>
  `;
}

/** Decoration: a crowded market square seen from above, with three connected nodes. */
function Square() {
  const nodes = [
    [300, 196],
    [208, 386],
    [392, 386],
  ];
  const dots = Array.from({ length: 900 }, (_, n) => {
    const turn = n * 2.399963,
      far = 9.6 * Math.sqrt(n),
      [x, y] = [300 + Math.cos(turn) * far, 320 + Math.sin(turn) * far];
    const near = Math.min(...nodes.map(([a, b]) => Math.hypot(a - x, b - y)));
    return (
      near > 26 && html`
        <circle
          cx=${x.toFixed(1)}
          cy=${y.toFixed(1)}
          r=${(1.4 + 2.6 * Math.exp(-near / 70)).toFixed(1)}
          opacity=${(0.16 + 0.6 * Math.exp(-near / 80)).toFixed(2)}
        />
      `
    );
  });
  return html`
    <svg viewBox="0 0 600 600">
      <g fill="currentColor">${dots}</g>
      <path
        d="M300 196 208 386M300 196l92 190M242 316h116"
        stroke="#fff"
        stroke-opacity=".28"
        stroke-width="5"
        stroke-linecap="round"
        fill="none"
      />
      ${nodes.map(([x, y]) => html`
        <circle cx=${x} cy=${y} r="17" fill="#fff" />
      `)}
    </svg>
  `;
}
