// What the bell opens: the problems that are open now, which need no channel, and the messages to staff.

import { refresh, send, useResource } from '../lib/api.js';
import { ago } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { useStuckMessages } from '../lib/stuck-messages.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Item } from './menu.js';
import { Empty, Fault, Loading } from './state.js';
import { useSteadyRows } from './steady.js';

/** @typedef {import('../../browser/types').InboxItem} InboxItem */

const MESSAGES_SHOWN = 30;

/** @param {{ tasks?: import('../../browser/types').Tasks }} props */
function Problems({ tasks }) {
  const { data: stopped } = useResource(may('payments:read') && '/lanes/dead-letters');
  const stuck = useStuckMessages();
  const [disputes, low, calls] = [tasks?.reversals_to_review, tasks?.low_stock, stopped?.data.length];
  const rows = [
    [
      disputes,
      t('dispute or outside refund|disputes or outside refunds', { n: disputes }),
      'credit-card',
      href('/reversals', { flagged: 1 }),
    ],
    [low, t('variant low in stock|variants low in stock', { n: low }), 'boxes', href('/stock', { low: 1 })],
    [calls, t('stopped provider call|stopped provider calls', { n: calls }), 'globe', href('/lanes')],
    [
      stuck.length,
      t('message waiting to be sent|messages waiting to be sent', { n: stuck.length }),
      'circle-alert',
      href('/notifications/channels'),
    ],
  ].filter(([count, , , to]) => count && to);
  return (
    rows.length > 0 && html`
      <div class="head">${t('Open problems')}</div>
      ${rows.map(([count, label, icon, to]) => html`
        <${Item} icon=${icon} href=${to}>
          <b>${count}</b> ${label}
        <//>
      `)}
      <hr />
    `
  );
}

function NoMessages() {
  const { data: channels } = useResource(may('notifications:read') && '/notification-channels');
  const isOn = channels?.data.some((/** @type {any} */ one) => one.status === 'ACTIVE' && !one.paused);
  const action = channels && !isOn && html`
    <a class="item" href=${href('/notifications/channels')}>
      ${t('Set up a channel')}
    </a>
  `;
  return html`
    <${Empty} icon="bell" title=${t('No messages')} action=${action}>
      ${isOn
        ? t('New orders, low stock, disputes and failed jobs will appear here.')
        : t(
            'New orders, low stock, disputes and failed jobs appear here while the shop has a channel for messages, such as e-mail.',
          )}
    <//>
  `;
}

/** @param {{ tasks?: import('../../browser/types').Tasks }} props */
export default function Inbox({ tasks }) {
  const { data, error, asked } = useResource('/me/inbox', { limit: MESSAGES_SHOWN });
  const latest = /** @type {InboxItem[]} */ (data?.data ?? []);
  const { rows: messages, button } = useSteadyRows(latest, data, one => one.id, { isHeld: true, asked: asked > 0 });
  // Messages are read by being shown, and stay marked until the inbox is closed.
  const [fresh] = useState(new Set());
  const unread = messages.filter(one => !one.is_read);
  const newest = Math.max(0, ...unread.map(one => one.log_index));
  useEffect(() => {
    if (!newest) return;
    send('POST', '/me/inbox/read', { through_index: newest }).then(
      () => {
        for (const { id } of unread) fresh.add(id);
        refresh();
      },
      () => {},
    );
  }, [newest]);
  return html`
    <div class="inbox">
      <${Problems} tasks=${tasks} />
      ${error ? html`<${Fault} error=${error} />` : !data ? html`<${Loading} rows=${3} />` : !messages.length && html`<${NoMessages} />`}
      ${button && html`<div class="pad">${button}</div>`}
      ${messages.map(({ id, title, text, link, is_read, created_at }) => html`
        <a key=${id} class="item message" href=${link?.match(/#\/.*/)?.[0]} data-new=${!is_read || fresh.has(id) || undefined}>
          <b dir="auto">${title}</b>
          <time class="tiny faint" datetime=${created_at}>
            ${ago(created_at)}
          </time>
          <span class="dim" dir="auto">
            ${text}
          </span>
        </a>
      `)}
    </div>
  `;
}
