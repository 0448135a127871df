// The heartbeat, by which another service notices that the whole shop is down.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { FormDialog } from '../../components/dialog-form.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { ROUTING, managing } from './receivers.js';

/**
 * @typedef {import('../../../browser/types').AlertRouting} AlertRouting
 * @typedef {import('../../components/form.js').Binder} Binder
 */

/** @param {AlertRouting} routing @param {string} url */
const save = ({ routes, disabled_rules, pagerduty, version }, url) =>
  send('PUT', ROUTING, { routes, disabled_rules, pagerduty, heartbeat_url: url }, { version });

/** @param {{ routing: AlertRouting, onClose: () => void }} props */
function HeartbeatDialog({ routing, onClose }) {
  /** @param {{ heartbeat_url: string }} values */
  const write = ({ heartbeat_url }) => save(routing, heartbeat_url);
  /** @param {Binder} field */
  const fields = field => html`
    <${Text}
      ...${field('heartbeat_url', t('Address to call'))}
      type="url"
      placeholder="https://hc-ping.com/…"
      help=${t('Create a check at Healthchecks, or a push monitor at Uptime Kuma, that expects a call every minute. Paste its address here.')}
    />
  `;
  return html`
    <${FormDialog} title=${t('Heartbeat')} initial=${{ heartbeat_url: '' }} required=${['heartbeat_url']} ...${{ write, onClose }}>
      ${fields}
    <//>
  `;
}

/** @param {{ routing: AlertRouting, isPaused: boolean, isFailing: boolean }} props */
export function Heartbeat({ routing, isPaused, isFailing }) {
  const [isEditing, edit] = useState(false);
  const { busy, problem, run } = useWrite(() => {});
  const host = routing.heartbeat_host;
  const state = () => {
    if (!host) return html`<p>${t('A shop that is down cannot send an alert. Let it call a service that tells you when the calls stop.')}</p>`;
    if (isPaused) return html`<${Banner} tone="warn" text=${t('The heartbeat is paused, because the shop was restored from a backup.')} />`;
    if (isFailing) {
      const advice = t('Copy the address from {host} again, and check that its monitor is not paused.', { host });
      return html`<${Banner} tone="bad" text=${t('The heartbeat is not accepted')} detail=${advice} />`;
    }
    return html`<p>${t('The shop calls {host} every 20 seconds while it can take orders.', { host })}</p>`;
  };
  return html`
    <${Card} title=${t('Heartbeat')}>
      <div class="stack">
        ${state()}
        <${Reason} of=${problem} />
        ${may(managing()) && html`
          <div class="btn-row">
            <${Button} icon="pencil" onClick=${() => edit(true)}>
              ${host ? t('Change the address') : t('Set up a heartbeat')}
            <//>
            ${host && html`
              <${Button} icon="x" busy=${busy} onClick=${() => run(() => save(routing, ''), t('The heartbeat is turned off'))}>
                ${t('Turn off')}
              <//>
            `}
          </div>
        `}
      </div>
      ${isEditing && html`<${HeartbeatDialog} routing=${routing} onClose=${() => edit(false)} />`}
    <//>
  `;
}
