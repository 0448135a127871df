// Calls to providers: the state of each lane, and the dead letters, which are no longer retried.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { usePost } from '../components/actions.js';
import { statusBadge, Time } from '../../browser/components/basic.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { methodName, orderLink, pageOfDocument } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { trackingServices } from '../components/tracking-services.js';

/** Interval between reads, in ms. Lanes are in the leader's memory, so the feed does not report them. */
const POLL_MS = 5_000;

/** @returns {import('../lib/payments.js').Statuses} */
const states = () => ({
  UNUSED: [t('No calls'), '', 'wait'],
  CLOSED: [t('Working'), 'good', 'full'],
  FAILING: [t('Failing'), 'warn', 'alert'],
  HALF_OPEN: [t('Trying again'), 'warn', 'half'],
  OPEN: [t('Not working'), 'bad', 'alert'],
});

/** @returns {Record<string, string>} */
const messageLanes = () => ({
  email: t('E-mail'),
  account_email: t('E-mails about accounts'),
  sms: t('SMS'),
  wechat_messages: t('WeChat messages'),
  alipay_messages: t('Alipay messages'),
  wechat_shipping: t('Shipment report to WeChat'),
  dingtalk: t('DingTalk'),
  wecom: t('WeCom'),
  slack: 'Slack',
});

/** @returns {Record<string, string>} */
const kinds = () => ({ payment: t('Payment'), refund: t('Refund'), withdrawal: t('Payout to an agent') });

/** @param {string} name */
const laneName = name =>
  name === 'app' ? t('Labels from apps') : (trackingServices()[name]?.name ?? messageLanes()[name] ?? methodName(name));

/** Most shops use few of the media for messages. @param {import('../../browser/types').Lane} lane */
const isShown = lane => !(lane.name in messageLanes()) || lane.succeeded + lane.failed + lane.in_flight + lane.waiting > 0;

/** @param {import('../../browser/types').Lane} lane */
function laneCard({ name, breaker, succeeded, failed, in_flight, waiting, delay_ms, last_error }) {
  const state = breaker !== 'CLOSED' || succeeded ? breaker : failed ? 'FAILING' : 'UNUSED';
  return html`
    <${Card} key=${name} title=${laneName(name)} end=${statusBadge(states(), state)}>
      <div class="stack" data-gap="s">
        <${Pairs}
          end
          of=${[
            [t('Calls in progress'), number(in_flight)],
            [t('Calls waiting'), number(waiting)],
            waiting > 0 && [t('Longest wait'), t('{n} s', { n: Math.round(delay_ms / 1_000) })],
            [t('Succeeded'), number(succeeded)],
            [t('Failed'), number(failed)],
          ]}
        />
        ${last_error && html`<p class="tiny dim pre">${t('Latest error: {text}', { text: last_error })}</p>`}
      </div>
    <//>
  `;
}

export default function Lanes() {
  const { data, error } = useResource('/lanes');
  const { busy, post, failure } = usePost();
  useRefreshEvery(POLL_MS);
  /** @param {{ id: string }} letter */
  const redeliver = ({ id }) =>
    may('payments:write') && html`
      <button
        type="button"
        class="btn"
        data-size="s"
        disabled=${busy}
        onClick=${() => post(`/lanes/dead-letters/${id}/redeliver`, t('Queued again'))}>
        ${t('Send again')}
      </button>
    `;
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    {
      id: 'kind',
      label: t('Type'),
      tight: true,
      phone: 'title',
      cell: ({ kind, lane }) =>
        lane === 'wechat_shipping' ? laneName(lane) : `${kinds()[kind] ?? t('Parcel')} · ${laneName(lane)}`,
    },
    { id: 'order', label: t('Order'), tight: true, cell: one => one.order_no && orderLink(one.order_no) },
    {
      id: 'error',
      label: t('Reason'),
      cut: true,
      width: '50%',
      phone: 'sub',
      cell: one => html`<span class="pre">${one.last_error}</span>`,
    },
    { id: 'at', label: t('Updated'), tight: true, cell: one => html`<${Time} at=${one.updated_at} />` },
    { id: 'send', label: t('Action'), end: true, tight: true, phone: 'end', cell: redeliver },
  ];
  return html`
    <${Page}
      title=${t('Provider calls')}
      note=${t(
        'While a provider is unreachable, its calls wait, and continue by themselves afterwards. Counts restart with each leader.',
      )}
      call=${{ path: '/lanes' }}>
      ${data ? html`<div class="grid-2 long-titles">${data.data.filter(isShown).map(laneCard)}</div>` : html`<${UnloadedCard} error=${error} />`}
      ${failure}
      <${DataTable}
        id="dead-letters"
        label=${t('Stopped calls (dead letters)')}
        path="/lanes/dead-letters"
        count=${false}
        columns=${columns}
        link=${(/** @type {import('../../browser/types').DeadLetter} */ one) =>
          /^(pay|ref|wdr)_/.test(one.id) ? pageOfDocument(one.id) : href(one.order_no ? `/orders/${one.order_no}` : '/lanes')
        }
        empty=${
          html`<${Empty} icon="circle-check" title=${t('No stopped calls')}>
            ${t('A call that keeps failing appears here, so that you can remove the cause and send it again.')}
          <//>`
        }
      />
    <//>
  `;
}
