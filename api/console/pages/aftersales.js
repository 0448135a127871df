// The queue of after-sales cases, the oldest first. After a decision, the next case opens by itself.

import { useResource } from '../lib/api.js';
import { now } from '../../browser/lib/format.js';
import { kindOf } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { useKeys } from '../lib/keys.js';
import { href, route, setQuery } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useEffect, useRef } from '../../browser/lib/ui.js';
import { Icon, Money, Thumb, Time } from '../../browser/components/basic.js';
import { useSetting } from '../components/choices.js';
import { Page, TabRow } from '../components/page.js';
import { Banner, Empty, Fault, Loading } from '../components/state.js';
import { CaseView } from './aftersales/case.js';
import { decide, dismissFailure, failures, isDecided, useSendOnLeaving } from './aftersales/decisions.js';
import { caseBadge } from './aftersales/words.js';

/** @typedef {import('../../browser/lib/fulfilment.js').Case} Case */

/** Time before its deadline from which a request is marked as urgent. */
const URGENT_MS = 6 * 3_600_000;
const PAGE_ROWS = 50;
const TO_SETTLE = { status_in: 'INSPECTED,REFUND_FAILED' };

/** `count` names a field of `useCounts`. @returns {{ id: string, label: string, query: object, count?: string }[]} */
const views = () => [
  { id: '', label: t('To review'), query: { status_in: 'REQUESTED' }, count: 'aftersales_to_review' },
  { id: 'flagged', label: t('Flagged'), query: { status_in: 'REQUESTED,INSPECTED', flagged: 1 } },
  { id: 'returning', label: t('Being returned'), query: { status_in: 'AWAITING_RETURN,IN_TRANSIT' } },
  { id: 'overdue', label: t('Not arrived'), query: { overdue: 1 }, count: 'aftersales_overdue' },
  { id: 'inspect', label: t('To inspect'), query: { status_in: 'RECEIVED' }, count: 'aftersales_to_inspect' },
  { id: 'settle', label: t('To settle'), query: TO_SETTLE, count: 'to_settle' },
  { id: 'unpaid', label: t('Not paid'), query: { unpaid: 1 }, count: 'aftersales_unpaid' },
  { id: 'due', label: t('Time to refund'), query: { due: 1 }, count: 'revocations_to_refund' },
  { id: 'all', label: t('All'), query: { sort: '-created_at' } },
];

/** Returns the counts of GET /reports/tasks, and the cases to settle, which it lacks. */
function useCounts() {
  const { data: tasks } = useResource('/reports/tasks');
  const { data: page } = useResource('/aftersales', { sort: 'created_at', ...TO_SETTLE, limit: PAGE_ROWS });
  return { ...tasks, to_settle: page?.has_more ? `${page.data.length}+` : page?.data.length };
}

/** @param {Case} one */
const nameOf = one => one.customer_name ?? one.lines[0].name;

/**
 * Returns the case on display: that of the URL, or else the first one that the list had. It stays when the
 * list changes, so that a key never decides a case that the person has not seen.
 * @param {Case[] | undefined} cases @param {string} listKey @returns {{ one?: Case, error?: any }}
 */
function useShownCase(cases, listKey) {
  const shown = useRef(/** @type {{ listKey?: string, one?: Case }} */ ({}));
  const last = shown.current.listKey === listKey ? shown.current.one : undefined;
  const id = route.value.query.case ?? (last && !isDecided(last) ? last : cases?.[0])?.id;
  const listed = cases?.find(one => one.id === id);
  const { data, error } = useResource(!!id && !!cases && !listed && `/aftersales/${encodeURIComponent(id)}`);
  const [one] = [listed, data, last].filter(known => id && known?.id === id).sort((a, b) => b.version - a.version);
  shown.current = { listKey, one };
  return { one, error };
}

export default function AfterSales() {
  const { order_no, cursor, case: chosen } = route.value.query;
  const view = views().find(({ id }) => id === route.value.query.view) ?? views()[0];
  const query = { sort: 'created_at', ...view.query, order_no, cursor, limit: PAGE_ROWS };
  const { data, error, old } = useResource('/aftersales', query);
  const counts = useCounts();
  const hasWithdrawal = !!useSetting('/config/consumer-rules')?.withdrawal || !!counts.revocations_open;
  const tabs = views().filter(({ id }) => id !== 'due' || id === view.id || counts.revocations_to_refund);
  const isQueue = view.id !== 'all';
  /** @type {Case[] | undefined} */
  const cases = old ? undefined : data?.data.filter((/** @type {Case} */ entry) => !(isQueue && isDecided(entry)));
  const { one, error: missing } = useShownCase(cases, JSON.stringify(query));
  const at = cases?.findIndex(entry => entry.id === one?.id) ?? -1;
  const show = (/** @type {Case | undefined} */ next) => next && setQuery({ case: next.id });
  useKeys({ j: () => show(cases?.[at + 1]), k: () => show(cases?.[at - 1]) });
  useSendOnLeaving();
  useEffect(() => void document.querySelector('.tray-list [aria-current]')?.scrollIntoView({ block: 'nearest' }), [one?.id]);

  /** @param {string} step @param {object} body */
  const onDecide = (step, body) => {
    if (!one || isDecided(one)) return;
    const name = nameOf(one);
    const text = step === 'approve' ? t('Approved: {name}', { name }) : t('Rejected: {name}', { name });
    decide(one, { step, body, text, onUndo: () => show(one) });
    setQuery({ case: isQueue ? (cases?.[at + 1] ?? cases?.[at - 1])?.id : one.id });
  };
  return html`
    <${Page} title=${t('After-sales')} call=${{ path: '/aftersales', query }}>
      ${failures.value.map(({ one: failed, problem }) => html`
        <${Banner}
          key=${failed.id}
          tone="bad"
          text=${t('Your decision for {name} was not saved.', { name: nameOf(failed) })}
          detail=${problem.words ?? t('Can’t reach the server')}>
          <button
            type="button"
            onClick=${() => {
              dismissFailure(failed);
              show(failed);
            }}>
            ${t('View the case')}
          </button>
        <//>
      `)}
      <${AddressNotice} />
      <div class="card tray" data-open=${(chosen && !missing) || undefined}>
        <${TabRow} label=${t('Views')}>
          ${tabs.map(({ id, label, count = '' }) => html`
            <a href=${href('/aftersales', { view: id })} aria-current=${id === view.id && !order_no ? 'page' : undefined}>
              ${label}
              ${!!counts[count] && html`<span class="count">${counts[count]}</span>`}
            </a>
          `)}
          ${hasWithdrawal && html`
            <a href=${href('/aftersales/revocations')}>
              ${t('Withdrawals from orders')}
              ${!!counts.revocations_open && html`<span class="count">${counts.revocations_open}</span>`}
            </a>
          `}
          ${order_no && html`
            <a href=${href('/aftersales', { view: view.id, order_no })} aria-current="page">
              ${t('This order')}
            </a>
          `}
        <//>
        ${error || missing ? html`
          <${Fault} error=${error ?? missing} />
        ` : !cases ? html`
          <${Loading} rows=${9} />
        ` : !one && !chosen && !data.has_more ? html`
          <${Empty} icon="circle-check" title=${isQueue ? t('You’re all caught up') : t('No cases yet')}>
            ${t('Buyers request returns and exchanges on the page of their order. You can also open a case from an order.')}
          <//>
        ` : html`
          <ul class="tray-list">
            ${cases.map(entry => html`
              <${Entry} key=${entry.id} of=${entry} isShown=${entry.id === one?.id} />
            `)}
            ${!cases.length && !data.has_more && html`<li class="card-body bare small dim">${t('You’re all caught up')}</li>`}
            ${data.has_more && html`
              <li>
                <a href=${href('/aftersales', { view: view.id, order_no, cursor: data.next_cursor })}>
                  ${t('Next')}
                  <${Icon} name="chevron-right" size="s" />
                </a>
              </li>
            `}
          </ul>
          ${one && html`<${CaseView} key=${one.id} one=${one} onDecide=${onDecide} />`}
        `}
      </div>
    <//>
  `;
}

/** @param {{ of: Case, isShown: boolean }} props */
function Entry({ of: one, isShown }) {
  const leftMs = Date.parse(one.deadline ?? '') - now.value;
  const subject = one.status === 'IN_TRANSIT' ? one.return_parcel?.tracking_no : one.reason || t('Withdrawal from an order');
  return html`
    <li>
      <a href=${href('/aftersales', { ...route.value.query, case: one.id })} aria-current=${isShown ? 'true' : undefined}>
        <${Thumb} of=${one.lines[0].picture} name=${one.lines[0].name} />
        <span class="two-lines">
          <b class="line">
            <span class="cut">${nameOf(one)}</span>
            ${one.flags.length > 0 && html`<${Icon} name="triangle-alert" size="s" label=${t('Flagged')} />`}
          </b>
          <small>${subject}</small>
        </span>
        <span class="two-lines end">
          ${one.type === 'EXCHANGE' ? kindOf(one).title : html`<${Money} of=${one.amount} />`}
          ${one.status === 'REQUESTED' && one.deadline ? html`
            <small class=${leftMs < 0 ? 'bad strong' : leftMs < URGENT_MS ? 'warn strong' : ''}>
              ${leftMs < 0 ? t('Overdue') : html`<${Time} at=${one.deadline} />`}
            </small>
          ` : (
            caseBadge(one)
          )}
        </span>
      </a>
    </li>
  `;
}

function AddressNotice() {
  const { data: settings } = useResource(may('settings:read') && '/config/aftersales');
  /** @type {import('../../browser/types').SetupStep[]} */
  const steps = useResource(settings?.return_address === '' && '/setup/checklist').data?.steps ?? [];
  return (
    steps.some(one => one.code === 'RETURN_ADDRESS' && !one.is_done) && html`
      <${Banner} tone="warn" text=${t('Buyers don’t know where to send returns: the shop has no return address.')}>
        <a href=${href('/settings/aftersales')}>${t('Settings')}</a>
      <//>
    `
  );
}
