<script setup lang="ts">
import type { Money, Order } from '@sdk';
import { computed } from 'vue';
import { money } from '@/lib/format';
import { t } from '@/lib/texts';
import AppPrice from './AppPrice.vue';
import FactRows from './FactRows.vue';

const props = defineProps<{ bill: Pick<Order, 'totals' | 'prices_include_tax' | 'payments' | 'reduced'> }>();

const unlessZero = (value?: Money, sign = '') => !!value?.amount && sign + money(value);
const facts = computed(() => {
  const { totals, prices_include_tax } = props.bill;
  return [
    [t('Subtotal'), money(totals.items)],
    [t('Delivery'), unlessZero(totals.shipping)],
    [t('Discount'), unlessZero(totals.discount, '-')],
    [t('Tax'), !prices_include_tax && unlessZero(totals.tax)],
  ];
});
</script>

<template>
  <view class="stack">
    <FactRows :facts="facts" />
    <view class="row between">
      {{ t('Order total') }}
      <AppPrice :value="bill.totals.grand_total" />
    </view>
    <view v-if="bill.payments?.[1]" class="small dim right">
      {{
        t('Deposit {deposit} + balance {balance}', {
          deposit: money(bill.payments[0].amount),
          balance: money(bill.payments[1].amount),
        })
      }}
    </view>
    <view v-if="bill.reduced" class="small dim right">
      {{ t('Of this, {amount} is no longer charged', { amount: money(bill.reduced) }) }}
    </view>
  </view>
</template>
