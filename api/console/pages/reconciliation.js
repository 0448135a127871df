// One comparison with a provider: the totals of both sides, the differences, and closing the day.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { clock, money, number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { reconciliationStatuses } from '../lib/payments.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons, Button, usePost } from '../components/actions.js';
import { statusBadge } from '../../browser/components/basic.js';
import { logEntry } from '../components/log-entry.js';
import { Text } from '../../browser/components/fields.js';
import { Card, Page, Pairs, UnloadedCard, UnloadedPage } from '../components/page.js';
import { coveredTime, methodName, Principal } from '../components/payments.js';
import { Banner } from '../components/state.js';
import { Differences } from './reconciliation/differences.js';
import { Upload } from './reconciliation/upload.js';

/** @typedef {import('../../browser/types').Reconciliation} Reconciliation */
/** @typedef {NonNullable<Reconciliation['result']>} Result */

/** Interval at which a running comparison is read, in ms. */
const POLL_MS = 1_000;

/** @param {Reconciliation} day */
const isToday = ({ date, to }) => !!date && Date.parse(to) > clock();

/** @param {{ id: string }} props */
export default function ReconciliationPage({ id }) {
  const [path, back] = [`/reconciliations/${id}`, ['/reconciliations', t('Reconciliation')]];
  const { data, error } = useResource(path);
  const { busy, post, failure } = usePost();
  useRefreshEvery(data?.status === 'RUNNING' && POLL_MS);
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {Reconciliation} */
  const day = data;
  const { provider, date, result, status } = day;
  const mayCompare = !!date && (status !== 'CLOSED' || isToday(day)) && may('payments:write');
  const compare = () =>
    post('/reconciliations', t('Comparison started'), {
      provider,
      date,
      provider_account_id: day.provider_account_id ?? undefined,
    });
  /** @type {import('../components/actions.js').Action} */
  const close = {
    path: 'close',
    when: day.can_close,
    main: true,
    icon: 'lock',
    label: t('Close the day'),
    note: isToday(day)
      ? t('If more money moves today, the next comparison opens the day again.')
      : t('A closed day can’t be compared again.'),
    done: t('Day closed'),
    required: day.unlisted_differences ? ['note'] : [],
    form: field => html`<${Text} autofocus ...${field('note', t('Note'))} />`,
  };
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${`${methodName(provider)} · ${coveredTime(day)}`}
      note=${isToday(day) && t('The day is not over, so this result is provisional. It is compared again after midnight.')}
      badge=${statusBadge(reconciliationStatuses(day), status)}
      actions=${
        html`
          ${mayCompare && html`
            <${Button} icon="refresh-cw" busy=${busy} onClick=${compare}>
              ${t('Compare again')}
            <//>
          `}
          <${ActionButtons} of=${[close]} path=${path} needs="payments:write" />
        `
      }>
      ${failure}
      <${Verdict} of=${day} />
      <div class="beside">
        <div class="stack">
          <${Differences} of=${day} />
          ${result ? html`<${Totals} of=${result} />` : status === 'RUNNING' && html`<${UnloadedCard} />`}
          ${mayCompare && day.provider_account_id && html`<${Upload} path=${path} provider=${provider} />`}
        </div>
        <${Facts} of=${day} />
      </div>
    <//>
  `;
}

/** @param {{ of: Reconciliation }} props */
function Verdict({ of: day }) {
  const n = day.open_differences + day.unlisted_differences + (day.unbooked_differences ?? 0);
  const pending = day.result?.in_flight;
  const agreed =
    day.resolved_differences + n
      ? t('All differences have been reviewed.')
      : pending
        ? t(
            'No differences so far. {n} transaction is still in progress.|No differences so far. {n} transactions are still in progress.',
            { n: pending },
          )
        : day.provisional
          ? t('No differences so far')
          : t('No differences. The shop’s books match the provider’s.');
  const [tone, text, detail = day.last_error] = {
    RUNNING: [undefined, t('Comparing with the provider …')],
    AWAITING_FILE: [
      'warn',
      day.provider.startsWith('app_')
        ? t('The app has not delivered the statement yet. The shop tries for three days.')
        : t('The statement could not be downloaded yet. Wait for it, or upload it below.'),
    ],
    FAILED: ['bad', t('The comparison failed. Compare again, or upload the statement.')],
    DIFFERENCES: ['bad', t('{n} difference needs your attention.|{n} differences need your attention.', { n })],
    MATCHED: [
      day.provisional ? undefined : 'good',
      agreed,
      day.date
        ? !day.can_close && t('You can close the day when it is over and its statement has been compared.')
        : day.provisional && t('Some refunds made in the provider’s dashboard appear only in tomorrow’s statement.'),
    ],
    UNCONFIRMED: [
      'warn',
      t('The books match a file that staff have uploaded.'),
      t('Compare again with the provider’s own statement. Otherwise, a second person checks the file and closes the day.'),
    ],
    CLOSED: ['good', agreed, day.closed?.note],
  }[day.status];
  return html`<${Banner} ...${{ tone, text, detail }} />`;
}

/** @param {{ of: Result }} props */
function Totals({ of: { totals, in_flight, of_other_days, deferred } }) {
  const hasOutliers = in_flight + of_other_days.length + deferred.length > 0;
  const rows = totals.flatMap(({ currency, local, remote, fees_minor }) => {
    /** @param {number} amount @param {number} n */
    const cell = (amount, n) => html`
      <span class="two-lines">
        <b class="strong">${money({ amount, currency })}</b>
        <span class="sub">${t('{n} transaction|{n} transactions', { n })}</span>
      </span>
    `;
    return [
      [t('Payments'), ...[local, remote].map(side => cell(side.paid_minor, side.payments))],
      [t('Refunds'), ...[local, remote].map(side => cell(side.refunded_minor, side.refunds))],
      [t('Provider fees'), '', money({ amount: fees_minor, currency })],
    ];
  });
  return html`
    <${Card}
      title=${t('Totals')}
      foot=${hasOutliers && t('The totals may differ by transactions that are still in progress or belong to another day.')}
      flush>
      ${rows.length ? html`
        <table class="table">
          <thead>
            <tr>
              <th>${t('Type')}</th>
              <th class="end">${t('In the shop')}</th>
              <th class="end">${t('At the provider')}</th>
            </tr>
          </thead>
          <tbody>
            ${rows.map(([name, local, remote]) => html`
              <tr>
                <td>${name}</td>
                <td class="end">${local}</td>
                <td class="end">${remote}</td>
              </tr>
            `)}
          </tbody>
        </table>
      ` : html`
        <p class="card-part small dim">${t('No money moved in this period.')}</p>
      `}
    <//>
  `;
}

/** @param {{ of: Reconciliation }} props */
function Facts({ of: { from, to, result, closed, uploaded_by, log_index } }) {
  const sources = { DOWNLOAD: t('Downloaded statement'), UPLOAD: t('Uploaded statement'), QUERY: t('Live queries') };
  const count = (/** @type {string} */ label, n = 0) => n > 0 && [label, number(n)];
  return html`
    <${Card} title=${t('Record')}>
      <${Pairs}
        end
        of=${[
          [t('From'), time(from)],
          [t('To'), time(to)],
          result && [t('Compared with'), sources[result.source]],
          uploaded_by && [t('Uploaded by'), html`<${Principal} id=${uploaded_by} />`],
          result && [t('Compared on'), time(result.compared_at)],
          count(t('Matching transactions'), result?.matched),
          count(t('Still in progress'), result?.in_flight),
          count(t('Not booked in this period'), result?.of_other_days.length),
          count(t('Expected on the next day'), result?.deferred.length),
          closed && [t('Closed by'), html`<${Principal} id=${closed.by} />`],
          logEntry(log_index),
        ]}
      />
    <//>
  `;
}
