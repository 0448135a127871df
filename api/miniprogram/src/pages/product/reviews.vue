<script setup lang="ts">
import type { StorefrontReviewPage } from '@sdk';
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { useList } from '@/lib/page';
import ReviewItem from './ReviewItem.vue';

const FILTERS = ['all', 'pictures', '5', '4', '3', '2', '1'] as const;
type Filter = (typeof FILTERS)[number];

const only = ref<Filter>('all');
const latest = ref<StorefrontReviewPage>();
const list = useList(async (cursor, { id = '' }) => {
  latest.value = await call('GET /storefront/products/{slug}/reviews', {
    path: { slug: id },
    query: { only: only.value, cursor },
  });
  return latest.value;
});

function labelOf(filter: Filter) {
  const rating = latest.value?.rating;
  if (filter === 'all') return `全部（${rating?.count}）`;
  return filter === 'pictures' ? `有图（${rating?.with_pictures}）` : `${filter} 星（${rating?.by_stars[Number(filter) - 1]}）`;
}

function select(filter: Filter) {
  only.value = filter;
  list.reload();
}
</script>

<template>
  <AppScreen :page="list">
    <view v-if="latest?.rating" class="card stack">
      <view class="headline">{{ latest.rating.average.toFixed(1) }} 分</view>
      <view class="row tight wrap">
        <view v-for="filter in FILTERS" :key="filter" class="chip" :class="{ on: filter === only }" @click="select(filter)">
          {{ labelOf(filter) }}
        </view>
      </view>
      <view class="small dim">
        <text>只有本商品已发货订单的买家才能评价，系统不会代写默认好评。</text>
        <text v-if="latest.rating.unverified">导入的评价来自其他系统，未核实是否购买。</text>
        <text v-if="latest.needs_approval">新评价经审核后显示。</text>
        <text>仅屏蔽广告、辱骂、个人信息及与商品无关的内容。评分为全部已发布评价的平均值。</text>
      </view>
    </view>
    <view v-for="(review, at) in list.data" :key="at" class="card"><ReviewItem :review="review" /></view>
    <ListEnd :list="list" empty="暂无评价" />
  </AppScreen>
</template>
