<!-- A panel that rises from the bottom. Open it with `v-if`. -->
<script setup lang="ts">
import { t } from '@/lib/texts';

defineProps<{ title: string }>();
const emit = defineEmits<{ close: [] }>();
</script>

<template>
  <view>
    <view class="shade" @click="emit('close')" @touchmove.stop.prevent="() => {}" />
    <view class="sheet">
      <view class="heading title centre">{{ title }}</view>
      <view class="close dim" :aria-label="t('Close')" @click="emit('close')"><view class="icon i-x" /></view>
      <scroll-view scroll-y class="body">
        <view class="inset"><slot /></view>
      </scroll-view>
      <view class="inset"><slot name="footer" /></view>
    </view>
  </view>
</template>

<style scoped>
.shade,
.sheet {
  position: fixed;
  z-index: 100;
  right: 0;
  bottom: var(--window-bottom, 0);
  left: 0;
}
.shade {
  top: 0;
  background: rgba(0, 0, 0, 0.55);
}
.sheet {
  padding-bottom: env(safe-area-inset-bottom);
  border-radius: 16px 16px 0 0;
  background: #fff;
  animation: rise 0.2s;
}
.heading {
  padding: 13px 48px;
  line-height: 24px;
}
.close {
  position: absolute;
  top: 0;
  right: 0;
  padding: 16px;
}
.body {
  max-height: 62vh;
}
.inset {
  padding: 4px 16px 10px;
}
@keyframes rise {
  from {
    transform: translateY(100%);
  }
}
</style>
