// The dialog that adds or changes a channel. Secrets are only ever sent: the API never returns them.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { Choices, Rows } from '../../components/inputs.js';
import { KeyField } from '../settings/provider-account.js';
import { CHANNELS } from './frame.js';
import { messageServices, recipientLabel } from './services.js';
import { audienceNames, isAboutAgents, optionsOf, scenesByAudience } from './words.js';

/** @typedef {import('./frame.js').Channel} Channel */

/**
 * `isSpare`: another channel is in use for the medium, so a new one begins disabled.
 * @param {{ service: string, old?: Channel, isSpare?: boolean, onSaved?: (channel: Channel) => void, onClose: () => void }} props
 */
export function ChannelForm({ service, old, isSpare, onSaved, onClose }) {
  const { name, medium, help, audiences, settings } = messageServices()[service];
  const scenes = scenesByAudience();
  delete scenes.BUYER['order.vat_kept'];
  delete scenes.STAFF['order.changed'];
  delete scenes.STAFF['ops.status'];
  if ((old?.medium ?? medium) !== 'EMAIL') delete scenes.BUYER['invoice.issued'];
  const initial = {
    name: old?.name ?? name,
    settings: old?.settings ?? {},
    scenes: old?.scenes ?? audiences.flatMap(audience => Object.keys(scenes[audience])),
    staff_recipients: old?.staff_recipients ?? (service === 'SMTP' ? [session.value?.staff.email] : []),
    version: old?.version,
  };
  /** Hidden scenes stay chosen, for a shop that gets agents later. @param {string} audience */
  const choicesOf = audience =>
    optionsOf(scenes[audience]).filter(([scene]) => isInUse('AGENTS') || !isAboutAgents(String(scene)));
  /** @param {any} values */
  const write = async ({ version, ...values }) => {
    // An empty secret stays as it is. Anything else that was emptied is removed.
    const changed = Object.entries(values.settings).filter(([key, text]) => text !== (initial.settings[key] ?? ''));
    const body = {
      ...values,
      // The default has only the scenes that an unfinished upgrade allows.
      scenes: !old && values.scenes.length === initial.scenes.length ? undefined : values.scenes,
      staff_recipients: values.staff_recipients.filter(Boolean),
      settings: changed.length ? Object.fromEntries(changed.map(([key, text]) => [key, text || null])) : undefined,
    };
    const saved = await (old
      ? send('PATCH', `${CHANNELS}/${old.id}`, body, { version })
      : send('POST', CHANNELS, { service, status: isSpare ? 'DISABLED' : 'ACTIVE', ...body }));
    onSaved?.(saved);
  };
  return html`
    <${FormDialog} size="l" title=${name} note=${help} ...${{ initial, write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {any} */ values) => html`
        <div class="grid-2" data-wide>
          ${settings
            .filter(one => one.isShown?.(values.settings) ?? true)
            .map(one => {
              const bound = field(`settings/${one.name}`, one.label);
              return one.options ? html`
                <${Select} key=${one.name} ...${bound} value=${bound.value ?? ''} options=${one.options} />
              ` : html`
                <${KeyField} key=${one.name} of=${one} isStored=${old?.secret_fields.includes(one.name)} bound=${bound} />
              `;
            })}
          <${Text} ...${field('name', t('Name'))} help=${t('Only staff see this.')} />
        </div>
        ${audiences.map(audience => html`
          <div class="scene-choices" key=${audience}>
            <${Choices} ...${field('scenes', audienceNames()[audience])} options=${choicesOf(audience)} />
          </div>
        `)}
        ${audiences.length > 1 && html`
          <${Rows}
            ...${field('staff_recipients', t('Who gets the messages to staff'))}
            add=${t('Add a recipient')}
            blank=""
            help=${
              (old?.medium ?? medium) === 'EMAIL' && t('E-mails about accounts, such as password resets, are always sent.')
            }>
            ${(/** @type {number} */ at) => html`
              <${Text} unseen ...${field(`staff_recipients/${at}`, recipientLabel(old?.medium ?? medium))} />
            `}
          <//>
        `}
      `}
    <//>
  `;
}
