// One webhook: its state, what was sent to it, and what could not be delivered.

import { send, useRefreshEvery, useResource } from '../lib/api.js';
import { ago, now, number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { Time } from '../../browser/components/basic.js';
import { Index } from '../components/log-entry.js';
import { useWrite } from '../components/edit.js';
import { Card, Page, Pairs, Tabs, UnloadedPage } from '../components/page.js';
import { Banner, Reason } from '../components/state.js';
import { attempt, AttemptDialog, Attempts, ParkedDeliveries, ReplayDialog, TestDialog } from './webhooks/deliveries.js';
import { WebhookDialog, WebhookSecret, writeOver } from './webhooks/form.js';
import { Guide } from './webhooks/guide.js';
import { accessPairs, confirmed, deleteAction, pauseAction, resumeAction, typesPair, useKept } from './webhooks/receiver.js';
import { faultOf, titleOf, webhookBadge } from './webhooks/status.js';

/**
 * @typedef {import('../../browser/types').Webhook} Webhook
 * @typedef {import('../../browser/types').WebhookAttempt} Attempt
 */

/** Reasons for which the shop sends no test either. */
const SILENCING = ['RESTORED', 'ACCESS_LOST', 'SECRET_UNREADABLE'];

/**
 * @param {Webhook} webhook @param {(attempt: Attempt) => void} showAttempt @param {(secret: string) => void} showSecret
 * @returns {import('../components/actions.js').Action[]}
 */
function actionsOf(webhook, showAttempt, showSecret) {
  const { status } = webhook;
  const [path, mayCall] = [`/webhooks/${webhook.id}`, !SILENCING.includes(webhook.disabled_reason ?? '')];
  return [
    resumeAction(webhook, t('Webhook resumed')),
    {
      path: 'test',
      when: mayCall,
      plain: true,
      icon: 'zap',
      label: t('Send test event'),
      dialog: onClose => html`<${TestDialog} onSent=${showAttempt} ...${{ webhook, onClose }} />`,
    },
    {
      path: 'edit',
      when: true,
      icon: 'pencil',
      label: t('Edit'),
      dialog: onClose => html`<${WebhookDialog} ...${{ webhook, onClose }} />`,
    },
    {
      path: 'ping',
      when: mayCall,
      icon: 'globe',
      ...confirmed(t('Send ping'), t('Sends webhook.ping without data, to check the connection and the signature.'), () =>
        attempt(`${path}/ping`).then(showAttempt),
      ),
    },
    {
      path: 'replay',
      when: status === 'ACTIVE',
      icon: 'rotate-ccw',
      label: t('Replay events'),
      dialog: onClose => html`<${ReplayDialog} ...${{ path, onClose }} />`,
    },
    {
      path: 'rotate-secret',
      when: true,
      icon: 'key-round',
      ...confirmed(
        t('Replace secret'),
        t('For 24 hours, messages are signed with the old secret too. To end that at once, replace it twice.'),
        async () => showSecret((await send('POST', `${path}/rotate-secret`, {})).secret),
      ),
    },
    pauseAction(webhook, writeOver),
    deleteAction(webhook, writeOver, t('Delete webhook'), '/webhooks'),
  ];
}

/** @param {{ webhook: Webhook }} props */
function Trouble({ webhook }) {
  const { failing_since: since, replay } = webhook;
  const fault = faultOf(webhook);
  return html`
    ${fault && html`<${Banner} tone="bad" text=${fault} />`}
    ${!fault && since && html`
      <${Banner}
        tone="warn"
        text=${t('Nothing has been delivered since {time}. The shop keeps trying for three days, and loses no event.', {
          time: time(since),
        })}
      />
    `}
    ${replay && html`
      <${Banner}
        text=${t('Replaying the log entries {from} to {to}.', { from: number(replay.from_index), to: number(replay.to_index) })}
      />
    `}
  `;
}

/** @param {{ id: string }} props */
export default function WebhookPage({ id }) {
  const path = `/webhooks/${id}`;
  /** @type {{ kept?: Webhook, error?: any }} */
  const { kept: webhook, error } = useKept(path);
  const progress = useResource(!!webhook && `${path}/deliveries`, { limit: 1 }).data?.progress;
  const [shown, show] = useState(/** @type {Attempt | null} */ (null));
  const [secret, setSecret] = useState('');
  const { busy, problem, run } = useWrite(() => {});
  useRefreshEvery(5_000);
  /** @type {[string, string]} */
  const back = ['/webhooks', t('Webhooks')];
  if (!webhook) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const expiry = webhook.previous_secret_expires_at;
  const sending = webhook.status === 'ACTIVE' && progress;
  return html`
    <${Page}
      title=${titleOf(webhook)}
      back=${back}
      badge=${webhookBadge(webhook)}
      object=${id}
      call=${{ path }}
      actions=${html`<${ActionButtons} of=${actionsOf(webhook, show, setSecret)} path=${path} needs="webhooks:write" />`}>
      <${Trouble} webhook=${webhook} />
      <div class="beside">
        <div class="stack">
          <${Tabs}
            label=${t('Deliveries')}
            of=${[
              [path, t('Attempts')],
              [`${path}/undelivered`, t('Undelivered')],
            ]}
          />
          <${Reason} of=${problem} />
          ${route.value.path === path ? html`
            <${Attempts} path=${path} onOpen=${show} />
          ` : html`
            <${ParkedDeliveries}
              path=${path}
              busy=${busy}
              onCall=${(/** @type {string} */ call) => run(() => attempt(call).then(show))}
            />
          `}
        </div>
        <aside class="stack">
          <${Card} title=${t('Details')}>
            <${Pairs}
              of=${[
                [t('URL'), webhook.url],
                typesPair(webhook),
                progress && [t('Handled up to'), html`<${Index} of=${progress.delivered_index} />`],
                sending && [t('Waiting'), number(progress.waiting)],
                sending && progress.lag_ms > 0 && [t('Oldest'), ago(now.value - progress.lag_ms)],
                progress?.parked > 0 && [t('Parked'), number(progress.parked)],
                expiry && Date.parse(expiry) > now.value && [t('Old secret ends'), html`<${Time} at=${expiry} exact />`],
                ...accessPairs(webhook),
              ]}
            />
          <//>
          <${Guide} />
        </aside>
      </div>
      ${shown && html`<${AttemptDialog} of=${shown} onClose=${() => show(null)} />`}
      ${secret && html`<${WebhookSecret} text=${secret} onClose=${() => setSecret('')} />`}
    <//>
  `;
}
