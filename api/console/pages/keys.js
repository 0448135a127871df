// The keyring of the cluster, and the steps that change a key. The page never sees a key, only ids.

import { send, useRefreshEvery, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Time } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { ActionDialog, Confirm } from '../components/overlay.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Banner } from '../components/state.js';
import { keyStatuses } from './keys/statuses.js';

/** @typedef {import('../../browser/types').Keyring} Keyring */
/** @typedef {{ path: string, body?: object, verb: string, text: string, typed?: string, warning?: string }} Step */

const PATH = '/cluster/keys';
const CIPHERS = { AES_GCM: 'AES-GCM', SM4_GCM: 'SM4-GCM' };

/** @param {string[]} keys */
const exposureText = keys =>
  t('A thief of the disk would also get {keys}. Keep these keys in a key service or on another disk.', {
    keys: keys.join(', '),
  });

export default function Keys() {
  const { data, error } = useResource(PATH);
  useRefreshEvery(5_000);
  if (!data)
    return html`
      <${Page} title=${t('Keyring')}>
        <${UnloadedCard} error=${error} rows=${6} />
      <//>
    `;
  const keyring = /** @type {Keyring} */ (data);
  const reload = {
    path: 'reload',
    verb: t('Read configuration'),
    text: t('Every node reads its keys again. Shop and admin keys that were removed stop working.'),
  };
  const install = {
    path: 'install',
    verb: t('Install key'),
    text: t('First run “agora keys generate”, and set the result as keys.next_peer on every node.'),
  };
  const exposedKeys = [...new Set(keyring.nodes.flatMap(node => node.disk?.exposed_keys ?? []))];
  const encrypt = {
    path: 'encrypt',
    warning: exposedKeys.length ? exposureText(exposedKeys) : undefined,
    verb: t('Encrypt files'),
    text: t(
      'Every node encrypts its files while the shop sells. They then need three times the space or more, and no node starts without its key, so save the recovery file first. This cannot be undone.',
    ),
  };
  const hasPlainFiles = keyring.nodes.some(node => node.disk?.status === 'PLAIN');
  return html`
    <${Page}
      title=${t('Keyring')}
      call=${{ path: PATH }}
      note=${t('These keys admit nodes, encrypt secrets, and sign sessions and guests’ links.')}
      actions=${
        html`
          ${hasPlainFiles && html`<${StepButton} step=${encrypt} />`}
          <${StepButton} step=${reload} />
          <${StepButton} step=${install} data-kind="main" />
        `
      }>
      ${!!keyring.secrets?.unreadable && html`
        <${Banner}
          tone="bad"
          text=${t('No key opens some secrets. Configure their key, or enter them again.')}
          detail=${keyring.secrets.unreadable_in.join(', ')}
        />
      `}
      ${keyring.history_pending && html`
        <${Banner} text=${t('The secrets in the history are being encrypted again. Until then, a retired key opens them.')} />
      `}
      <div class="beside">
        <${Card} title=${t('Keys')} flush>
          ${[...keyring.keys].reverse().map(key => html`
            <${Key} key=${key.key_id} of=${key} />
          `)}
          ${!may('cluster:write') && html`
            <p class="card-part small dim">
              ${t(
                'Only cluster administrators can change keys. An owner can add one under Staff, or run “agora keys” on a server.',
              )}
            </p>
          `}
        <//>
        <${Secrets} of=${keyring} />
      </div>
      <div class="thirds">
        ${keyring.nodes.map(node => html`
          <${NodeKeys} key=${node.node} of=${node} />
        `)}
      </div>
    <//>
  `;
}

/** @param {{ of: import('../../browser/types').KeyringKey }} props */
function Key({ of: { key_id, status, since } }) {
  const body = { key_id };
  /** @type {Record<string, [string?, Step?]>} */
  const stages = {
    INSTALLED: [
      'warn',
      {
        path: 'use',
        body,
        verb: t('Use key'),
        text: t('All secrets are encrypted again, and the previous key admits no more nodes. Sessions and links stay valid.'),
      },
    ],
    IN_USE: ['good'],
    REPLACED: [
      'warn',
      {
        path: 'retire',
        body,
        verb: t('Retire key'),
        text: t(
          'First make the new key keys.peer and empty keys.next_peer on every node. Existing sessions and links stay valid.',
        ),
      },
    ],
    RETIRED: [
      undefined,
      {
        path: 'retire',
        body: { key_id, revoke: true },
        typed: key_id,
        verb: t('Revoke key'),
        text: t('All sessions and guests’ links that this key has signed stop working. Do this only if it was stolen.'),
      },
    ],
    REVOKED: [],
  };
  const [tone, step] = stages[status];
  return html`
    <div class="card-part line" data-wrap data-gap="l">
      <span class="two-lines">
        <b class="mono">${key_id}</b>
        ${since && html`
          <small class="faint">
            <${Time} at=${since} />
          </small>
        `}
      </span>
      <${Badge} tone=${tone}>${keyStatuses()[status]}<//>
      ${step && html`
        <span class="end">
          <${StepButton} key=${status} step=${step} data-size="s" />
        </span>
      `}
    </div>
  `;
}

/** @param {{ of: Keyring }} props */
function Secrets({ of: { cipher, secrets } }) {
  const other = cipher === 'AES_GCM' ? 'SM4_GCM' : 'AES_GCM';
  const step = {
    path: 'cipher',
    body: { cipher: other },
    verb: t('Change to {cipher}', { cipher: CIPHERS[other] }),
    text: t('Secrets, payout accounts and tax numbers are encrypted again while the shop sells.'),
    warning: other === 'SM4_GCM' ? t('With encrypted files, SM4-GCM can double the work of a checkout.') : undefined,
  };
  const count = (/** @type {number | undefined} */ value) => (value === undefined ? '…' : number(value));
  return html`
    <${Card} title=${t('Stored secrets')} end=${html`<${StepButton} key=${other} step=${step} data-size="s" />`}>
      <${Pairs}
        end
        of=${[
          [t('Cipher'), CIPHERS[cipher]],
          [t('Found in the last check'), count(secrets?.stored)],
          [t('To encrypt again'), count(secrets?.pending)],
          [t('Unreadable'), count(secrets?.unreadable)],
        ]}
      />
    <//>
  `;
}

/** @param {{ of: import('../../browser/types').NodeKeys }} props */
function NodeKeys({ of: node }) {
  const kinds = Object.entries({ peer: node.peer_keys, shop: node.shop_keys, admin: node.admin_keys });
  const rows = kinds.flatMap(([kind, ids]) =>
    ids.map((id, at) => [`keys.${at ? 'next_' : ''}${kind}`, html`<span class="mono">${id}</span>`]),
  );
  const { disk } = node;
  if (typeof disk?.rewritten_percent === 'number') rows.push([t('Files rewritten'), `${number(disk.rewritten_percent)}%`]);
  else if (disk?.rewrites_at) rows.push([t('Removal of erased data'), html`<${Time} at=${disk.rewrites_at} />`]);

  return html`
    <${Card} title=${t('Node {n}', { n: node.node })} end=${disk && html`<${DiskBadge} of=${disk} />`}>
      <div class="stack" data-gap="s">
        <${Pairs} end of=${rows} />
        ${node.problem && html`<${Banner} tone="bad" text=${t('This node prevents a change of keys.')} detail=${node.problem} />`}
        ${disk?.problem && html`
          <${Banner} tone="bad" text=${t('This node cannot rewrite its files. It tries again.')} detail=${disk.problem} />
        `}
        ${disk?.status !== 'PLAIN' && !!disk?.exposed_keys.length && html`
          <${Banner} tone="warn" text=${exposureText(disk.exposed_keys)} />
        `}
        ${!!disk?.leftovers.length && html`
          <${Banner} tone="warn" text=${t('These old files may have plain data. Delete them.')} detail=${disk.leftovers.join(', ')} />
        `}
      </div>
    <//>
  `;
}

/** @param {{ of: import('../../browser/types').NodeDisk }} props */
function DiskBadge({ of: { status, leftovers, exposed_keys } }) {
  const isProtected = !leftovers.length && !exposed_keys.length;
  const [tone, text] = {
    PLAIN: [undefined, t('Files not encrypted')],
    ENCRYPTING: ['warn', t('Encrypting files')],
    ENCRYPTED: isProtected ? ['good', t('Files encrypted')] : ['warn', t('Encrypted, at risk')],
  }[status];
  return html`<${Badge} tone=${tone}>${text}<//>`;
}

/** @param {{ step: Step, [more: string]: unknown }} props */
function StepButton({ step, ...look }) {
  const [isOpen, setOpen] = useState(false);
  return (
    may('cluster:write') && html`
      <button type="button" class="btn" ...${look} onClick=${() => setOpen(true)}>
        ${step.verb}
      </button>
      ${isOpen && html`<${StepDialog} step=${step} onClose=${() => setOpen(false)} />`}
    `
  );
}

/** @param {{ step: Step, onClose: () => void }} props */
function StepDialog({ step: { path, body = {}, verb, text, typed, warning }, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const start = () => run(() => send('POST', `${PATH}/${path}`, body), t('Done'));
  const isBlocked = problem?.code === 'KEY_CHANGE_BLOCKED';
  const Frame = typed ? Confirm : ActionDialog;
  return html`
    <${Frame}
      title=${verb}
      verb=${verb}
      busy=${busy}
      problem=${!isBlocked && problem}
      onClose=${onClose}
      ...${(typed ? { typed, onConfirm: start } : { onRun: start })}>
      <p>${text}</p>
      ${warning && html`<${Banner} tone="warn" text=${warning} />`}
      ${isBlocked && html`<${Banner} tone="bad" text=${t('This step is not safe yet.')} detail=${problem.body.detail} />`}
    <//>
  `;
}
