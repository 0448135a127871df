<!-- Finds a product, and offers its variants at the agent's prices. -->
<script setup lang="ts">
import type { QuoteLine } from '@sdk';
import { ref } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppSheet from '@/components/AppSheet.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call } from '@/lib/api';
import { usePreview } from '@/lib/preview';
import { explain } from '@/lib/reasons';
import { t } from '@/lib/texts';
import { quoteVariants } from './restocks';

const emit = defineEmits<{ choose: [line: QuoteLine]; close: [] }>();
const words = ref('');
const opened = ref<string>();

const found = usePreview(
  () => ({ q: words.value.trim(), limit: 50 }),
  query => call('GET /storefront/products', { query }),
);
const variants = usePreview(() => opened.value, quoteVariants);
found.reload();
</script>

<template>
  <AppSheet :title="t('Choose items')" @close="emit('close')">
    <view class="results">
      <view class="search row">
        <view class="icon i-search dim" />
        <input v-model="words" class="input" :maxlength="100" :placeholder="t('Search products')" />
      </view>
      <view v-if="found.error" class="cell bad" @click="found.reload()">{{ explain(found.error) }}</view>
      <view v-for="product in found.data?.data" :key="product.id">
        <view class="cell" @click="opened = opened === product.id ? undefined : product.id">
          <image class="little thumb" :src="product.picture?.small_url" mode="aspectFill" />
          <view class="grow clamp">{{ product.title }}</view>
          <view class="small dim">{{ t('Agent prices') }}</view>
          <view class="icon i-chevron-down dim" />
        </view>
        <template v-if="opened === product.id">
          <view v-for="line in variants.data" :key="line.sku_id" class="cell">
            <view class="grow small">{{ line.name }}</view>
            <AppPrice :value="line.unit_price" :size="16" />
            <button class="btn small soft" @click="emit('choose', line)">{{ t('Add') }}</button>
          </view>
          <view v-if="variants.error" class="cell small bad">{{ explain(variants.error) }}</view>
          <view v-else-if="!variants.data?.length" class="cell small dim">
            {{ variants.data ? t('Currently out of stock') : t('Loading…') }}
          </view>
        </template>
      </view>
      <view v-if="found.data?.has_more" class="cell small dim">{{ t('Search to find more') }}</view>
      <EmptyState v-else-if="found.data?.data.length === 0" icon="i-search" :text="t('No products found')" />
    </view>
  </AppSheet>
</template>

<style scoped>
.results {
  min-height: 58vh;
}
.little {
  width: 48px;
  height: 48px;
}
</style>
