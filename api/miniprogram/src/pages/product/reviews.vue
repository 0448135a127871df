<script setup lang="ts">
import type { StorefrontReviewPage } from '@sdk';
import { computed, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { localNumber } from '@/lib/format';
import { useList } from '@/lib/page';
import { isChinese, t } from '@/lib/texts';
import ReviewItem from './ReviewItem.vue';

const FILTERS = ['all', 'pictures', '5', '4', '3', '2', '1'] as const;
type Filter = (typeof FILTERS)[number];

const only = ref<Filter>('all');
const latest = ref<StorefrontReviewPage>();
const list = useList(async (cursor, { id = '' }) => {
  latest.value = await call('GET /storefront/products/{slug}/reviews', {
    path: { slug: id },
    query: { only: only.value, cursor },
  });
  return latest.value;
});

const policy = computed(() =>
  [
    t('Only buyers to whom this product was shipped can review it. No reviews are written automatically.'),
    latest.value?.rating?.unverified && t('Imported reviews come from another system, and their purchases are not verified.'),
    latest.value?.needs_approval && t('We read new reviews before they appear.'),
    t(
      'We only hide advertising, abuse, personal data and what is not about the product. The rating is the average of all published reviews.',
    ),
  ]
    .filter(Boolean)
    .join(isChinese() ? '' : ' '),
);

function labelOf(filter: Filter) {
  const rating = latest.value?.rating;
  if (filter === 'all') return t('All ({n})', { n: rating?.count });
  if (filter === 'pictures') return t('With photos ({n})', { n: rating?.with_pictures });

  const n = Number(filter);
  return t('{n} star ({count})|{n} stars ({count})', { n, count: rating?.by_stars[n - 1] });
}

function select(filter: Filter) {
  only.value = filter;
  list.reload();
}
</script>

<template>
  <AppScreen :page="list">
    <view v-if="latest?.rating" class="card stack">
      <view class="headline">{{ t('{rating} out of 5', { rating: localNumber(latest.rating.average.toFixed(1)) }) }}</view>
      <view class="row tight wrap">
        <view v-for="filter in FILTERS" :key="filter" class="chip" :class="{ on: filter === only }" @click="select(filter)">
          {{ labelOf(filter) }}
        </view>
      </view>
      <view class="small dim">{{ policy }}</view>
    </view>
    <view v-for="(review, at) in list.data" :key="at" class="card"><ReviewItem :review="review" /></view>
    <ListEnd :list="list" :empty="t('No reviews yet')" />
  </AppScreen>
</template>
