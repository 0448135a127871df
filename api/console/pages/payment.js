// One attempt to pay, with the numbers under which its provider knows it.

import { useResource } from '../lib/api.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isManual, isOnline, reversalStatuses } from '../lib/payments.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons, Button, usePost } from '../components/actions.js';
import { Select } from '../../browser/components/fields.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { CallNotice, copyable, methodName, paymentBadge, RecordCard, refundRow, useOfOrder } from '../components/payments.js';
import { ReversalNotices, TestNotice } from '../components/reversals.js';
import { Banner } from '../components/state.js';
import { receiptActions } from './order/actions.js';

/** @param {{ no: string }} props */
export default function PaymentPage({ no }) {
  const [path, back] = [`/payments/${no}`, ['/payments/attempts', t('Payments')]];
  const { data, error } = useResource(path);
  /** @type {import('../../browser/types').Refund[]} */
  const ofOrder = useOfOrder('/refunds', data?.order_no) ?? [];
  const awaitsStaff = isManual(data?.provider) && !data.paid_at && may('orders:read');
  const order = useResource(awaitsStaff && `/orders/${data.order_no}`).data;
  const { busy, post, failure } = usePost();
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {import('../../browser/types').PaymentAttempt} */
  const payment = data;
  const refunds = ofOrder.filter(one => one.payouts.some(payout => payout.payment_id === payment.id));
  const isOpen = ['CREATED', 'PENDING'].includes(payment.status);
  const close = {
    path: 'close',
    when: isOpen,
    plain: true,
    danger: true,
    icon: 'circle-x',
    label: t('Close payment'),
    note: t('Its QR code or link stops working. The order stays open, and the buyer can start another payment.'),
    done: t('Closed'),
  };
  const discard = {
    path: 'close',
    when: !isOpen && !payment.paid_at && payment.calls && !payment.calls.next_at,
    plain: true,
    icon: 'check',
    label: t('Mark as resolved'),
    note: t('Do this when you have settled the payment at the provider. It is then no longer listed as a stopped call.'),
    done: t('Resolved'),
  };
  /** @type {import('../components/actions.js').Action} */
  const dispute = {
    path: 'reversals',
    when: payment.provider === 'mock' && payment.paid_at,
    icon: 'shield-check',
    label: t('Simulate a dispute'),
    note: t('The demo provider reports this as if it came from the buyer’s bank.'),
    initial: { provider_ref: 'dispute', status: 'OPEN' },
    form: field => html`
      <${Select} ...${field('status', t('Status'))} options=${['OPEN', 'WON', 'LOST'].map(one => [one, reversalStatuses()[one][0]])} />
    `,
  };
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${t('Payment of {amount}', { amount: money(payment.amount) })}
      badge=${paymentBadge(payment)}
      note=${time(payment.created_at)}
      actions=${
        html`
          ${isOnline(payment.provider) && may('payments:write') && html`
            <${Button} icon="refresh-cw" busy=${busy} onClick=${() => post(`${path}/query`, t('Status requested'))}>
              ${t('Ask the provider')}
            <//>
          `}
          ${awaitsStaff && order && html`
            <${ActionButtons} of=${receiptActions(order)} path=${`/orders/${order.order_no}`} needs="wallets:write" />
          `}
          <${ActionButtons} of=${[close, discard, dispute]} path=${path} needs="payments:write" />
        `
      }>
      ${failure}
      <${CallNotice} of=${payment} />
      <${TestNotice} of=${payment} />
      <${ReversalNotices} orderNo=${payment.order_no} paymentId=${payment.id} />
      ${payment.surplus ? html`
        <${Banner}
          tone="warn"
          text=${t('The order was already paid, changed or cancelled when this money arrived. It is refunded automatically.')}
        />
      ` : (
        payment.late && html`
          <${Banner}
            text=${t('This money arrived after the order had expired. Its items were still available, so the order continues.')}
          />
        `
      )}
      <div class="beside">
        <div class="stack">
          <${Card} title=${t('Details')}>
            <${Pairs}
              of=${[
                [t('Payment method'), methodName(payment.provider)],
                [t('Payment number'), copyable(payment.pay_no)],
                payment.transaction_id && [t('Provider’s number'), copyable(payment.transaction_id)],
                payment.paid_at && [t('Paid'), time(payment.paid_at)],
                isOpen && payment.expires_at && [t('Expires'), time(payment.expires_at)],
                payment.huabei && [
                  t('Huabei instalments'),
                  payment.huabei.interest_free
                    ? t('{n} months interest-free', { n: payment.huabei.months })
                    : t('{n} months', { n: payment.huabei.months }),
                ],
                payment.rounding && [t('Not collected (rounding)'), money(payment.rounding)],
                payment.failure_reason && [t('Reason'), payment.failure_reason],
                payment.refunded.amount > 0 && [t('Refunded'), money(payment.refunded)],
              ]}
            />
          <//>
          ${refunds.length > 0 && html`
            <${Card} title=${t('Refunds')} flush>
              ${refunds.map(refundRow)}
            <//>
          `}
        </div>
        <${RecordCard} of=${payment} />
      </div>
    <//>
  `;
}
