// The attempts of a webhook, its parked deliveries, and the dialogs that send something.

import { get, send } from '../../lib/api.js';
import { fromShopTime, number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Copy, statusBadge, Time } from '../../../browser/components/basic.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Segments, Select, Text } from '../../../browser/components/fields.js';
import { Pairs } from '../../components/page.js';
import { Banner, Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { names } from '../changes/events.js';
import { selectedBy, useEventTypes } from './form.js';
import { resultBadge } from './status.js';

/**
 * @typedef {import('../../../browser/types').WebhookAttempt} Attempt
 * @typedef {import('../../../browser/types').ParkedDelivery} Parked
 * @typedef {import('../../components/form.js').Binder} Binder
 */

const MINUTE_MS = 60_000;

/** Makes the shop call the receiver. It is not repeated, because each request is a call. @param {string} path @returns {Promise<Attempt>} */
export const attempt = (path, body = {}) => send('POST', path, body, { retries: 0 });

/** @param {string} type @param {any} below */
const eventCell = (type, below) => html`
  <span class="two-lines">
    <b class="mono tiny">${type}</b>
    <span class="tiny faint">${below}</span>
  </span>
`;

/** @param {{ path: string, onOpen: (attempt: Attempt) => void }} props */
export const Attempts = ({ path, onOpen }) => html`
  <${DataTable}
    id="webhook-attempts"
    label=${t('Attempts')}
    path=${`${path}/deliveries`}
    count=${false}
    limit=${20}
    rowKey="number"
    onOpen=${onOpen}
    filters=${[
      {
        id: 'result',
        label: t('Result'),
        type: 'one',
        options: [
          ['SUCCEEDED', t('Succeeded')],
          ['FAILED', t('Failed')],
        ],
      },
    ]}
    columns=${[
      {
        id: 'event',
        label: t('Event'),
        cut: true,
        phone: 'title',
        cell: (/** @type {Attempt} */ one) => html`
          <button type="button" class="audit-open" onClick=${() => onOpen(one)}>
            ${eventCell(one.type, one.event_id.startsWith('test_') ? t('Test') : one.event_id)}
          </button>
        `,
      },
      { id: 'result', label: t('Result'), tight: true, phone: 'end', cell: resultBadge },
      {
        id: 'duration',
        label: t('Duration'),
        tight: true,
        end: true,
        phone: 'state',
        cell: (/** @type {Attempt} */ one) => `${number(one.duration_ms)} ms`,
      },
      {
        id: 'at',
        label: t('Time'),
        tight: true,
        end: true,
        phone: 'sub',
        cell: (/** @type {Attempt} */ one) => html`<${Time} at=${one.at} />`,
      },
    ]}
    empty=${
      html`<${Empty} icon="webhook" title=${t('No attempts')}>
        ${t('Send a test event to see its request and response here.')}
      <//>`
    }
  />
  <p class="tiny dim">
    ${t('The last 1,000 attempts are kept in memory. A restart or a change of leader clears this list, but loses no event.')}
  </p>
`;

/** @param {{ path: string, busy: boolean, onCall: (path: string) => void }} props */
export const ParkedDeliveries = ({ path, busy, onCall }) => html`
  <${DataTable}
    id="webhook-parked"
    label=${t('Undelivered')}
    path=${`${path}/parked-deliveries`}
    count=${false}
    limit=${20}
    filters=${[
      {
        id: 'status',
        label: t('Status'),
        type: 'one',
        options: [
          ['PARKED', t('Parked')],
          ['DEAD', t('Undeliverable')],
        ],
      },
    ]}
    columns=${[
      {
        id: 'event',
        label: t('Event'),
        cut: true,
        phone: 'title',
        cell: (/** @type {Parked} */ { event, events }) =>
          eventCell(
            /** @type {any} */ (event)?.type ?? '–',
            html`
              <a href=${href('/changes', { q: events[0].id })}>${events[0].id}</a>
              ${events.length > 1 && ` · ${t('{n} more waiting', { n: events.length - 1 })}`}
            `,
          ),
      },
      {
        id: 'error',
        label: t('Last error'),
        cut: true,
        width: '28%',
        phone: 'sub',
        cell: (/** @type {Parked} */ one) => html`
          <span class="two-lines">
            <span title=${one.last_error}>${one.last_error}</span>
            <span class="tiny faint">
              ${one.next_attempt_at ? t('Next attempt') : t('Kept until')}${' '}
              <${Time} at=${one.next_attempt_at ?? one.expires_at} exact />
            </span>
          </span>
        `,
      },
      {
        id: 'status',
        label: t('Status'),
        tight: true,
        phone: 'end',
        cell: (/** @type {Parked} */ one) =>
          statusBadge({ PARKED: [t('Parked'), 'warn', 'half'], DEAD: [t('Undeliverable'), 'bad', 'stop'] }, one.status),
      },
      {
        id: 'attempts',
        label: t('Attempts'),
        tight: true,
        end: true,
        off: true,
        cell: (/** @type {Parked} */ one) => one.attempts,
      },
      may('webhooks:write') && {
        id: 'again',
        label: t('Actions'),
        tight: true,
        end: true,
        phone: 'state',
        cell: (/** @type {Parked} */ one) => html`
          <${Button} icon="rotate-ccw" size="s" busy=${busy} onClick=${() => onCall(`/webhook-deliveries/${one.id}/redeliver`)}>
            ${t('Redeliver')}
          <//>
        `,
      },
    ].filter(Boolean)}
    empty=${html`<${Empty} icon="circle-check" title=${t('No event is parked or undeliverable')} />`}
  />
  <p class="tiny dim">
    ${t(
      'An event that fails while others succeed is parked with the later ones of its object, and retried for three days. Then it is undeliverable, and can be redelivered for 30 days.',
    )}
  </p>
`;

/** A body may be cut off, or no JSON at all. @param {string} body */
function indented(body) {
  try {
    return JSON.stringify(JSON.parse(body), null, 2);
  } catch {
    return body;
  }
}

/** @param {{ title: string, first: string, headers: object, body: string }} props */
const HttpMessage = ({ title, first, headers, body }) => html`
  <section class="field" aria-label=${title}>
    <div class="line">
      <b class="strong">${title}</b>
      ${body && html`
        <span class="push">
          <${Copy} text=${body} label=${t('Copy the exact body')} />
        </span>
      `}
    </div>
    <code class="code" tabindex="0">
      ${[first, ...Object.entries(headers).map(pair => pair.join(': '))].join('\n')}
    </code>
    ${body && html`
      <code class="code" tabindex="0">
        ${indented(body)}
      </code>
    `}
  </section>
`;

/** @param {{ of: Attempt, onClose: () => void }} props */
export const AttemptDialog = ({ of, onClose }) => html`
  <${Dialog} size="l" title=${of.type} onClose=${onClose}>
    ${of.error && html`<${Banner} tone="bad" text=${t('The message was not delivered')} detail=${of.error} />`}
    <${Pairs}
      of=${[
        [
          t('Result'),
          html`
            ${resultBadge(of)} <span class="dim">${number(of.duration_ms)} ms</span>
          `,
        ],
        [t('Time'), html`<${Time} at=${of.at} exact />`],
        [
          t('Event'),
          html`<a class="mono tiny" href=${of.event_id.startsWith('evt_') ? href('/changes', { q: of.event_id }) : undefined}>
            ${of.event_id}
          </a>`,
        ],
      ]}
    />
    ${of.response && html`<${HttpMessage} title=${t('Response')} first=${`HTTP ${of.response.status}`} ...${of.response} />`}
    <${HttpMessage} title=${t('Request')} first=${`POST ${of.request.url}`} ...${of.request} />
  <//>
`;

/** @param {{ webhook: import('../../../browser/types').Webhook, onSent: (attempt: Attempt) => void, onClose: () => void }} props */
export function TestDialog({ webhook, onSent, onClose }) {
  const { all, groups } = useEventTypes(webhook.types);
  const [selected, words] = [new Set(webhook.types.flatMap(name => selectedBy(all, name))), names()];
  const types = groups
    .flatMap(group => group.types)
    .filter(one => selected.has(one))
    .map(one => one.type);
  const usual = types.find(type => type === 'order.order.created') ?? types[0];
  return html`
    <${FormDialog}
      title=${t('Send test event')}
      note=${t('It is a copy of a recent event, or an invented one, marked with "test": true. A failure has no consequences.')}
      verb=${t('Send')}
      done=""
      ready=${!!usual}
      write=${async (/** @type {any} */ { type = usual }) => onSent(await attempt(`/webhooks/${webhook.id}/test`, { type }))}
      onClose=${onClose}>
      ${(/** @type {Binder} */ field, /** @type {any} */ { type = usual }) => html`
        <${Select} ...${field('type', t('Event'))} value=${type} help=${words[type]} options=${types.map(one => [one, one])} />
      `}
    <//>
  `;
}

/** Returns the log index of the last event before a time, or 0. @param {number} ms @returns {Promise<number>} */
const indexBefore = async ms =>
  (await get('/events', { created_lt: new Date(ms).toISOString(), limit: 1 })).body.data[0]?.index ?? 0;

/** @param {{ path: string, onClose: () => void }} props */
export function ReplayDialog({ path, onClose }) {
  /** @param {any} values */
  const write = async ({ by, from, until, from_index: first, to_index: last }) => {
    if (!(by === 'time' ? from : first)) throw new Error(t('Enter where the replay begins'));
    const range =
      by === 'time'
        ? {
            from_index: (await indexBefore(fromShopTime(from))) + 1,
            to_index: until ? await indexBefore(fromShopTime(until) + MINUTE_MS) : undefined,
          }
        : { from_index: Number(first), to_index: last ? Number(last) : undefined };
    if (by === 'time' && range.to_index === 0) throw new Error(t('There are no events in this range'));
    await send('POST', `${path}/replay`, range);
  };
  return html`
    <${FormDialog}
      title=${t('Replay events')}
      note=${t(
        'The selected events of this range are sent again with their original ids, beside the new ones. This replaces a replay in progress.',
      )}
      verb=${t('Start replay')}
      done=${t('Webhook replay started')}
      initial=${{ by: may('changes:read') ? 'time' : 'index' }}
      ...${{ write, onClose }}>
      ${(/** @type {Binder} */ field, /** @type {any} */ { by }) => html`
        ${may('changes:read') && html`
          <div>
            <${Segments}
              ...${field('by', t('Range'))}
              options=${[
                ['time', t('Time')],
                ['index', t('Log entry')],
              ]}
            />
          </div>
        `}
        <div class="stack" key=${by}>
          <${Text}
            ...${field(by === 'time' ? 'from' : 'from_index', t('From'))}
            type=${by === 'time' ? 'datetime-local' : 'number'}
          />
          <${Text}
            ...${field(by === 'time' ? 'until' : 'to_index', t('Until'))}
            type=${by === 'time' ? 'datetime-local' : 'number'}
            help=${t('If empty: until now')}
          />
        </div>
      `}
    <//>
  `;
}
