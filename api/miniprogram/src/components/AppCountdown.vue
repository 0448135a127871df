<script setup lang="ts">
import { computed, onUnmounted, ref } from 'vue';
import { now } from '@/lib/api';
import { t } from '@/lib/texts';

const DAY_MS = 86_400_000;

const props = defineProps<{
  until: string;
  /** Words the seconds that are left, in place of a clock. */
  inSeconds?: (seconds: number) => string;
}>();
const emit = defineEmits<{ end: [] }>();
const time = ref(now());
const leftMs = computed(() => Math.max(0, Date.parse(props.until) - time.value));
const text = computed(() => {
  if (props.inSeconds) return props.inSeconds(Math.ceil(leftMs.value / 1_000));

  const days = Math.floor(leftMs.value / DAY_MS);
  const clock = new Date(leftMs.value).toISOString().slice(11, 19);
  return days ? t('{n} day {time}|{n} days {time}', { n: days, time: clock }) : clock;
});

const timer = setInterval(() => {
  if (!leftMs.value) return;
  time.value = now();
  if (!leftMs.value) emit('end');
}, 1_000);
onUnmounted(() => clearInterval(timer));
</script>

<template>
  <text>{{ text }}</text>
</template>
