<script setup lang="ts">
import type { AgentDelivery } from '@sdk';
import { reactive } from 'vue';
import AddressLines from '@/components/AddressLines.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import FactRows from '@/components/FactRows.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { dateTime } from '@/lib/format';
import { replace } from '@/lib/navigation';
import { confirm, useAction, useList } from '@/lib/page';
import { ownInviteCode } from '@/lib/session';
import { t } from '@/lib/texts';
import { agentPath } from './own';

const stateNames = (): Record<AgentDelivery['status'], string> => ({
  RESERVED: t('To ship'),
  SHIPPED: t('Shipped'),
  CANCELLED: t('Cancelled'),
});

const list = useList(async cursor => call('GET /agents/{agent_id}/deliveries', { path: await agentPath(), query: { cursor } }));
const action = useAction();
const parcel = reactive({ id: '', carrier: '', number: '' });

const open = (id: string) => Object.assign(parcel, { id, number: '' });

async function take(id: string, step: 'ship' | 'cancel', body = {}) {
  await action.run(async () => {
    const path = { ...(await agentPath()), agent_delivery_id: id };
    await call(`POST /agents/{agent_id}/deliveries/{agent_delivery_id}/${step}`, { path, body });
    parcel.id = '';
  });
  await list.reload();
}

const ship = () =>
  take(parcel.id, 'ship', { carrier: parcel.carrier.trim() || undefined, tracking_no: parcel.number.trim() || undefined });
const cancel = async (id: string) =>
  (await confirm(t('Cancelling returns the items to your available stock.'))) && take(id, 'cancel');
</script>

<template>
  <AppScreen :page="list">
    <view v-for="one in list.data" :key="one.id" class="card stack">
      <view class="row between">
        <view class="small dim">{{ dateTime(one.created_at) }}</view>
        <view class="accent">{{ stateNames()[one.status] }}</view>
      </view>
      <view v-for="line in one.lines" :key="line.sku_id" class="row">
        <view class="grow">{{ line.name }}</view>
        <view>×{{ line.quantity }}</view>
      </view>
      <AddressLines v-if="one.recipient" :address="one.recipient" />
      <FactRows
        :facts="[
          [t('Carrier'), one.carrier],
          [t('Tracking number'), one.tracking_no],
          [t('Note'), one.note],
        ]" />
      <view v-if="one.status === 'RESERVED'" class="row flush-right">
        <button class="btn small" @click="cancel(one.id)">{{ t('Cancel delivery') }}</button>
        <button class="btn small main" @click="open(one.id)">{{ t('Ship') }}</button>
      </view>
    </view>
    <ListEnd :list="list" :empty="t('No deliveries yet')" />
    <view v-if="ownInviteCode" class="bar">
      <button class="btn main grow" @click="replace('/agent/deliver')">{{ t('New delivery') }}</button>
    </view>
    <AppSheet v-if="parcel.id" :title="t('Ship')" @close="parcel.id = ''">
      <view class="cell">
        <view class="label">{{ t('Carrier') }}</view>
        <input v-model="parcel.carrier" class="input" :maxlength="60" :placeholder="t('Leave empty if in person')" />
      </view>
      <view class="cell">
        <view class="label">{{ t('Tracking number') }}</view>
        <input v-model="parcel.number" class="input" :maxlength="60" :placeholder="t('Optional')" />
      </view>
      <template #footer>
        <button class="btn main" :class="{ off: action.isBusy }" @click="ship">{{ t('Confirm shipment') }}</button>
      </template>
    </AppSheet>
  </AppScreen>
</template>
