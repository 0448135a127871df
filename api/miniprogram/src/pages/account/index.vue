<script setup lang="ts">
import { computed, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ContactButton from '@/components/ContactButton.vue';
import GiftCardSheet from '@/components/GiftCardSheet.vue';
import LinkGrid from '@/components/LinkGrid.vue';
import { call, session } from '@/lib/api';
import { money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { OPEN_CASES, ORDER_GROUPS } from '@/lib/orders';
import { usePage } from '@/lib/page';
import { customer, loadCustomer } from '@/lib/session';
import { shop } from '@/lib/shop';

const groups = ORDER_GROUPS.filter(group => group.icon);

async function loadCounts() {
  const [orders, cases, inbox, messages] = await Promise.all([
    call('GET /me/orders', { query: { status_in: groups.map(group => group.statuses).join(), limit: 100 } }),
    call('GET /aftersales', { query: { status_in: OPEN_CASES, limit: 100 } }),
    call('GET /me/notifications/unread'),
    call('GET /me/notifications', { query: { limit: 1 } }),
  ]);
  return {
    statuses: orders.data.map(order => order.status),
    cases: cases.data.length,
    unread: inbox.unread,
    hasMessages: messages.data.length > 0 || messages.has_more,
  };
}

const page = usePage(async () => {
  const [pages, invitation, checkout, counts] = await Promise.all([
    call('GET /storefront/pages', { query: { lang: 'zh-CN' } }),
    // The links work without these.
    call('GET /agents/invitation').catch(() => undefined),
    call('GET /storefront/checkout').catch(() => undefined),
    session.value && loadCounts().catch(() => undefined),
    loadCustomer(),
  ]);
  return {
    pages: pages.data.filter(one => one.role),
    mayApply: invitation?.applications_open,
    counts,
    hasCards: checkout?.takes_gift_cards,
  };
});

const checksCard = ref(false);
const orderLinks = computed(() => [
  ...groups.map(group => ({
    ...group,
    path: `/orders/list?tab=${ORDER_GROUPS.indexOf(group)}`,
    count: page.data?.counts?.statuses.filter(status => group.statuses.split(',').includes(status)).length,
  })),
  { label: '退款/售后', icon: 'i-rotate-ccw', path: '/orders/cases', count: page.data?.counts?.cases },
]);
const services = computed(() => [
  { label: '优惠券', icon: 'i-ticket', path: '/buy/coupons' },
  { label: '收货地址', icon: 'i-map-pin', path: '/buy/addresses' },
  { label: '个人资料', icon: 'i-settings', path: '/account/profile' },
  // A shop without a channel writes no messages.
  ...(page.data?.counts?.hasMessages
    ? [{ label: '消息', icon: 'i-bell', path: '/account/messages', count: page.data.counts.unread }]
    : []),
]);
const wallet = computed(() => customer.value?.wallets.find(one => one.currency === shop.value?.currency)?.available);
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view class="hero row" @click="go(customer ? '/account/profile' : '/pages/sign-in/index')">
        <view class="avatar accent"><view class="icon i-user-round" /></view>
        <view class="grow">
          <view class="headline clamp">{{ customer ? customer.name : '登录 / 注册' }}</view>
          <view class="small">{{ customer?.level_name ?? `欢迎来到${shop?.name ?? '本店'}` }}</view>
          <view v-if="customer?.next_level?.min_growth" class="small">
            再得 {{ customer.next_level.min_growth - customer.growth }} 成长值升级为{{ customer.next_level.name }}
          </view>
        </view>
        <view v-if="wallet?.amount" class="right">
          <view class="title">{{ money(wallet) }}</view>
          <view class="small">余额</view>
        </view>
        <view v-else class="icon i-chevron-right" />
      </view>
      <view class="card stack">
        <view class="row tight" @click="go('/orders/list')">
          <view class="title grow">我的订单</view>
          <view class="small dim">全部订单</view>
          <view class="icon i-chevron-right dim" />
        </view>
        <LinkGrid :links="orderLinks" />
      </view>
      <view
        v-if="customer?.agent_id || page.data.mayApply"
        class="gold card row"
        @click="go(customer?.agent_id ? '/agent/index' : '/agent/apply')">
        <view class="icon i-gem headline" />
        <view class="grow">
          <view class="title">{{ customer?.agent_id ? '代理中心' : '成为代理' }}</view>
          <view class="small">分享好物，好友下单得佣金</view>
        </view>
        <view class="icon i-chevron-right" />
      </view>
      <view class="card stack">
        <view class="title">我的服务</view>
        <LinkGrid :links="services" />
      </view>
      <view v-if="page.data.hasCards" class="card row" @click="checksCard = true">
        <view class="grow">礼品卡余额查询</view>
        <view class="icon i-chevron-right dim" />
      </view>
      <GiftCardSheet v-if="checksCard" @close="checksCard = false" />
      <ContactButton />
      <view v-if="page.data.pages.length" class="card cells">
        <view v-for="one in page.data.pages" :key="one.id" class="cell" @click="go('/pages/page/index', { slug: one.slug })">
          <view class="grow">{{ one.title }}</view>
          <view class="icon i-chevron-right dim" />
        </view>
      </view>
    </template>
  </AppScreen>
</template>

<style scoped>
.avatar {
  padding: 14px;
  border-radius: 50%;
  background: #fff;
  font-size: 24px;
}
.gold {
  background: linear-gradient(110deg, #fbeed5, #f1d5a3);
  color: #5f4113;
}
</style>
