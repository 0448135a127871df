<!-- A buyer's review of one product. Choosing stars opens its form. -->
<script setup lang="ts">
import type { Review, ReviewableProduct } from '@sdk';
import { computed, ref } from 'vue';
import AppStars from '@/components/AppStars.vue';
import { call } from '@/lib/api';
import { confirm, toast, useAction } from '@/lib/page';
import { labelled, t } from '@/lib/texts';
import PhotoField from './PhotoField.vue';
import { photoUploader } from './photos';

const statusNames = () => ({ PENDING: t('In review'), PUBLISHED: t('Published'), REJECTED: t('Not published') });
const rejections = () => ({
  SPAM: t('Contains advertising or spam'),
  ABUSIVE: t('Contains abusive or illegal content'),
  PERSONAL_DATA: t('Contains personal data'),
  OFF_TOPIC: t('Not about the product'),
});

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
  toast(t('Thanks for your review'));
  emit('change');
}

const remove = ({ id }: Review) =>
  action.run(async () => {
    if (!(await confirm(t('Delete this review?')))) return;
    await call('DELETE /reviews/{review_id}', { path: { review_id: id }, version: '*' });
    emit('change');
  });
</script>

<template>
  <view class="card stack">
    <view class="row">
      <view class="title grow">{{ product.title }}</view>
      <view v-if="review" class="tag">{{ statusNames()[review.status] }}</view>
    </view>
    <AppStars large :value="form?.rating ?? review?.rating ?? 0" @choose="edit" />
    <template v-if="form">
      <view class="line row">
        <input v-model="form.title" class="input" :maxlength="200" :placeholder="t('Sum it up (optional)')" />
      </view>
      <textarea v-model="form.text" class="textarea" :maxlength="5000" :placeholder="t('Tell us what you think (optional)')" />
      <PhotoField :paths="form.photos" editable for-review :most="6" @change="form.photos = $event" />
      <view class="line row">
        <input v-model="form.author_name" class="input" :maxlength="60" :placeholder="t('Nickname (empty for anonymous)')" />
      </view>
      <view class="small dim">{{ t('Your stars, words, name and photos will be public.') }}</view>
      <button class="btn main" :class="{ off: action.isBusy }" @click="action.run(submit)">{{ t('Send review') }}</button>
    </template>
    <template v-else-if="review">
      <view v-if="review.status === 'REJECTED' && review.rejection_reason" class="bad">
        {{ rejections()[review.rejection_reason] }}
      </view>
      <view v-if="review.title">{{ review.title }}</view>
      <view v-if="review.text" class="as-typed">{{ review.text }}</view>
      <PhotoField v-if="urls.length" :paths="urls" for-review />
      <view v-if="review.reply" class="chip as-typed">{{ labelled(t('Reply from the shop'), review.reply) }}</view>
      <view class="row flush-right">
        <button v-if="!review.rejection_reason" class="btn small" @click="remove(review)">{{ t('Delete') }}</button>
        <button v-if="isOpen" class="btn small" @click="edit(review.rating)">{{ t('Change') }}</button>
      </view>
    </template>
    <view v-else class="small dim">{{ t('Tap the stars to write a review') }}</view>
  </view>
</template>

<style scoped>
.line {
  padding: 10px;
  border-radius: 8px;
  background: var(--ground);
}
</style>
