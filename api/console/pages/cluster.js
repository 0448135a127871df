// Cluster status. Each lane shows the latest log entries of one node; entries that the node has not
// applied yet are empty cells.

import { send, useRefreshEvery, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useRef, useState } from '../../browser/lib/ui.js';
import { Badge, Icon } from '../../browser/components/basic.js';
import { Index } from '../components/log-entry.js';
import { Chart } from '../components/chart.js';
import { useWrite } from '../components/edit.js';
import { Text } from '../../browser/components/fields.js';
import { Item, Menu } from '../components/menu.js';
import { ActionDialog, Confirm } from '../components/overlay.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Banner, Loading, Reason } from '../components/state.js';
import { TimeCard, useShopTime } from './shop-time.js';

/** @typedef {import('../../browser/types').Member} Member */
/** @typedef {import('../../browser/types').ClusterStatus} Status */

const name = (/** @type {number | null} */ id) => t('Node {n}', { n: id ?? '?' });
const isFull = (/** @type {Member} */ { disk }) => disk?.state === 'full' || disk?.state === 'exhausted';

export default function Cluster() {
  const { data, error } = useResource('/cluster/status');
  const speed = useSpeed(data?.commit_index);
  const [adding, setAdding] = useState(false);
  const shopTime = useShopTime();
  useRefreshEvery(2_000);
  if (error || !data)
    return html`
      <${Page} title=${t('Cluster')}>
        <${UnloadedCard} error=${error} rows=${9} />
      <//>
    `;
  const status = /** @type {Status} */ (data);
  const full = status.members.filter(one => one.role !== 'learner' && one.health !== 'unreachable' && isFull(one));
  const spare = status.voters_reached - full.length - status.quorum;
  const isWhole = !status.broken_links && !status.not_ready && status.members.every(one => one.health !== 'unreachable');
  const digests = status.members.map(member => member.checkpoint).filter(one => !!one);
  const checked = Math.min(...digests.map(one => one.index));
  const isSame = new Set(digests.filter(one => one.index === checked).map(one => one.digest)).size === 1;
  return html`
    <${Page}
      title=${t('Cluster')}
      call=${{ path: '/cluster/status' }}
      note=${
        status.disk_guard
          ? t('Too few nodes have disk space. Data can be read, and orders can be paid.')
          : spare > 0
            ? isWhole && !shopTime?.in_doubt && t('Everything is working. If one node fails, the shop stays online.')
            : spare === 0
              ? t('The shop is online, but one more failure would stop new orders and changes.')
              : t('Too few nodes are reachable. Data can be read, but nothing can be changed.')
      }
      actions=${
        may('cluster:write') && html`
          <button type="button" class="btn" data-kind="main" onClick=${() => setAdding(true)}>
            <${Icon} name="plus" size="s" />
            ${t('Add a node')}
          </button>
        `
      }>
      ${status.unlisted_proxy && html`
        <${Banner}
          tone="warn"
          text=${t('The proxy at {address} is not configured, so all visitors share the limits of one.', {
            address: status.unlisted_proxy,
          })}
          detail=${t('List all proxies on one host: sudo agora config set limits.proxies=ADDRESSES')}
        />
      `}
      ${status.broken_links?.map(link => html`
        <${Banner}
          tone="bad"
          text=${t('{from} cannot reach {to}.', { from: name(link.from), to: name(link.to) })}
          detail=${t('Check its address, its peer.listen and the firewall.')}
        />
      `)}
      <${TimeCard} shopTime=${shopTime} />
      <section class="card lanes" aria-label=${t('The log on each node')}>
        <header class="line" data-wrap data-gap="l">
          <h2>${status.members.length > 1 ? t('One log, {n} copies', { n: status.members.length }) : t('The log')}</h2>
          <span class="small dim">${t('{n} entries per second', { n: Math.round(speed.at(-1)?.[1] ?? 0) })}</span>
          ${digests.length > 1 && isSame && isWhole && html`
            <span class="end small good line">
              <${Icon} name="shield-check" size="s" />
              ${t('all nodes match at')} <${Index} of=${checked} />
            </span>
          `}
        </header>
        ${status.members.map(member => html`
          <${Lane} key=${member.id} member=${member} head=${status.commit_index} />
        `)}
      </section>

      <div class="thirds">
        ${status.members.map(member => html`
          <${Node} key=${member.id} member=${member} status=${status} />
        `)}
      </div>

      <div class="beside">
        <${Card} title=${t('Log entries per second')} note=${t('since you opened this page')}>
          <${Chart}
            height=${190}
            label=${t('Log entries per second since you opened this page')}
            at=${speed.map(([at]) => at)}
            clock=${{ hour: '2-digit', minute: '2-digit', second: '2-digit' }}
            format=${(/** @type {number} */ value) => number(value, { maximumFractionDigits: 1 })}
            series=${[{ name: t('Entries'), values: speed.map(([, value]) => value), fill: true }]}
          />
        <//>
        <${Upgrade} />
      </div>
      ${adding && html`<${Add} onClose=${() => setAdding(false)} />`}
    <//>
  `;
}

/** Measurements of the chart: 5 minutes. */
const POINTS = 150;

/**
 * Returns the log entries per second between the latest responses, as [time in seconds, rate].
 * @param {number | undefined} index
 */
function useSpeed(index) {
  const last = useRef({ at: 0, index: 0 });
  const points = useRef(/** @type {[number, number | null][]} */ ([]));
  const now = Date.now();
  if (index !== undefined && now - last.current.at > 900) {
    const { at, index: before } = last.current;
    if (at) points.current = [...points.current.slice(1 - POINTS), [now / 1000, ((index - before) * 1000) / (now - at)]];
    // The time before the page was opened is empty.
    else points.current = Array.from({ length: 30 }, (_, n) => [now / 1000 - 60 + 2 * n, null]);
    last.current = { at: now, index };
  }
  return points.current;
}

const CELLS = 56;
/** @param {{ member: Member, head: number }} props */
const Lane = ({ member, head }) => html`
  <div class="lane" data-role=${member.role}>
    <b>${name(member.id)}</b>
    <span class="cells" role="img" aria-label=${t('Applied up to entry {n}', { n: member.applied_index })}>
      ${Array.from({ length: CELLS }, (_, n) => {
        const index = head - CELLS + 1 + n;
        return html`
          <i key=${n} data-state=${index > member.applied_index || index < 1 ? 'open' : index % 10 === 0 ? 'mark' : undefined}></i>
        `;
      })}
    </span>
    <${Index} of=${member.applied_index} isShort />
  </div>
`;

/** Returns the name and the explanation of a joined node without a vote. */
const dutyTexts = (/** @type {Member} */ { duty }) =>
  ({
    joining: [t('Joining')],
    spare: [t('Spare'), t('Nodes get their votes in pairs, up to five, because an even number survives no more failures.')],
    reader: [t('Reader'), t('It serves buyers and never votes. If it stays away, it is removed.')],
    voter: [],
    standby: [],
  })[duty] ?? [];

const awaited = (/** @type {NonNullable<Member['waits_for']>} */ condition) =>
  ({
    contact: t('contact with the leader'),
    log: t('its copy of the data'),
    health: t('a correct clock and a working disk'),
    connections: t('connections with all nodes'),
    pictures: t('its copy of the pictures'),
    dead_voter: t('the place of a lost node'),
    promotion: t('its vote'),
  })[condition];

/** @param {{ member: Member, status: Status }} props */
function Node({ member, status }) {
  const [removing, setRemoving] = useState(false);
  const [duty, explanation] = dutyTexts(member);
  const isLeader = member.id === status.leader;
  const { problem, run } = useWrite(() => {});
  const lead = () =>
    run(
      () => send('POST', '/cluster/leader/transfer', { to: member.id }),
      t('{node} is now the leader.', { node: name(member.id) }),
    );
  const promote = () =>
    run(() => send('POST', `/cluster/members/${member.id}/promote`), t('{node} now votes.', { node: name(member.id) }));
  return html`
    <${Card}
      title=${
        html`<span class="line">
          ${name(member.id)}
          ${duty ? html`<${Badge} glyph="half">${duty}<//>` : html`<${Badge} of=${member.role} />`}
        </span>`
      }
      label=${name(member.id)}
      end=${
        may('cluster:write') && html`
          <${Menu}
            kind="quiet"
            size="s"
            shape="square"
            title=${t('Actions for {name}', { name: name(member.id) })}
            label=${html`<${Icon} name="ellipsis" />`}>
            ${member.role === 'learner' ? html`
              <${Item} icon="check" disabled=${!!duty} onClick=${promote}>
                ${t('Let it vote')}
              <//>
            ` : html`
              <${Item} icon="star" disabled=${isLeader} onClick=${lead}>
                ${t('Make leader')}
              <//>
            `}
            <hr />
            <${Item} icon="trash-2" tone="bad" onClick=${() => setRemoving(true)}>
              ${t('Remove')}
            <//>
          <//>
        `
      }>
      <${Pairs}
        end
        of=${[
          [
            t('Health'),
            member.health === 'ok' && !member.cut_off && !isFull(member) ? html`
              <span class="good">${t('working')}</span>
            ` : html`
              <span class="bad strong">
                ${member.health === 'unreachable'
                  ? t('No response')
                  : member.cut_off
                    ? t('cut off from the leader')
                    : member.health === 'ok'
                      ? t('disk full')
                      : member.health}
              </span>
            `,
          ],
          member.waits_for && [t('Waits for'), awaited(member.waits_for)],
          [t('Applied'), html`<${Index} of=${member.applied_index} />`],
          [t('Lag'), member.lag ? t('{n} entry|{n} entries', { n: member.lag }) : t('none')],
          member.disk && [
            t('Free disk space'),
            html`<span class=${member.disk.state === 'ok' ? undefined : 'bad strong'}>
              ${number(member.disk.free_bytes / 1e9, { maximumFractionDigits: 2 })} GB
              ${member.disk.state !== 'ok' && ` · ${isFull(member) ? t('disk full') : t('nearly full')}`}
            </span>`,
          ],
          member.checkpoint && [
            t('State hash'),
            html`<span class="mono tiny" title=${t('Log entry {n}', { n: member.checkpoint.index })}>
              ${member.checkpoint.digest.slice(0, 8)}
            </span>`,
          ],
          [t('Address'), html`<span class="mono tiny">${member.http}</span>`],
          [t('Version'), member.version],
        ]}
      />
      ${member.failure && html`<p class="tiny dim standby-note">${member.failure}</p>`}
      ${member.health === 'unreachable' && html`
        <p class="small dim standby-note">
          ${t('Check its host and its service. If the host is lost, run this on another one to replace it:')}${' '}
          <code class="nowrap">sudo agora cluster invite</code>
        </p>
      `}
      ${explanation && html`<p class="small dim standby-note">${explanation}</p>`}
      ${member.role === 'learner' && (!duty || member.duty === 'spare') && html`
        <p class="small dim standby-note">
          ${t('No order waits for this copy. If all voting nodes are lost, run this on its host:')}${' '}
          <code class="nowrap">agora standby promote</code>
        </p>
      `}
      <${Reason} of=${problem} />
      ${removing && html`<${Remove} member=${member} status=${status} onClose=${() => setRemoving(false)} />`}
    <//>
  `;
}

/** @param {{ member: Member, status: Status, onClose: () => void }} props */
function Remove({ member, status, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const voters = status.voters - (member.role === 'learner' ? 0 : 1);
  return html`
    <${Confirm}
      title=${t('Remove {node} from the cluster?', { node: name(member.id) })}
      verb=${t('Remove {node}', { node: name(member.id) })}
      typed=${String(member.id)}
      busy=${busy}
      problem=${problem}
      onClose=${onClose}
      onConfirm=${() =>
        run(() => send('DELETE', `/cluster/members/${member.id}`), t('{node} was removed.', { node: name(member.id) }))
      }>
      <${Pairs}
        of=${[
          [t('Voting nodes'), `${status.voters} → ${voters}`],
          [t('Nodes that can then fail'), Math.max(0, Math.floor((voters - 1) / 2)) || html`<b class="bad strong">${t('none')}</b>`],
        ]}
      />
    <//>
  `;
}

/** @param {{ onClose: () => void }} props */
function Add({ onClose }) {
  const [values, setValues] = useState({ id: '', peer: '', http: '' });
  const { busy, problem, run } = useWrite(onClose);
  const save = () =>
    run(
      () => send('POST', '/cluster/members', { ...values, id: Number(values.id) }),
      t('The node was added and is catching up.'),
    );
  return html`
    <${ActionDialog}
      title=${t('Add a node')}
      note=${t('Start the node first. It copies all data, and can then be given a vote.')}
      onClose=${onClose}
      verb=${t('Add')}
      busy=${busy}
      ready=${!!(values.id && values.peer && values.http)}
      problem=${problem}
      onRun=${save}>
      <${Banner}
        text=${t('The easier way: run “sudo agora cluster invite” on a host of this shop.')}
        detail=${t('It prints one line, which sets up the new host and adds it. You then do not need this form.')}
      />
      ${
        /** @type {[keyof typeof values, string, string, string][]} */ ([
          ['id', t('Number'), t('A number that no other node has ever had.'), '4'],
          ['peer', t('Address for other nodes'), t('From “peer” in its configuration.'), '10.0.0.4:7081'],
          ['http', t('Address for requests'), t('From “http” in its configuration.'), '10.0.0.4:8081'],
        ]).map(([key, label, help, example], n) => html`
          <${Text}
            key=${key}
            label=${label}
            help=${help}
            placeholder=${example}
            type=${key === 'id' ? 'number' : 'text'}
            autofocus=${n === 0}
            value=${values[key]}
            fault=${problem?.at?.(`/${key}`)}
            onInput=${(/** @type {string} */ text) => setValues({ ...values, [key]: text.trim() })}
          />
        `)
      }
    <//>
  `;
}

/** The feature level, which rises when an upgrade of all nodes is finished. */
function Upgrade() {
  const { data } = useResource('/cluster/upgrade');
  const { busy, problem, run } = useWrite(() => {});
  if (!data)
    return html`
      <${Card} title=${t('Upgrade')}>
        <${Loading} rows=${3} />
      <//>
    `;
  return html`
    <${Card} title=${t('Upgrade')}>
      <div class="stack" data-gap="s">
        <${Pairs}
          end
          of=${[
            [t('Feature level'), data.feature_level],
            data.newest_feature_level !== data.feature_level && [t('Available'), data.newest_feature_level],
          ]}
        />
        ${data.finished ? html`
          <p class="small dim">${t('All nodes run the same release, and all of its features are in use.')}</p>
        ` : html`
          <p class="small dim">
            ${data.obstacles.length
              ? data.obstacles.join(' · ')
              : t('All nodes are upgraded. After this step, older releases can no longer be started.')}
          </p>
          <div>
            <button
              type="button"
              class="btn"
              disabled=${busy || data.obstacles.length > 0 || !may('cluster:write')}
              aria-busy=${busy}
              onClick=${() => run(() => send('POST', '/cluster/upgrade/finish'), t('The upgrade is finished.'))}>
              ${t('Finish the upgrade')}
            </button>
          </div>
        `}
        <${Reason} of=${problem} />
      </div>
    <//>
  `;
}
