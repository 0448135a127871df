// The warning above every page while disk space is short.

import { t } from '../lib/i18n.js';
import { href } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../lib/ui.js';
import { Banner } from './state.js';

/** @param {{ isFull: boolean }} props */
export default function DiskWarning({ isFull }) {
  return html`
    <div class="page disk-warning">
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
    </div>
  `;
}
