// The objectives of each service with their budgets, the outages that have spent them, and the deployments.

import { useResource } from '../lib/api.js';
import { number, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Badge, Icon, statusBadge, Time } from '../../browser/components/basic.js';
import { Card, Figure, Meter, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';
import { StatusUpdates } from './status-updates.js';

/** @typedef {import('../../browser/types').Objectives} Report */

const PATH = '/cluster/objectives';
/** Share of a budget below which its meter warns. */
const LOW = 0.25;

/** @param {import('../../browser/types').ServiceName} name */
const serviceName = name =>
  ({
    shop: t('Whole shop'),
    products: t('Products'),
    search: t('Search'),
    orders: t('Orders'),
    payments: t('Payments'),
    customers: t('Customers'),
  })[name];

/** @returns {import('../lib/payments.js').Statuses} */
const states = () => ({
  operational: [t('Operational'), 'good', 'full'],
  degraded: [t('Disrupted'), 'warn', 'half'],
  maintenance: [t('In maintenance'), 'info', 'wait'],
  outage: [t('Outage'), 'bad', 'alert'],
});

/** Rounds down, so that a missed target never looks met. @param {number} part */
const share = part => number(Math.floor(part * 1e5 + 1e-6) / 1e5, { style: 'percent', maximumFractionDigits: 3 });

/** @param {number} seconds */
function duration(seconds) {
  const [size, unit] = seconds < 60 ? [1, 'second'] : seconds < 3600 ? [60, 'minute'] : [3600, 'hour'];
  return number(seconds / size, { style: 'unit', unit, maximumFractionDigits: 1 });
}

export default function Objectives() {
  const { data, error } = useResource(PATH);
  const report = /** @type {Report | undefined} */ (data);
  return html`
    <${Page}
      title=${t('Objectives')}
      call=${{ path: PATH }}
      note=${
        report &&
        t('Measured since {time}. A budget is what a target allows to go wrong in 30 days.', {
          time: time(report.measured_since),
        })
      }
      actions=${
        html`<a class="btn" href="/-/status" target="_blank" rel="noopener">
          <${Icon} name="external-link" size="s" />
          ${t('Public status page')}
        </a>`
      }>
      ${error || !report ? html`
        <${UnloadedCard} error=${error} rows=${6} />
      ` : html`
        <${Reliability} report=${report} />
        <div class="thirds">
          ${report.services.map(service => html`
            <${Card} key=${service.name} title=${serviceName(service.name)} end=${statusBadge(states(), service.status)}>
              <div class="stack">
                ${service.objectives.map(one => html`
                  <${Objective} of=${one} />
                `)}
              </div>
            <//>
          `)}
          <${Work} report=${report} />
        </div>
        <${StatusUpdates} />
        <${Outages} report=${report} />
        <${Deployments} report=${report} />
      `}
    <//>
  `;
}

/** @param {{ report: Report }} props */
function Reliability({ report }) {
  const { failures, mtbf_seconds: between, mttr_seconds: recovery } = report.reliability;
  const { detected_failures: detected, mttd_seconds: detection, mtta_seconds: acknowledgement } = report.reliability;
  const { count, successful, undone } = report.deployment_rates;
  const [latest] = report.deployments;

  return html`
    <div class="figures">
      <${Figure} name=${t('Failures')} value=${number(failures)} note=${t('Outages of 10 s or more')} />
      <${Figure} name="MTBF" value=${between === null ? '–' : duration(between)} note=${t('Mean time between failures')} />
      <${Figure} name="MTTR" value=${recovery === null ? '–' : duration(recovery)} note=${t('Mean time to recovery')} />
      <${Figure} name=${t('Latest deployment')} value=${latest?.version ?? '–'} note=${latest && time(latest.started_at)} />
    </div>
    ${(failures > 0 || acknowledgement !== null || count > 0) && html`
      <div class="figures">
        <${Figure}
          name=${t('Time to detect')}
          value=${detection === null ? '–' : duration(detection)}
          note=${t('Failures with an alert: {detected} of {failures}', {
            detected: number(detected),
            failures: number(failures),
          })}
        />
        <${Figure}
          name=${t('Time to acknowledge')}
          value=${acknowledgement === null ? '–' : duration(acknowledgement)}
          note=${t('Mean of the urgent alerts')}
        />
        <${Figure}
          name=${t('Successful deployments')}
          value=${successful === null ? '–' : share(successful)}
          note=${t('Deployments in 30 days: {count}', { count: number(count) })}
        />
        <${Figure} name=${t('Undone deployments')} value=${undone === null ? '–' : share(undone)} />
      </div>
    `}
  `;
}

/** @param {{ report: Report }} props */
function Work({ report }) {
  const names = { jobs: t('Calls to other services'), events: t('Events for webhooks') };
  const used = report.work.filter(one => one.objective.total > 0);
  return (
    used.length > 0 && html`
      <${Card} title=${t('Background work')}>
        <div class="stack">
          ${used.map(one => html`
            <${Objective} of=${one.objective} name=${names[one.name]} />
          `)}
        </div>
      <//>
    `
  );
}

/** @param {{ of: import('../../browser/types').Objective, name?: string }} props */
function Objective({ of, name }) {
  const names = {
    availability: t('Uptime'),
    errors: t('Without error'),
    latency_p95: t('Within 500 ms'),
    latency_p99: t('Within 1 s'),
  };
  const amount = (/** @type {number} */ value) => (of.name === 'availability' ? duration(value) : number(Math.floor(value)));
  const isMissed = of.budget_remaining < 0;
  const use = { used: amount(of.bad), budget: amount(of.budget) };
  const text = isMissed ? t('Target missed: {used} affected, {budget} allowed', use) : t('Budget used: {used} of {budget}', use);
  return html`
    <div class="objective">
      <span>${name ?? names[of.name]}</span>
      <b>${of.achieved === null ? '–' : share(of.achieved)}</b>
      <${Meter} part=${1 - of.budget_remaining} tone=${isMissed ? 'bad' : of.budget_remaining < LOW ? 'warn' : 'good'} />
      <small>${text}</small>
      <small>${t('Target {share}', { share: share(of.target) })}</small>
    </div>
  `;
}

/** @param {{ report: Report }} props */
const Outages = ({ report }) => html`
  <${Card} title=${t('Outages')} flush>
    ${report.outages.length ? html`
      <table class="table">
        <thead>
          <tr>
            <th>${t('Time')}</th>
            <th>${t('Affected services')}</th>
            <th class="end">${t('Downtime')}</th>
          </tr>
        </thead>
        <tbody>
          ${report.outages.map(one => html`
            <tr>
              <td>
                <${Time} at=${one.started_at} exact />
              </td>
              <td class="wrap">${one.services.map(serviceName).join(' · ')}</td>
              <td class="end">
                ${one.ended_at ? duration((Date.parse(one.ended_at) - Date.parse(one.started_at)) / 1000) : t('Ongoing')}
              </td>
            </tr>
          `)}
        </tbody>
      </table>
    ` : html`
      <${Empty} icon="circle-check" title=${t('No outage was measured')} />
    `}
  <//>
`;

/** @param {{ report: Report }} props */
const Deployments = ({ report }) =>
  report.deployments.some(one => one.previous_version) && html`
    <${Card} title=${t('Deployments')} flush>
      <table class="table">
        <thead>
          <tr>
            <th>${t('Time')}</th>
            <th>${t('Version')}</th>
            <th>${t('Nodes')}</th>
            <th class="end not-phone">${t('Duration')}</th>
          </tr>
        </thead>
        <tbody>
          ${report.deployments.map(one => html`
            <${Deployment} of=${one} />
          `)}
        </tbody>
      </table>
    <//>
  `;

/** @param {{ of: import('../../browser/types').Deployment }} props */
function Deployment({ of }) {
  const seconds = (Date.parse(of.updated_at) - Date.parse(of.started_at)) / 1000;

  return html`
    <tr>
      <td>
        <${Time} at=${of.started_at} exact />
      </td>
      <td class="wrap">
        ${of.previous_version ? `${of.previous_version} → ${of.version} ` : of.version}
        ${of.is_rollback && html`<${Badge} tone="warn">${t('Rollback')}<//>`}
      </td>
      <td>${of.nodes.join(' · ')}</td>
      <td class="end not-phone">${seconds ? duration(seconds) : '–'}</td>
    </tr>
  `;
}
