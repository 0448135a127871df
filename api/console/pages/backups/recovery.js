// The file that brings the shop back on an empty host.

import { send, useResource } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';

const PATH = '/cluster/recovery-file';

async function save() {
  const { name, text } = await send('POST', PATH, {});
  download(new Blob([text], { type: 'text/plain' }), name);
}

export default function RecoveryFile() {
  const { data, error } = useResource(PATH);
  const { busy, problem, run } = useWrite(() => {});
  if (!data) return html`<${UnloadedCard} error=${error} rows=${2} />`;

  const state = /** @type {import('../../../browser/types').RecoveryFileState} */ (data);
  const isOwner = session.value?.staff.role === 'OWNER';
  const hasStore = state.status !== 'NO_STORE';
  const isNextStep = state.status !== 'SAVED' && !state.is_on_data_disk;

  return html`
    <${Card} title=${t('Recovery file')}>
      <div class="stack">
        <p class="small dim">
          ${t('If all servers are lost, this file brings the shop back. It opens all your data, so keep it with your passwords.')}
        </p>
        ${!hasStore && html`<${Banner} text=${t('Connect a bucket first.')} />`}
        ${state.is_on_data_disk && html`
          <${Banner}
            tone="warn"
            text=${t('The file is no protection yet: the backups would be lost with the server.')}
            detail=${t('Connect a bucket first.')}
          />
        `}
        ${hasStore && state.saved_at && html`
          <${Pairs}
            of=${[
              [t('Last saved'), time(state.saved_at)],
              [t('Fingerprint'), html`<span class="mono">${state.fingerprint}</span>`],
              [t('Status'), state.status === 'SAVED' ? t('Still valid') : html`<span class="bad">${t('Outdated')}</span>`],
            ]}
          />
        `}
        <${Reason} of=${problem} />
        ${!isOwner && html`<p class="small dim">${t('Only an owner can save it.')}</p>`}
        ${isOwner && hasStore && html`
          <div>
            <button
              type="button"
              class="btn"
              data-kind=${isNextStep ? 'main' : undefined}
              disabled=${busy}
              aria-busy=${busy}
              onClick=${() => run(save, t('Downloaded. Now move it to a safe place.'))}>
              <${Icon} name="download" size="s" />
              ${t('Save the recovery file')}
            </button>
          </div>
        `}
      </div>
    <//>
  `;
}
