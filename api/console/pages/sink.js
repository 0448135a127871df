// One sink: its target, how far it is behind, and why it fails.

import { useRefreshEvery } from '../lib/api.js';
import { number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { Time } from '../../browser/components/basic.js';
import { Index } from '../components/log-entry.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { Banner } from '../components/state.js';
import { CheckDialog } from './sinks/check.js';
import { SinkDialog, writeSink } from './sinks/form.js';
import {
  addressOf,
  errorText,
  isFailing,
  lagText,
  lastErrorPair,
  noted,
  serviceOf,
  services,
  sinkBadge,
  stoppedText,
} from './sinks/status.js';
import { accessPairs, deleteAction, pauseAction, resumeAction, typesPair, useKept } from './webhooks/receiver.js';

/** @typedef {import('../../browser/types').Sink} Sink */

/** @param {Sink} sink @param {() => void} onConnect @returns {import('../components/actions.js').Action[]} */
const actionsOf = (sink, onConnect) => [
  resumeAction(sink, t('Sink resumed')),
  {
    path: 'check',
    when: sink.status !== 'DISABLED',
    plain: true,
    icon: 'zap',
    label: t('Check connection'),
    dialog: onClose => html`<${CheckDialog} path=${`/sinks/${sink.id}`} onClose=${onClose} />`,
  },
  {
    path: 'edit',
    when: true,
    plain: true,
    icon: 'pencil',
    label: t('Edit'),
    dialog: onClose => html`<${SinkDialog} ...${{ sink, onConnect, onClose }} />`,
  },
  pauseAction(sink, writeSink),
  deleteAction(sink, writeSink, t('Delete sink'), '/sinks'),
];

/** @param {{ sink: Sink }} props */
function Trouble({ sink }) {
  const [fault, since] = [stoppedText(sink.disabled_reason), sink.failing_since];
  if (fault) return html`<${Banner} tone="bad" text=${fault} />`;
  const text = since
    ? t('Nothing has been delivered since {time}. The shop keeps trying, and loses no event.', { time: time(since) })
    : t('The last attempt has failed. The shop keeps trying, and loses no event.');
  return isFailing(sink) && html`<${Banner} tone="warn" text=${text} detail=${errorText(sink.progress)} />`;
}

/** @param {{ sink: Sink, progress: import('../../browser/types').SinkProgress }} props */
const Progress = ({ sink, progress }) => html`
  <${Card} title=${t('Progress')} foot=${t('Counts, times and errors begin again when another node becomes the leader.')}>
    <${Pairs}
      of=${[
        [t('Status'), progress.state === 'UNKNOWN' ? t('Waiting for the leader’s report') : lagText(sink)],
        progress.lag_entries > 0 && [
          t('Behind by'),
          noted(
            number(progress.lag_entries),
            t('Log entries since the oldest waiting event, also those that it does not receive.'),
          ),
        ],
        [t('Handled up to'), html`<${Index} of=${progress.delivered_index} />`],
        [t('Events sent'), number(progress.sent_events)],
        progress.shortened_events > 0 && [
          t('Sent without data'),
          noted(number(progress.shortened_events), t('They were too large for the broker. Read them with the API, by their id.')),
        ],
        [t('Last sent'), progress.last_sent_at ? html`<${Time} at=${progress.last_sent_at} />` : '–'],
        lastErrorPair(progress, isFailing(sink)),
      ]}
    />
  <//>
`;

/** @param {Sink} sink */
function targetPairs(sink) {
  const { nats, kafka, s3 } = sink;
  const broker = nats ?? kafka;
  return [
    [t('Service'), services()[serviceOf(sink)]],
    s3 && [t('Endpoint'), s3.endpoint],
    s3 && [t('Bucket'), `${addressOf(sink)}${sink.id}/`],
    s3 && [t('Access key ID'), s3.key_id],
    s3 && [t('Seconds between files'), number(sink.batch_seconds)],
    broker && [t('Servers'), addressOf(sink)],
    nats && [t('Prefix of the subjects'), nats.subject_prefix],
    kafka && [t('Kafka topic'), kafka.topic],
    broker && ['TLS', broker.tls ? t('yes') : t('no')],
    broker && [t('Authentication'), broker.auth === 'NONE' ? t('None') : broker.auth],
    broker?.username && [t('User name'), broker.username],
  ];
}

/** @param {{ id: string }} props */
export default function SinkPage({ id }) {
  const path = `/sinks/${id}`;
  /** @type {{ kept?: Sink, error?: any }} */
  const { kept: sink, error } = useKept(path);
  const [isChecking, setChecking] = useState(false);
  useRefreshEvery(5_000);
  /** @type {[string, string]} */
  const back = ['/sinks', t('Sinks')];
  if (!sink) return html`<${UnloadedPage} back=${back} error=${error} />`;
  const actions = actionsOf(sink, () => setChecking(sink.status !== 'DISABLED'));
  return html`
    <${Page}
      title=${sink.name}
      back=${back}
      badge=${sinkBadge(sink)}
      object=${id}
      call=${{ path }}
      actions=${html`<${ActionButtons} of=${actions} path=${path} needs="webhooks:write" />`}>
      <${Trouble} sink=${sink} />
      <div class="beside">
        <div class="stack">
          ${sink.progress && html`<${Progress} sink=${sink} progress=${sink.progress} />`}
          <${Card} title=${t('Connection')}>
            <${Pairs} of=${targetPairs(sink)} />
          <//>
        </div>
        <aside class="stack">
          <${Card} title=${t('Details')}>
            <${Pairs} of=${[typesPair(sink), [t('Begins at'), html`<${Index} of=${sink.from_index} />`], ...accessPairs(sink)]} />
          <//>
          <${Card} title=${t('For developers')}>
            <p class="small dim">
              ${t('An event can arrive twice, so ignore an id that you have handled. The events of one object arrive in order.')}
            </p>
          <//>
        </aside>
      </div>
      ${isChecking && html`<${CheckDialog} path=${path} onClose=${() => setChecking(false)} />`}
    <//>
  `;
}
