// One refund: what it is for, who approves it, and how it is paid out.

import { useResource } from '../lib/api.js';
import { money, time } from '../../browser/lib/format.js';
import { comma, t } from '../../browser/lib/i18n.js';
import { lineOf } from '../../browser/lib/orders.js';
import { isDeferred, isManual, refundStatuses, shownStatus } from '../lib/payments.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { actorName } from '../components/actor.js';
import { Annotation } from '../components/annotation.js';
import { ownReceiptAdvice, useNeedsOther } from '../components/approval.js';
import { statusBadge } from '../../browser/components/basic.js';
import { paymentMethods } from '../components/choices.js';
import { Select, Text } from '../../browser/components/fields.js';
import { ItemLine } from '../components/item-line.js';
import { Card, Page, UnloadedPage } from '../components/page.js';
import {
  CallNotice,
  methodName,
  MoneyRow,
  pageOfDocument,
  Principal,
  RecordCard,
  RefundFigures,
  refundReason,
  useOfOrder,
} from '../components/payments.js';
import { isOwedAfter, owedText } from '../components/reversals.js';
import { Banner } from '../components/state.js';

/** @typedef {import('../../browser/types').Refund} Refund */

const checkAdvice = () =>
  t('The provider reports a failed payout as paid. Check there first: the buyer may already have the money.');

/** Returns what a payout has to send. @param {Refund['payouts'][number]} payout */
const toSend = ({ amount, set_off_minor = 0 }) => ({ ...amount, amount: amount.amount - set_off_minor });

/** Returns what the provider had returned to the buyer before. @param {Refund} refund */
const setOff = ({ amount, payouts }) => ({
  ...amount,
  amount: payouts.reduce((sum, one) => sum + (one.set_off_minor ?? 0) - (one.debt_minor ?? 0), 0),
});

/** Returns the part that has paid the buyer's debt as an agent. @param {Refund} refund */
const keptForDebt = ({ amount, payouts }) => ({
  ...amount,
  amount: payouts.reduce((sum, one) => sum + (one.debt_minor ?? 0), 0),
});

/** Returns the first payout that waits for staff. @param {Refund} refund */
const stuckPayout = ({ payouts }) =>
  payouts.find(({ status, provider }) => ['FAILED', 'ABNORMAL'].includes(status) || (status === 'PENDING' && isManual(provider)));

/** Explains a refund that is owed after a won dispute; undefined for others. @param {Refund} [refund] @param {import('../../browser/types').Order} [order] */
function useDebt(refund, order) {
  const orderNo = refund?.status === 'FAILED' ? refund.order_no : undefined;
  /** @type {import('../../browser/types').Reversal | undefined} */
  const dispute = useOfOrder('/reversals', orderNo)?.find(one => refund && isOwedAfter(refund, one));
  /** @type {Refund[]} */
  const refunds = useOfOrder('/refunds', dispute?.order_no) ?? [];
  if (!refund || !dispute) return undefined;
  const unpaid = refunds.filter(
    ({ cause, status, amount, created_at }) =>
      cause === 'REQUEST' && status === 'SUCCEEDED' && !amount.amount && Date.parse(created_at) >= Date.parse(dispute.created_at),
  );
  const steps = order?.history.filter(step => unpaid.some(one => one.created_at === step.time)) ?? [];
  const names = [...new Set(steps.map(step => actorName(step)).filter(Boolean))].join(comma());
  const reason = names
    ? t('While the dispute was lost, {names} refunded items without money.', { names })
    : unpaid.length > 0 && t('While the dispute was lost, items were refunded without money.');
  const isCancelled = order?.status === 'CANCELLED';
  return [owedText(refund), reason || (isCancelled && t('The order was cancelled.'))].filter(Boolean).join(' ');
}

/** @param {Refund} refund @param {string} [debt] @returns {import('../components/actions.js').Action[]} */
function actions(refund, debt) {
  const can = (/** @type {string} */ step) => refund.allowed_actions?.some(one => one === step);
  // The payout of a dead letter has no result.
  const payout = stuckPayout(refund) ?? refund.payouts.find(one => one.status !== 'SUCCEEDED');
  const ownProvider = payout && !['bank_transfer', 'cash_on_delivery'].includes(payout.provider) ? payout.provider : undefined;
  const provider = (refund.needs_check ? ownProvider : undefined) ?? [payout?.provider].find(isManual) ?? 'bank_transfer';
  const confirmAdvice = stuckPayout(refund)
    ? t('Do this when you have paid the money back to the buyer.')
    : t('The result at the provider is unknown. Check there that it has not paid, or the buyer gets the money twice.');
  const isUnsent = debt && refund.unsent;
  const retryAdvice = isUnsent
    ? t('Check that this is right before you send the money.')
    : t('First remove the cause at the provider, such as a balance that is too low.');
  return [
    {
      path: 'reject',
      when: can('reject'),
      needs: 'refunds:approve',
      plain: true,
      danger: true,
      icon: 'x',
      label: t('Reject'),
      note: t('No money is paid back, and the order stays as it is.'),
      done: t('Rejected'),
      form: field => html`<${Text} autofocus ...${field('reason', t('Reason'))} />`,
    },
    {
      path: 'approve',
      when: can('approve'),
      needs: 'refunds:approve',
      main: true,
      icon: 'check',
      label: t('Approve'),
      note: t('The money is then paid back. This cannot be undone.'),
      verb: t('Refund {amount}', { amount: money(refund.amount) }),
      done: t('Approved'),
    },
    {
      path: 'retry',
      when: can('retry'),
      main: !refund.needs_check,
      icon: 'refresh-cw',
      label: t('Try again'),
      note: refund.needs_check ? checkAdvice() : [debt, retryAdvice].filter(Boolean).join(' '),
      verb: debt && payout ? t('Refund {amount}', { amount: money(toSend(payout)) }) : t('Try again'),
      done: t('Queued again'),
    },
    {
      path: 'confirm',
      when: can('confirm'),
      needs: 'wallets:write',
      main: true,
      icon: 'banknote',
      label: t('Record as paid back'),
      note: refund.needs_check ? checkAdvice() : confirmAdvice,
      verb: t('Confirm {amount}', { amount: money(payout ? toSend(payout) : refund.amount) }),
      done: t('Refunded'),
      initial: { refund_no: payout?.refund_no, provider },
      body: values => (payout?.debt_minor ? { ...values, amount: toSend(payout) } : values),
      form: field => html`
        <${Select}
          ...${field('provider', t('Payment method'))}
          options=${[
            ['bank_transfer', t('Bank transfer')],
            ['cash_on_delivery', t('Cash')],
            ...(ownProvider ? [[ownProvider, methodName(ownProvider)]] : []),
          ]}
        />
        <${Text} autofocus ...${field('reference', t('Reference'))} help=${t('Such as the number of the transfer or receipt.')} />
      `,
    },
  ];
}

/** Says what the refund is waiting for. @param {{ of: Refund, debt?: string }} props */
function NextStep({ of: refund, debt }) {
  const needsOther = useNeedsOther();
  /** @type {import('../../browser/types').Reversal | undefined} */
  const dispute = useOfOrder('/reversals', isDeferred(refund) ? refund.order_no : undefined)?.find(one => one.blocks_refunds);
  if (shownStatus(refund) === 'UNDONE')
    return html`<${Banner} text=${t('The dispute was won after all, so this refund no longer counts.')} />`;
  if (refund.status === 'REJECTED')
    return html`<${Banner} text=${t('No money is paid back, and the order stays as it is.')} detail=${refund.rejection} />`;
  if (refund.status === 'REQUESTED')
    return html`
      <${Banner}
        tone="warn"
        text=${
          needsOther(refund.requested_by)
            ? t('You requested this refund, so somebody else has to approve it.')
            : t('Nothing is paid until a second person approves this refund.')
        }
      />
    `;
  if (refund.needs_check) return html`<${Banner} tone="bad" text=${checkAdvice()} />`;
  const payout = stuckPayout(refund);
  if (!payout && isDeferred(refund))
    return html`
      <${Banner} tone="warn" text=${t('The payment is disputed. This refund waits for the result, so that the buyer is paid once.')}>
        ${dispute && html`<a href=${href(`/reversals/${dispute.id}`)}>${t('Details')}</a>`}
      <//>
    `;
  const returned = setOff(refund);
  if (!payout)
    return (
      returned.amount > 0 && html`
        <${Banner}
          text=${t('The provider had already returned {amount} to the buyer, so this refund sends only the rest.', {
            amount: money(returned),
          })}
        />
      `
    );
  if (refund.own_receipt) return html`<${Banner} tone="warn" text=${ownReceiptAdvice()} />`;
  if (payout.status === 'PENDING' && payout.debt_minor)
    return html`
      <${Banner}
        tone="warn"
        text=${t('Pay back only {amount}, then confirm the refund. The rest has paid the buyer’s debt as an agent.', {
          amount: money(toSend(payout)),
        })}
      />
    `;
  if (payout.status === 'PENDING') return html`<${Banner} tone="warn" text=${t('Pay it back, then confirm the refund.')} />`;
  const text =
    payout.status === 'FAILED'
      ? t('The buyer has not received the money. Try again, or pay it back yourself and record that.')
      : t('The provider could not credit the buyer. Settle this at the provider before you pay in another way.');
  if (debt && refund.unsent) return html`<${Banner} tone="bad" text=${debt} detail=${text} />`;
  return html`<${Banner} tone="bad" text=${text} detail=${payout.failure} />`;
}

/** @param {{ id: string }} props */
export default function RefundPage({ id }) {
  const [path, back] = [`/refunds/${id}`, ['/refunds', t('Refunds')]];
  const { data, error } = useResource(path);
  const { data: order } = useResource(data && may('orders:read') && `/orders/${data.order_no}`);
  const debt = useDebt(data, order);
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {Refund} */
  const refund = data;
  const person = (/** @type {string} */ label, /** @type {string | null} */ who) => who && [label, html`<${Principal} id=${who} />`];
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      object=${id}
      title=${t('Refund of {amount}', { amount: money(refund.amount) })}
      badge=${statusBadge(refundStatuses(), shownStatus(refund))}
      note=${[time(refund.created_at), refundReason(refund)].filter(Boolean).join(' · ')}
      actions=${html`<${ActionButtons} of=${actions(refund, debt)} path=${path} needs="refunds:write" />`}>
      <${NextStep} of=${refund} debt=${debt} />
      <${CallNotice} of=${refund} canRedeliver=${!refund.needs_check || refund.status === 'SUCCEEDED'} />
      <div class="beside">
        <div class="stack">
          <${Card} title=${t('Details')} note=${refund.restock && t('Put the items back in stock')}>
            <div class="stack">
              ${order &&
                refund.lines.map(line => html`
                  <${ItemLine}
                    key=${line.line_id}
                    of=${lineOf(order, line.line_id)}
                    note=${line.quantity ? t('{n} unit|{n} units', { n: line.quantity }) : t('Part of the price')}>
                    ${money(line.amount)}
                  <//>
                `)}
              <${RefundFigures} of=${refund} />
            </div>
          <//>
          ${refund.status !== 'REJECTED' && refund.payouts.length > 0 && html`
            <${Card} title=${t('Refund to')} flush>
              ${refund.payouts.map(one => html`
                <${MoneyRow}
                  key=${one.refund_no}
                  icon=${paymentMethods()[one.provider]?.icon ?? 'credit-card'}
                  name=${methodName(one.provider)}
                  to=${one.payment_id && pageOfDocument(one.payment_id)}
                  note=${[one.by_hand && t('Paid back outside the shop'), one.provider_ref ?? one.refund_no]
                    .filter(Boolean)
                    .join(' · ')}
                  badge=${refund.status !== 'REQUESTED' && statusBadge(refundStatuses(), one.deferred ? 'DEFERRED' : one.status)}
                  amount=${toSend(one)}
                />
              `)}
              ${keptForDebt(refund).amount > 0 && html`
                <${MoneyRow} icon="percent" name=${t('Set off against the agent’s debt')} amount=${keptForDebt(refund)} />
              `}
              ${setOff(refund).amount > 0 && html`
                <${MoneyRow} icon="undo-2" name=${t('Already returned by the provider')} amount=${setOff(refund)} />
              `}
            <//>
          `}
          <${Annotation} of=${data} />
        </div>
        <${RecordCard}
          of=${refund}
          more=${[
            order && [t('Order total'), money(order.totals.grand_total)],
            order?.refunded && [t('Refunded so far'), money(order.refunded)],
            person(t('Requested by'), refund.requested_by),
            person(t('Reviewed by'), refund.reviewed_by),
          ]}
        />
      </div>
    <//>
  `;
}
