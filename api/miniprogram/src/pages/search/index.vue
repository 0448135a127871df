<script setup lang="ts">
import type { Routes, StorefrontProperty } from '@sdk';
import { onLoad } from '@dcloudio/uni-app';
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import ListEnd from '@/components/ListEnd.vue';
import ProductTiles from '@/components/ProductTiles.vue';
import { call } from '@/lib/api';
import { useList } from '@/lib/page';
import { useShare } from '@/lib/share';
import { stored } from '@/lib/stored';
import { t } from '@/lib/texts';

type Choice = NonNullable<Routes['GET /storefront/products']['input']['query']>;

const HISTORY_MAX = 8;

const history = stored<string[]>('searches', []);
const typed = ref('');
const choice = ref<Choice>({});
const properties = ref<StorefrontProperty[]>([]);
const isExact = ref(true);
const isFiltering = ref(false);
const isSearching = ref(false);

const list = useList(async cursor => {
  const asked = choice.value;
  const found = await call('GET /storefront/products', { query: { ...asked, cursor, properties: cursor ? '0' : '1' } });
  if (asked === choice.value && !cursor) {
    properties.value = found.properties ?? [];
    isExact.value = found.is_exact_match;
  }
  return found;
});
onLoad(() => {
  const { q = '', category, focus } = list.query;
  choice.value = { q, category };
  typed.value = q;
  isSearching.value = !!focus;
});
useShare(() => ({ path: '/pages/search/index', query: { q: choice.value.q, category: choice.value.category } }));

function choose(change: Choice) {
  choice.value = { ...choice.value, ...change };
  list.data = undefined;
  list.reload();
}

function search(words: string) {
  const q = words.trim();
  typed.value = q;
  isSearching.value = false;
  if (q) history.value = [q, ...history.value.filter(one => one !== q)].slice(0, HISTORY_MAX);
  choose({ q, category: undefined, filter: undefined });
}

function toggle(filter: string) {
  const values = properties.value.flatMap(property => property.values);
  const chosen = values.filter(one => one.is_chosen !== (one.filter === filter));
  choose({ filter: chosen.map(one => one.filter).join('|') });
}
</script>

<template>
  <AppScreen>
    <view class="head row">
      <view class="search row grow" :aria-label="t('Search words')">
        <view class="icon dim i-search" />
        <input
          v-model="typed"
          class="input"
          :placeholder="t('Search products')"
          confirm-type="search"
          :maxlength="50"
          :focus="isSearching"
          @confirm="search(typed)" />
      </view>
      <view class="accent" @click="search(typed)">{{ t('Search') }}</view>
    </view>
    <view v-if="isSearching && history.length" class="head row wrap">
      <view v-for="words in history" :key="words" class="chip" @click="search(words)">{{ words }}</view>
      <view class="small dim" @click="history = []">{{ t('Clear history') }}</view>
    </view>
    <view class="tabs">
      <view class="tab" :class="{ on: !choice.sort }" @click="choose({ sort: undefined })">{{ t('Best match') }}</view>
      <view class="tab" :class="{ on: choice.sort }" @click="choose({ sort: choice.sort === 'price' ? '-price' : 'price' })">
        {{ t('Price') }}{{ choice.sort === 'price' ? ' ↑' : choice.sort ? ' ↓' : '' }}
      </view>
      <view class="tab" :class="{ on: choice.available }" @click="choose({ available: choice.available ? undefined : '1' })">
        {{ t('In stock') }}
      </view>
      <view v-if="properties.length || choice.filter" class="tab" :class="{ on: choice.filter }" @click="isFiltering = true">
        {{ t('Filters') }}
      </view>
    </view>
    <view v-if="!isExact && list.data?.length" class="notice">{{ t('No exact match. Here are similar products.') }}</view>
    <ProductTiles :tiles="list.data ?? []" />
    <ListEnd :list="list" :empty="t('No matching products')" />

    <AppSheet v-if="isFiltering" :title="t('Filters')" @close="isFiltering = false">
      <view v-for="property in properties" :key="property.name" class="cell">
        <view class="label">{{ property.label ?? property.name }}</view>
        <view class="grow row wrap">
          <view
            v-for="one in property.values"
            :key="one.filter"
            class="chip"
            :class="{ on: one.is_chosen }"
            @click="toggle(one.filter)">
            {{ one.value }}
          </view>
        </view>
      </view>
      <template #footer>
        <view class="row">
          <button class="btn soft grow" @click="choose({ filter: undefined })">{{ t('Reset') }}</button>
          <button class="btn main grow" @click="isFiltering = false">{{ t('Done') }}</button>
        </view>
      </template>
    </AppSheet>
  </AppScreen>
</template>
