// The frame of the log, the channels and the templates, with what keeps messages from being sent.

import { useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { useStuckMessages } from '../../lib/stuck-messages.js';
import { html } from '../../../browser/lib/ui.js';
import { Page, Tabs } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { MissedBanner, ResendButton } from './missed.js';

/** @typedef {import('../../../browser/types').NotificationChannel} Channel */

export const CHANNELS = '/notification-channels';

/** @returns {{ channels?: Channel[], error?: any }} */
export function useChannels() {
  const { data, error } = useList(CHANNELS);
  return { channels: data?.data, error };
}

/** @param {{ path: string, actions?: any, children: any }} props `path` is that of the API. */
export function MessagesPage({ path, actions, children }) {
  const { channels } = useChannels();
  const active = channels?.filter(one => one.status === 'ACTIVE') ?? [];
  const held = useStuckMessages().filter(message => channels && !active.some(one => one.medium === message.medium));
  const settings = useResource(may('settings:read') && '/settings').data;
  const tabs = [
    ['/notifications', t('Message log')],
    ['/notifications/channels', t('Sending channels')],
    ['/notifications/templates', t('Message templates')],
  ];
  return html`
    <${Page} title=${t('Messages')} call=${{ path }} actions=${actions ?? html`<${ResendButton} />`}>
      <${Tabs} of=${tabs} label=${t('Messages')} />
      ${active.length > 0 && settings && !settings.public_url && html`
        <${Banner}
          tone="warn"
          text=${t('Enter the public address of the shop. Without it, e-mails have no links and passwords can’t be reset.')}>
          <a class="nowrap" href=${href('/settings')}>
            ${t('Settings')}
          </a>
        <//>
      `}
      <${MissedBanner} />
      ${held.length > 0 && html`
        <${Banner}
          tone="bad"
          text=${t('{n} message waits for a channel in use.|{n} messages wait for a channel in use.', { n: held.length })}
          detail=${t('A message is skipped after 24 hours.')}
        />
      `}
      ${path !== CHANNELS && active.some(one => one.paused) && html`
        <${Banner} tone="warn" text=${t('The channel is paused, because the shop was restored from a backup.')}>
          <a class="nowrap" href=${href('/notifications/channels')}>
            ${t('Sending channels')}
          </a>
        <//>
      `}
      ${path === '/notifications' && active.some(one => one.service === 'PREVIEW' && !one.paused) && html`
        <${Banner}
          text=${t('This log is the mailbox of a trial: a preview channel sends nothing. Open a message to follow its links.')}
        />
      `}
      ${children}
    <//>
  `;
}
