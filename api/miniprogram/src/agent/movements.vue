<script setup lang="ts">
import type { AgentMovement } from '@sdk';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { useList } from '@/lib/page';
import { t } from '@/lib/texts';
import { agentPath } from './own';
import RecordRow from './RecordRow.vue';

const typeNames = (): Record<AgentMovement['type'], string> => ({
  RESTOCKED: t('Restocked'),
  RESERVED: t('Reserved for delivery'),
  RELEASED: t('Delivery cancelled'),
  SHIPPED: t('Sent out'),
  COUNTED: t('Stocktake'),
  RETURNED: t('Goods returned'),
  RETURN_CANCELLED: t('Return called off'),
  REFUNDED: t('Goods refunded'),
});

const list = useList(async cursor =>
  call('GET /agents/{agent_id}/stock/movements', { path: await agentPath(), query: { cursor } }),
);

const valueOf = ({ on_hand_delta: delta, reserved_delta }: AgentMovement) =>
  delta ? `${delta > 0 ? '+' : ''}${delta}` : `(${Math.abs(reserved_delta)})`;
</script>

<template>
  <AppScreen :page="list">
    <view v-for="one in list.data" :key="one.id" class="card">
      <RecordRow
        :title="`${typeNames()[one.type]} · ${one.name}`"
        :at="one.created_at"
        :value="valueOf(one)"
        :state="t('{n} on hand', { n: one.on_hand_after })"
        :note="one.reason" />
    </view>
    <ListEnd :list="list" :empty="t('No stock changes yet')" />
  </AppScreen>
</template>
