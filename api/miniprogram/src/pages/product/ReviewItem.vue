<script setup lang="ts">
import type { StorefrontReview } from '@sdk';
import AppStars from '@/components/AppStars.vue';
import { dateTime } from '@/lib/format';

const props = defineProps<{ review: StorefrontReview }>();

const enlarge = (current: number) => uni.previewImage({ current, urls: props.review.pictures.map(one => one.large_url) });
</script>

<template>
  <view class="stack tight">
    <view class="row">
      <view class="grow clamp">{{ review.author_name || '匿名用户' }}</view>
      <AppStars :value="review.rating" />
    </view>
    <view class="small dim">
      {{ dateTime(review.written_at) }} · {{ review.is_verified ? '已验证购买' : '导入的评价，未经验证' }}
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
        aria-label="买家照片"
        lazy-load
        @click="enlarge(at)" />
    </view>
    <view v-if="review.reply" class="chip as-typed">商家回复：{{ review.reply }}</view>
  </view>
</template>
