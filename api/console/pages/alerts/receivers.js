// Who receives alerts: their state, the test, and the form of the routing.

import { send, useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { Chips, Count, Rows } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';

/**
 * @typedef {import('../../../browser/types').AlertRouting} AlertRouting
 * @typedef {import('../../../browser/types').AlertReceiver} AlertReceiver
 * @typedef {import('../../../browser/types').AlertRule} AlertRule
 * @typedef {import('../../components/form.js').Binder} Binder
 */

/** Returns the permission with which this person could manage alerts. @returns {'staff:write' | 'cluster:write'} */
export const managing = () => (may('staff:write') ? 'staff:write' : 'cluster:write');

export const ROUTING = '/cluster/alert-routing';
const PAGERDUTY = { url: 'https://events.pagerduty.com/v2/enqueue', level: 'P2', after_minutes: 0 };
const LEVELS = ['P1', 'P2', 'P3', 'P4'].map((level, at) => [level, at ? `P1–${level}` : level]);

/** @param {Binder} field @param {string} route */
const levelAndDelay = (field, route) => html`
  <div class="inputs halves">
    <${Select} ...${field(`${route}/level`, t('Alert levels'))} options=${LEVELS} />
    <${Count} ...${field(`${route}/after_minutes`, t('Unacknowledged for (minutes)'))} help=${t('0 sends at once.')} />
  </div>
`;

/** @param {any} values */
function save({ routes, disabled_rules, pagerduty, routing_key, hasPagerDuty, version }) {
  const body = {
    routes: routes.map((/** @type {any} */ one) => ({ ...one, recipient: one.recipient || null })),
    disabled_rules,
    ...(hasPagerDuty && { pagerduty, routing_key: routing_key || null }),
  };
  return send('PUT', ROUTING, body, { version });
}

/** @param {{ routing: AlertRouting, rules: AlertRule[], onClose: () => void }} props */
function RoutingDialog({ routing, rules, onClose }) {
  /** @type {import('../../../browser/types').NotificationChannel[]} */
  const all = useList(may('notifications:read') && '/notification-channels').data?.data ?? [];
  const channels = all.filter(one => !['WECHAT', 'ALIPAY'].includes(one.medium)).map(one => [one.id, one.name]);
  const unknown = routing.routes.map(one => [one.channel_id, one.channel_id]).filter(([id]) => !all.some(one => one.id === id));
  /** @param {Binder} field @param {any} values */
  const fields = (field, values) => {
    const disabled = field('disabled_rules', t('Disabled rules'));
    const enabled = rules.filter(one => !disabled.value.includes(one.rule));
    return html`
      <${Rows}
        ...${field('routes', t('Routes and escalation'))}
        help=${t('Without a route, e-mail gets all levels at once, group chats P1–P3, and SMS P1–P2.')}
        add=${channels.length > 0 && t('Add a route')}
        blank=${{ channel_id: channels[0]?.[0], level: 'P2', after_minutes: 0 }}>
        ${(/** @type {number} */ at) => html`
          <div class="card card-part stack">
            <div class="inputs halves">
              <${Select} ...${field(`routes/${at}/channel_id`, t('Channel'))} options=${[...channels, ...unknown]} />
              <${Text} ...${field(`routes/${at}/recipient`, t('Recipient'))} placeholder=${t('Those of the channel')} />
            </div>
            ${levelAndDelay(field, `routes/${at}`)}
          </div>
        `}
      <//>
      <${Check} ...${field('hasPagerDuty', t('Send to PagerDuty'))} />
      ${values.hasPagerDuty && html`
        <${Text}
          ...${field('routing_key', t('Integration key'))}
          type="password"
          autocomplete="new-password"
          help=${routing.pagerduty && t('Leave it empty to keep the stored key.')}
        />
        <${Text} ...${field('pagerduty/url', t('Address of the Events API v2'))} />
        ${levelAndDelay(field, 'pagerduty')}
      `}
      <${Select}
        label=${t('Disabled rules')}
        value=""
        options=${[['', t('Choose a rule to disable')], ...enabled.map(one => [one.rule, `${one.rule}: ${one.title}`])]}
        onInput=${(/** @type {string} */ rule) => rule && disabled.onInput([...disabled.value, rule])}
      />
      <${Chips} ...${disabled} name=${String} />
    `;
  };
  const initial = { ...routing, hasPagerDuty: !!routing.pagerduty, pagerduty: routing.pagerduty ?? PAGERDUTY };
  return html`
    <${FormDialog} size="l" title=${t('Routing of alerts')} write=${save} ...${{ initial, onClose }}>
      ${fields}
    <//>
  `;
}

/** @param {{ receivers: AlertReceiver[], paused?: string[], routing?: AlertRouting, rules: AlertRule[] }} props */
export function Receivers({ receivers, paused, routing, rules }) {
  const isPaused = paused?.includes('notification_channel');
  const [isEditing, edit] = useState(false);
  const { busy, problem, run } = useWrite(() => {});
  const test = async () => {
    /** @type {import('../../../browser/types').AlertTest} */
    const result = await send('POST', '/cluster/alerts/test', {}, { retries: 0 });
    const failed = result.receivers.filter(one => one.last_error);
    if (failed.length) throw new Error(failed.map(one => `${one.name}: ${one.last_error}`).join('; '));
  };
  return html`
    <${Card} title=${t('Receivers')} end=${may('notifications:read') && html`<a href=${href('/notifications/channels')}>${t('Channels')}</a>`}>
      <div class="stack">
        ${isPaused && html`<${Banner} tone="warn" text=${t('The channel is paused, because the shop was restored from a backup.')} />`}
        ${!receivers.length && !isPaused && html`<${Banner} tone="warn" text=${t('Nobody receives alerts. Add a channel or PagerDuty.')} />`}
        ${receivers.map(one =>
          one.last_error ? html`<${Banner} tone="bad" text=${one.name} detail=${one.last_error} />` : html`<p>${one.name}</p>`,
        )}
        <${Reason} of=${problem} />
        ${may(managing()) && html`
          <div class="btn-row">
            ${routing && html`
              <${Button} icon="pencil" onClick=${() => edit(true)}>
                ${t('Routing of alerts')}
              <//>
            `}
            ${receivers.length > 0 && html`
              <${Button} icon="bell" busy=${busy} onClick=${() => run(test, t('Every receiver has accepted the test alert'))}>
                ${t('Send a test alert')}
              <//>
            `}
          </div>
        `}
      </div>
      ${isEditing && html`<${RoutingDialog} ...${{ routing, rules }} onClose=${() => edit(false)} />`}
    <//>
  `;
}
