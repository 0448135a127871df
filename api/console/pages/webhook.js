// One webhook: its state, what was sent to it, and what could not be delivered.

import { send, useRefreshEvery, useResource } from '../lib/api.js';
import { ago, now, number, time } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { go, route } from '../lib/router.js';
import { html, useState } from '../lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { actorKind } from '../components/actor.js';
import { Index, Time } from '../components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { useWrite } from '../components/edit.js';
import { Card, Page, Pairs, Tabs, UnloadedPage } from '../components/page.js';
import { Banner, Reason } from '../components/state.js';
import { attempt, AttemptDialog, Attempts, ParkedDeliveries, ReplayDialog, TestDialog } from './webhooks/deliveries.js';
import { WebhookDialog, WebhookSecret, writeOver } from './webhooks/form.js';
import { Guide } from './webhooks/guide.js';
import { faultOf, titleOf, webhookBadge } from './webhooks/status.js';

/**
 * @typedef {import('../types').Webhook} Webhook
 * @typedef {import('../types').WebhookAttempt} Attempt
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
  /** @param {string} label @param {string} note @param {() => Promise<unknown>} write */
  const confirmed = (label, note, write, more = {}) => ({
    label,
    dialog: (/** @type {() => void} */ onClose) => html`
      <${FormDialog} title=${label} verb=${label} done="" ...${{ note, write, onClose, ...more }} />
    `,
  });
  return [
    {
      path: 'resume',
      when: status !== 'ACTIVE',
      main: true,
      icon: 'play',
      label: t('Resume'),
      note:
        webhook.disabled_reason === 'RESTORED'
          ? t('Resume only if this is the real shop, and not a copy. The receiver is first told that the history has changed.')
          : t('It continues where it stopped, so the events since then are sent too.'),
      done: t('Webhook resumed'),
    },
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
    {
      path: 'pause',
      when: status === 'ACTIVE',
      icon: 'pause',
      ...confirmed(t('Pause'), t('Nothing is sent until you resume it. No event is lost.'), () =>
        writeOver(webhook, 'PATCH', { status: 'PAUSED' }),
      ),
    },
    {
      path: 'delete',
      when: true,
      danger: true,
      icon: 'trash-2',
      ...confirmed(
        t('Delete webhook'),
        t('Events that wait are never sent. This cannot be undone.'),
        () => writeOver(webhook, 'DELETE').then(() => go('/webhooks')),
        { danger: true, done: t('Deleted') },
      ),
    },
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
  const { data, error } = useResource(path);
  const progress = useResource(data && `${path}/deliveries`, { limit: 1 }).data?.progress;
  const [shown, show] = useState(/** @type {Attempt | null} */ (null));
  const [secret, setSecret] = useState('');
  const { busy, problem, run } = useWrite(() => {});
  useRefreshEvery(5_000);
  /** @type {[string, string]} */
  const back = ['/webhooks', t('Webhooks')];
  // A failed reload must not close a dialog, least of all that of the secret.
  const [known] = useState(/** @type {{ webhook?: Webhook }} */ ({}));
  const webhook = (known.webhook = error?.status === 404 ? undefined : (data ?? known.webhook));
  if (!webhook) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const { types, permissions, previous_secret_expires_at: expiry } = webhook;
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
                [t('Events'), types.map((/** @type {string} */ type) => html`<div class="mono tiny">${type}</div>`)],
                progress && [t('Handled up to'), html`<${Index} of=${progress.delivered_index} />`],
                sending && [t('Waiting'), number(progress.waiting)],
                sending && progress.lag_ms > 0 && [t('Oldest'), ago(now.value - progress.lag_ms)],
                progress?.parked > 0 && [t('Parked'), number(progress.parked)],
                expiry && Date.parse(expiry) > now.value && [t('Old secret ends'), html`<${Time} at=${expiry} exact />`],
                [
                  t('Permissions'),
                  html`<details>
                    <summary>${number(permissions.length)}</summary>
                    <span class="mono tiny">${permissions.join(' ')}</span>
                  </details>`,
                ],
                [t('Managed by'), html`<span title=${webhook.managed_by}>${actorKind(webhook.managed_by)[0]}</span>`],
                [t('Created'), html`<${Time} at=${webhook.created_at} exact />`],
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
