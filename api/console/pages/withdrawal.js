// One withdrawal, with what a reviewer needs to decide, and what the payer needs to send the money.

import { useResource } from '../lib/api.js';
import { ago, major, money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may, session } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { useNeedsOther, useWorksAlone } from '../components/approval.js';
import { Badge, Copy, Time } from '../../browser/components/basic.js';
import { logEntry } from '../components/log-entry.js';
import { negative } from '../components/bill.js';
import { Card, Page, Pairs, UnloadedCard, UnloadedPage } from '../components/page.js';
import { copyable, MoneyRow, Principal } from '../components/payments.js';
import { Banner } from '../components/state.js';
import { agentLink, isStuck, payoutChannel, withdrawalBadge } from './agents/money-words.js';
import { PayoutGuard, useIsHeld } from './withdrawals/frame.js';
import { Origins } from './withdrawals/origins.js';
import { ChangedPayee, steps } from './withdrawals/steps.js';

/** @typedef {import('../../browser/types').Withdrawal} Withdrawal */

/** Number of the agent's latest withdrawals that are read for comparison. */
const OTHERS_MAX = 6;

/** Says what the withdrawal is waiting for. @param {{ of: Withdrawal, needsOther: boolean }} props */
function NextStep({ of: withdrawal, needsOther }) {
  const { status, calls, reason, agent_owed, approved_by, approvals_required } = withdrawal;
  const banner = (/** @type {string} */ tone, /** @type {string} */ text, /** @type {unknown} */ detail = '') => html`
    <${Banner} tone=${tone || undefined} text=${text} detail=${detail} />
  `;
  if (status === 'PAID') return null;
  if (status === 'APPROVED' && agent_owed?.amount)
    return banner(
      'bad',
      t(
        'The agent now owes {amount} after refunds, so the account is masked. Reject this to pay the debt from its amount, or record it as paid out if the money has already been sent.',
        { amount: money(agent_owed) },
      ),
    );
  if (status === 'APPROVED')
    return banner(
      'warn',
      t('Send {amount} to the account below, then record it as paid out.', { amount: money(withdrawal.payout) }),
    );
  if (isStuck(withdrawal))
    return banner(
      'bad',
      t(
        'The shop has stopped calling the provider, and the result is unknown. Look up the payout number there, then try again or record the result.',
      ),
      calls?.last_error,
    );
  if (calls?.last_error && calls.next_at)
    return banner(
      'warn',
      t('The call to the provider failed. Next attempt: {time}.', { time: ago(calls.next_at) }),
      calls.last_error,
    );
  if (status === 'PAYING') return banner('', t('The payout is complete when the agent has confirmed it in WeChat.'));
  if (status !== 'REQUESTED')
    return banner(
      status === 'FAILED' ? 'bad' : '',
      t('Nothing was paid. The amount has returned to the agent’s balance.'),
      reason,
    );
  if (agent_owed?.amount)
    return banner(
      'bad',
      t('The agent owes {amount} after refunds, so this cannot be approved. Rejecting it pays the debt from its amount.', {
        amount: money(agent_owed),
      }),
    );
  if (withdrawal.is_account_unconfirmed)
    return banner('warn', t('Somebody else has entered this new account. The agent or an owner has to confirm it first.'));
  if (needsOther)
    return banner('warn', t('You have requested or approved this withdrawal, so somebody else has to approve it now.'));
  return (
    approvals_required > 1 && banner('warn', t('This amount needs two approvals. It has {n} so far.', { n: approved_by.length }))
  );
}

/** @param {{ of: Withdrawal }} props */
function Payout({ of: withdrawal }) {
  const { status, channel, amount, fee, payout, account, is_account_whole, payee_check, payout_no, reference } = withdrawal;
  // A copy button before the approval would invite an early payment.
  const isToSend = status === 'APPROVED' && is_account_whole;
  const isTooEarly = status === 'REQUESTED' && is_account_whole;
  const copy = (/** @type {string} */ what) => t('Copy: {what}', { what });
  const part = (/** @type {string} */ label, /** @type {string | null | undefined} */ text) =>
    text && [label, isToSend ? copyable(text, copy(label)) : text];
  const payee = { FIRST: t('First payout to an account'), SAME: t('Same account as last time'), CHANGED: t('Account changed') };
  const isHidden =
    account && !is_account_whole && channel !== 'wechat' && status === 'APPROVED' && !withdrawal.agent_owed?.amount;
  return html`
    <${Card}
      title=${payoutChannel(channel).name}
      end=${payee_check && html`<${Badge} tone=${{ FIRST: '', SAME: 'good', CHANGED: 'bad' }[payee_check]}>${payee[payee_check]}<//>`}
      foot=${
        isHidden
          ? t('The whole account is shown only to those who approve withdrawals, and not while payouts are stopped.')
          : isTooEarly && t('Send nothing yet. After the approval, you can copy the name, the account and the amount here.')
      }>
      <${Pairs}
        of=${[
          part(t('Payee’s name'), account?.name),
          part(t('Payee’s bank'), account?.bank),
          part(t('Payee’s account'), account?.number),
          fee.amount > 0 && [t('Taken from the balance'), money(amount)],
          fee.amount > 0 && [t('Withdrawal fee'), money(negative(fee))],
          [
            t('The agent gets'),
            html`<span class="line copyable">
              <b class="strong">${money(payout)}</b>
              ${isToSend && html`<${Copy} text=${major(payout)} label=${copy(t('Amount'))} />`}
            </span>`,
          ],
          account && [t('Payout number'), status === 'REQUESTED' ? payout_no : copyable(payout_no, copy(t('Payout number')))],
          reference && [t('Reference'), reference],
        ]}
      />
    <//>
  `;
}

/** @param {{ of: Withdrawal }} props */
function Standing({ of: withdrawal }) {
  const { currency } = withdrawal.amount;
  const { data, error } = useResource(`/agents/${withdrawal.agent_id}/balance`, { currency });
  if (!data) return html`<${UnloadedCard} error=${error} />`;
  /** @type {import('../../browser/types').AgentBalance} */
  const { available, withdrawing, frozen, owed, totals } = data;
  const total = (/** @type {string} */ label, /** @type {number} */ amount) =>
    amount !== 0 && [label, money({ amount, currency })];
  return html`
    <${Card}
      label=${t('Agent')}
      title=${agentLink(withdrawal)}
      end=${
        withdrawal.agent_status === 'INACTIVE' && html`
          <${Badge} tone="warn" glyph="stop">
            ${t('Agent deactivated')}
          <//>
        `
      }>
      <${Pairs}
        end
        of=${[
          [t('Can be withdrawn'), money(available)],
          [t('Withdrawals in progress'), money(withdrawing)],
          [t('Awaiting release'), money(frozen)],
          owed.amount > 0 && [t('Owes money'), html`<b class="strong bad">${money(owed)}</b>`],
          total(t('Commissions released'), totals.released_minor),
          total(t('Commissions taken back'), -totals.reversed_minor),
          total(t('Corrections'), totals.adjusted_minor),
          total(t('Withdrawals paid'), -totals.withdrawn_minor),
        ]}
      />
    <//>
  `;
}

/** @param {{ of: Withdrawal }} props */
function Others({ of: { id, agent_id } }) {
  const { data, error } = useResource('/withdrawals', { agent_id, limit: OTHERS_MAX });
  if (!data) return html`<${UnloadedCard} error=${error} rows=${2} />`;
  /** @type {Withdrawal[]} */
  const others = data.data.filter((/** @type {Withdrawal} */ one) => one.id !== id);
  return html`
    <${Card}
      flush=${others.length > 0}
      title=${t('Other withdrawals of this agent')}
      end=${
        data.has_more && html`
          <a class="small" href=${href('/withdrawals', { agent_id })}>
            ${t('Show all')}
          </a>
        `
      }>
      ${others.map(one => html`
        <${MoneyRow}
          key=${one.id}
          icon=${payoutChannel(one.channel).icon}
          name=${time(one.created_at)}
          to=${href(`/withdrawals/${one.id}`)}
          note=${[payoutChannel(one.channel).name, one.account && `…${one.account.number.slice(-4)}`].filter(Boolean).join(' ')}
          badge=${withdrawalBadge(one)}
          amount=${one.amount}
        />
      `)}
      ${!others.length && html`<p class="dim">${t('This is the first one.')}</p>`}
    <//>
  `;
}

/** @param {{ id: string }} props */
export default function WithdrawalPage({ id }) {
  const [path, back] = [`/withdrawals/${id}`, ['/withdrawals', t('Withdrawals')]];
  const { data, error } = useResource(path);
  const [isHeld, isOwnRequest] = [useIsHeld(), useNeedsOther()];
  const worksAlone = useWorksAlone();
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {Withdrawal} */
  const withdrawal = worksAlone ? { ...data, approvals_required: 1 } : data;
  const { status, requested_by, approved_by, closed_by, paid_at } = withdrawal;
  const needsOther =
    !worksAlone &&
    may('withdrawals:approve') &&
    (isOwnRequest(requested_by) || approved_by.includes(session.value?.staff.id ?? ''));
  const person = (/** @type {string} */ label, /** @type {string | null} */ who) =>
    who && [label, who.startsWith('acc_') ? withdrawal.agent_name : html`<${Principal} id=${who} />`];
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      object=${id}
      title=${t('Withdrawal of {amount}', { amount: money(withdrawal.amount) })}
      badge=${withdrawalBadge(withdrawal)}
      note=${`${time(withdrawal.created_at)} · ${withdrawal.agent_name}`}
      actions=${html`<${ActionButtons} of=${steps(withdrawal, { isHeld, needsOther })} path=${path} needs="withdrawals:approve" />`}>
      <${PayoutGuard} />
      ${['REQUESTED', 'APPROVED'].includes(status) && html`<${ChangedPayee} of=${withdrawal} />`}
      ${!(isHeld && status === 'APPROVED') && html`<${NextStep} of=${withdrawal} needsOther=${needsOther} />`}
      <div class="beside">
        <div class="stack">
          <${Origins} of=${withdrawal} />
          <${Payout} of=${withdrawal} />
          <${Others} of=${withdrawal} />
        </div>
        <div class="stack">
          <${Standing} of=${withdrawal} />
          <${Card} title=${t('Record')}>
            <${Pairs}
              end
              of=${[
                person(t('Requested by'), requested_by),
                ...approved_by.map(who => person(t('Approved by'), who)),
                person(t('Closed by'), closed_by),
                paid_at && [t('Paid out'), time(paid_at)],
                [t('Updated'), html`<${Time} at=${withdrawal.updated_at} exact />`],
                logEntry(withdrawal.log_index),
              ]}
            />
          <//>
        </div>
      </div>
    <//>
  `;
}
