<script setup lang="ts">
import AppScreen from '@/components/AppScreen.vue';
import CouponCard from '@/components/CouponCard.vue';
import CouponOffers from '@/components/CouponOffers.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call, session } from '@/lib/api';
import { go } from '@/lib/navigation';
import { usePage } from '@/lib/page';
import { useShare } from '@/lib/share';
import { t } from '@/lib/texts';

const page = usePage(() => call('GET /storefront/coupons'));
useShare(() => ({ title: t('Come and get a coupon'), path: '/buy/coupons' }));
</script>

<template>
  <AppScreen :page="page">
    <view v-if="page.data?.claimable.length" class="card stack">
      <view class="title">{{ t('Coupons to claim') }}</view>
      <CouponOffers :coupons="page.data.claimable" @change="page.reload()" />
    </view>
    <view v-if="page.data?.own.length" class="card stack">
      <view class="title">{{ t('My coupons') }}</view>
      <CouponCard v-for="coupon in page.data.own" :key="coupon.code" :coupon="coupon">
        <button class="btn main small" @click="go('/pages/search/index')">{{ t('Use now') }}</button>
      </CouponCard>
    </view>
    <EmptyState v-else-if="session" icon="i-ticket" :text="t('No coupons to use yet')" />
    <EmptyState
      v-else
      icon="i-ticket"
      :text="t('Sign in to see your coupons')"
      :button="t('Sign in now')"
      @act="go('/pages/sign-in/index')" />
  </AppScreen>
</template>
