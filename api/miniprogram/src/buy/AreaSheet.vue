<!-- Asks for province, city and district. Only WeChat has a picker of its own for them. -->
<script setup lang="ts">
import { computed, ref } from 'vue';
import AppSheet from '@/components/AppSheet.vue';
import { t } from '@/lib/texts';
import { AREAS } from './generated/areas';

const emit = defineEmits<{ close: []; choose: [names: string[]] }>();
const path = ref<{ code: string; name: string }[]>([]);

/** A code of GB/T 2260 has two digits for each level. */
const choices = computed(() => {
  const level = path.value.length;
  const prefix = path.value[level - 1]?.code.slice(0, 2 * level) ?? '';
  return Object.entries(AREAS[level] ?? {}).flatMap(([code, name]) => (code.startsWith(prefix) ? { code, name } : []));
});

const finish = () =>
  emit(
    'choose',
    path.value.map(one => one.name),
  );

function choose(area: { code: string; name: string }) {
  path.value.push(area);
  if (!choices.value.length) finish();
}
</script>

<template>
  <AppSheet :title="t('Area')" @close="emit('close')">
    <view class="cell wrap">
      <view v-for="(one, at) in path" :key="one.code" class="chip on" @click="path.splice(at)">{{ one.name }}</view>
      <view class="dim">{{ [t('Choose a province'), t('Choose a city'), t('Choose a district')][path.length] }}</view>
    </view>
    <view class="areas centre">
      <view v-for="one in choices" :key="one.code" class="chip" @click="choose(one)">{{ one.name }}</view>
      <view v-if="path.length === 2" class="chip" @click="finish">{{ t('Other district') }}</view>
    </view>
  </AppSheet>
</template>

<style scoped>
.areas {
  display: grid;
  grid-template-columns: repeat(3, 1fr);
  align-content: start;
  gap: 8px;
  min-height: 50vh;
  padding-top: 12px;
}
.areas .chip {
  padding: 8px 2px;
}
</style>
