<script setup lang="ts">
import AppScreen from '@/components/AppScreen.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call, requireSession } from '@/lib/api';
import { dateTime } from '@/lib/format';
import { back } from '@/lib/navigation';
import { usePage } from '@/lib/page';
import { t } from '@/lib/texts';
import ReviewCard from './ReviewCard.vue';

const page = usePage(({ no: order_no = '' }) => {
  requireSession();
  return call('GET /orders/{order_no}/reviewable', { path: { order_no } });
});
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data?.products.length">
      <view v-if="page.data.until" class="notice">
        {{ t('You can write a review until {time}. No rating is given automatically.', { time: dateTime(page.data.until) }) }}
      </view>
      <ReviewCard
        v-for="product in page.data.products"
        :key="product.product_id"
        :no="page.query.no ?? ''"
        :product="product"
        :is-open="!!page.data.until"
        @change="page.reload()" />
    </template>
    <EmptyState v-else icon="i-package-open" :text="t('Nothing in this order can be reviewed')" :button="t('Back')" @act="back" />
  </AppScreen>
</template>
