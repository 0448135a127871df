// What each mini program still lacks in the shop, and the command that builds it.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { miniPrograms } from '../../lib/mini-programs.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Copy, Icon } from '../../../browser/components/basic.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { FieldCard, SettingsPage } from './frame.js';

/** @typedef {import('../../lib/mini-programs.js').MiniProgram} MiniProgram */
/**
 * `channels` is absent for a person who may not read them.
 * @typedef {{ url: string, methods: string[], pages: import('../../../browser/types').StorefrontPageLink[],
 *   accounts: import('../../../browser/types').ProviderAccount[], channels?: import('../../../browser/types').NotificationChannel[] }} Shop
 */

/** @param {MiniProgram} program @param {Shop} shop */
function stepsOf({ id, platform }, { url, methods, pages, accounts, channels }) {
  const isWechat = platform === 'wechat';
  const account = accounts.find(one => one.provider === platform && one.status === 'ACTIVE' && one.keys_status === 'OK');
  const { app_ids = [], shipping_app_ids = [], scenes = [] } = account?.options ?? {};
  const knowsApp = !isWechat || [account?.ids.app_id, ...app_ids].includes(id);
  const hasScene = !scenes.length || scenes.includes('JSAPI');

  return [
    {
      isDone: url.startsWith('https://'),
      path: '/settings',
      label: t('Public address with HTTPS'),
      help: t('Mini programs reach only such addresses.'),
    },
    {
      isDone: !!account && methods.includes(platform) && knowsApp && hasScene,
      path: '/settings/payments',
      label: t('Payment in the mini program'),
      help: t('Connect the platform’s account, offer it at checkout, and allow this mini program in its ways to pay.'),
    },
    {
      isDone: pages.some(page => page.role === 'PRIVACY'),
      path: '/shop/legal',
      label: t('Privacy policy'),
      help: t('Buyers agree to it before they sign in.'),
    },
    isWechat && {
      isDone: shipping_app_ids.includes(id),
      path: '/settings/payments',
      label: t('Shipments reported to WeChat'),
      help: t('WeChat may withhold your money until a shipment is reported.'),
    },
    channels && {
      isDone: channels.some(one => one.medium === platform.toUpperCase() && one.status === 'ACTIVE' && !one.paused),
      path: '/notifications/channels',
      label: t('Channel for subscription messages'),
      help: t('Optional. Tells buyers about shipments and refunds.'),
    },
  ].filter(step => !!step);
}

/** @param {{ program: MiniProgram, shop: Shop }} props */
function Program({ program, shop }) {
  const steps = stepsOf(program, shop);
  const progress = t('{done} of {all} done', { done: steps.filter(step => step.isDone).length, all: steps.length });
  const command = `node api/miniprogram/build.mjs --shop ${shop.url} --${program.platform} ${program.id}`;
  return html`
    <${FieldCard} title=${`${program.name} · ${program.id}`} note=${progress}>
      <ul class="checklist">
        ${steps.map(({ isDone, path, label, help }) => html`
          <li key=${label}>
            ${isDone ? html`<${Icon} name="circle-check" label=${t('Done')} />` : html`<i></i>`}
            <div>
              <a class=${isDone ? 'dim' : 'strong'} href=${href(path)}>
                ${label}
              </a>
              ${!isDone && html`<p class="small dim">${help}</p>`}
            </div>
          </li>
        `)}
      </ul>
      ${shop.url && html`
        <div class="line">
          <p class="small dim">
            ${t(
              'Run this in Agora’s source, and open the result in the platform’s developer tool. The steps to the release are in release.zh-CN.md beside the script.',
            )}
          </p>
          <span class="end">
            <${Copy} text=${command} />
          </span>
        </div>
        <code class="code">${command}</code>
      `}
    <//>
  `;
}

function Programs() {
  const paths = ['/auth/methods', '/settings', '/config/checkout', '/storefront/pages', '/payment-providers'];
  const reads = paths.map(path => useResource(path));
  const channels = useResource(may('notifications:read') && '/notification-channels').data?.data;
  if (reads.some(read => !read.data)) return html`<${UnloadedCard} error=${reads.find(read => read.error)?.error} />`;

  const [ways, settings, checkout, pages, accounts] = reads.map(read => read.data);
  const shop = {
    url: settings.public_url ?? '',
    methods: checkout.payment_methods,
    pages: pages.data,
    accounts: accounts.data,
    channels,
  };
  const programs = miniPrograms(ways);
  if (programs.length) return programs.map(program => html`<${Program} key=${program.id} program=${program} shop=${shop} />`);

  const action = html`
    <a class="btn" data-kind="main" href=${href('/settings/sign-in')}>
      ${t('Add an app')}
    </a>
  `;
  return html`
    <${Card}>
      <${Empty} icon="smartphone" title=${t('Sell in WeChat and Alipay')} action=${action}>
        ${t('The mini program has your look, products and orders. Register one at the platform, then add its AppID here.')}
      <//>
    <//>
  `;
}

export default () => html`
  <${SettingsPage} path="/auth/methods">
    <${Programs} />
  <//>
`;
