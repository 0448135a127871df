// One attempt to pay an order. Only the shop says whether it was paid, never the platform's sheet.

import type { Order, PaymentAttempt, PaymentMethod } from '@sdk';
import { call } from '@/lib/api';
import { t } from '@/lib/texts';
import { platform } from '@/platform';

const WAIT = '5s';
const READS_MAX = 4;

const isOpen = ({ status }: PaymentAttempt) => status === 'CREATED' || status === 'PENDING';

/** Makes the shop ask the provider, whose callback may be late. The shop also asks by itself. */
export const askProvider = (pay_no: string): Promise<unknown> =>
  call('POST /payments/{pay_no}/query', { path: { pay_no }, query: { wait: '2s' }, body: {} }).catch(() => {});

async function openSheet(attempt: PaymentAttempt): Promise<void> {
  const path = { pay_no: attempt.pay_no };
  for (let reads = 0; reads < READS_MAX && attempt.status === 'CREATED'; reads += 1) {
    attempt = await call('GET /payments/{pay_no}', { path, query: { wait: WAIT, until: 'action' } });
  }
  if (!isOpen(attempt)) return;
  if (!attempt.action.params) throw new Error(t('The payment service is busy. Please try again later.'));

  const result = await platform?.pay(attempt.action.params);
  if (result === 'CANCELLED') throw new Error(t('Payment cancelled'));
  if (result === 'FAILED') throw new Error(t('The payment was not completed. Please try again.'));
}

/** Returns when the money has arrived. */
export async function payOrder(order: Order, provider: PaymentMethod): Promise<void> {
  const hasSheet = provider === platform?.name;
  const kind = order.payments?.[order.status === 'AWAITING_BALANCE' ? 1 : 0]?.kind;
  const payer = hasSheet ? { ...(await platform?.payer()), scene: 'JSAPI' as const } : {};
  const body = { ...payer, order_no: order.order_no, provider, kind, expected_total: order.totals.grand_total };

  let attempt = await call('POST /payments', { body });
  if (hasSheet) await openSheet(attempt);

  for (let reads = 0; reads < READS_MAX && isOpen(attempt); reads += 1) {
    await askProvider(attempt.pay_no);
    attempt = await call('GET /payments/{pay_no}', { path: { pay_no: attempt.pay_no }, query: { wait: WAIT } });
  }
  if (isOpen(attempt))
    throw new Error(
      t('Your payment is still being confirmed. If you were charged, do not pay again, but check the order later.'),
    );
  if (!attempt.paid_at) throw new Error(t('The payment failed. Please try again or contact the shop.'));
}
