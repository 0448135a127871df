<!-- A buyer's review of one product. Choosing stars opens its form. -->
<script setup lang="ts">
import type { Review, ReviewableProduct } from '@sdk';
import { computed, ref } from 'vue';
import AppStars from '@/components/AppStars.vue';
import { call } from '@/lib/api';
import { confirm, toast, useAction } from '@/lib/page';
import PhotoField from './PhotoField.vue';
import { photoUploader } from './photos';

const STATUSES = { PENDING: '审核中', PUBLISHED: '已发布', REJECTED: '未通过' };
const REASONS = { SPAM: '含广告或垃圾信息', ABUSIVE: '含辱骂或违法内容', PERSONAL_DATA: '含个人信息', OFF_TOPIC: '与商品无关' };

const props = defineProps<{ no: string; product: ReviewableProduct; isOpen: boolean }>();
const emit = defineEmits<{ change: [] }>();

const action = useAction();
const review = computed(() => props.product.review);
const urls = computed(() => review.value?.picture_urls.map(url => BUILD.url + url) ?? []);
const form = ref<{ rating: number; title: string; text: string; author_name: string; photos: string[] }>();
const hashes: Record<string, string> = {};
const uploadPhotos = photoUploader('POST /reviews/photos', hashes);

function edit(rating: number) {
  if (!props.isOpen) return;

  const { title = '', text = '', author_name = '', pictures = [] } = review.value ?? {};
  pictures.forEach((hash, at) => (hashes[urls.value[at]] = hash));
  form.value = { title, text, author_name, photos: urls.value, ...form.value, rating };
}

async function submit() {
  const { photos, ...words } = form.value!;
  const pictures = await uploadPhotos(props.no, photos);
  await call('POST /reviews', { body: { ...words, pictures, order_no: props.no, product_id: props.product.product_id } });

  form.value = undefined;
  toast('感谢您的评价');
  emit('change');
}

const remove = ({ id }: Review) =>
  action.run(async () => {
    if (!(await confirm('删除这条评价？'))) return;
    await call('DELETE /reviews/{review_id}', { path: { review_id: id }, version: '*' });
    emit('change');
  });
</script>

<template>
  <view class="card stack">
    <view class="row">
      <view class="title grow">{{ product.title }}</view>
      <view v-if="review" class="tag">{{ STATUSES[review.status] }}</view>
    </view>
    <AppStars large :value="form?.rating ?? review?.rating ?? 0" @choose="edit" />
    <template v-if="form">
      <view class="line row"><input v-model="form.title" class="input" :maxlength="200" placeholder="一句话总结（选填）" /></view>
      <textarea v-model="form.text" class="textarea" :maxlength="5000" placeholder="说说您的使用感受（选填）" />
      <PhotoField :paths="form.photos" editable noun="照片" :most="6" @change="form.photos = $event" />
      <view class="line row">
        <input v-model="form.author_name" class="input" :maxlength="60" placeholder="昵称，不填则匿名" />
      </view>
      <view class="small dim">评分、文字、昵称和照片将公开显示。</view>
      <button class="btn main" :class="{ off: action.isBusy }" @click="action.run(submit)">提交评价</button>
    </template>
    <template v-else-if="review">
      <view v-if="review.status === 'REJECTED' && review.rejection_reason" class="bad">
        {{ REASONS[review.rejection_reason] }}
      </view>
      <view v-if="review.title">{{ review.title }}</view>
      <view v-if="review.text" class="as-typed">{{ review.text }}</view>
      <PhotoField v-if="urls.length" :paths="urls" noun="照片" />
      <view v-if="review.reply" class="chip as-typed">商家回复：{{ review.reply }}</view>
      <view class="row flush-right">
        <button v-if="!review.rejection_reason" class="btn small" @click="remove(review)">删除</button>
        <button v-if="isOpen" class="btn small" @click="edit(review.rating)">修改</button>
      </view>
    </template>
    <view v-else class="small dim">点击星星开始评价</view>
  </view>
</template>

<style scoped>
.line {
  padding: 10px;
  border-radius: 8px;
  background: var(--ground);
}
</style>
