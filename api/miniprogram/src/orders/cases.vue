<script setup lang="ts">
import AppScreen from '@/components/AppScreen.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call, requireSession } from '@/lib/api';
import { money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { OPEN_CASES } from '@/lib/orders';
import { useTabs } from '@/lib/tabs';
import { t } from '@/lib/texts';
import { caseStanding, kindOf } from './aftersales';

const tabsOf = () => [
  { label: t('All'), statuses: '' },
  { label: t('In progress'), statuses: OPEN_CASES },
];

const { tabs, list, current, select } = useTabs(tabsOf, ({ statuses }, cursor) => {
  requireSession();
  return call('GET /aftersales', { query: { status_in: statuses, cursor } });
});
</script>

<template>
  <TabRow :tabs="tabs" :current="current" @select="select" />
  <AppScreen :page="list">
    <view v-for="one in list.data" :key="one.id" class="card stack" @click="go('/orders/case', { id: one.id })">
      <view class="row">
        <view class="small dim grow">{{ t('Order {no}', { no: one.short_no ?? one.order_no }) }}</view>
        <view class="tag">{{ kindOf(one).label }}</view>
      </view>
      <GoodsLine
        v-for="line in one.lines"
        :key="line.line_id"
        :name="line.name"
        :picture="line.picture"
        :note="t('{n} item|{n} items', { n: line.quantity })" />
      <view class="chip row">
        <view class="accent grow">{{ caseStanding(one).label }}</view>
        <view v-if="one.amount.amount">{{ money(one.amount) }}</view>
        <view class="icon i-chevron-right dim" />
      </view>
    </view>
    <ListEnd :list="list" :empty="t('No cases yet. You can open one from an order.')" />
  </AppScreen>
</template>
