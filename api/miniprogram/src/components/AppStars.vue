<script setup lang="ts">
import { t } from '@/lib/texts';

defineProps<{ value: number; large?: boolean }>();
const emit = defineEmits<{ choose: [stars: number] }>();
</script>

<template>
  <view class="stars" :class="{ large }" :aria-label="t('Rated {rating} out of 5', { rating: value })">
    <view
      v-for="star in [1, 2, 3, 4, 5]"
      :key="star"
      class="star"
      :class="{ lit: star <= value }"
      :aria-label="t('{n} star|{n} stars', { n: star })"
      @click="emit('choose', star)">
      ★
    </view>
  </view>
</template>

<style scoped>
.stars {
  display: flex;
  color: #c5c8ce;
}
.large .star {
  padding: 0 6px;
  font-size: 28px;
}
.lit {
  color: #d98300;
}
</style>
