<script setup lang="ts">
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import ProductTiles from '@/components/ProductTiles.vue';
import SearchLink from '@/components/SearchLink.vue';
import { call } from '@/lib/api';
import { useList, usePage } from '@/lib/page';
import { useShare } from '@/lib/share';
import { t } from '@/lib/texts';

const top = ref('');
const chosen = ref('');
const page = usePage(async () => (await call('GET /storefront/categories')).data);
const list = useList(cursor => call('GET /storefront/products', { query: { cursor, category: chosen.value } }));
const below = (parent: string | null) => [
  { id: parent ?? '', name: t('All') },
  ...(page.data ?? []).filter(one => one.parent_id === parent),
];
useShare(() => ({ path: '/pages/categories/index' }));

function choose(topId: string, id: string) {
  top.value = topId;
  chosen.value = id;
  list.data = undefined;
  list.reload();
}
</script>

<template>
  <AppScreen :page="page">
    <view class="whole">
      <SearchLink />
      <view class="panes">
        <scroll-view scroll-y class="side">
          <view
            v-for="one in below(null)"
            :key="one.id"
            class="entry centre"
            :class="{ current: one.id === top }"
            @click="choose(one.id, one.id)">
            {{ one.name }}
          </view>
        </scroll-view>
        <scroll-view scroll-y class="grow" @scrolltolower="list.more()">
          <view v-if="below(top).length > 1" class="head row wrap">
            <view
              v-for="one in below(top)"
              :key="one.id"
              class="chip"
              :class="{ on: one.id === chosen }"
              @click="choose(top, one.id)">
              {{ one.name }}
            </view>
          </view>
          <view class="head"><ProductTiles :tiles="list.data ?? []" layout="list" /></view>
          <ListEnd :list="list" :empty="t('No products in this category yet')" />
        </scroll-view>
      </view>
    </view>
  </AppScreen>
</template>

<style scoped>
.whole {
  position: fixed;
  top: var(--window-top, 0);
  bottom: var(--window-bottom, 0);
  width: 100%;
  background: #fff;
}
.panes {
  display: flex;
  height: calc(100% - 52px);
}
.side {
  flex: none;
  width: 88px;
  background: var(--ground);
}
.entry {
  padding: 16px 8px;
  font-size: 13px;
}
.current {
  background: #fff linear-gradient(var(--accent), var(--accent)) left / 3px 18px no-repeat;
  color: var(--accent-ink);
  font-weight: 600;
}
</style>
