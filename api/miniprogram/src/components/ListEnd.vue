<script setup lang="ts">
import type { Listed } from '@/lib/page';
import { explain } from '@/lib/reasons';
import { t } from '@/lib/texts';
import EmptyState from './EmptyState.vue';

defineProps<{ list: Listed<unknown>; empty: string }>();
</script>

<template>
  <EmptyState
    v-if="list.error && !list.data"
    icon="i-circle-alert"
    :text="explain(list.error)"
    :button="t('Try again')"
    @act="list.reload()" />
  <view v-else-if="!list.data" class="end small dim centre">{{ t('Loading…') }}</view>
  <view v-else-if="list.hasMore" class="end small dim centre" @click="list.more()">{{ t('Load more') }}</view>
  <view v-else-if="list.data?.length" class="end small dim centre">{{ t('No more to show') }}</view>
  <EmptyState v-else icon="i-package-open" :text="empty" />
</template>

<style scoped>
.end {
  padding: 16px;
}
</style>
