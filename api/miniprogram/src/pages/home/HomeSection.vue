<script setup lang="ts">
import type { StorefrontSection } from '@sdk';
import ProductTiles from '@/components/ProductTiles.vue';
import { styledHtml } from '@/lib/format';
import { go } from '@/lib/navigation';
import { t, translated } from '@/lib/texts';
import { follow } from './links';

const props = defineProps<{ section: StorefrontSection }>();

function open() {
  const { button, category_id } = props.section;
  if (button) follow(button.url);
  else go('/pages/search/index', { category: category_id ?? undefined });
}
</script>

<template>
  <view v-if="section.kind === 'PRODUCTS'">
    <template v-if="section.products.length">
      <view class="heading row tight" @click="open">
        <view class="title grow">{{ section.heading ?? t('Our picks') }}</view>
        <text class="small dim">{{ translated(section.button?.label) || t('More') }}</text>
        <view class="icon small dim i-chevron-right" />
      </view>
      <ProductTiles :tiles="section.products" />
    </template>
  </view>
  <view v-else-if="section.kind === 'CATEGORIES'">
    <view v-if="section.categories.length" class="card categories">
      <view
        v-for="one in section.categories"
        :key="one.id"
        class="small centre"
        @click="go('/pages/search/index', { category: one.id })">
        <image v-if="one.picture" class="disc" :src="one.picture.small_url" mode="aspectFill" />
        <view v-else class="disc title accent">{{ Array.from(one.name)[0] }}</view>
        <view class="clamp">{{ one.name }}</view>
      </view>
    </view>
  </view>
  <view v-else class="card banner">
    <image v-if="section.picture" class="photo" :src="section.picture.large_url" mode="widthFix" @click="open" />
    <view v-if="section.heading || section.text_html || section.button" class="words row">
      <view class="grow">
        <view class="title">{{ section.heading }}</view>
        <rich-text v-if="section.text_html" class="small dim" :nodes="styledHtml(section.text_html)" />
      </view>
      <button v-if="section.button" class="btn main small" @click="open">{{ translated(section.button.label) }}</button>
    </view>
  </view>
</template>

<style scoped>
.heading {
  margin: 20px 14px 0;
}
.categories {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(56px, 1fr));
  gap: 12px 6px;
}
.disc {
  display: block;
  width: 50px;
  height: 50px;
  margin: 0 auto 6px;
  border-radius: 50%;
  background: var(--tint);
  line-height: 50px;
}
.banner {
  overflow: hidden;
  padding: 0;
}
.photo {
  display: block;
  width: 100%;
}
.words {
  padding: 10px 14px 8px;
}
</style>
