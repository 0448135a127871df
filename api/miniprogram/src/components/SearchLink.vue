<script setup lang="ts">
import { go } from '@/lib/navigation';
import { t } from '@/lib/texts';
</script>

<template>
  <view class="head">
    <view class="search row dim" @click="go('/pages/search/index', { focus: '1' })">
      <view class="icon i-search" />
      <text>{{ t('Search products') }}</text>
    </view>
  </view>
</template>
