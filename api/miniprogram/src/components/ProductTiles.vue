<script setup lang="ts">
import type { StorefrontTile } from '@sdk';
import { computed } from 'vue';
import { localNumber, money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { isChinese, t } from '@/lib/texts';
import AppPrice from './AppPrice.vue';

withDefaults(defineProps<{ tiles: StorefrontTile[]; layout?: 'grid' | 'list' | 'strip' }>(), { layout: 'grid' });

const flags = computed((): Record<string, string> => ({
  PRESALE: t('Presale'),
  BACKORDER: t('Backorder'),
  SOLD_OUT: t('Sold out'),
  NOT_FOR_SALE: t('Not for sale'),
}));
</script>

<template>
  <view :class="`as-${layout}`">
    <view v-for="tile in tiles" :key="tile.id" class="tile" @click="go('/pages/product/index', { id: tile.id })">
      <view class="frame">
        <image v-if="tile.picture" class="photo" :src="tile.picture.medium_url" mode="aspectFill" lazy-load />
        <view v-else class="blank icon i-image" />
        <view v-if="tile.is_in_flash_sale && layout !== 'strip'" class="flag hot">{{ t('Flash deal') }}</view>
        <view v-else-if="flags[tile.availability]" class="flag">{{ flags[tile.availability] }}</view>
      </view>
      <view class="words grow stack tight between">
        <view class="clamp">{{ tile.title }}</view>
        <view v-if="tile.rating && layout !== 'strip'" class="small dim">
          ★ {{ localNumber(tile.rating.average.toFixed(1)) }} · {{ t('{n} review|{n} reviews', { n: tile.rating.count }) }}
        </view>
        <view v-if="tile.price" class="row tight">
          <view class="prices grow row tight wrap">
            <AppPrice :value="tile.price" :size="17" />
            <text v-if="tile.has_several_prices" class="small dim" :class="{ ahead: !isChinese() }">{{ t('from') }}</text>
            <text v-if="tile.regular_price" class="small dim struck">{{ money(tile.regular_price) }}</text>
          </view>
          <view
            v-if="tile.availability === 'IN_STOCK' && layout !== 'strip'"
            class="add"
            :aria-label="t('Buy {name}', { name: tile.title })"
            @click.stop="go('/pages/product/index', { id: tile.id, add: '1' })">
            <view class="icon i-plus" />
          </view>
        </view>
      </view>
    </view>
  </view>
</template>

<style scoped>
.as-grid {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: 10px;
  margin: 12px;
}
.tile {
  display: flex;
  flex-direction: column;
  background: #fff;
}
.frame {
  position: relative;
  flex: none;
  overflow: hidden;
  padding-top: 100%;
  border-radius: 8px;
  background: var(--line);
}
.photo {
  position: absolute;
  top: 0;
  width: 100%;
  height: 100%;
}
.blank {
  position: absolute;
  top: 38%;
  left: 38%;
  width: 24%;
  height: 24%;
  color: #c5c8ce;
}
.flag {
  position: absolute;
  top: 0;
  left: 0;
  padding: 2px 8px;
  border-bottom-right-radius: 8px;
  background: rgba(0, 0, 0, 0.6);
  color: #fff;
  font-size: 11px;
}
.hot {
  background: var(--accent);
  color: var(--on-accent);
}
.words {
  padding: 8px 10px 10px;
}
.add {
  padding: 4px;
  border-radius: 50%;
  background: var(--accent);
  color: var(--on-accent);
  font-size: 13px;
}
.prices {
  align-items: baseline;
  row-gap: 0;
}
.ahead {
  order: -1;
}
.as-grid .tile {
  overflow: hidden;
  border-radius: 12px;
}
.as-grid .frame {
  border-radius: 0;
}
.as-list {
  display: grid;
  gap: 12px;
}
.as-list .tile {
  flex-direction: row;
  min-width: 0;
}
.as-list .frame {
  width: 88px;
  padding-top: 88px;
}
.as-list .words {
  padding: 0 0 2px 10px;
}
.as-strip {
  display: flex;
  gap: 10px;
}
.as-strip .tile {
  flex: 0 0 101px;
  min-width: 0;
}
.as-strip .words {
  padding: 6px 0 0;
  font-size: 12px;
}
</style>
