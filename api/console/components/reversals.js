// What the pages about disputes and refunds at a provider have in common.

import { money, time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { pageOfDocument, useOfOrder } from './payments.js';
import { Banner } from './state.js';

/** @typedef {import('../../browser/types').Reversal} Reversal */
/** @typedef {import('../../browser/types').Refund} Refund */

/** @param {Reversal} reversal */
export function reversalTitle({ kind, amount }) {
  const name = kind === 'DISPUTE' ? t('Dispute') : t('Refund at the provider');
  return amount ? `${name} · ${money(amount)}` : name;
}

/** Whether a failed refund is owed because the money of a dispute has come back. @param {Refund} refund @param {Reversal} reversal */
export const isOwedAfter = ({ status, cause, payouts }, { kind, returned_at, payment_id, provider_ref }) =>
  status === 'FAILED' &&
  kind === 'DISPUTE' &&
  !!returned_at &&
  payouts.some(
    one =>
      one.bounced &&
      one.payment_id === payment_id &&
      (['CHARGEBACK', 'SURPLUS'].includes(cause) || one.provider_ref === provider_ref),
  );

/** @param {Refund} refund */
export function owedText({ amount, payouts }) {
  const failed = payouts.filter(one => one.status === 'FAILED');
  const minor = failed.reduce((sum, one) => sum + one.amount.amount - (one.set_off_minor ?? 0), 0);
  return t('You owe the buyer {amount}, because the money of a won dispute has come back to you.', {
    amount: money({ ...amount, amount: minor }),
  });
}

/**
 * Returns the tone of a reversal, and what staff have to do about it.
 * @param {Reversal} reversal @param {Refund[]} refunds Those of its order. @returns {[string | undefined, string]}
 */
export function reversalAdvice(reversal, refunds) {
  const { status, respond_by, refund_nos, amount, won_minor, unsettled_minor, review } = reversal;
  if (amount && unsettled_minor && !review)
    return [
      'bad',
      t(
        '{amount} of this lost dispute has come back, and the buyer may be owed a part of it. Compare what the buyer has paid and got back with the goods that they keep, including replacements. Decide open cases and refunds first. Pay the rest by a refund, a credit to the wallet or a transfer, then mark this as reviewed.',
        { amount: money({ ...amount, amount: unsettled_minor }) },
      ),
    ];
  if (status === 'LOST' && amount && won_minor)
    return [
      'warn',
      t('{amount} has come back to you. The bank has returned the rest to the buyer.', {
        amount: money({ ...amount, amount: won_minor }),
      }),
    ];
  if (status === 'WON' && refunds.some(one => isOwedAfter(one, reversal)))
    return ['warn', t('The money is back, but the buyer is still waiting for a refund.')];
  if (reversal.provider_ref.startsWith('invalid:'))
    return [
      'bad',
      t('The app has reported a refund or dispute that can’t be booked. Look it up at the provider before you ship.'),
    ];
  const deadline = respond_by ? ` ${t('Respond by {time}.', { time: time(respond_by) })}` : '';
  /** @type {Record<Reversal['status'], [string | undefined, string]>} */
  const advice = {
    SUSPECTED: [
      'bad',
      t('The provider shows a refund, but not its amount. Look it up there. You can book it from the day’s statement.'),
    ],
    REFUNDED: [
      'warn',
      refund_nos.length
        ? t('This refund was made at the provider, and is booked. Check that it was meant, and what is still to be shipped.')
        : t('This refund was made at the provider. It doesn’t fit what is left of the order, so it is booked as a loss.'),
    ],
    FAILED: ['bad', t('This refund did not reach the buyer. Check the order for a refund that you still owe.')],
    INQUIRY: [
      'warn',
      t('The buyer’s bank is asking about this payment. Respond at the provider, or refund the order.') + deadline,
    ],
    DISMISSED: ['good', t('The bank has closed its inquiry. If the order is on hold, you can release it.')],
    OPEN: [
      'bad',
      t(
        'The buyer disputes this payment, and the provider withholds the money. Send your evidence there. The order can’t be refunded until the dispute is decided.',
      ) + deadline,
    ],
    LOST: ['bad', t('The bank has returned the money to the buyer. Do not refund it again.')],
    WON: [
      'good',
      refund_nos.length && !unsettled_minor
        ? t(
            'The bank has revised its decision, and the money is back. If the buyer is owed a part of it, the order already has a refund for that. Check whether the order is on hold.',
          )
        : t('The money is back. If the order is on hold, you can release it.'),
    ],
  };
  return advice[status];
}

/** Shows the refunds that won disputes have left to pay. @param {{ refunds: Refund[], reversals: Reversal[] }} props */
export const OwedNotices = ({ refunds, reversals }) =>
  refunds
    .filter(refund => reversals.some(one => isOwedAfter(refund, one)))
    .map(refund => html`
      <${Banner} key=${refund.id} tone="bad" text=${owedText(refund)}>
        <a href=${pageOfDocument(refund.id)}>${t('Open refund')}</a>
      <//>
    `);

/** Shows the reversals of an order that are undecided or not reviewed, and the refunds that they have left to pay. @param {{ orderNo?: string, paymentId?: string }} props */
export function ReversalNotices({ orderNo, paymentId }) {
  /** @type {Reversal[]} */
  const all = useOfOrder('/reversals', orderNo) ?? [];
  const refunds = useOfOrder('/refunds', all.length ? orderNo : undefined) ?? [];
  const own = all.filter(one => !paymentId || one.payment_id === paymentId);
  const notices = own
    .filter(one => paymentId || !one.review || one.blocks_refunds)
    .map(one => {
      const [tone, detail] = reversalAdvice(one, refunds);
      return html`
        <${Banner} key=${one.id} tone=${tone} text=${reversalTitle(one)} detail=${detail}>
          <a href=${href(`/reversals/${one.id}`)}>${t('Details')}</a>
        <//>
      `;
    });
  return html`
    <${OwedNotices} refunds=${refunds} reversals=${own} />
    ${notices}
  `;
}

/** @param {{ of: { test?: boolean } }} props */
export const TestNotice = ({ of }) => of.test && html`<${Banner} tone="warn" text=${t('Test payment: no real money was collected.')} />`;
