<!-- Coupons with the button that claims them. -->
<script setup lang="ts">
import type { StorefrontCoupon } from '@sdk';
import { call, requireSession } from '@/lib/api';
import { toast, useAction } from '@/lib/page';
import { t } from '@/lib/texts';
import CouponCard from './CouponCard.vue';

defineProps<{ coupons: StorefrontCoupon[] }>();
const emit = defineEmits<{ change: [] }>();
const action = useAction();

async function claim(code: string) {
  requireSession();
  await call('POST /coupons/claim', { body: { code } }).finally(() => emit('change'));
  toast(t('Coupon claimed'));
}
</script>

<template>
  <view class="stack">
    <CouponCard v-for="coupon in coupons" :key="coupon.code" :coupon="coupon">
      <button class="btn main small" @click="action.run(() => claim(coupon.code))">{{ t('Claim') }}</button>
    </CouponCard>
  </view>
</template>
