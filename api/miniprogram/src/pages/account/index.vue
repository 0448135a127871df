<script setup lang="ts">
import { computed, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ContactButton from '@/components/ContactButton.vue';
import GiftCardSheet from '@/components/GiftCardSheet.vue';
import LanguageCell from '@/components/LanguageCell.vue';
import LinkGrid from '@/components/LinkGrid.vue';
import { call, session } from '@/lib/api';
import { money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { OPEN_CASES, orderGroups } from '@/lib/orders';
import { usePage } from '@/lib/page';
import { customer, loadCustomer } from '@/lib/session';
import { shop } from '@/lib/shop';
import { languageTag, t } from '@/lib/texts';

const groups = () =>
  orderGroups()
    .map((group, at) => ({ ...group, path: `/orders/list?tab=${at}` }))
    .filter(group => group.icon);

async function loadCounts() {
  const statuses = groups().map(group => group.statuses);
  const [orders, cases, inbox, messages] = await Promise.all([
    call('GET /me/orders', { query: { status_in: statuses.join(), limit: 100 } }),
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
    call('GET /storefront/pages', { query: { lang: languageTag() } }),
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
  ...groups().map(group => ({
    ...group,
    count: page.data?.counts?.statuses.filter(status => group.statuses.split(',').includes(status)).length,
  })),
  { label: t('Returns'), icon: 'i-rotate-ccw', path: '/orders/cases', count: page.data?.counts?.cases },
]);
const services = computed(() => [
  { label: t('Coupons'), icon: 'i-ticket', path: '/buy/coupons' },
  { label: t('Addresses'), icon: 'i-map-pin', path: '/buy/addresses' },
  { label: t('Profile'), icon: 'i-settings', path: '/account/profile' },
  // A shop without a channel writes no messages.
  ...(page.data?.counts?.hasMessages
    ? [{ label: t('Messages'), icon: 'i-bell', path: '/account/messages', count: page.data.counts.unread }]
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
          <view class="headline clamp">{{ customer ? customer.name : t('Sign in / Register') }}</view>
          <view class="small">
            {{ customer?.level_name ?? (shop ? t('Welcome to {name}', { name: shop.name }) : t('Welcome to our shop')) }}
          </view>
          <view v-if="customer?.next_level?.min_growth" class="small">
            {{
              t('{n} more point to reach {name}|{n} more points to reach {name}', {
                n: customer.next_level.min_growth - customer.growth,
                name: customer.next_level.name,
              })
            }}
          </view>
        </view>
        <view v-if="wallet?.amount" class="right">
          <view class="title">{{ money(wallet) }}</view>
          <view class="small">{{ t('Wallet balance') }}</view>
        </view>
        <view v-else class="icon i-chevron-right" />
      </view>
      <view class="card stack">
        <view class="row tight" @click="go('/orders/list')">
          <view class="title grow">{{ t('My orders') }}</view>
          <view class="small dim">{{ t('All orders') }}</view>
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
          <view class="title">{{ customer?.agent_id ? t('Agent centre') : t('Become an agent') }}</view>
          <view class="small">{{ t('Share products and earn commission when friends order') }}</view>
        </view>
        <view class="icon i-chevron-right" />
      </view>
      <view class="card stack">
        <view class="title">{{ t('My services') }}</view>
        <LinkGrid :links="services" />
      </view>
      <view v-if="page.data.hasCards" class="card row" @click="checksCard = true">
        <view class="grow">{{ t('Check a gift card') }}</view>
        <view class="icon i-chevron-right dim" />
      </view>
      <GiftCardSheet v-if="checksCard" @close="checksCard = false" />
      <LanguageCell />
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
