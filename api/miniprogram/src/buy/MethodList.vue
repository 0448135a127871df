<script setup lang="ts">
import AppTick from '@/components/AppTick.vue';
import { t } from '@/lib/texts';
import type { Method } from './methods';

defineProps<{ methods: Method[]; chosen?: string }>();
const emit = defineEmits<{ choose: [id: string] }>();
</script>

<template>
  <view class="card cells">
    <view v-for="one in methods" :key="one.id" class="cell" :class="{ off: one.isShort }" @click="emit('choose', one.id)">
      <view class="icon title accent" :class="one.icon" :style="one.colour ? `color:${one.colour}` : ''" />
      <text>{{ one.label }}</text>
      <text class="grow small dim">{{ one.note }}</text>
      <AppTick :checked="one.id === chosen" />
    </view>
    <view v-if="!chosen" class="cell bad">{{ t('No payment method is available. Please contact the shop.') }}</view>
  </view>
</template>
