<script setup lang="ts">
import type { Address } from '@sdk';
import { addressText } from '@/lib/format';
import { t } from '@/lib/texts';

defineProps<{ address?: Address }>();
</script>

<template>
  <view class="row">
    <view class="icon i-map-pin accent" />
    <view v-if="address" class="grow">
      <view>{{ address.name }} {{ address.phone }}</view>
      <view class="small dim">{{ addressText(address) }}</view>
    </view>
    <view v-else class="grow">{{ t('Choose a delivery address') }}</view>
    <slot />
  </view>
</template>
