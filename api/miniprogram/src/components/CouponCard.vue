<script setup lang="ts">
import type { StorefrontCoupon } from '@sdk';
import { computed } from 'vue';
import { now } from '@/lib/api';
import { dateTime, discount, shortMoney } from '@/lib/format';
import { t } from '@/lib/texts';

const props = defineProps<{ coupon: StorefrontCoupon; fault?: string }>();

const words = (): Record<string, string> => ({ FREE_SHIPPING: t('Free shipping'), GIFT: t('Gift'), BUY_X_GET_Y: t('Multibuy') });
const short = (amount: number) => shortMoney({ amount, currency: props.coupon.currency });

const worth = computed(() => {
  const { off_minor, off_bps } = props.coupon.terms;
  if (off_bps) return discount(off_bps);
  return off_minor ? short(off_minor) : (words()[props.coupon.type] ?? t('Discount'));
});

const minimum = computed(() => {
  const { min_minor, min_quantity: n } = props.coupon.terms;
  if (!min_minor) return n ? t('Min. {n} item|Min. {n} items', { n }) : '';

  const amount = short(min_minor);
  return n
    ? t('Min. spend {amount} and {n} item|Min. spend {amount} and {n} items', { amount, n })
    : t('Min. spend {amount}', { amount });
});

const notes = computed(() => {
  const { starts_at, ends_at, is_restricted, off_max_minor } = props.coupon;
  return [
    is_restricted && t('Only for certain products or customers'),
    off_max_minor && t('Up to {amount} off', { amount: short(off_max_minor) }),
    starts_at && Date.parse(starts_at) > now() && t('Valid from {time}', { time: dateTime(starts_at) }),
    ends_at ? t('Expires {time}', { time: dateTime(ends_at) }) : t('No expiry date'),
  ].filter(Boolean);
});
</script>

<template>
  <view class="coupon row">
    <view class="stub centre" :class="fault ? 'dim' : 'accent'">
      <view class="worth">{{ worth }}</view>
      <view class="small">{{ minimum }}</view>
    </view>
    <view class="grow">
      <view class="clamp">{{ coupon.name }}</view>
      <view v-for="(note, at) in notes" :key="at" class="small dim">{{ note }}</view>
      <view v-if="fault" class="small bad">{{ fault }}</view>
    </view>
    <slot />
  </view>
</template>

<style scoped>
.coupon {
  padding: 12px 10px 12px 0;
  border-radius: 10px;
  background: var(--tint);
}
.stub {
  flex: none;
  width: min-content;
  min-width: 88px;
  max-width: 45%;
  border-right: 1px dashed;
}
.worth {
  font-size: 22px;
  font-weight: 600;
  line-height: 1.3;
}
</style>
