// The alerts about the shop's operation, and the runbook of each rule.

import { send, useList, useRefreshEvery, useResource } from '../lib/api.js';
import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { Badge, Time } from '../../browser/components/basic.js';
import { Period, Text } from '../../browser/components/fields.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Banner } from '../components/state.js';
import { Heartbeat } from './alerts/heartbeat.js';
import { managing, Receivers, ROUTING } from './alerts/receivers.js';
import { confirmed, useKept } from './webhooks/receiver.js';

/**
 * @typedef {import('../../browser/types').ActiveAlert} ActiveAlert
 * @typedef {import('../../browser/types').AlertRule} AlertRule
 */

const PATH = '/cluster/alerts';
const SILENCES = '/cluster/alert-silences';
const POLL_MS = 3_000;
const TONES = { P1: 'bad', P2: 'bad', P3: 'warn', P4: '' };

/** @param {AlertRule | ActiveAlert} rule */
const levelOf = ({ level }) => html`
  <${Badge} tone=${TONES[level]} glyph="alert">
    ${level}
  <//>
`;

/** @param {string} text has commands between backticks */
const withCode = text => text.split('`').map((part, at) => (at % 2 ? html`<code class="mono">${part}</code>` : part));

/** @param {string} rule @param {ActiveAlert} [alert] @returns {import('../components/actions.js').Action[]} */
const actionsOf = (rule, alert) => [
  {
    path: `alerts/${rule}/acknowledge`,
    when: alert && !alert.acknowledged,
    main: true,
    icon: 'check',
    label: t('Acknowledge'),
    note: t('Reminders and escalation stop, and the receivers learn that somebody is working on it.'),
  },
  {
    path: 'alert-silences',
    when: true,
    plain: true,
    icon: 'pause',
    label: t('Silence'),
    note: t('Nobody is notified of this alert for a time.'),
    initial: { rules: [rule], duration: '1h', reason: '', label: '' },
    required: ['reason'],
    form: field => html`
      <${Text} ...${field('reason', t('Reason'))} />
      <${Period} ...${field('duration', t('Silent for'))} />
      <${Text} ...${field('label', t('Only for this label'))} help=${t('Such as node=2. Leave it empty for all.')} />
    `,
  },
];

/** @param {{ rule: AlertRule | ActiveAlert, alert?: ActiveAlert }} props */
const Runbook = ({ rule, alert }) => html`
  <${Card} title=${rule.title}>
    <div class="stack">
      <div class="line small" data-wrap>
        ${levelOf(rule)}
        <span class="mono">${rule.rule}</span>
        ${alert ? html`<${Time} at=${alert.since} />` : html`<span class="dim">${t('Not active now')}</span>`}
        ${alert?.acknowledged && html`
          <${Badge} tone="good" glyph="full">
            ${t('Acknowledged')}
          <//>
        `}
        ${alert?.silenced && html`<${Badge} glyph="stop">${t('Silenced')}<//>`}
      </div>
      ${!!alert?.instances.length && html`
        <p>
          <b>${t('Measured:')}</b> <span class="mono small">${alert?.instances.join(' · ')}</span>
        </p>
      `}
      <p>
        <b>${t('Probable cause:')}</b> ${withCode(rule.cause)}
      </p>
      <ol class="stack">
        ${rule.advice.map((step, at) => html`
          <li>
            ${at + 1}. ${withCode(step)}
          </li>
        `)}
      </ol>
      <div class="btn-row">
        <${ActionButtons} of=${actionsOf(rule.rule, alert)} path="/cluster" needs=${managing()} />
      </div>
    </div>
  <//>
`;

/** @param {import('../../browser/types').AlertSilence} silence @param {(rule: string) => string} titleOf */
function silenceRow({ id, version, rules, label, reason, ends_at: end }, titleOf) {
  const remove = () => send('DELETE', `${SILENCES}/${id}`, undefined, { version });
  const action = confirmed(t('End silence'), t('Active alerts are sent again.'), remove);
  return html`
    <div class="line" data-wrap key=${id}>
      <div>
        <b>
          ${rules.map(titleOf).join(' · ')} ${label}
        </b>
        <p class="small dim">
          ${reason} · ${t('Silent until {time}', { time: time(end) })}
        </p>
      </div>
      <div class="end">
        <${ActionButtons} of=${[{ path: 'end', when: true, plain: true, icon: 'play', ...action }]} needs=${managing()} />
      </div>
    </div>
  `;
}

/** @param {AlertRule | undefined} rule @param {string} [note] */
const ruleRow = (rule, note) =>
  rule && html`
    <div class="line">
      ${levelOf(rule)}
      <a href=${href(`/alerts/${rule.rule}`)}>${rule.title}</a>
      <span class="end small dim">${note}</span>
    </div>
  `;

/** @param {string} title @param {any[]} [rows] */
const listCard = (title, rows) =>
  !!rows?.length && html`
    <${Card} title=${title}>
      <div class="stack">${rows}</div>
    <//>
  `;

/** @param {{ rule?: string }} props */
export default function Alerts({ rule: name }) {
  const { kept, error } = useKept(PATH);
  // Without a majority these two cannot be read, and the page does without them.
  const { kept: routing } = useKept(ROUTING);
  /** @type {import('../../browser/types').AlertSilence[] | undefined} */
  const silences = useList(SILENCES).data?.data;
  /** @type {AlertRule[]} */
  const rules = useResource('/cluster/alert-rules').data?.data ?? [];
  /** @type {import('../../browser/types').AlertOverview | undefined} */
  const overview = kept;
  useRefreshEvery(POLL_MS);
  const find = (/** @type {string | undefined} */ wanted) => rules.find(one => one.rule === wanted);
  const rule = find(name);
  if (rule && overview)
    return html`
      <${Page} width="narrow" title=${rule.rule} back=${['/alerts', t('System alerts')]}>
        <${Runbook} rule=${rule} alert=${overview.data.find(one => one.rule === name)} />
        <${Card} title=${t('Condition')} foot=${rule.manual && t('More in the operator’s manual: {page}', { page: rule.manual })}>
          <code class="code" tabindex="0">
            ${rule.condition}
            ${'\n'}for: ${rule.for}
          </code>
        <//>
      <//>
    `;
  return html`
    <${Page} width="narrow" title=${t('System alerts')} call=${{ path: PATH }}>
      ${(error || !overview) && html`<${UnloadedCard} error=${error} />`}
      ${overview && html`
        ${!error && !overview.data.length && html`<${Banner} tone="good" text=${t('No alert is active.')} />`}
        ${overview.data.map(one => html`
          <${Runbook} key=${one.rule} rule=${one} alert=${one} />
        `)}
        <${Receivers} key="receivers" receivers=${overview.receivers} paused=${overview.paused} routing=${routing} rules=${rules} />
        ${routing && html`
          <${Heartbeat}
            key="heartbeat"
            routing=${routing}
            isPaused=${Boolean(overview.paused?.includes('alert_routing'))}
            isFailing=${overview.data.some(one => one.rule === 'HeartbeatFailing')}
          />
        `}
        ${listCard(
          t('Silences'),
          silences?.map(one => silenceRow(one, named => find(named)?.title ?? named)),
        )}
        ${listCard(
          t('Recently ended'),
          overview.ended.slice(0, 10).map(one => ruleRow(find(one.rule), time(one.ended_at))),
        )}
        ${listCard(
          t('Runbooks'),
          rules.map(one => ruleRow(one, routing?.disabled_rules.includes(one.rule) && t('Disabled'))),
        )}
      `}
    <//>
  `;
}
