// The steps that staff can take with a withdrawal.

import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Banner } from '../../components/state.js';
import { isStuck } from '../agents/money-words.js';

/** @typedef {import('../../../browser/types').Withdrawal} Withdrawal */
/** @typedef {import('../../components/form.js').Binder} Binder */

/** @param {{ of: Withdrawal }} props */
export const ChangedPayee = ({ of: { payee_check, previous_account: earlier } }) =>
  payee_check === 'CHANGED' && html`
    <${Banner}
      tone="bad"
      text=${t(
        'The account differs from that of the last payout. Ask the agent, by a number that you already know, before money is sent.',
      )}
      detail=${
        earlier &&
        t('Earlier account: {account}', { account: [earlier.name, earlier.bank, earlier.number].filter(Boolean).join(' · ') })
      }
    />
  `;

/**
 * @param {Withdrawal} withdrawal @param {{ isHeld: boolean, needsOther: boolean }} hindrances
 * @returns {import('../../components/actions.js').Action[]}
 */
export function steps(withdrawal, { isHeld, needsOther }) {
  const { status, channel, approved_by, approvals_required, agent_owed, is_account_unconfirmed } = withdrawal;
  const [isRequested, stuck, amount] = [status === 'REQUESTED', isStuck(withdrawal), money(withdrawal.payout)];
  const isByHand = ['bank_transfer', 'alipay'].includes(channel);
  const isLast = approved_by.length + 1 >= approvals_required;
  const effect = isByHand
    ? t('No money is sent yet: somebody then pays it by hand, and records that here.')
    : t('The money is then sent. This cannot be undone.');
  const payVerb = isByHand || !isLast ? undefined : t('Pay out {amount}', { amount });
  const returns = t('The amount returns to the agent’s balance.');
  const ifUnpaid = `${t('Do this only if you are sure that no money has reached the agent.')} ${returns}`;
  const reason = (/** @type {Binder} */ field) => html`
    <${Text} autofocus ...${field('reason', t('Reason'))} help=${t('The agent sees this text.')} />
  `;
  const warning = () => html`<${ChangedPayee} of=${withdrawal} />`;
  return [
    {
      path: 'reject',
      when: isRequested || status === 'APPROVED',
      plain: true,
      danger: true,
      icon: 'x',
      label: t('Reject'),
      note: isRequested ? returns : ifUnpaid,
      done: t('Rejected'),
      required: ['reason'],
      form: reason,
    },
    {
      path: 'confirm-account',
      when: isRequested && is_account_unconfirmed && session.value?.staff.role === 'OWNER',
      plain: true,
      icon: 'shield-check',
      label: t('Confirm for the agent'),
      note: t('Do this only if the agent has told you, by a number that you already know, that this is the right account.'),
      done: t('Payee’s account confirmed'),
    },
    {
      path: 'approve',
      when: isRequested && !isHeld && !needsOther && !agent_owed?.amount && !is_account_unconfirmed,
      main: true,
      icon: 'check',
      label: t('Approve'),
      note: isLast ? effect : t('Nothing is paid until a second person has approved it too.'),
      verb: payVerb ?? t('Approve {amount}', { amount }),
      done: t('Approved'),
      form: warning,
    },
    {
      path: 'retry',
      when: !isHeld && (status === 'FAILED' || (status === 'PAYING' && withdrawal.calls?.last_error)),
      main: true,
      icon: 'refresh-cw',
      label: t('Try again'),
      note:
        status === 'FAILED'
          ? `${t('The amount is taken from the agent’s balance again.')} ${effect}`
          : t('First remove the cause at the provider, such as a balance that is too low.'),
      verb: payVerb ?? t('Try again'),
      done: t('Queued again'),
      form: warning,
    },
    {
      path: 'mark-failed',
      when: status === 'APPROVED' || stuck,
      plain: !stuck,
      danger: true,
      icon: 'circle-x',
      label: t('Record as failed'),
      note: ifUnpaid,
      done: t('Withdrawal failed'),
      required: ['reason'],
      form: reason,
    },
    {
      path: 'mark-paid',
      when: status === 'APPROVED' || stuck,
      main: true,
      icon: 'banknote',
      label: t('Record as paid out'),
      note: t('Do this when {amount} has been sent. This cannot be undone.', { amount }),
      verb: t('Confirm {amount}', { amount }),
      done: t('Paid out'),
      required: ['reference'],
      form: field => html`
        <${Text} autofocus ...${field('reference', t('Reference'))} help=${t('Such as the number of the transfer or receipt.')} />
      `,
    },
    {
      path: 'cancel',
      when: isRequested,
      needs: 'agents:write',
      icon: 'ban',
      label: t('Cancel for the agent'),
      note: returns,
      cancel: t('Close'),
      done: t('Withdrawal cancelled'),
    },
  ];
}
