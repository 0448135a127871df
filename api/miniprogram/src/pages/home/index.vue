<script setup lang="ts">
import { onShareTimeline } from '@dcloudio/uni-app';
import { computed } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import CouponOffers from '@/components/CouponOffers.vue';
import ListEnd from '@/components/ListEnd.vue';
import ProductTiles from '@/components/ProductTiles.vue';
import SearchLink from '@/components/SearchLink.vue';
import { call } from '@/lib/api';
import { go } from '@/lib/navigation';
import { useList, usePage } from '@/lib/page';
import { momentsCard, useShare } from '@/lib/share';
import { shop } from '@/lib/shop';
import { t, translated } from '@/lib/texts';
import HomeSection from './HomeSection.vue';
import { follow } from './links';

const page = usePage(async () => {
  const [home, coupons] = await Promise.all([call('GET /storefront/home'), call('GET /storefront/coupons')]);
  // Offers come before the first products.
  const first = home.sections.findIndex(section => section.kind === 'PRODUCTS');
  const below = first < 0 ? [] : home.sections.splice(first);
  return { ...home, below, coupons: coupons.claimable.slice(0, 2) };
});
const list = useList(cursor => call('GET /storefront/products', { query: { cursor } }));
const look = computed(() => shop.value?.look);
useShare(() => ({}));
onShareTimeline(momentsCard);
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view class="head row">
        <image v-if="look?.icon_url" class="logo" :src="look.icon_url" />
        <view class="name grow">{{ shop?.name }}</view>
      </view>
      <SearchLink />
      <view v-if="look?.announcement" class="notice row" @click="follow(look?.announcement?.url)">
        <view class="icon i-volume-2" />
        <text class="grow">{{ translated(look.announcement.label) }}</text>
      </view>
      <HomeSection v-for="(section, at) in page.data.sections" :key="at" :section="section" />

      <view v-if="page.data.coupons.length" class="card stack">
        <view class="row tight" @click="go('/buy/coupons')">
          <view class="title grow">{{ t('Coupons to claim') }}</view>
          <text class="small dim">{{ t('More') }}</text>
          <view class="icon small dim i-chevron-right" />
        </view>
        <CouponOffers :coupons="page.data.coupons" @change="page.reload()" />
      </view>
      <view v-if="page.data.flash_sales.length" class="card stack">
        <view class="row tight title">
          <view class="icon accent i-zap" />
          <text>{{ t('Flash sale') }}</text>
        </view>
        <scroll-view scroll-x>
          <ProductTiles :tiles="page.data.flash_sales" :layout="page.data.flash_sales.length > 2 ? 'strip' : 'list'" />
        </scroll-view>
      </view>
      <HomeSection v-for="(section, at) in page.data.below" :key="at" :section="section" />

      <view class="heading title">{{ t('All products') }}</view>
      <ProductTiles :tiles="list.data ?? []" />
      <ListEnd :list="list" :empty="t('Products are coming soon')" />
    </template>
  </AppScreen>
</template>

<style scoped>
.logo {
  width: 32px;
  height: 32px;
  border-radius: 8px;
}
.name {
  font-size: 19px;
  font-weight: 600;
}
.heading {
  margin: 20px 14px 0;
}
</style>
