<!-- Shows photos. If it is `editable`, they are local files, which are uploaded only with the request. -->
<script setup lang="ts">
import { t } from '@/lib/texts';
import { PHOTOS_MAX, choosePhotos } from './photos';

const props = withDefaults(defineProps<{ paths: string[]; editable?: boolean; forReview?: boolean; most?: number }>(), {
  most: PHOTOS_MAX,
});
const emit = defineEmits<{ change: [paths: string[]] }>();

const enlarge = (current: string) => uni.previewImage({ urls: [...props.paths], current });
const remove = (path: string) =>
  emit(
    'change',
    props.paths.filter(one => one !== path),
  );

async function add() {
  const chosen = await choosePhotos(props.most - props.paths.length);
  emit('change', [...props.paths, ...chosen]);
}
</script>

<template>
  <view class="row wrap">
    <view v-for="path in paths" :key="path" class="frame">
      <image
        class="photo thumb"
        :src="path"
        mode="aspectFill"
        :aria-label="forReview ? t('Photo') : t('Evidence')"
        @click="enlarge(path)" />
      <view v-if="editable" class="remove small" :aria-label="t('Remove photo')" @click="remove(path)">
        <view class="icon i-x" />
      </view>
    </view>
    <view v-if="editable && paths.length < most" class="photo add stack tight small dim" @click="add">
      <view class="icon i-camera title" />
      {{ forReview ? t('Add photo') : t('Add proof') }}
    </view>
  </view>
</template>

<style scoped>
.frame {
  position: relative;
}
.photo {
  width: 72px;
  height: 72px;
}
.add {
  box-sizing: border-box;
  width: auto;
  min-width: 72px;
  padding: 0 6px;
  align-items: center;
  justify-content: center;
  border-radius: 8px;
  background: var(--ground);
}
.remove {
  position: absolute;
  top: 0;
  right: 0;
  padding: 4px;
  border-radius: 0 8px;
  background: rgba(0, 0, 0, 0.6);
  color: #fff;
}
</style>
