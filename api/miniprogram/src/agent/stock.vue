<script setup lang="ts">
import type { AgentStock } from '@sdk';
import { reactive, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call, hasStatus } from '@/lib/api';
import { go } from '@/lib/navigation';
import { useAction, useList } from '@/lib/page';
import { ownInviteCode } from '@/lib/session';
import { t } from '@/lib/texts';
import { agentPath } from './own';

const list = useList(async cursor => call('GET /agents/{agent_id}/stock', { path: await agentPath(), query: { cursor } }));
const action = useAction();
const counted = ref<AgentStock>();
const form = reactive({ quantity: '', reason: '' });

function count(stock: AgentStock) {
  Object.assign(form, { quantity: String(stock.on_hand), reason: '' });
  counted.value = stock;
}

async function save() {
  if (!counted.value || !/^\d+$/.test(form.quantity)) throw new Error(t('Enter the actual quantity'));

  const { agent_id, sku_id, on_hand, reserved } = counted.value;
  const body = { sku_id, quantity: Number(form.quantity), expected_quantity: on_hand, reason: form.reason.trim() };
  if (body.quantity < reserved) throw new Error(t('Cannot be less than the {n} still to deliver', { n: reserved }));

  const saved = await call('POST /agents/{agent_id}/stock/set', { path: { agent_id }, body }).catch(error =>
    hasStatus(error, 412) ? undefined : Promise.reject(error),
  );
  counted.value = undefined;
  await list.reload();
  if (!saved) throw new Error(t('Your stock has just changed. Please count again.'));
}
</script>

<template>
  <AppScreen :page="list">
    <view class="card cells">
      <view class="cell between" @click="go('/orders/list', { restocks: '1' })">
        {{ t('Restock orders') }}
        <view class="icon i-chevron-right dim" />
      </view>
      <view class="cell between" @click="go('/agent/movements')">
        {{ t('Stock movements') }}
        <view class="icon i-chevron-right dim" />
      </view>
    </view>
    <view v-for="stock in list.data" :key="stock.id" class="card stack">
      <view class="row">
        <view class="title grow clamp">{{ stock.name }}</view>
        <button v-if="ownInviteCode" class="btn small" @click="count(stock)">{{ t('Stocktake') }}</button>
      </view>
      <view class="chip row centre">
        <view class="grow">
          <view class="headline accent">{{ stock.available }}</view>
          <view class="dim">{{ t('Free to sell') }}</view>
        </view>
        <view class="grow">
          <view class="headline">{{ stock.reserved }}</view>
          <view class="dim">{{ t('To deliver') }}</view>
        </view>
        <view class="grow">
          <view class="headline">{{ stock.on_hand }}</view>
          <view class="dim">{{ t('On hand') }}</view>
        </view>
      </view>
    </view>
    <ListEnd :list="list" :empty="t('Items enter your stock when you confirm that a restock has arrived')" />
    <view v-if="ownInviteCode" class="bar">
      <button class="btn soft grow" @click="go('/agent/deliver')">{{ t('Deliver') }}</button>
      <button class="btn main grow" @click="go('/agent/restock')">{{ t('Restock') }}</button>
    </view>
    <AppSheet v-if="counted" :title="t('Stocktake')" @close="counted = undefined">
      <view class="dim">{{ t('{name}, including those still to deliver', { name: counted.name }) }}</view>
      <view class="cell" :aria-label="t('Actual quantity')">
        <view class="label">{{ t('Actual quantity') }}</view>
        <input v-model="form.quantity" class="input" type="number" />
      </view>
      <view class="cell">
        <view class="label">{{ t('Reason') }}</view>
        <input v-model="form.reason" class="input" :placeholder="t('Optional')" />
      </view>
      <template #footer>
        <button class="btn main" :class="{ off: action.isBusy }" @click="action.run(save)">{{ t('Save') }}</button>
      </template>
    </AppSheet>
  </AppScreen>
</template>
