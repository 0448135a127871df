// Backups, the archive of the log and the drill. A restore needs stopped nodes, so this page only plans it.

import { get, send, useResource } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { ago, fromShopTime, number, time, zone } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { actorKind } from '../components/actor.js';
import { Copy, Icon, Time } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { FormDialog } from '../components/dialog-form.js';
import { Item, Menu } from '../components/menu.js';
import { Confirm } from '../components/overlay.js';
import { Card, Figure, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Banner, Fault, Loading, Reason } from '../components/state.js';
import { BucketCard } from './backups/bucket.js';
import RecoveryFile from './backups/recovery.js';
import { Findings } from './configuration.js';
import { FeedRetentionCard } from './feed-retention.js';

/** @typedef {import('../../browser/types').BackupStatus} Status */
/** @typedef {import('../../browser/types').BackupSchedule} Schedule */
/** @typedef {import('../../browser/types').Backup} Backup */

/** Number of backups that are shown at first. */
const SHOWN = 40;

/** Starts long work once: a retry would start it again. @param {string} path */
const start = path => send('POST', path, {}, { retries: 0 });

export default function Backups() {
  const { data, error } = useResource('/cluster/backup-status');
  const making = useWrite(() => {});
  const drilling = useWrite(() => {});
  if (error || !data)
    return html`
      <${Page} title=${t('Backups')}>
        <${UnloadedCard} error=${error} rows=${6} />
      <//>
    `;
  const status = /** @type {Status} */ (data);
  const drill = status.last_good_drill;
  const since = (/** @type {string | null | undefined} */ at) => (at ? ago(at) : '–');
  const runDrill = () =>
    drilling.run(
      () => start('/cluster/backup-drills'),
      result => (result.ok ? t('The drill has passed.') : t('The last drill has failed.')),
    );
  return html`
    <${Page}
      title=${t('Backups')}
      call=${{ path: '/cluster/backup-status' }}
      note=${
        !may('cluster:write') &&
        t('The schedule, drills and single backups need the role Cluster administrator. An owner adds such a member under Staff.')
      }
      actions=${
        may('cluster:write') && html`
          <button type="button" class="btn" disabled=${drilling.busy} aria-busy=${drilling.busy} onClick=${runDrill}>
            ${t('Run a drill')}
          </button>
          <button
            type="button"
            class="btn"
            data-kind="main"
            disabled=${making.busy}
            aria-busy=${making.busy}
            onClick=${() => making.run(() => start('/cluster/backups'), t('Backup created'))}>
            <${Icon} name="hard-drive" size="s" />
            ${t('Back up now')}
          </button>
        `
      }>
      <${Warnings} status=${status} />
      <${Failure} of=${making.problem ?? drilling.problem} />
      <div class="figures">
        <${Figure}
          name=${t('Last backup')}
          value=${since(status.last_backup_at)}
          note=${status.next_backup_at && t('Next: {time}', { time: time(status.next_backup_at) })}
        />
        <${Figure}
          name=${t('Log archived')}
          value=${since(status.archived_at)}
          note=${status.restorable_from && t('Back to {time}', { time: time(status.restorable_from) })}
        />
        <${Figure}
          name=${t('Last good drill')}
          value=${since(drill?.finished_at)}
          note=${drill && t('Restored and checked in {n} s', { n: Math.ceil(drill.duration_ms / 1000) })}
        />
      </div>
      <${BucketCard} status=${status} />
      ${!status.is_copy && html`<${RecoveryFile} />`}
      ${status.schedule && html`
        <div class="beside">
          <${Plan} />
          <${ScheduleCard} schedule=${status.schedule} />
        </div>
        <${FeedRetentionCard} />
      `}
      <${List} isLocal=${status.store === 'node'} />
    <//>
  `;
}

/** Shows the server's own words, which have the next step. @param {{ of: any }} props */
const Failure = ({ of }) =>
  of?.body?.detail ? html`
    <${Banner} tone="bad" text=${t('This is not possible with the backups.')} detail=${of.body.detail} />
  ` : html`
    <${Reason} of=${of} />
  `;

/** @param {{ status: Status }} props */
function Warnings({ status }) {
  // With this permission, the frame shows the banner.
  if (status.is_copy)
    return !may('settings:read') && html`<${Banner} tone="warn" text=${t('This is a copy from a backup. It can only be read.')} />`;
  const failing = {
    store: t('The backups cannot be read.'),
    archive: t('New orders are not being archived.'),
    backup: t('The scheduled backup has failed.'),
    retention: t('Old backups cannot be deleted.'),
    drill: t('The drill cannot run.'),
  };
  return html`
    ${!status.key_id && html`
      <${Banner}
        tone="warn"
        text=${t('Backups are not encrypted and have no pictures.')}
        detail=${t('Connect a bucket at another site.')}
      />
    `}
    ${status.store === 'node' && html`
      <${Banner} tone="warn" text=${t('The shop does not back itself up.')} detail=${t('Connect a bucket at another site.')} />
    `}
    <${Findings} findings=${status.findings ?? []} />
    ${status.failures.map(({ work, problem }) => html`
      <${Banner} key=${work} tone="bad" text=${failing[work]} detail=${problem} />
    `)}
    ${status.last_drill?.ok === false && html`
      <${Banner} tone="bad" text=${t('The last drill has failed.')} detail=${status.last_drill.problems.slice(0, 3).join(' · ')} />
    `}
  `;
}

/** @param {{ schedule: Schedule }} props */
function ScheduleCard({ schedule }) {
  const [editing, setEditing] = useState(false);
  /** @type {[keyof Schedule, string][]} */
  const fields = [
    ['every_hours', t('Hours between backups')],
    ['hour', t('Hour of the day')],
    ['keep_days', t('Days to keep')],
    ['drill_every_days', t('Days between drills')],
  ];
  /** An empty field keeps its value. @param {Record<string, string>} values */
  const write = values =>
    send('PUT', '/cluster/backup-schedule', Object.fromEntries(fields.map(([name]) => [name, parseFloat(values[name])])));
  return html`
    <${Card}
      title=${t('Backup schedule')}
      end=${
        may('cluster:write') && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setEditing(true)}>
            ${t('Edit')}
          </button>
        `
      }>
      <${Pairs} end of=${fields.map(([name, label]) => [label, name === 'hour' ? `${schedule.hour}:00` : number(schedule[name])])} />
      ${editing && html`
        <${FormDialog}
          title=${t('Backup schedule')}
          note=${t('Backups beyond the days to keep are deleted within minutes.')}
          initial=${schedule}
          write=${write}
          onClose=${() => setEditing(false)}>
          ${(/** @type {import('../components/form.js').Binder} */ field) =>
            fields.map(([name, label]) => html`<${Text} key=${name} type="number" ...${field(name, label)} />`)
          }
        <//>
      `}
    <//>
  `;
}

/** @param {{ all: import('../../browser/types').RestorePlan['lost']['revocations'] }} props */
function Revocations({ all }) {
  const labels = {
    KEY_DELETED: t('Deleted'),
    CONNECTION_DELETED: t('Deleted'),
    IDENTITY_REMOVED: t('Deleted'),
    DISABLED: t('Disabled'),
    PASSWORD_CHANGED: t('Password changed'),
    ACCESS_CHANGED: t('Changed'),
    SIGNED_OUT: t('Signed out'),
    ERASED: t('Personal data erased'),
    BALANCE_CHANGED: t('Gift card'),
    CARD_CREATED: `${t('Gift card')} · ${t('Created')}`,
  };
  const shown = all.slice(0, SHOWN);
  if (shown.length === 0) return null;

  return html`
    ${shown.map(one => html`
      <div class="small">
        <p>
          ${[labels[one.kind], one.object_name].filter(Boolean).join(' · ')} <span class="pre dim">${one.object_id}</span>
        </p>
        <p class="dim">
          <${Time} at=${one.at} /> · ${t('by {name}', { name: one.by_name ?? actorKind(one.by)[0] })}${' '}
          <span class="pre">${one.by}</span>
        </p>
      </div>
    `)}
    ${all.length > shown.length && html`<p class="small dim">${t('and {n} more', { n: all.length - shown.length })}</p>`}
  `;
}

/** @param {string} text */
const shellWord = text => (/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

function Plan() {
  const [wanted, setWanted] = useState('');
  const [plan, setPlan] = useState(/** @type {import('../../browser/types').RestorePlan | null} */ (null));
  const { busy, problem, run } = useWrite(() => {});
  const find = async () => {
    setPlan(null);
    setPlan((await get('/cluster/restore-plan', { to: wanted ? new Date(fromShopTime(wanted)).toISOString() : 'latest' })).body);
  };
  const lost = (/** @type {number} */ count) => `${number(count)}${plan?.lost.is_complete ? '' : '+'}`;
  // A node of release 0.8 lists none.
  const revocations = plan?.lost.revocations ?? [];
  const file = shellWord(plan?.config_file ?? '/etc/agora/node.toml');
  const isService = plan?.config_file === '/etc/agora/node.toml';
  const hasRecoveryFile = useResource(isService && '/cluster/recovery-file').data?.status === 'SAVED';
  const command = hasRecoveryFile
    ? `sudo agora restore agora-recovery*.txt --replace --to ${plan?.index}`
    : `agora backup restore ${plan?.backup} --to ${plan?.index} --config ${file}`;
  return html`
    <${Card} title=${t('Return to an earlier time')}>
      <div class="stack">
        <${Text}
          type="datetime-local"
          label=${t('Point in time')}
          value=${wanted}
          onInput=${setWanted}
          help=${t('In {zone}. Leave it empty for the latest state.', { zone: zone.value })}
        />
        <div>
          <button type="button" class="btn" disabled=${busy} aria-busy=${busy} onClick=${() => run(find)}>
            ${t('Show what would be lost')}
          </button>
        </div>
        <${Failure} of=${problem} />
        ${plan && html`
          <${Pairs} end of=${[[t('Restored state'), time(plan.time, { dateStyle: 'medium', timeStyle: 'medium' })]]} />
          <${Pairs}
            end
            of=${[
              [t('Orders lost'), lost(plan.lost.orders)],
              [t('Payments lost'), lost(plan.lost.payments)],
              [t('All changes lost'), lost(plan.lost.writes)],
              [t('Revocations and erasures that are repeated'), lost(plan.lost.revocation_count ?? 0)],
            ]}
          />
          <${Revocations} all=${revocations} />
          <p class="small dim">
            ${t('Changes that are not archived yet are lost too. The operator restores with this command:')}
          </p>
          <div class="line">
            <span class="mono small">${command}</span>
            <${Copy} text=${command} />
          </div>
        `}
      </div>
    <//>
  `;
}

/** @param {{ isLocal: boolean }} props */
function List({ isLocal }) {
  const { data, error } = useResource('/cluster/backups');
  const [shown, setShown] = useState(SHOWN);
  const backups = /** @type {Backup[]} */ ([...(data?.data ?? [])].reverse());
  return html`
    <${Card} title=${t('All backups')} note=${isLocal && t('on the node that serves this page')} flush>
      ${error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} rows=${2} />`}
      ${data?.data.length === 0 && html`<p class="card-part small dim">${t('No backups yet.')}</p>`}
      ${backups.slice(0, shown).map(backup => html`
        <${Row} key=${backup.name} backup=${backup} />
      `)}
      ${backups.length > shown && html`
        <div class="card-part">
          <button type="button" class="btn" onClick=${() => setShown(shown * 2)}>
            ${t('Show more')}
          </button>
        </div>
      `}
    <//>
  `;
}

/** @param {{ backup: Backup }} props */
function Row({ backup }) {
  const [removing, setRemoving] = useState(false);
  const reading = useWrite(() => {});
  const removal = useWrite(() => setRemoving(false));
  const path = `/cluster/backups/${encodeURIComponent(backup.name)}`;
  const verify = async () => {
    const result = await start(`${path}/verify`);
    if (!result.ok) throw new Error(result.problem);
  };
  const save = async () => download((await get(`${path}/download`)).body, `${backup.name}.agora`);
  const facts = [
    `${number(Math.max(0.1, backup.bytes / 1e6), { maximumFractionDigits: 1 })} MB`,
    backup.key_id ? t('{n} picture|{n} pictures', { n: backup.pictures ?? 0 }) : t('not encrypted'),
    backup.missing_pictures && t('{n} picture missing|{n} pictures missing', { n: backup.missing_pictures }),
    backup.missing_segments && t('Archived events are missing'),
    backup.name,
  ];
  return html`
    <div class="card-part line" data-gap="l" aria-busy=${reading.busy}>
      <${Icon} name="database" />
      <span class="two-lines">
        <b class="strong">${backup.created_at ? html`<${Time} at=${backup.created_at} exact />` : backup.name}</b>
        <small class=${backup.problem || backup.missing_pictures || backup.missing_segments ? 'bad' : 'faint'}>
          ${backup.problem ?? facts.filter(Boolean).join(' · ')}
        </small>
      </span>
      ${may('cluster:write') && html`
        <span class="end">
          <${Menu}
            kind="quiet"
            size="s"
            shape="square"
            title=${t('Actions for {name}', { name: backup.name })}
            label=${html`<${Icon} name="ellipsis" />`}>
            <${Item}
              icon="shield-check"
              disabled=${reading.busy}
              onClick=${() => reading.run(verify, t('The backup is complete and can be restored.'))}>
              ${t('Verify')}
            <//>
            <${Item} icon="download" disabled=${reading.busy || !backup.key_id} onClick=${() => reading.run(save)}>
              ${t('Download')}
            <//>
            <${Item} icon="trash-2" tone="bad" onClick=${() => setRemoving(true)}>
              ${t('Delete')}
            <//>
          <//>
        </span>
      `}
    </div>
    <${Failure} of=${reading.problem} />
    ${removing && html`
      <${Confirm}
        title=${t('Delete this backup?')}
        verb=${t('Delete')}
        busy=${removal.busy}
        problem=${removal.problem}
        onClose=${() => setRemoving(false)}
        onConfirm=${() => removal.run(() => send('DELETE', path), t('Deleted'))}>
        <p class="mono small">${backup.name}</p>
      <//>
    `}
  `;
}
