// The messages that have failed, and sending all of them again.

import { send } from '../../lib/api.js';
import { clock } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { useMissedMessages } from '../../lib/stuck-messages.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Moment } from '../../components/inputs.js';
import { Banner } from '../../components/state.js';
import { obstacle } from './words.js';

const WEEK_MS = 7 * 24 * 3_600_000;

/** Returns the number of copies. @param {{ since: string }} values */
async function resendAll({ since }) {
  let count = 0;
  /** @type {string | null} */
  let before = null;
  do {
    /** @type {import('../../../browser/types').ResentNotifications} */
    const page = await send('POST', '/notifications/resend-failed', { since, before });
    count += page.resent;
    before = page.next_before;
  } while (before);
  return count;
}

export function ResendButton() {
  const [isOpen, setOpen] = useState(false);
  if (!may('notifications:write')) return null;

  return html`
    <${Button} icon="refresh-cw" onClick=${() => setOpen(true)}>
      ${t('Resend failed messages')}
    <//>
    ${isOpen && html`
      <${FormDialog}
        title=${t('Resend failed messages')}
        verb=${t('Send again')}
        initial=${{ since: new Date(clock() - WEEK_MS).toISOString() }}
        required=${['since']}
        write=${resendAll}
        done=${(/** @type {number} */ n) => t('{n} message is being sent again|{n} messages are being sent again', { n })}
        onClose=${() => setOpen(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Moment} ...${field('since', t('Failed since'))} />
          <p class="dim">
            ${t('Each is sent once, and only if it still applies. Links that open an account must be requested again.')}
          </p>
        `}
      <//>
    `}
  `;
}

export function MissedBanner() {
  const missed = useMissedMessages();
  if (!missed.length) return null;

  return html`
    <${Banner}
      tone="warn"
      text=${t('{n} message didn’t arrive|{n} messages didn’t arrive', { n: missed.length })}
      detail=${obstacle(missed[0])}>
      <a class="nowrap" href=${href('/notifications', { status: missed[0].status })}>
        ${t('Show them')}
      </a>
    <//>
  `;
}
