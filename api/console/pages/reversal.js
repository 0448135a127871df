// One dispute, or one refund that was made at the provider: what has happened, and what to do.

import { useResource } from '../lib/api.js';
import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { reversalStatuses } from '../lib/payments.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { statusBadge } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { Card, Page, Pairs, UnloadedPage } from '../components/page.js';
import { copyable, methodName, pageOfDocument, Principal, RecordCard, useOfOrder } from '../components/payments.js';
import { OwedNotices, reversalAdvice, reversalTitle } from '../components/reversals.js';
import { AffectedOrders } from '../components/shortfalls.js';
import { Banner } from '../components/state.js';
import { OrderBadge, useNeedsNoParcel } from './order/status.js';

/** Returns the usual reasons of Stripe and PayPal in words, and all others as they are. @param {string} reason */
const reasonText = reason =>
  ({
    fraudulent: t('The cardholder did not make this payment'),
    unrecognized: t('The cardholder does not recognise this payment'),
    duplicate: t('Paid twice'),
    product_not_received: t('The goods did not arrive'),
    product_unacceptable: t('The goods were not as described'),
    credit_not_processed: t('A promised refund did not arrive'),
    requested_by_customer: t('The buyer asked for it'),
    UNAUTHORISED: t('The cardholder did not make this payment'),
    DUPLICATE_TRANSACTION: t('Paid twice'),
    MERCHANDISE_OR_SERVICE_NOT_RECEIVED: t('The goods did not arrive'),
    MERCHANDISE_OR_SERVICE_NOT_AS_DESCRIBED: t('The goods were not as described'),
    CREDIT_NOT_PROCESSED: t('A promised refund did not arrive'),
  })[reason] ?? reason;

/** @param {{ id: string }} props */
export default function ReversalPage({ id }) {
  const [path, back] = [`/reversals/${id}`, ['/reversals', t('Disputes')]];
  const { data, error } = useResource(path);
  const { data: order } = useResource(data && may('orders:read') && `/orders/${data.order_no}`);
  const needsNoParcel = useNeedsNoParcel(order);
  const refunds = useOfOrder('/refunds', data?.order_no) ?? [];
  if (!data) return html`<${UnloadedPage} back=${back} error=${error} />`;

  /** @type {import('../../browser/types').Reversal} */
  const reversal = data;
  const { review, amount, excess_minor, unsettled_minor } = reversal;
  const [tone, text] = reversalAdvice(reversal, refunds);
  /** @type {import('../components/actions.js').Action} */
  const markReviewed = {
    path: 'review',
    when: !review,
    main: true,
    icon: 'check',
    label: t('Mark as reviewed'),
    note:
      reversal.status === 'SUSPECTED'
        ? t('The order can then be refunded again, although this refund is not booked. Do not pay the buyer twice.')
        : t('It leaves your tasks until the provider reports news. An order on hold stays on hold.'),
    done: t('Reviewed'),
    form: field => html`<${Text} autofocus ...${field('note', t('Explanation'))} />`,
  };
  const link = (/** @type {string} */ to, /** @type {string} */ name) => html`<a href=${pageOfDocument(to)}>${name}</a>`;
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      object=${id}
      title=${reversalTitle(reversal)}
      badge=${statusBadge(reversalStatuses(), reversal.status)}
      note=${time(reversal.created_at)}
      actions=${html`<${ActionButtons} of=${[markReviewed]} path=${path} needs="payments:write" />`}>
      <${OwedNotices} refunds=${refunds} reversals=${[reversal]} />
      <${Banner} tone=${tone} text=${text}>
        ${order && !!unsettled_minor && !review && may('wallets:write') && html`
          <a href=${href(`/customers/${order.user_id}`)}>${t('Wallet')}</a>
        `}
      <//>
      <${AffectedOrders} orderNo=${reversal.order_no} />
      <div class="beside">
        <${Card} title=${t('Details')}>
          <${Pairs}
            of=${[
              [t('Payment'), link(reversal.payment_id, methodName(reversal.provider))],
              reversal.provider_ref && [t('Provider’s number'), copyable(reversal.provider_ref)],
              reversal.reason && [t('Reason'), reasonText(reversal.reason)],
              reversal.withdrawn_at && [t('Money withdrawn'), time(reversal.withdrawn_at)],
              reversal.returned_at && [t('Money returned'), time(reversal.returned_at)],
              reversal.refund_id && [t('Booked as'), link(reversal.refund_id, t('Refund'))],
              amount && !!reversal.won_minor && [t('Returned to you'), money({ ...amount, amount: reversal.won_minor })],
              amount && excess_minor > 0 && [t('Beyond what was left of the order'), money({ ...amount, amount: excess_minor })],
              amount && !!unsettled_minor && [t('May be owed in part'), money({ ...amount, amount: unsettled_minor })],
              review?.note && [t('Explanation'), review.note],
            ]}
          />
        <//>
        <${RecordCard}
          of=${reversal}
          more=${[
            order && [t('Order status'), html`<${OrderBadge} order=${order} needsNoParcel=${needsNoParcel} />`],
            review && [t('Reviewed by'), html`<${Principal} id=${review.by} />`],
          ]}
        />
      </div>
    <//>
  `;
}
