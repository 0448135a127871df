<script setup lang="ts">
import { go } from '@/lib/navigation';

defineProps<{ links: { label: string; icon: string; path: string; count?: number }[] }>();
</script>

<template>
  <view class="links">
    <view v-for="link in links" :key="link.label" class="link stack" role="link" @click="go(link.path)">
      <view class="sign icon accent" :class="link.icon" />
      <view class="name small centre">{{ link.label }}</view>
      <view v-if="link.count" class="badge">{{ link.count > 99 ? '99+' : link.count }}</view>
    </view>
  </view>
</template>

<style scoped>
.links {
  display: flex;
  flex-wrap: wrap;
}
.link {
  position: relative;
  align-items: center;
  gap: 6px;
  width: 25%;
  margin: 10px 0 6px;
}
.name {
  max-width: 100%;
}
.sign {
  font-size: 21px;
}
</style>
