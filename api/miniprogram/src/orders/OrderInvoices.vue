<!-- The invoices and credit notes that the shop itself has issued. They are no fapiao. -->
<script setup lang="ts">
import type { Invoice } from '@sdk';
import { openDocument } from '@/lib/documents';
import { useAction } from '@/lib/page';
import { t } from '@/lib/texts';

defineProps<{ invoices: Invoice[] }>();
const action = useAction();
const open = (id: string) => action.run(() => openDocument(`/invoices/${id}/pdf`, 'pdf'));
</script>

<template>
  <view class="card cells" :class="{ off: action.isBusy }">
    <view v-for="one in invoices" :key="one.id" class="cell" @click="open(one.id)">
      <view class="grow">
        {{ one.type === 'INVOICE' ? t('Invoice {no}', { no: one.number }) : t('Credit note {no}', { no: one.number }) }}
      </view>
      <view v-if="one.cancelled_by" class="tag">{{ t('Void') }}</view>
      <view class="dim">{{ t('View PDF') }}</view>
      <view class="icon i-chevron-right dim" />
    </view>
  </view>
</template>
