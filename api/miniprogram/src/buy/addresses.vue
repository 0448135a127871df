<!-- The address book. With `choose`, a tap selects the address of the checkout. -->
<script setup lang="ts">
import AppScreen from '@/components/AppScreen.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call } from '@/lib/api';
import { addressText } from '@/lib/format';
import { back, go } from '@/lib/navigation';
import { usePage } from '@/lib/page';
import { t } from '@/lib/texts';
import { chosenAddressId } from './chosen-address';

const page = usePage(async () => (await call('GET /me/addresses')).data);

function choose(id: string) {
  if (!page.query.choose) return go('/buy/address', { id });

  chosenAddressId.value = id;
  back();
}
</script>

<template>
  <AppScreen :page="page">
    <view v-for="one in page.data" :key="one.id" class="card row">
      <view class="grow stack tight" @click="choose(one.id)">
        <view class="row wrap">
          <text class="title">{{ one.address.name }}</text>
          <text>{{ one.address.phone }}</text>
          <text v-if="one.is_default" class="tag">{{ t('Default') }}</text>
        </view>
        <view class="dim">{{ addressText(one.address) }}</view>
      </view>
      <view class="head dim" :aria-label="t('Edit')" @click="go('/buy/address', { id: one.id })">
        <view class="icon i-square-pen" />
      </view>
    </view>
    <EmptyState v-if="!page.data?.length" icon="i-map-pin" :text="t('No addresses yet')" />
    <view class="bar">
      <button class="btn main grow" @click="go('/buy/address')">{{ t('Add an address') }}</button>
    </view>
  </AppScreen>
</template>
