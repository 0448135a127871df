<script setup lang="ts">
import type { CommissionSettings } from '@sdk';
import { t } from '@/lib/texts';
import { levelName, percent } from './own';

const sources = () => [t('Orders of my buyers'), t('Buyers of my team'), t('Buyers of their teams')];

defineProps<{ rates: CommissionSettings; tier?: string | null }>();
</script>

<template>
  <view class="card stack">
    <view class="title">{{ t('Commission rates') }}</view>
    <view class="row">
      <view v-for="one in rates.levels" :key="one.level" class="rate grow centre">
        <view class="headline accent">{{ percent(one.tier_rates?.[tier ?? ''] ?? one.rate_bps) }}</view>
        <view>{{ levelName(one.level) }}</view>
        <view class="small dim">{{ sources()[one.level - 1] }}</view>
      </view>
    </view>
    <view class="small dim">
      {{
        rates.freeze_days
          ? t(
              'Based on the amount paid for items, less refunds. Released {n} day after the order is completed, or later while returns are possible.|Based on the amount paid for items, less refunds. Released {n} days after the order is completed, or later while returns are possible.',
              { n: rates.freeze_days },
            )
          : t(
              'Based on the amount paid for items, less refunds. Released when the order is completed, or later while returns are possible.',
            )
      }}
    </view>
    <view v-if="rates.cap_bps < 10000" class="small dim">
      {{ t('All levels together earn at most {percent} of an order.', { percent: percent(rates.cap_bps) }) }}
    </view>
  </view>
</template>

<style scoped>
.rate {
  padding: 10px 0;
  border-radius: 8px;
  background: var(--tint);
}
</style>
