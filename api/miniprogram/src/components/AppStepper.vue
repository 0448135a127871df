<script setup lang="ts">
import { ref } from 'vue';
import { t } from '@/lib/texts';

const props = withDefaults(defineProps<{ value: number; min?: number; max?: number }>(), { min: 1, max: 999 });
const emit = defineEmits<{ change: [value: number] }>();
const typed = ref<string>();

function set(wanted: number) {
  const next = Math.max(props.min, Math.min(props.max, wanted));
  typed.value = undefined;
  if (Number.isInteger(next) && next !== props.value) emit('change', next);
}

/** A tap on a button can come before the input loses the focus. */
function type(event: unknown) {
  const { value } = (event as WechatMiniprogram.Input).detail;
  if (Number(value) > 0) set(Number(value));
  typed.value = value;
}
</script>

<template>
  <view class="row tight">
    <view class="step" :class="{ off: value <= min }" :aria-label="t('Decrease')" @click="set(value - 1)">
      <view class="icon i-minus" />
    </view>
    <input class="count centre" type="number" :value="typed ?? String(value)" @input="type" @blur="set(parseInt(typed ?? ''))" />
    <view class="step" :class="{ off: value >= max }" :aria-label="t('Increase')" @click="set(value + 1)">
      <view class="icon i-plus" />
    </view>
  </view>
</template>

<style scoped>
.step {
  padding: 7px;
  font-size: 12px;
}
.count {
  width: 38px;
  height: 28px;
  padding: 0;
  border-radius: 6px;
  background: var(--ground);
  font-size: 14px;
}
</style>
