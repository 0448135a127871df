<script setup lang="ts">
import type { Order } from '@sdk';
import { computed } from 'vue';
import { call } from '@/lib/api';
import { addToCart } from '@/lib/cart';
import { go } from '@/lib/navigation';
import { confirm, toast, useAction } from '@/lib/page';
import { explain } from '@/lib/reasons';
import { labelled, t } from '@/lib/texts';
import { platform } from '@/platform';
import { hasEnded, hasOpenCase, hasShipped, isDue } from './status';

const props = defineProps<{ order: Order }>();
const emit = defineEmits<{ change: [] }>();
const action = useAction();

async function take(step: 'cancel' | 'confirm-receipt') {
  const path = { order_no: props.order.order_no };
  try {
    await call(`POST /orders/{order_no}/${step}`, { path, body: {} });
  } finally {
    // A rejection means that the order has changed too.
    emit('change');
  }
}

async function cancel() {
  const { deposit_kept_on_cancel, deposit_refundable, status } = props.order;
  const losesDeposit =
    deposit_kept_on_cancel || (/^(DEPOSIT_PAID|AWAITING_BALANCE)$/.test(status) && deposit_refundable === false);
  if (await confirm(losesDeposit ? t('Your deposit will not be refunded. Cancel the order?') : t('Cancel this order?')))
    await take('cancel');
}

/** The platform's sheet cannot succeed if the buyer has already confirmed there, so the shop's own question follows it. */
async function confirmReceipt() {
  const isConfirmed =
    (await platform?.confirmReceipt?.(props.order.order_no)) || (await confirm(t('Have you received all the items?')));
  if (isConfirmed) await take('confirm-receipt');
}

async function buyAgain() {
  const lines = props.order.lines.filter(line => !line.gift);
  const failures: string[] = [];
  for (const { sku_id, quantity, fields, name } of lines) {
    await addToCart({ sku_id, quantity, fields }).catch(error => failures.push(labelled(name, explain(error))));
  }

  if (failures.length === lines.length) toast(failures.join('\n'));
  else if (!failures.length || (await confirm([...failures, t('The other items were added to your cart')].join('\n'))))
    go('/pages/cart/index');
}

const buttons = computed(() => {
  const { order } = props;
  const no = order.order_no;
  const isOver = hasEnded(order) || ['COMPLETED', 'CLOSED'].includes(order.status);
  const mayCancel = !isOver && !hasShipped(order) && !order.replaces && !hasOpenCase(order);
  const mayConfirm = order.allowed_transitions.includes('COMPLETED') && !hasOpenCase(order);
  return [
    { label: t('Cancel order'), when: mayCancel, work: cancel },
    { label: t('Track parcel'), when: hasShipped(order) && order.address?.line1, work: () => go('/orders/tracking', { no }) },
    { label: t('Buy again'), when: isOver && !order.restock_agent_id, work: buyAgain },
    { label: t('Confirm receipt'), when: mayConfirm, isMain: true, work: confirmReceipt },
    { label: t('Pay order'), when: isDue(order), isMain: true, work: () => go('/buy/pay', { no }) },
  ].filter(button => button.when);
});
</script>

<template>
  <view class="row wrap flush-right">
    <button
      v-for="one in buttons"
      :key="one.label"
      class="btn small"
      :class="{ main: one.isMain, off: action.isBusy }"
      @click="action.run(one.work)">
      {{ one.label }}
    </button>
  </view>
</template>
