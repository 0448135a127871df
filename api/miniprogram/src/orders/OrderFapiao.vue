<!-- The order's fapiao, which the buyer can request or change until it is issued. -->
<script setup lang="ts">
import type { FapiaoTitle, OrderBilling } from '@sdk';
import { ref } from 'vue';
import FapiaoSheet from '@/components/FapiaoSheet.vue';
import { call } from '@/lib/api';
import { useAction } from '@/lib/page';
import { t } from '@/lib/texts';

const props = defineProps<{ billing: OrderBilling }>();
const emit = defineEmits<{ change: [] }>();
const action = useAction();
const isOpen = ref(false);

const save = (fapiao?: FapiaoTitle) =>
  action.run(async () => {
    const { order_no, details } = props.billing;
    await call('PUT /orders/{order_no}/billing', { path: { order_no }, body: { ...details, fapiao } });
    isOpen.value = false;
    emit('change');
  });
</script>

<template>
  <view>
    <view v-if="billing.fapiao_no" class="card row between">
      {{ t('Fapiao') }}
      <view class="dim">{{ t('Issued: {no}', { no: billing.fapiao_no }) }}</view>
    </view>
    <view v-else-if="billing.order?.gross_minor" class="card row" @click="isOpen = true">
      {{ t('Fapiao') }}
      <view class="grow right dim">{{ billing.details?.fapiao?.title ?? t('Request fapiao') }}</view>
      <view class="icon i-chevron-right dim" />
    </view>
    <FapiaoSheet v-if="isOpen" :value="billing.details?.fapiao ?? undefined" @choose="save" @close="isOpen = false" />
  </view>
</template>
