// An agent's withdrawals: the request with its limits and fee, and what became of earlier ones.

import { Badge } from '../../browser/components/basic.js';
import { Amount, Check, Text } from '../../browser/components/fields.js';
import { money, rateText } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { dateText, Debt, Sums } from './agent-parts.js';
import { get, ownContact, send } from './api.js';
import { Choices } from './choices.js';
import { useForm } from './form.js';
import { bankNumberFault } from './iban.js';
import { Failure, Loaded, Notice, link, useAction } from './page.js';
import { openTransferSheet } from './payment-sheet.js';
import { paymentMethod } from './payment.js';
import { Records } from './records.js';
import { sendOnce } from './send-once.js';
import { isInWechat } from './wechat.js';

/** Interval between reads of a withdrawal that the provider is paying. */
const POLL_MS = 3_000;
/** Maximum number of such reads since the page was opened, or the transfer confirmed. */
const POLLS_MAX = 40;
/** Rejections after which the terms are read again, so that the form can state the limit. */
const LIMITS = ['INSUFFICIENT_BALANCE', 'WITHDRAWAL_BELOW_MIN', 'WITHDRAWAL_LIMIT'];

/** @param {string} id */
function channelOption(id) {
  const { icon, title } = paymentMethod(id === 'wallet' ? 'balance' : id, null);
  return { id, icon, title, note: id === 'wallet' && t('Credit for purchases in this shop') };
}

/** Returns the labels of the account's fields that a payout needs. @param {string} channel @param {number} minor @param {any} terms */
function payeeFields(channel, minor, { wechat }) {
  const name = t('Account holder');
  if (channel === 'bank_transfer') return { name, number: t('Account number or IBAN'), bank: t('Bank') };
  if (channel === 'alipay') return { name, number: t('Alipay account') };
  const needsName = channel === 'wechat' && minor >= wechat.account_name_required_from.amount;
  return needsName ? { name: t('Your real name, as verified in WeChat') } : {};
}

/** Returns the terms with the lower of the shop's limits and the channel's. @param {string} channel @param {any} terms */
function termsOf(channel, terms) {
  if (channel !== 'wechat' || !terms.wechat) return terms;
  const lowest = (/** @type {any[]} */ ...limits) => limits.filter(Boolean).sort((a, b) => a.amount - b.amount)[0];
  const max = lowest(terms.max, terms.wechat.max);
  const left_today = lowest(terms.left_today, terms.wechat.left_today);
  return { ...terms, max, left_today, withdrawable: lowest(terms.withdrawable, max, left_today) };
}

/** @param {string} channel @param {number} minor @param {any} terms */
function amountFault(channel, minor, terms) {
  const { currency, min, wechat, withdrawable } = termsOf(channel, terms);
  if (minor > withdrawable.amount) return t('You can withdraw up to {amount} now.', { amount: money(withdrawable) });
  const amount = Math.max(min?.amount ?? 1, channel === 'wechat' && wechat ? wechat.min.amount : 1);
  return minor < amount && t('Withdraw at least {amount}.', { amount: money({ amount, currency }) });
}

/** @param {string} typed */
function numberFault(typed) {
  const fault = typed ? bankNumberFault(typed) : undefined;
  if (fault === 'IBAN') return t('This IBAN is incomplete or has a typing error.');
  return fault && t('An account number has digits, and may have letters, spaces and hyphens.');
}

/** The last step before a request is sent. @param {{ form: any, rows: string[][], payout: any, onSend: () => Promise<void>, onBack: () => void }} props */
function Review({ form, rows, payout, onSend, onBack }) {
  const heading = useRef(/** @type {any} */ (null));
  useEffect(() => heading.current.focus(), []);
  return html`
    <form class="panel withdrawal-check" ...${form.submits(onSend)}>
      <h2 ref=${heading} tabindex="-1">
        ${t('Check your withdrawal')}
      </h2>
      <${Sums} rows=${rows} total=${[t('You receive'), money(payout)]} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${form.isBusy}>
        ${t('Confirm withdrawal')}
      </button>
      <button type="button" class="btn" data-kind="quiet" disabled=${form.isBusy} onClick=${onBack}>
        ${t('Back')}
      </button>
    </form>
  `;
}

/** @param {{ first: any, owed: any, earlier: any[], reload: () => Promise<any>, onSent: () => void }} props `earlier` has the latest withdrawals. */
function Request({ first, owed, earlier, reload, onSent }) {
  const [terms, setTerms] = useState(first);
  const { currency, channels, fee_bps, min, available } = terms;
  const form = useForm({ name: ownContact().name, channel: earlier[0]?.channel });
  const [isReviewing, setReviewing] = useState(false);
  const [wantsSame, setWantsSame] = useState(/** @type {boolean | undefined} */ (undefined));
  const [amount, setAmount] = useState(/** @type {any} */ ({ currency }));
  const channel = channels.includes(form.values.channel) ? form.values.channel : channels[0];
  const { max, left_today, withdrawable } = termsOf(channel, terms);
  const feeMinor = Number((BigInt(amount.amount ?? 0) * BigInt(fee_bps)) / 10_000n);
  const payoutMinor = (amount.amount ?? 0) - feeMinor;
  const fault = amountFault(channel, amount.amount, terms);
  const last = channel !== 'wechat' && earlier.find(one => !one.is_account_unconfirmed && one.channel === channel && one.account);
  // The account may be the reason for a failure or a rejection.
  const isSame = !!last && (wantsSame ?? !['FAILED', 'REJECTED'].includes(last.status));
  const accountFault = channel === 'bank_transfer' && !isSame && numberFault(form.values.number?.trim());
  const fields = Object.entries(payeeFields(channel, amount.amount ?? 0, terms)).filter(() => !isSame);
  const request = async () => {
    const account = Object.fromEntries(fields.map(([name]) => [name, form.values[name].trim()]));
    const payee = isSame ? { same_account_as: last.id } : { account };
    await sendOnce('/withdrawals', { amount, channel, ...payee }).then(onSent, async problem => {
      setReviewing(false);
      if (!LIMITS.includes(problem.code)) throw problem;
      const present = await reload();
      setTerms(present);
      if (!amountFault(channel, amount.amount, present)) throw problem;
    });
  };
  const feeRow = [t('Fee ({rate})', { rate: rateText(fee_bps) }), money({ amount: feeMinor, currency })];
  if (isReviewing) {
    const rows = [
      [t('Payment method'), channelOption(channel).title],
      ...(isSame ? [[t('Receiving account'), last.account.number]] : fields.map(([name, label]) => [label, form.values[name]])),
      [t('Amount'), money(amount)],
      feeRow,
    ];
    const payout = { amount: payoutMinor, currency };
    return html`<${Review} ...${{ form, rows, payout }} onSend=${request} onBack=${() => setReviewing(false)} />`;
  }
  const limits = [
    [t('Available'), available],
    [t('Minimum per withdrawal'), min],
    [t('Maximum per withdrawal'), max],
    [t('Left today'), left_today],
  ];
  return html`
    <form class="panel" ...${form.submits(async () => setReviewing(true))}>
      <h2>${t('Withdraw money')}</h2>
      <${Sums} rows=${limits.filter(([, limit]) => limit).map(([label, limit]) => [label, money(limit)])} />
      ${owed.amount ? html`
        <${Debt} owed=${owed} />
      ` : !channels.length || !terms.withdrawable.amount ? html`
        <${Notice}
          text=${
            channels.length
              ? t('You have nothing to withdraw at the moment.')
              : t('This is not possible online at the moment. Please contact the shop.')
          }
        />
      ` : html`
        <${Amount} label=${t('Amount')} value=${amount} fault=${fault} onInput=${setAmount} />
        <div>
          <button type="button" class="btn" onClick=${() => setAmount(withdrawable)}>
            ${t('Use the largest amount')}
          </button>
        </div>
        <fieldset aria-label=${t('Payment method')}>
          <${Choices} ...${form.field('channel')} value=${channel} options=${channels.map(channelOption)} />
        </fieldset>
        ${last && html`
          <${Check}
            label=${t('The same account as last time ({account})', { account: last.account.number })}
            value=${isSame}
            onInput=${setWantsSame}
          />
        `}
        ${fields.map(([name, label]) => html`
          <${Text}
            key=${name}
            label=${label}
            maxlength="100"
            required
            ...${form.field(name)}
            ...${(name === 'number' && accountFault && { fault: accountFault })}
          />
        `)}
        <${Sums} rows=${[feeRow]} total=${[t('You receive'), money({ amount: payoutMinor, currency })]} />
        ${form.problem?.details.reason === 'OPENID' ? html`
          <${Notice} tone="bad" text=${t('Please link WeChat to your account first.')}>
            <a href=${`${link('/account')}#profile`}>${t('Profile')}</a>
          <//>
        ` : html`
          <${Failure} of=${form.problem} />
        `}
        <button
          class="btn"
          data-kind="main"
          data-size="l"
          aria-busy=${form.isBusy}
          disabled=${!amount.amount || !!fault || !!accountFault}>
          ${t('Request withdrawal')}
        </button>
      `}
    </form>
  `;
}

/** @param {{ first: any, onChange: () => void }} props */
function Withdrawal({ first, onChange }) {
  const [withdrawal, setWithdrawal] = useState(first);
  const { id, status, amount, fee, channel, account, reason, closed_by, action, created_at } = withdrawal;
  const [sheet, setSheet] = useState('');
  const { isBusy, problem, on } = useAction();
  const read = async () => setWithdrawal(await get(`/withdrawals/${id}`));
  useEffect(() => {
    if (status !== 'PAYING') return;
    let polls = 0;
    const timer = setInterval(() => (++polls > POLLS_MAX ? clearInterval(timer) : read().catch(() => {})), POLL_MS);
    return () => clearInterval(timer);
  }, [status, sheet]);
  const cancel = async () => {
    if (!confirm(t('Cancel this withdrawal?'))) return;
    // It may have been approved meanwhile.
    await send('POST', `/withdrawals/${id}/cancel`, {}).finally(read);
    onChange();
  };
  const confirmAccount = () => send('POST', `/withdrawals/${id}/confirm-account`, {}).finally(read);
  /** @type {Record<string, string[]>} */
  const statuses = {
    REQUESTED: [t('In review'), 'warn'],
    APPROVED: [t('Approved'), 'info'],
    PAYING: [t('Being paid out'), 'info'],
    PAID: [t('Paid out'), 'good'],
    REJECTED: [t('Declined'), 'bad'],
    FAILED: [t('Failed'), 'bad'],
    CANCELLED: [t('Cancelled'), ''],
  };
  const [label, tone] = statuses[status];
  const why =
    status === 'FAILED' && !closed_by
      ? t('WeChat did not complete the transfer, or it was not confirmed in time. Try again, or contact the shop.')
      : reason;
  const notes = [
    dateText(created_at),
    channel !== 'wechat' && account?.number,
    fee.amount && t('Fee: {amount}', { amount: money(fee) }),
  ];
  return html`
    <span class="two-lines">
      <b>${channelOption(channel).title}</b>
      <small class="faint">${notes.filter(Boolean).join(' · ')}</small>
    </span>
    <span class="two-lines amount">
      <b>${money(amount)}</b>
      <${Badge} tone=${tone}>${label}<//>
    </span>
    <div class="whole stack" data-gap="s">
      ${tone === 'bad' && html`<p class="small dim">${t('The amount is back in your balance.')}</p>`}
      ${tone === 'bad' && why && html`<p class="small">${t('Reason: {reason}', { reason: why })}</p>`}
      ${status === 'REQUESTED' && withdrawal.is_account_unconfirmed && html`
        <${Notice} tone="warn" text=${t('This was requested to a new account. Confirm it only if it is yours.')} />
        <p>${[account.name, account.bank, account.number].filter(Boolean).join(' · ')}</p>
        <button class="btn" data-kind="main" aria-busy=${isBusy} onClick=${on(confirmAccount)}>
          ${t('This is my account')}
        </button>
      `}
      ${status === 'REQUESTED' && html`
        <div>
          <button class="btn" aria-busy=${isBusy} onClick=${on(cancel)}>
            ${t('Cancel withdrawal')}
          </button>
        </div>
      `}
      ${action && sheet !== 'DONE' && html`
        <${Notice} tone="warn" text=${t('Confirm this transfer within 24 hours, on this page inside WeChat.')} />
        ${sheet === 'FAILED' && html`
          <${Notice} tone="bad" text=${t('WeChat could not open the transfer. Update WeChat, or try the shop’s mini program.')} />
        `}
        ${isInWechat() && html`
          <button
            class="btn"
            data-kind="main"
            data-size="l"
            aria-busy=${isBusy}
            onClick=${on(() => openTransferSheet(action).then(setSheet))}>
            ${t('Confirm transfer')}
          </button>
        `}
      `}
      <${Failure} of=${problem} />
    </div>
  `;
}

/** @param {import('./agent-parts.js').TabProps} props */
export function Withdrawals({ agent, currency }) {
  const [{ changes, isSent }, setState] = useState({ changes: 0, isSent: false });
  const changed = (/** @type {boolean} */ isSent) => () => setState({ changes: changes + 1, isSent });
  const terms = () => get(`/agents/${agent.id}/withdrawal-terms?currency=${currency}`);
  const load = () => Promise.all([terms(), get(`/agents/${agent.id}/balance?currency=${currency}`), get('/withdrawals')]);
  return html`
    <div key=${changes} class="halves-buyer">
      <section>
        ${isSent && html`<${Notice} tone="good" text=${t('We have your request, and will review it.')} />`}
        <${Loaded} load=${load}>
          ${(/** @type {any[]} */ [first, { owed }, { data }]) => html`
            <${Request} first=${first} owed=${owed} earlier=${data} reload=${terms} onSent=${changed(true)} />
          `}
        <//>
      </section>
      <section>
        <h2>${t('Withdrawals')}</h2>
        <${Records} path="/withdrawals" none=${t('Nothing here yet.')}>
          ${(/** @type {any} */ first) => html`<${Withdrawal} first=${first} onChange=${changed(false)} />`}
        <//>
      </section>
    </div>
  `;
}
