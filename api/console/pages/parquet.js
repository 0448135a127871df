// The rows behind the reports as Parquet files: a download, and the bucket to which they are uploaded every hour.

import { get, send, useRefreshEvery } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { number, today } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { ActionButtons, Button } from '../components/actions.js';
import { Copy, statusBadge, Time } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { useWrite } from '../components/edit.js';
import { Select, Text } from '../../browser/components/fields.js';
import { useDraft } from '../components/form.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Banner, Reason } from '../components/state.js';
import { bucketAddress, BucketFields, NEW_BUCKET } from './sinks/bucket.js';
import { errorText, lastErrorPair, stoppedText } from './sinks/status.js';
import { confirmed, useKept } from './webhooks/receiver.js';

/** @typedef {import('../../browser/types').ReportExport} ReportExport */

const PATH = '/config/report-export';

/** @returns {Record<string, [name: string, rows: string, isDated?: boolean]>} */
const tables = () => ({
  sales: [
    t('Lines of sales'),
    t('The rows that the sales report adds up: what was sold, refunded and charged for shipping.'),
    true,
  ],
  steps: [t('Steps of orders'), t('Stages of orders, carts, payment attempts and coupons.'), true],
  products: [t('Products'), t('As they are today, to join with the sales.')],
  categories: [t('Categories'), t('As they are today, to join with the sales.')],
});

function Download() {
  const { values, field } = useDraft({ series: 'sales', from: `${today().slice(0, 8)}01`, to: today() });
  const { busy, problem, run } = useWrite(() => {});
  const { series, from, to } = values;
  const [, rows, isDated] = tables()[series];
  const isWrong = isDated && !(from && from <= to);
  const save = async () => {
    const { body } = await get('/exports/facts', isDated ? values : { series });
    download(body, `${series}-${isDated ? `${from}-${to}` : today()}.parquet`);
  };
  return html`
    <${Card} title=${t('Download')}>
      <div class="stack">
        <${Select}
          ...${field('series', t('Rows of the file'))}
          help=${rows}
          options=${Object.entries(tables()).map(([id, [name]]) => [id, name])}
        />
        ${isDated && html`
          <div class="inputs halves">
            <${Text} ...${field('from', t('From this day'))} type="date" max="9999-12-31" />
            <${Text}
              ...${field('to', t('Up to this day'))}
              type="date"
              max="9999-12-31"
              fault=${isWrong && t('Enter both days, the earlier one first')}
            />
          </div>
        `}
        <${Reason} of=${problem} />
        <div>
          <${Button} icon="download" kind="main" busy=${busy} onClick=${() => isWrong || run(save)}>
            ${t('Download')}
          <//>
        </div>
      </div>
    <//>
  `;
}

/** @param {ReportExport} seen @param {object} changes */
const replace = ({ s3, paused, version }, changes) => send('PUT', PATH, { s3, paused, ...changes }, { version });

/** @param {{ stored: ReportExport, onClose: () => void }} props */
function BucketDialog({ stored, onClose }) {
  const [seen] = useState(stored);
  return html`
    <${FormDialog}
      size="l"
      title=${t('Hourly upload')}
      note=${t('A new bucket or prefix receives the whole history.')}
      initial=${{ s3: seen.s3 ?? NEW_BUCKET }}
      write=${(/** @type {any} */ { s3, secret }) =>
        // Only “Resume” may start the uploads of a restored shop.
        replace(seen, { s3, secret: secret || undefined, paused: seen.paused || seen.progress?.state === 'RESTORED' })
      }
      onClose=${onClose}>
      ${(/** @type {import('../components/form.js').Binder} */ field) => html`<${BucketFields} field=${field} isStored=${!!seen.s3} />`}
    <//>
  `;
}

/** @param {ReportExport} stored @param {string} state @returns {import('../components/actions.js').Action[]} */
const actionsOf = (stored, state) => [
  {
    path: 'resume',
    when: ['PAUSED', 'RESTORED', 'ACCESS_LOST'].includes(state),
    plain: true,
    icon: 'play',
    ...confirmed(
      t('Resume'),
      state === 'RESTORED'
        ? t('Resume only if this is the real shop, and not a copy. The whole history is uploaded to a new folder.')
        : t('The missing hours are uploaded too.'),
      () => replace(stored, { paused: false }),
    ),
  },
  {
    path: 'edit',
    when: true,
    plain: true,
    icon: stored.s3 ? 'pencil' : 'plus',
    label: stored.s3 ? t('Edit') : t('Add a bucket'),
    dialog: onClose => html`<${BucketDialog} ...${{ stored, onClose }} />`,
  },
  {
    path: 'pause',
    when: stored.s3 && !stored.paused,
    icon: 'pause',
    ...confirmed(t('Pause'), t('Nothing is uploaded until you resume. No hour is lost.'), () =>
      replace(stored, { paused: true }),
    ),
  },
  {
    path: 'remove',
    when: stored.s3,
    danger: true,
    icon: 'trash-2',
    ...confirmed(
      t('Stop uploads'),
      t('The shop forgets the bucket and its key. The files stay there.'),
      () => replace(stored, { s3: null }),
      {
        danger: true,
      },
    ),
  },
];

/** @param {string} state */
const stateBadge = state =>
  statusBadge(
    {
      OFF: [t('No bucket'), '', 'stop'],
      PAUSED: [t('Paused'), '', 'stop'],
      RUNNING: [t('Enabled'), 'good', 'full'],
      UNKNOWN: [t('Enabled'), 'good', 'full'],
      RETRYING: [t('Failing'), 'warn', 'alert'],
      DISABLED: [t('Disabled'), 'bad', 'stop'],
    },
    state,
  );

/** @param {{ stored: ReportExport }} props */
function Uploads({ stored }) {
  const { s3, lineage, progress } = stored;
  const state = progress?.state ?? 'UNKNOWN';
  const fault = stoppedText(state);
  const folder = s3 && `${bucketAddress(s3)}${lineage}/`;
  const isReported = progress && ['RUNNING', 'RETRYING'].includes(state);
  return html`
    <${Card}
      title=${t('Hourly upload')}
      note=${stateBadge(fault ? 'DISABLED' : state)}
      foot=${isReported && t('Counts, times and errors begin again with each change, and when another node becomes the leader.')}>
      <div class="stack">
        ${fault && html`<${Banner} tone="bad" text=${fault} />`}
        ${state === 'RETRYING' && html`
          <${Banner}
            tone="warn"
            text=${t('The last upload has failed. The shop keeps trying, and loses no hour.')}
            detail=${errorText(progress)}
          />
        `}
        <p class="small dim">
          ${t('The shop uploads each finished hour to your object store, and the products and categories once a day.')}
        </p>
        ${s3 && html`
          <${Pairs}
            of=${[
              [t('Endpoint'), s3.endpoint],
              [
                t('Folder'),
                html`<span class="line">
                  <span class="mono tiny">${folder}</span>
                  <${Copy} text=${folder} />
                </span>`,
              ],
              state === 'UNKNOWN' && [t('Status'), t('Waiting for the leader’s report')],
              ...(isReported
                ? [
                    [t('Complete until'), progress.uploaded_until ? html`<${Time} at=${progress.uploaded_until} exact />` : '–'],
                    [t('Files uploaded'), number(progress.uploaded_files)],
                    [t('Last upload'), progress.last_upload_at ? html`<${Time} at=${progress.last_upload_at} />` : '–'],
                    lastErrorPair(progress, state === 'RETRYING'),
                  ]
                : []),
            ]}
          />
        `}
        ${may('webhooks:write') && html`
          <div class="btn-row">
            <${ActionButtons} of=${actionsOf(stored, state)} path=${PATH} needs="webhooks:write" />
          </div>
        `}
      </div>
    <//>
  `;
}

export default function Parquet() {
  const hasUploads = may('webhooks:read');
  const { kept: stored, error } = useKept(hasUploads && PATH);
  useRefreshEvery(!!stored?.s3 && 5_000);
  return html`
    <${Page}
      width="narrow"
      title=${t('Parquet files')}
      note=${t('The rows behind the reports, for DuckDB or a data warehouse. They contain no names or addresses of buyers.')}
      call=${{ path: '/exports/facts' }}>
      <${Download} />
      ${stored ? html`<${Uploads} stored=${stored} />` : hasUploads && html`<${UnloadedCard} error=${error} />`}
    <//>
  `;
}
