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
      <view class="search row grow" aria-label="关键词">
        <view class="icon dim i-search" />
        <input
          v-model="typed"
          class="input"
          placeholder="搜索商品"
          confirm-type="search"
          :maxlength="50"
          :focus="isSearching"
          @confirm="search(typed)" />
      </view>
      <view class="accent" @click="search(typed)">搜索</view>
    </view>
    <view v-if="isSearching && history.length" class="head row wrap">
      <view v-for="words in history" :key="words" class="chip" @click="search(words)">{{ words }}</view>
      <view class="small dim" @click="history = []">清空历史</view>
    </view>
    <view class="tabs">
      <view class="tab" :class="{ on: !choice.sort }" @click="choose({ sort: undefined })">综合</view>
      <view class="tab" :class="{ on: choice.sort }" @click="choose({ sort: choice.sort === 'price' ? '-price' : 'price' })">
        价格{{ choice.sort === 'price' ? ' ↑' : choice.sort ? ' ↓' : '' }}
      </view>
      <view class="tab" :class="{ on: choice.available }" @click="choose({ available: choice.available ? undefined : '1' })">
        仅看有货
      </view>
      <view v-if="properties.length || choice.filter" class="tab" :class="{ on: choice.filter }" @click="isFiltering = true">
        筛选
      </view>
    </view>
    <view v-if="!isExact && list.data?.length" class="notice">没有完全匹配的商品，为你找到了相近的</view>
    <ProductTiles :tiles="list.data ?? []" />
    <ListEnd :list="list" empty="没有找到相关商品" />

    <AppSheet v-if="isFiltering" title="筛选" @close="isFiltering = false">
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
          <button class="btn soft grow" @click="choose({ filter: undefined })">重置</button>
          <button class="btn main grow" @click="isFiltering = false">完成</button>
        </view>
      </template>
    </AppSheet>
  </AppScreen>
</template>
