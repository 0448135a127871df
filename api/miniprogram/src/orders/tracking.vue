<script setup lang="ts">
import AppScreen from '@/components/AppScreen.vue';
import ContactButton from '@/components/ContactButton.vue';
import EmptyState from '@/components/EmptyState.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import { call, requireSession } from '@/lib/api';
import { copy, usePage } from '@/lib/page';
import { t } from '@/lib/texts';
import { loadParcels } from './parcels';
import StepList from './StepList.vue';

const page = usePage(async ({ no = '' }) => {
  requireSession();
  return loadParcels(await call('GET /orders/{order_no}', { path: { order_no: no } }));
});
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view v-if="page.data.length > 1" class="notice">
        {{ t('Your order was shipped in {n} parcel|Your order was shipped in {n} parcels', { n: page.data.length }) }}
      </view>
      <view v-for="(parcel, at) in page.data" :key="at" class="card cells">
        <view class="cell">
          <view class="grow">
            <view class="title">{{ parcel.carrier }}</view>
            <view class="dim">{{ parcel.number ?? t('No tracking number yet') }}</view>
          </view>
          <button v-if="parcel.number" class="btn small" @click="copy(parcel.number)">{{ t('Copy number') }}</button>
        </view>
        <view v-for="(line, n) in parcel.lines" :key="n" class="cell">
          <GoodsLine :name="line.name" :picture="line.picture" :note="t('{n} item|{n} items', { n: line.quantity })" />
        </view>
        <view class="cell">
          <view class="grow"><StepList :steps="parcel.steps" /></view>
        </view>
      </view>
      <EmptyState v-if="!page.data.length" icon="i-truck" :text="t('The shop has not shipped yet')" />
      <ContactButton />
    </template>
  </AppScreen>
</template>
