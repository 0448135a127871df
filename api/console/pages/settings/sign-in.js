// How customers sign in without a password: with a code by SMS, through WeChat or Alipay, and at identity providers.

import { useResource } from '../../lib/api.js';
import { showsChina } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Rows } from '../../components/inputs.js';
import { Banner } from '../../components/state.js';
import { CountriesField } from './buyer-limits.js';
import { editorPage, FieldCard } from './frame.js';
import { IdentityProviders } from './identity-providers.js';
import { alipayKeys, KeyField, shownKeys } from './provider-account.js';

/** @typedef {import('../../../browser/types').SignInMethods} Ways */
/** `saved` is what the merchant has set, and `working` the part of it that works now. @typedef {import('./frame.js').Editor & { saved: Ways, working: Ways }} Props */

const PATH = '/config/sign-in';

/** @param {import('./frame.js').Editor} editor */
function Form(editor) {
  const saved = useResource(PATH).data ?? editor.values;
  const methods = useResource('/auth/methods').data;
  const working = methods ?? saved;
  const services = [
    (showsChina() || saved.wechat_apps.length > 0) && html`<${Wechat} ...${{ ...editor, saved, working }} />`,
    (showsChina() || saved.alipay_app) && html`<${Alipay} ...${{ ...editor, isSaved: !!saved.alipay_app, methods }} />`,
    may('staff:read') && html`<${IdentityProviders} forCustomers />`,
  ];
  return html`
    ${services.some(Boolean) && html`<div class="stack">${services}</div>`}
    <${Sms} ...${{ ...editor, saved, working }} />
  `;
}

/** @param {boolean} isOn @param {boolean} isIncomplete */
function standing(isOn, isIncomplete) {
  if (!isOn) return html`<${Badge} glyph="wait">${t('Not set up')}<//>`;
  if (isIncomplete)
    return html`
      <${Badge} tone="warn" glyph="alert">
        ${t('Incomplete')}
      <//>
    `;
  return html`
    <${Badge} tone="good" glyph="full">
      ${t('In use')}
    <//>
  `;
}

/** @param {{ text: string, path: string, page: string }} props */
const Missing = ({ text, path, page }) => html`
  <${Banner} tone="warn" text=${text}>
    ${href(path) && html`<a href=${href(path)}>${page}</a>`}
  <//>
`;

/** @param {Props} props */
function Sms({ values, field, input, saved, working }) {
  /** @type {import('../../../browser/types').NotificationChannel[] | undefined} */
  const channels = useResource(may('notifications:read') && '/notification-channels').data?.data;
  const channel = channels?.find(one => one.medium === 'SMS' && one.status === 'ACTIVE' && !one.paused);
  const isOn = saved.sms_countries.length > 0;
  const isIncomplete = isOn && !working.sms_countries.length;
  const absence = channels ? t('No active channel sends SMS.') : t('Codes by SMS need an active channel and its template.');
  const help = values.sms_countries.length
    ? t('A number without + belongs to the first.')
    : t('Add a country to let customers sign in with a code by SMS.');
  return html`
    <${FieldCard} title=${t('Code by SMS')} end=${standing(isOn, isIncomplete)}>
      ${isIncomplete &&
        (channel && !channel.sign_in_blocked ? html`
          <${Missing}
            text=${t('Aliyun needs the code of an approved template for the sign-in code.')}
            path="/notifications/templates"
            page=${t('Message templates')}
          />
        ` : html`
          <${Missing}
            text=${channel ? t('The SMS channel sends no sign-in codes until an owner allows it.') : absence}
            path="/notifications/channels"
            page=${t('Sending channels')}
          />
        `)}
      <${CountriesField} ...${field('sms_countries', t('Countries of mobile numbers'))} help=${help} />
      ${input('sms_per_number_per_day', t('Codes per number and day'))}
      ${input('sms_abuse_limited', t('Limit the SMS that strangers can cause'), {
        help: t('Keeps some codes for the number’s owner. SMS about unpaid orders get the daily total as a limit of their own.'),
      })}
      ${input('sms_per_network_per_hour', t('Codes per network and hour'))}
      ${input('sms_per_day', t('Codes per day in total'), {
        help: t('Limits the bill that strangers can cause. The last fifth is only for numbers that have an account.'),
      })}
    <//>
  `;
}

/** @param {Props} props */
function Wechat({ values, set, field, input, saved, working }) {
  const shop = useResource('/settings').data;
  const has = (/** @type {Ways} */ ways, /** @type {string} */ id) => ways.wechat_apps.some(app => app.app_id === id);
  // Without the address, no official account works, whatever its secret.
  const unreadable = saved.wechat_apps
    .filter(app => !has(working, app.app_id) && (app.kind === 'MINI_PROGRAM' || shop?.public_url))
    .map(app => app.app_id);
  const hasPages = (/** @type {Ways} */ ways) => ways.wechat_apps.some(app => app.kind === 'OFFICIAL_ACCOUNT');
  const lacksAddress = hasPages(saved) && !!shop && !shop.public_url;
  /** An empty field keeps the stored secret. @param {string} id */
  const secretHint = id => (has(saved, id) && !unreadable.includes(id) ? t('Stored') : '');
  /** @param {number} at @param {string} text */
  const setSecret = (at, text) => {
    const apps = [...values.wechat_apps];
    apps[at] = { ...apps[at], app_secret: text || undefined };
    set({ wechat_apps: apps });
  };
  return html`
    <${FieldCard} title=${t('WeChat')} end=${standing(saved.wechat_apps.length > 0, lacksAddress || unreadable.length > 0)}>
      ${lacksAddress && html`
        <${Missing} text=${t('An official account needs the public address of the shop.')} path="/settings" page=${t('General')} />
      `}
      ${unreadable.map(id => html`
        <${Banner} key=${id} tone="warn" text=${t('The AppSecret of {id} can’t be read. Enter it again.', { id })} />
      `)}
      <p class="small dim">
        ${t(
          'An official account lets buyers sign in and pay in WeChat’s browser. If you have several apps, connect them in WeChat’s open platform first, so that each person gets one account.',
        )}
      </p>
      <${Rows}
        unseen
        ...${field('wechat_apps', t('WeChat apps'))}
        add=${t('Add an app')}
        blank=${{ kind: 'OFFICIAL_ACCOUNT', app_id: '' }}>
        ${(/** @type {number} */ at) => html`
          ${input(`wechat_apps/${at}/kind`, t('Type'), {
            options: [
              ['OFFICIAL_ACCOUNT', t('Official account')],
              ['MINI_PROGRAM', t('Mini program')],
            ],
          })}
          ${input(`wechat_apps/${at}/app_id`, 'AppID', { placeholder: 'wx…', autocomplete: 'off', autocapitalize: 'off' })}
          ${input(`wechat_apps/${at}/app_secret`, 'AppSecret', {
            placeholder: secretHint(values.wechat_apps[at].app_id),
            type: 'password',
            autocomplete: 'new-password',
            onInput: (/** @type {string} */ text) => setSecret(at, text),
          })}
        `}
      <//>
      ${hasPages(values) && shop?.public_url && html`
        <p class="small dim">
          ${t('In the official account, enter {host} as the domain for web authorisation (网页授权域名).', {
            host: new URL(shop.public_url).hostname,
          })}${' '}
          <a href=${href('/settings/root-files')}>${t('Add WeChat’s verification file')}</a>
        </p>
      `}
    <//>
  `;
}

/** @param {import('./frame.js').Editor & { isSaved: boolean, methods?: Ways }} props */
function Alipay({ values: { alipay_app: app }, set, field, isSaved, methods }) {
  const isUnreadable = isSaved && !!methods && !methods.alipay_app_id;
  return html`
    <${FieldCard} title=${t('Alipay')} end=${standing(isSaved, isUnreadable)}>
      ${isUnreadable && html`<${Banner} tone="warn" text=${t('The private key can’t be read. Enter it again.')} />`}
      <p class="small dim">
        ${t('Buyers sign in to your mini program with Alipay. To let them pay, bind its APPID to JSAPI 支付 at Alipay.')}
      </p>
      ${app && html`
        <${Text} ...${field('alipay_app/app_id', 'APPID')} inputmode="numeric" autocomplete="off" />
        ${shownKeys(alipayKeys(), app).map(key => html`
          <${KeyField}
            key=${key.name}
            of=${key}
            isStored=${key.secret && isSaved && !isUnreadable}
            bound=${field(`alipay_app/${key.name}`, key.label)}
          />
        `)}
      `}
      <div class="line">
        <button
          type="button"
          class="btn"
          data-size="s"
          onClick=${() => set({ alipay_app: app ? null : { app_id: '', alipay_public_key: '' } })}>
          ${app ? t('Remove the mini program') : t('Connect a mini program')}
        </button>
      </div>
    <//>
  `;
}

export default editorPage(Form, PATH);
