<script setup lang="ts">
import type { Address, SavedAddress } from '@sdk';
import { onShow } from '@dcloudio/uni-app';
import { reactive, ref } from 'vue';
import AddressLines from '@/components/AddressLines.vue';
import AddressSheet from '@/components/AddressSheet.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppStepper from '@/components/AppStepper.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { replace } from '@/lib/navigation';
import { useAction, useList } from '@/lib/page';
import { t } from '@/lib/texts';
import { QUANTITY_MAX, agentPath } from './own';

const list = useList(async cursor =>
  call('GET /agents/{agent_id}/stock', { path: await agentPath(), query: { cursor, in_stock: '1' } }),
);
const action = useAction();
const units = reactive<Record<string, number>>({});
const note = ref('');
const recipient = ref<Address>();
/** Present while the agent chooses among them. */
const addresses = ref<SavedAddress[]>();

const offerAddresses = () => action.run(async () => (addresses.value = (await call('GET /me/addresses')).data));
onShow(() => addresses.value && offerAddresses());

async function submit() {
  const items = Object.entries(units).flatMap(([sku_id, quantity]) => (quantity ? { sku_id, quantity } : []));
  if (!items.length) throw new Error(t('Choose how many to deliver'));

  await call('POST /agents/{agent_id}/deliveries', {
    path: await agentPath(),
    body: { items, recipient: recipient.value, note: note.value.trim() },
  });
  replace('/agent/deliveries');
}
</script>

<template>
  <AppScreen :page="list">
    <template v-if="list.data?.length">
      <view class="notice">{{ t('Record what you sell from your own stock. You collect the payment yourself.') }}</view>
      <view class="card" @click="offerAddresses">
        <AddressLines :address="recipient">
          <view class="small dim">{{ t('Optional') }}</view>
          <view class="icon i-chevron-right dim" />
        </AddressLines>
      </view>
      <view class="card row">
        <view class="label">{{ t('Note') }}</view>
        <input v-model="note" class="input" :placeholder="t('Optional')" />
      </view>
      <view v-for="stock in list.data" :key="stock.id" class="card row">
        <view class="grow">
          <view class="clamp">{{ stock.name }}</view>
          <view class="small dim">{{ t('{n} free to sell', { n: stock.available }) }}</view>
        </view>
        <AppStepper
          :value="units[stock.sku_id] ?? 0"
          :min="0"
          :max="Math.min(stock.available, QUANTITY_MAX)"
          @change="units[stock.sku_id] = $event" />
      </view>
      <view class="bar">
        <button class="btn main grow" :class="{ off: action.isBusy }" @click="action.run(submit)">
          {{ t('Create delivery') }}
        </button>
      </view>
    </template>
    <ListEnd :list="list" :empty="t('No stock to deliver')" />
    <AddressSheet v-if="addresses" :addresses="addresses" @choose="recipient = $event" @close="addresses = undefined" />
  </AppScreen>
</template>
