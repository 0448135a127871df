<!-- The customer's orders. With the query `restocks`, only the restocks. -->
<script setup lang="ts">
import type { Order } from '@sdk';
import { onShow } from '@dcloudio/uni-app';
import { ref } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call } from '@/lib/api';
import { go } from '@/lib/navigation';
import { orderGroups } from '@/lib/orders';
import { useTabs } from '@/lib/tabs';
import { t } from '@/lib/texts';
import { hasOpenCase, lineNote, standingOf } from './status';
import OrderActions from './OrderActions.vue';

const LINES_SHOWN = 3;

const { tabs, list, current, select } = useTabs(orderGroups, async ({ statuses }, cursor, { restocks }) => {
  const orders = await call('GET /me/orders', { query: { status_in: statuses, cursor, limit: 10 } });
  return { ...orders, data: orders.data.filter(order => !restocks || order.restock_agent_id) };
});
const touched = ref('');
const unitsOf = (order: Order) => order.lines.reduce((sum, line) => sum + line.quantity, 0);

/** Updates one order, so that the buyer keeps their place in the list. */
async function refresh(order_no: string) {
  const order = await call('GET /orders/{order_no}', { path: { order_no } }).catch(error => void (list.error = error));
  if (order) list.data = list.data?.map(one => (one.order_no === order_no ? order : one));
}
onShow(() => touched.value && list.data && refresh(touched.value));
</script>

<template>
  <TabRow :tabs="tabs" :current="current" @select="select" />
  <AppScreen :page="list">
    <view v-for="order in list.data" :key="order.id" class="card stack" @click="touched = order.order_no">
      <view class="stack" @click="go('/orders/detail', { no: order.order_no })">
        <view class="row">
          <view class="small dim grow">{{ t('Order {no}', { no: order.short_no ?? order.order_no }) }}</view>
          <view v-if="order.restock_agent_id" class="tag">{{ t('Restock order') }}</view>
          <view v-if="hasOpenCase(order)" class="tag">{{ t('Case open') }}</view>
          <view class="accent">{{ standingOf(order).label }}</view>
        </view>
        <GoodsLine
          v-for="(line, at) in order.lines.slice(0, LINES_SHOWN)"
          :key="at"
          :name="line.name"
          :picture="line.picture"
          :note="lineNote(line)"
          :price="line.unit_price">
          <text class="dim">×{{ line.quantity }}</text>
        </GoodsLine>
        <view class="row tight flush-right">
          <text class="small dim">{{ t('{n} item, total|{n} items, total', { n: unitsOf(order) }) }}</text>
          <AppPrice :value="order.totals.grand_total" />
        </view>
      </view>
      <OrderActions :order="order" @change="refresh(order.order_no)" />
    </view>
    <ListEnd :list="list" :empty="t('No orders here yet')" />
  </AppScreen>
</template>
