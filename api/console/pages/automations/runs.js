// What automations have done, and what keeps them from working.

import { send, useList, useResource } from '../../lib/api.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { Time, statusBadge } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';
import { Timeline } from '../../../browser/components/timeline.js';
import { actions, obstacleText, reasons, runStatuses, stepText } from './words.js';

/** @typedef {import('../../../browser/types').ListedAutomationRun} Run */

const FIRST_RUNS = 10;
const RUNS_MAX = 200;

/** Shows nothing without runs. @param {{ title: string, query: { order_no?: string, automation_id?: string, failed?: 1 } }} props */
export function RunsCard({ title, query }) {
  const [limit, setLimit] = useState(FIRST_RUNS);
  const { data, error } = useResource('/automation-runs', { ...query, limit });
  /** @type {Run[]} */
  const runs = data?.data ?? [];
  // Staff of one account see their orders, but no runs.
  if (!runs.length) return error && error.status !== 403 && html`<${UnloadedCard} error=${error} />`;

  const hasMore = data.has_more && limit < RUNS_MAX;
  return html`
    <${Card}
      flush
      title=${title}
      end=${query.failed && runs.length > 1 && html`<${Decisions} runs=${runs} />`}
      foot=${
        hasMore && html`
          <${Button} icon="chevron-down" size="s" onClick=${() => setLimit(RUNS_MAX)}>
            ${t('Show more')}
          <//>
        `
      }>
      <ul>
        ${runs.map(run => html`
          <${RunRow} key=${run.id} run=${run} hasName=${!query.automation_id} isInOrder=${!!query.order_no} />
        `)}
      </ul>
    <//>
  `;
}

/** @param {{ run: Run, hasName: boolean, isInOrder: boolean }} props */
function RunRow({ run, hasName, isInOrder }) {
  const hasFailed = run.status === 'FAILED';
  const steps = run.steps.map(({ step, at }) => ({ icon: actions()[step.action].icon, what: stepText(step), at }));
  /** @type {import('../../../browser/types').ListedAutomation[]} */
  const all = useList(isInOrder && !hasFailed && '/automations').data?.data ?? [];
  const obstacle = all.find(one => one.id === run.automation_id)?.obstacle;
  return html`
    <li class="card-part stack" data-gap="s">
      <div class="line" data-wrap>
        ${!isInOrder && html`
          <a class="strong" href=${href(`/orders/${run.order_no}`)}>
            ${run.short_no}
          </a>
        `}
        ${hasName && html`<a href=${href(`/automations/${run.automation_id}`)}>${run.name}</a>`}
        ${!isInOrder && html`
          <span class="small dim">
            <${Time} at=${run.updated_at} />
          </span>
        `}
        <span class="push">${statusBadge(runStatuses(), run.status)}</span>
      </div>
      ${isInOrder && steps.length > 0 && html`<${Timeline} of=${steps} />`}
      ${run.next_at && html`<p class="small dim">${t('Waits until {time}', { time: time(run.next_at) })}</p>`}
      ${run.reason && html`<p class=${hasFailed ? 'small bad' : 'small dim'}>${reasons()[run.reason]}</p>`}
      ${obstacle && html`<p class="small bad">${reasons()[obstacle]}</p>`}
      ${run.error && html`
        <p class="small dim pre" lang="en">
          ${run.error}
        </p>
      `}
      ${(hasFailed || (isInOrder && run.status === 'WAITING')) && html`<${Decisions} runs=${[run]} />`}
    </li>
  `;
}

/** @param {{ runs: Run[] }} props */
function Decisions({ runs }) {
  const { busy, problem, run } = useWrite();
  if (!may('orders:write')) return null;

  /** @param {'retry' | 'stop'} decision */
  const decide = decision =>
    run(async () => {
      for (const { id } of runs) await send('POST', `/automation-runs/${id}/${decision}`, {});
    });
  const count = runs.length;
  return html`
    <div class="line" data-wrap>
      ${runs[0].status === 'FAILED' && html`
        <${Button} icon="refresh-cw" size="s" busy=${busy} onClick=${() => decide('retry')}>
          ${count > 1 ? t('Retry these {count}', { count }) : t('Try again')}
        <//>
      `}
      <${Button} icon="x" size="s" kind="quiet" onClick=${() => decide('stop')}>
        ${count > 1 ? t('Stop these {count}', { count }) : t('Stop this run')}
      <//>
      <${Reason} of=${problem} />
    </div>
  `;
}

/** @param {{ of?: import('../../../browser/types').ListedAutomation }} props */
export function Obstacle({ of }) {
  const { busy, problem, run } = useWrite();
  if (!of?.obstacle) return null;

  const takeOver = () =>
    run(() => send('PATCH', `/automations/${of.id}`, { status: 'ACTIVE' }, { version: of.version }), t('Saved'));
  return html`
    <${Banner} tone="warn" text=${obstacleText(of)}>
      ${of.obstacle === 'NO_TEMPLATE' && html`
        <a class="nowrap" href=${href('/notifications/templates')}>
          ${t('Templates')}
        </a>
      `}
      ${['NO_CHANNEL', 'NO_TEMPLATE'].includes(of.obstacle) && html`
        <a class="nowrap" href=${href('/notifications/channels')}>
          ${t('Channels')}
        </a>
      `}
      ${of.obstacle === 'ACCESS_LOST' && of.permissions.every(may) && html`
        <${Button} icon="user" size="s" busy=${busy} onClick=${takeOver}>
          ${t('Take it over')}
        <//>
      `}
    <//>
    <${Reason} of=${problem} />
  `;
}
