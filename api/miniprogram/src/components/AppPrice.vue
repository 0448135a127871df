<script setup lang="ts">
import type { Money } from '@sdk';
import { aroundDigits, decimal } from '@/lib/format';

withDefaults(defineProps<{ value: Money; size?: number }>(), { size: 18 });
</script>

<template>
  <view class="price accent" :style="{ fontSize: `${size}px` }">
    <text class="symbol">{{ aroundDigits(value)[0] }}</text>
    <text>{{ decimal(value) }}</text>
    <text class="symbol">{{ aroundDigits(value)[1] }}</text>
  </view>
</template>

<style scoped>
.price {
  display: inline-block;
  font-weight: 600;
  line-height: 1.2;
  white-space: nowrap;
}
.symbol {
  margin-right: 1px;
  font-size: 0.68em;
}
</style>
