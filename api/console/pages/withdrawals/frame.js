// What the pages of withdrawals share: their tabs, and the guard that stops payouts after a restore.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { session } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Tabs } from '../../components/page.js';
import { Banner } from '../../components/state.js';

const GUARD = '/withdrawals/guard';

export const WithdrawalTabs = () => html`
  <${Tabs}
    label=${t('Withdrawals')}
    of=${[
      ['/withdrawals', t('Withdrawals')],
      ['/withdrawals/adjustments', t('Corrections of balances')],
    ]}
  />
`;

export const useIsHeld = () => !!useResource(GUARD).data?.is_held;

export function PayoutGuard() {
  const [isAsking, ask] = useState(false);
  const isOwner = session.value?.staff.role === 'OWNER';
  if (!useIsHeld()) return null;
  return html`
    <${Banner}
      tone="bad"
      text=${t('Payouts are stopped, because the shop was restored from a backup.')}
      detail=${t('Its balances may contain money that was paid out since. An owner has to compare the payouts first.')}>
      ${isOwner && html`
        <button type="button" onClick=${() => ask(true)}>
          ${t('Resume payouts')}
        </button>
      `}
    <//>
    ${isAsking && html`<${ResumeDialog} onClose=${() => ask(false)} />`}
  `;
}

/** @param {{ onClose: () => void }} props */
const ResumeDialog = ({ onClose }) => html`
  <${FormDialog}
    title=${t('Resume payouts')}
    note=${t('If you skip a step, agents can be paid twice.')}
    verb=${t('Resume payouts')}
    done=${t('Payouts to agents allowed')}
    required=${['compared', 'marked', 'deducted', 'note']}
    write=${(/** @type {{ note: string }} */ { note }) => send('POST', `${GUARD}/resume`, { note })}
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
      <${Check}
        ...${field('compared', t('I have compared this list with the payouts at the bank and the providers since the backup'))}
      />
      <${Check}
        ...${field(
          'marked',
          t('Of those that were paid, I have recorded the approved ones as paid, and rejected the requested ones'),
        )}
      />
      <${Check}
        ...${field(
          'deducted',
          t('I have deducted each payout from its agent’s balance, unless the list shows it as paid or being paid'),
        )}
      />
      <${Text} ...${field('note', t('Note'))} help=${t('What you compared. It stays in the audit trail.')} />
    `}
  <//>
`;
