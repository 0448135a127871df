// The shop's accounts at the services that deliver its messages.

import { send, useResource } from '../../lib/api.js';
import { isLocal } from '../../lib/foreign.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may, session } from '../../lib/session.js';
import { lastError, useStuckMessages } from '../../lib/stuck-messages.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { Badge } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { AddButton } from '../../components/inputs.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';
import { Banner, Empty } from '../../components/state.js';
import { ChannelForm } from './channel-form.js';
import { CHANNELS, MessagesPage, useChannels } from './frame.js';
import { Parameters, parametersOf } from './parameters.js';
import { hasRecipients, messageServices } from './services.js';
import { TestDialog } from './test-dialog.js';
import { failureText, scenesByAudience } from './words.js';

/** @typedef {import('./frame.js').Channel} Channel */

/** The mail server sees the links that reset passwords. @param {string} medium */
const mayChange = medium => may('notifications:write') && (medium !== 'EMAIL' || may('staff:write'));

/** Returns the channel that would have to make way for another one. @param {Channel[]} all @param {string} medium */
const inUse = (all, medium) => all.find(one => hasRecipients(medium) && one.medium === medium && one.status === 'ACTIVE');

export default function Channels() {
  const { channels, error } = useChannels();
  const [adding, add] = useState('');
  const [added, test] = useState(/** @type {Channel | null} */ (null));
  if (!channels)
    return html`
      <${MessagesPage} path=${CHANNELS}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  const services = messageServices();
  return html`
    <${MessagesPage} path=${CHANNELS}>
      <div class="beside">
        <div class="stack">
          ${!channels.some(one => one.service === 'SMTP') && html`
            <${Card}>
              <${Empty}
                icon="bell"
                title=${t('Buyers get no e-mails yet')}
                action=${
                  mayChange('EMAIL') && html`
                    <${Button} icon="plus" kind="main" onClick=${() => add('SMTP')}>
                      ${t('Set up e-mail')}
                    <//>
                  `
                }>
                ${t(
                  'Connect your mail provider, and enter the public address of the shop for the links. The texts are ready in all built-in languages.',
                )}
              <//>
            <//>
          `}
          ${channels.map(one => html`
            <${ChannelCard} key=${one.id} channel=${one} rival=${inUse(channels, one.medium)} />
          `)}
        </div>
        ${may('notifications:write') && html`
          <${Card} flush title=${t('Add a channel')}>
            <ul>
              ${Object.entries(services).map(
                ([service, { name, help, medium }]) =>
                  service !== 'PREVIEW' &&
                  isLocal(service) &&
                  mayChange(medium) && html`
                    <li class="card-part small" key=${service} aria-label=${name}>
                      <div class="line">
                        <b class="strong">${name}</b>
                        <span class="push">
                          <${AddButton} onClick=${() => add(service)}>${t('Connect')}<//>
                        </span>
                      </div>
                      <p class="dim">${help}</p>
                    </li>
                  `,
              )}
            </ul>
          <//>
        `}
      </div>
      ${adding && html`
        <${ChannelForm}
          service=${adding}
          isSpare=${!!inUse(channels, services[adding].medium)}
          onSaved=${test}
          onClose=${() => add('')}
        />
      `}
      ${added && !adding && html`<${ChannelTest} channel=${added} onClose=${() => test(null)} />`}
    <//>
  `;
}

/** @param {{ channel: Channel, onClose: () => void }} props */
function ChannelTest({ channel, onClose }) {
  /** @param {any} values */
  const write = values =>
    send('POST', `${CHANNELS}/${channel.id}/check`, { ...values, parameters: parametersOf(values.parameters) }, { retries: 0 });
  return html`
    <${TestDialog} ...${{ channel, write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) =>
        ['ALIYUN', 'WECHAT', 'ALIPAY'].includes(channel.service) && html`
          <${Text} ...${field('template_id', t('Template ID at the provider'))} />
          <${Parameters} field=${field} medium=${channel.medium} />
        `
      }
    <//>
  `;
}

/** @param {Channel} channel @param {Channel} [rival] @returns {import('../../components/actions.js').Action[]} */
function actionsOf(channel, rival) {
  const { id, version, name, medium, service, paused } = channel;
  const [path, isActive, when] = [`${CHANNELS}/${id}`, channel.status === 'ACTIVE', mayChange(medium)];
  /** @param {Channel} one @param {string} status */
  const setStatus = (one, status) => send('PATCH', `${CHANNELS}/${one.id}`, { status }, { version: one.version });
  const enable = async () => {
    if (rival) await setStatus(rival, 'DISABLED');
    await setStatus(channel, 'ACTIVE');
  };
  /** @param {string} label @param {string} note @param {() => Promise<unknown>} write */
  const asking = (label, note, write, danger = false) => ({
    label,
    danger,
    dialog: (/** @type {() => void} */ onClose) => html`
      <${FormDialog} title=${name} verb=${label} ...${{ write, danger, onClose }}>
        ${() => html`<p>${note}</p>`}
      <//>
    `,
  });
  const resuming = t('Resume only if this shop replaces the original. A copy for tests would write to real buyers.');
  const enabling = rival
    ? t('It replaces “{name}”, which will be turned off.', { name: rival.name })
    : t('It sends the messages that still wait, and those about all events from now on.');
  const stopping =
    medium === 'EMAIL'
      ? t('Unsent e-mails, and those to buyers of the next 6 hours, wait up to 24 hours for an active channel.')
      : t('Messages of the meantime are not sent later.');
  const own = session.value?.staff.email;
  const scenes = [...channel.scenes, 'aftersale.requested'];
  const omitsCases = channel.scenes.includes('order.new') && !channel.scenes.includes('aftersale.requested');
  return [
    {
      path: 'resume',
      when: paused,
      needs: 'staff:write',
      plain: true,
      icon: 'play',
      label: t('Resume sending'),
      note: resuming,
      done: t('Saved'),
    },
    { path: 'on', when: when && !isActive, plain: true, icon: 'play', ...asking(t('Start sending'), enabling, enable) },
    {
      path: 'own',
      when: when && service === 'SMTP' && !channel.staff_recipients.length,
      plain: true,
      icon: 'plus',
      ...asking(t('Send alerts to me'), t('The messages to staff will go to {address}.', { address: own }), () =>
        send('PATCH', path, { staff_recipients: [own] }, { version }),
      ),
    },
    {
      path: 'cases',
      when: when && omitsCases,
      plain: true,
      icon: 'plus',
      ...asking(t('Announce returns'), t('Staff will also hear of each request for a return, an exchange or a refund.'), () =>
        send('PATCH', path, { scenes }, { version }),
      ),
    },
    {
      path: 'codes',
      when: !!channel.sign_in_blocked && session.value?.staff.role === 'OWNER',
      plain: true,
      icon: 'play',
      ...asking(
        t('Allow sign-in codes'),
        t(
          'Anybody who can read this channel’s messages can then sign in as any customer. If you are not sure whose it is, enter your own keys first.',
        ),
        () => send('PATCH', path, { sign_in_blocked: false }, { version }),
      ),
    },
    {
      path: 'check',
      when: !paused && service !== 'PREVIEW',
      plain: true,
      icon: 'bell',
      label: t('Send a test'),
      dialog: onClose => html`<${ChannelTest} ...${{ channel, onClose }} />`,
    },
    {
      path: 'edit',
      when,
      plain: true,
      icon: 'pencil',
      label: t('Edit'),
      dialog: onClose => html`<${ChannelForm} old=${channel} ...${{ service, onClose }} />`,
    },
    {
      path: 'off',
      when: when && isActive,
      icon: 'pause',
      ...asking(t('Stop sending'), stopping, () => setStatus(channel, 'DISABLED')),
    },
    {
      path: 'delete',
      when,
      icon: 'trash-2',
      ...asking(
        t('Delete'),
        `${t('Its settings and secrets are deleted. The log stays.')} ${isActive ? stopping : ''}`,
        () => send('DELETE', path, undefined, { version }),
        true,
      ),
    },
  ];
}

/** @param {{ channel: Channel, rival?: Channel }} props */
function ChannelCard({ channel, rival }) {
  const { name, settings, scenes, staff_recipients: staff, paused } = channel;
  const service = messageServices()[channel.service];
  const isActive = channel.status === 'ACTIVE';
  const lacksStaff = service.audiences.length > 1 && !staff.length && scenes.some(scene => scene in scenesByAudience().STAFF);
  // A mail server or a gateway also sends the messages of the one that it replaces.
  const stuck = useStuckMessages().filter(
    one => isActive && (hasRecipients(channel.medium) ? one.medium === channel.medium : one.channel_id === channel.id),
  );
  const ways = useResource(channel.service === 'ALIPAY' && '/auth/methods').data;
  const lacksApp = !!ways && !ways.alipay_app_id;
  const error = lastError(stuck);
  const trouble = (paused && t('Paused')) || (lacksApp && t('Incomplete')) || (stuck.length > 0 && t('Messages are waiting'));
  const badge = isActive ? html`
    <${Badge} tone=${trouble ? 'warn' : 'good'} glyph=${trouble ? 'alert' : 'full'}>
      ${trouble || t('In use')}
    <//>
  ` : html`
    <${Badge} of="DISABLED" />
  `;
  return html`
    <${Card} title=${name} note=${name !== service.name && service.name} end=${badge}>
      <div class="stack">
        ${paused && html`<${Banner} tone="warn" text=${t('The channel is paused, because the shop was restored from a backup.')} />`}
        ${channel.sign_in_blocked && html`<${Banner} text=${t('The SMS channel sends no sign-in codes until an owner allows it.')} />`}
        ${lacksApp && html`
          <${Banner} tone="warn" text=${t('These messages need the keys of your mini program.')}>
            <a class="nowrap" href=${href('/settings/sign-in')}>
              ${t('Customer sign-in')}
            </a>
          <//>
        `}
        ${stuck.length > 0 && html`
          <${Banner}
            tone="warn"
            text=${`${t('{n} message couldn’t be sent yet.|{n} messages couldn’t be sent yet.', { n: stuck.length })} ${error ? failureText(stuck.find(one => one.result)?.result_code) : ''}`}
            detail=${error}>
            <a class="nowrap" href=${href('/notifications', { status: 'PENDING' })}>
              ${t('Message log')}
            </a>
          <//>
        `}
        ${channel.keys_status === 'UNREADABLE' && html`
          <${Banner} tone="bad" text=${t('This cluster can’t decrypt the keys, as happens after a restore. Enter them again.')} />
        `}
        ${channel.service !== 'SMTP' && html`<p class="small dim">${service.help}</p>`}
        <${Pairs}
          of=${[
            ways?.alipay_app_id && ['APPID', ways.alipay_app_id],
            ...service.settings.map(one => settings[one.name] && [one.label, settings[one.name]]),
            [t('Sends'), t('{n} type of message|{n} types of messages', { n: scenes.length })],
            (lacksStaff || staff.length > 0) && [
              t('To staff'),
              lacksStaff ? t('Nobody yet. Add a recipient.') : staff.join(comma()),
            ],
          ]}
        />
        <div class="btn-row">
          <${ActionButtons} of=${actionsOf(channel, rival)} path=${`${CHANNELS}/${channel.id}`} needs="notifications:write" />
        </div>
      </div>
    <//>
  `;
}
