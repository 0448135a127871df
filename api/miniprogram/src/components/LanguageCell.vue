<script setup lang="ts">
import { computed, ref } from 'vue';
import { chooseLanguage, offered } from '@/lib/language';
import { useAction } from '@/lib/page';
import { languageTag, t } from '@/lib/texts';
import AppSheet from './AppSheet.vue';
import AppTick from './AppTick.vue';

const action = useAction();
const isOpen = ref(false);
const current = computed(() => offered.value.find(one => one.tag === languageTag()));

const choose = (tag: string) => action.run(() => chooseLanguage(tag).then(() => (isOpen.value = false)));
</script>

<template>
  <view v-if="offered.length > 1">
    <view class="card row" @click="isOpen = true">
      <view class="icon i-globe accent" />
      <view class="grow">{{ t('Language') }}</view>
      <view class="dim">{{ current?.name }}</view>
      <view class="icon i-chevron-right dim" />
    </view>
    <AppSheet v-if="isOpen" :title="t('Language')" @close="isOpen = false">
      <view v-for="one in offered" :key="one.tag" class="cell between" @click="choose(one.tag)">
        <view>{{ one.name }}</view>
        <AppTick :checked="one.tag === current?.tag" />
      </view>
    </AppSheet>
  </view>
</template>
