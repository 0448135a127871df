// The warnings above every page: in a copy, after a restore, during maintenance, and about the clock and disk space.

import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { Banner } from './state.js';

/**
 * @param {{ tasks: { disk_space?: string, in_maintenance?: boolean, is_copy?: boolean, restored_state_at?: string,
 *   paused_work?: number, recovery_file_outdated?: boolean, time_in_doubt?: boolean } }} props
 */
export default function ShopWarnings({ tasks }) {
  return html`
    <div class="page shop-warnings">
      ${tasks.is_copy && html`<${Banner} tone="warn" text=${t('This is a copy from a backup. It can only be read.')} />`}
      ${tasks.restored_state_at && !tasks.is_copy && html`
        <${Banner}
          tone="warn"
          text=${t('The shop was restored to {time}. Orders and changes between then and the restore are missing.', {
            time: time(tasks.restored_state_at),
          })}
          detail=${t('Reconcile the payments, and check erasures and revoked access.')}
        />
      `}
      ${tasks.paused_work && route.value.path !== '/paused' && html`
        <${Banner} tone="warn" text=${t('Some of the shop’s work is paused after a restore.')}>
          <a class="nowrap" href=${href('/paused')}>
            ${t('Show paused work')}
          </a>
        <//>
      `}
      ${tasks.recovery_file_outdated && may('cluster:read') && route.value.path !== '/backups' && html`
        <${Banner} tone="bad" text=${t('The recovery file is outdated.')}>
          <a class="nowrap" href=${href('/backups')}>
            ${t('Save a new one')}
          </a>
        <//>
      `}
      ${tasks.in_maintenance && html`
        <${Banner} tone="warn" text=${t('The shop takes no new orders during its maintenance.')}>
          ${may('cluster:read') && html`
            <a class="nowrap" href=${href('/maintenance')}>
              ${t('Maintenance')}
            </a>
          `}
        <//>
      `}
      ${tasks.time_in_doubt && route.value.path !== '/cluster' && html`
        <${Banner}
          tone="warn"
          text=${t('The shop’s time differs from the server’s clock.')}
          detail=${t('The shop sells, but dates may be wrong. Deadlines, payouts and invoices wait.')}>
          ${may('cluster:read') && html`
            <a class="nowrap" href=${href('/cluster')}>
              ${t('Check the time')}
            </a>
          `}
        <//>
      `}
      ${tasks.disk_space && html`<${DiskWarning} isFull=${tasks.disk_space === 'full'} />`}
    </div>
  `;
}

/** @param {{ isFull: boolean }} props */
function DiskWarning({ isFull }) {
  return html`
    <${Banner}
      tone=${isFull ? 'bad' : 'warn'}
      text=${isFull ? t('The disks are full, so the shop takes no new orders or changes.') : t('Disk space is running low.')}
      detail=${
        isFull
          ? t('Existing orders can still be paid. Ask your server administrator to free space; the shop then resumes by itself.')
          : t('Ask your server administrator to free space, before the shop has to refuse orders.')
      }>
      ${may('cluster:read') && html`
        <a class="nowrap" href=${href('/cluster')}>
          ${t('Show the nodes')}
        </a>
      `}
    <//>
  `;
}
