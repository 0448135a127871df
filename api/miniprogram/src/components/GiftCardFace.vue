<script setup lang="ts">
import type { GiftCardBalance } from '@sdk';
import { dateTime } from '@/lib/format';
import { cardReason } from '@/lib/reasons';
import { t } from '@/lib/texts';
import AppPrice from './AppPrice.vue';

defineProps<{ card: GiftCardBalance }>();
</script>

<template>
  <view class="row">
    <view class="icon title accent i-gift" />
    <view class="grow">
      <view>
        {{ t('Gift card balance') }}
        <AppPrice :value="card.balance" :size="18" />
      </view>
      <view class="small">{{ card.code }}</view>
      <view v-if="card.obstacle" class="small accent">{{ cardReason(card.obstacle) }}</view>
      <view v-else-if="card.expires_at" class="small dim">
        {{ t('Valid until {time}', { time: dateTime(card.expires_at) }) }}
      </view>
    </view>
    <slot />
  </view>
</template>
