// The configuration of the node that answers: its checks for production, its values, and its reload.

import { send, useRefreshEvery, useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { useWrite } from '../components/edit.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Banner, Empty, Reason } from '../components/state.js';
import { SearchField } from '../components/table.js';

const PATH = '/cluster/config';
const SET_COMMAND = 'sudo agora config set KEY=VALUE';
/** Interval between reads, in ms. The feed does not report a reload. */
const POLL_MS = 15_000;

/** @param {string} check */
const checkTitle = check =>
  ({
    keys: t('A key is easy to guess.'),
    peer_tls: t('Nodes can connect without TLS.'),
    cors: t('An allowed site has no HTTPS.'),
    sandbox: t('A test service is in use.'),
    root: t('The node runs as root.'),
    data_dir: t('The data directory has the wrong permissions.'),
    file_system: t('The data is not on a local disk.'),
    disk_free: t('Less than a tenth of the disk is free.'),
    open_files: t('The limit of open files is too low.'),
    certificate: t('A certificate has expired.'),
    mock: t('The settings list the mock provider.'),
    provider: t('A payment account is not ready for real money.'),
    public_url: t('The shop has no address with HTTPS.'),
    acme: t('The shop has no certificate yet.'),
    proxy: t('A proxy does not match the configuration.'),
    proxy_protocol: t('A load balancer sends no PROXY protocol.'),
    failover: t('Buyers stay with a node that cannot sell.'),
    first_password: t('The owner still has the first password.'),
    shared_ignored: t('This node cannot use some shared settings.'),
    shared_differs: t('This node and the shop have different settings.'),
    clock: t('The clock differs from the other nodes.'),
    backup_stores: t('The nodes do not share one store for backups.'),
    backup_lost: t('The newest backup is incomplete.'),
    backup_history: t('An older backup is incomplete.'),
    backup_move: t('Earlier backups cannot be copied to the bucket.'),
    recovery_file: t('No recovery file is saved.'),
    recovery_file_outdated: t('The recovery file is outdated.'),
    exposed_key: t('A key is on the same disk as the encrypted data.'),
    backup_disk: t('The backups are on the same disk as the data.'),
  })[check] ?? t('A check could not be made.');

/** @param {{ findings: import('../../browser/types').ConfigFinding[] }} props */
export const Findings = ({ findings }) =>
  [...new Set(findings.map(one => one.check))].map(check => {
    const own = findings.filter(one => one.check === check);
    const tone = own.some(one => one.level === 'error') ? 'bad' : 'warn';
    // The server's message would repeat the title.
    const advice = {
      backup_disk: t('Connect a bucket at another site.'),
      recovery_file: t('An owner saves it under Backups.'),
      recovery_file_outdated: t('The place of the backups or one of their keys has changed. Save a new file under Backups.'),
    }[check];
    const detail = advice ?? own.map(one => one.message).join('\n');
    return html`<${Banner} tone=${tone} text=${checkTitle(check)} detail=${detail} />`;
  });

/** @param {import('../../browser/types').ConfigValue} one */
function valueRow({ key, value, source, reloadable, overrides_shared: overrides }) {
  const from = {
    default: t('Default'),
    file: t('File'),
    environment: t('Environment variable'),
    secret_file: t('File of the secret'),
    command: t('Output of a command'),
    shared: t('Shared by all nodes'),
    inherited: t('Copied when the node joined'),
  }[source];
  return html`
    <tr key=${key}>
      <td class="wrap">
        <div class="pre">${key}</div>
        <div class="tiny dim">
          ${from}
          ${key === 'cluster.members' && ` · ${t('Only for the first start. Cluster shows the present nodes.')}`}
          ${overrides && ` · ${t('Overrides the shared value')}`}
          ${reloadable && ` · ${t('Changes without a restart')}`}
        </div>
      </td>
      <td class="wrap">
        <span class="pre">${value === '(hidden)' ? '••••••' : value || '–'}</span>
      </td>
    </tr>
  `;
}

/** @param {{ node: import('../../browser/types').NodeConfiguration }} props */
function NodeValues({ node: { values, findings, needs_restart: waiting, reload_problems: problems } }) {
  const wanted = (route.value.query.q ?? '').trim().toLowerCase();
  const shown = values.filter(({ key }) => key.includes(wanted));
  const overriding = values.filter(one => one.overrides_shared).map(one => one.key);
  return html`
    <p class="dim">${t('To change a value on all nodes, run this on one host: {command}', { command: SET_COMMAND })}</p>
    ${problems.length > 0 && html`
      <${Banner} tone="bad" text=${t('The file has problems, so nothing was changed.')} detail=${problems.join('\n')} />
    `}
    ${waiting.length > 0 && html`<${Banner} tone="warn" text=${t('These changes need a restart.')} detail=${waiting.join(', ')} />`}
    ${overriding.length > 0 && html`
      <${Banner} tone="warn" text=${t('This node overrides these shared settings.')} detail=${overriding.join(', ')} />
    `}
    <${Card} title=${t('Checks for production')}>
      <div class="stack" data-gap="s">
        <${Findings} findings=${findings} />
        ${!findings.length && html`<${Banner} tone="good" text=${t('This node passes all checks.')} />`}
      </div>
    <//>
    <${Card} title=${t('Values in force')} end=${html`<${SearchField} placeholder=${t('Search')} />`} flush>
      ${shown.length ? html`
        <table class="table">
          <thead>
            <tr>
              <th width="55%">${t('Name')}</th>
              <th>${t('Value')}</th>
            </tr>
          </thead>
          <tbody>${shown.map(valueRow)}</tbody>
        </table>
      ` : html`
        <${Empty} icon="search" title=${t('No key has this name')} />
      `}
    <//>
  `;
}

export default function Configuration() {
  const { data, error } = useResource(PATH);
  const { busy, problem, run } = useWrite(() => {});
  const [done, setDone] = useState(/** @type {import('../../browser/types').ConfigReload | null} */ (null));
  useRefreshEvery(POLL_MS);
  const reload = async () => {
    setDone(null);
    setDone(await send('POST', `${PATH}/reload`, {}));
  };
  const profile = data?.profile === 'production' ? t('Production profile') : t('Standard profile');
  return html`
    <${Page}
      width="narrow"
      title=${t('Configuration')}
      note=${data && `${t('Node {n}', { n: data.node })} · ${profile}`}
      call=${{ path: PATH }}
      actions=${
        may('cluster:write') && html`
          <button type="button" class="btn" disabled=${busy} onClick=${() => run(reload)}>
            ${t('Read the file again')}
          </button>
        `
      }>
      ${done && html`
        <${Banner}
          tone="good"
          text=${t('Node {n} has read its file.', { n: done.node })}
          detail=${[...done.applied, ...done.warnings].join('\n')}
        />
      `}
      ${problem?.status === 400 ? (
        !data?.reload_problems.length && html`<${Banner} tone="bad" text=${t('The file was refused.')} detail=${problem.body.detail} />`
      ) : html`
        <${Reason} of=${problem} />
      `}
      ${data ? html`<${NodeValues} node=${data} />` : html`<${UnloadedCard} error=${error} />`}
    <//>
  `;
}
