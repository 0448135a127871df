<!-- The root of each page: the shop's colours, and what is shown while the page has no data. -->
<script setup lang="ts">
import { computed } from 'vue';
import { hasStatus } from '@/lib/api';
import { go } from '@/lib/navigation';
import type { Loaded } from '@/lib/page';
import { explain } from '@/lib/reasons';
import { colours } from '@/lib/shop';
import { isChinese, t } from '@/lib/texts';
import EmptyState from './EmptyState.vue';

const props = defineProps<{ page?: Loaded<unknown> }>();
const error = computed(() => props.page?.error);
</script>

<template>
  <view class="screen" :class="{ chinese: isChinese() }" :style="colours">
    <template v-if="!page || page.data !== undefined">
      <view v-if="error" class="notice" @click="page?.reload()">{{ t('Could not refresh. Tap to try again.') }}</view>
      <slot />
    </template>
    <EmptyState
      v-else-if="hasStatus(error, 401)"
      icon="i-user-round"
      :text="t('Sign in to see this')"
      :button="t('Sign in now')"
      @act="go('/pages/sign-in/index')" />
    <EmptyState
      v-else-if="hasStatus(error, 404)"
      icon="i-search"
      :text="t('This does not exist or is no longer available')"
      :button="t('Back to home')"
      @act="go('/pages/home/index')" />
    <EmptyState v-else-if="error" icon="i-circle-alert" :text="explain(error)" :button="t('Try again')" @act="page.reload()" />
    <view v-else :aria-label="t('Loading')">
      <view v-for="n in 3" :key="n" class="card skeleton" />
    </view>
  </view>
</template>

<style scoped>
.screen {
  --label: 112px;
  display: flow-root;
  padding-bottom: calc(72px + env(safe-area-inset-bottom));
  font-family: -apple-system, Roboto, sans-serif;
}
.chinese {
  --label: 76px;
  font-family: inherit;
}
.skeleton {
  height: 120px;
  animation: pulse 0.8s infinite alternate;
}
@keyframes pulse {
  to {
    opacity: 0.4;
  }
}
</style>
