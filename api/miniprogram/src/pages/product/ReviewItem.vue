<script setup lang="ts">
import type { StorefrontReview } from '@sdk';
import AppStars from '@/components/AppStars.vue';
import { dateTime } from '@/lib/format';
import { labelled, t } from '@/lib/texts';

const props = defineProps<{ review: StorefrontReview }>();

const enlarge = (current: number) => uni.previewImage({ current, urls: props.review.pictures.map(one => one.large_url) });
</script>

<template>
  <view class="stack tight">
    <view class="row">
      <view class="grow clamp">{{ review.author_name || t('Anonymous') }}</view>
      <AppStars :value="review.rating" />
    </view>
    <view class="small dim">
      {{ dateTime(review.written_at) }} · {{ review.is_verified ? t('Verified purchase') : t('Imported, not verified') }}
    </view>
    <view v-if="review.title" class="title">{{ review.title }}</view>
    <view v-if="review.text" class="as-typed">{{ review.text }}</view>
    <view v-if="review.pictures.length" class="row tight wrap">
      <image
        v-for="(picture, at) in review.pictures"
        :key="at"
        class="thumb"
        :src="picture.medium_url"
        mode="aspectFill"
        :aria-label="t('Photo by the reviewer')"
        lazy-load
        @click="enlarge(at)" />
    </view>
    <view v-if="review.reply" class="chip as-typed">{{ labelled(t('Reply from the shop'), review.reply) }}</view>
  </view>
</template>
