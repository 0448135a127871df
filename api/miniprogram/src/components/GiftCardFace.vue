<script setup lang="ts">
import type { GiftCardBalance } from '@sdk';
import { dateTime } from '@/lib/format';
import { cardReason } from '@/lib/reasons';
import AppPrice from './AppPrice.vue';

defineProps<{ card: GiftCardBalance }>();
</script>

<template>
  <view class="row">
    <view class="icon title accent i-gift" />
    <view class="grow">
      <view>
        礼品卡余额
        <AppPrice :value="card.balance" :size="18" />
      </view>
      <view class="small">{{ card.code }}</view>
      <view v-if="card.obstacle" class="small accent">{{ cardReason(card.obstacle) }}</view>
      <view v-else-if="card.expires_at" class="small dim">有效期至 {{ dateTime(card.expires_at) }}</view>
    </view>
    <slot />
  </view>
</template>
