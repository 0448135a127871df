// The usual end of a return in one dialog: the goods are back and fine, and the buyer gets the money.

import { get, refresh, send, useResource } from '../../lib/api.js';
import { home, money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { isRefundable } from '../../../browser/lib/orders.js';
import { isManual } from '../../lib/payments.js';
import { go } from '../../../browser/lib/router.js';
import { may, session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { useIsOwnReceipt, useWorksAlone } from '../../components/approval.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check } from '../../../browser/components/fields.js';
import { flagBanner } from './words.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */
/** @typedef {import('../../../browser/types').Order} Order */

/** @param {Case} one @param {Order} [order] @returns {import('./steps.js').Step} */
export const receiveAndRefund = (one, order) => ({
  path: 'receive',
  when: one.type === 'RETURN_REFUND' && !!order && isRefundable(order) && !one.personalised_line_ids,
  needs: 'aftersales:write',
  main: true,
  icon: 'undo-2',
  label: t('Receive and refund'),
  dialog: onClose => html`<${ReceiveAndRefund} ...${{ one, order, onClose }} />`,
});

/**
 * Takes the steps that are left, so that a second try continues after a failure.
 * @param {Case} shown @param {boolean} isPaidBack @param {boolean} approves
 */
async function settle(shown, isPaidBack, approves) {
  const path = `/aftersales/${shown.id}`;
  /** @type {Case} */
  let one = (await get(path)).body;
  if (one.amount.amount !== shown.amount.amount) {
    refresh();
    throw new Error(t('The refund is now {amount}. Check it and try again.', { amount: money(one.amount) }));
  }

  if (one.allowed_actions?.includes('receive')) one = await send('POST', `${path}/receive`, {});
  if (one.status === 'RECEIVED') one = await send('POST', `${path}/inspect`, { disposition: 'GOOD' });
  const isRefunded = ['REFUNDING', 'REFUNDED'].includes(one.status);
  if (!isRefunded) one = await send('POST', `${path}/refund`, { expected_amount: shown.amount });

  const waiting = one.refunds.find(({ status }) => status === 'REQUESTED');
  if (waiting && approves) await send('POST', `/refunds/${waiting.id}/approve`, {});
  if (!isPaidBack) return;

  const open = one.refunds.filter(({ status }) => !['SUCCEEDED', 'REJECTED'].includes(status));
  for (const { id } of open) {
    /** @type {import('../../../browser/types').Refund} */
    const refund = (await get(`/refunds/${id}`)).body;
    const isAsShown = refund.allowed_actions?.includes('confirm') && !refund.payouts.some(payout => payout.set_off_minor);
    if (!isAsShown) return go(`/refunds/${id}`);
    await send('POST', `/refunds/${id}/confirm`, {});
  }
}

/**
 * `isFinal` says that the amount is certain to be paid as shown: without a second person, and without a debt.
 * @param {Case} one @param {Order} order @param {boolean} worksAlone
 */
function useOutlook(one, order, worksAlone) {
  const { data: limits } = useResource(may('settings:read') && '/config/refunds');
  const { data: buyer } = useResource(may('customers:read') && `/customers/${one.customer_id}`);
  if (!limits || !buyer) return { isFinal: false, needsApproval: false };

  const refunded = one.amount.amount + (order.refunded?.amount ?? 0);
  const limit = limits.approval_above_minor;
  const isBelowApproval = limit === null || (one.amount.currency === home.value && refunded <= limit);
  const hasDailyLimit = typeof limits.refunds_daily_limit_minor === 'number' && session.value?.staff.role !== 'OWNER';
  const mayHaveDebt = !!buyer.agent_id || !!order.restock_agent_id;
  return { isFinal: (isBelowApproval || worksAlone) && !hasDailyLimit && !mayHaveDebt, needsApproval: !isBelowApproval };
}

/** @param {{ one: Case, order: Order, onClose: () => void }} props */
function ReceiveAndRefund({ one, order, onClose }) {
  const isOwnReceipt = useIsOwnReceipt(order);
  const isPaidByHand = order.receipts?.length === 1 && isManual(order.receipts[0].provider) && !order.replaces;
  const worksAlone = useWorksAlone();
  const { isFinal, needsApproval } = useOutlook(one, order, worksAlone);
  const mayRecord = isPaidByHand && isFinal && may('wallets:write') && !isOwnReceipt;
  return html`
    <${FormDialog}
      title=${t('Receive and refund')}
      note=${t('All items go back on sale. If some are damaged or missing, or for another amount, use “Receive return”.')}
      verb=${t('Refund {amount}', { amount: money(one.amount) })}
      done=${t('Refund started')}
      write=${(/** @type {{ paid_back?: boolean }} */ values) => settle(one, !!values.paid_back, needsApproval && worksAlone)}
      onClose=${onClose}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        ${flagBanner(one)}
        ${needsApproval && html`
          <p>
            ${worksAlone
              ? t('This amount needs an approval. You work alone, so this step approves it too.')
              : t('Nothing is paid until a second person approves this refund.')}
          </p>
        `}
        ${mayRecord && html`
          <${Check}
            ...${field('paid_back', t('I have paid the money back'))}
            help=${t('Otherwise it stays a task until you record it.')}
          />
        `}
      `}
    <//>
  `;
}
