<!-- Shows photos. If it is `editable`, they are local files, which are uploaded only with the request. -->
<script setup lang="ts">
import { PHOTOS_MAX, choosePhotos } from './photos';

const props = withDefaults(defineProps<{ paths: string[]; editable?: boolean; noun?: string; most?: number }>(), {
  noun: '凭证',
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
      <image class="photo thumb" :src="path" mode="aspectFill" :aria-label="noun" @click="enlarge(path)" />
      <view v-if="editable" class="remove small" aria-label="删除照片" @click="remove(path)"><view class="icon i-x" /></view>
    </view>
    <view v-if="editable && paths.length < most" class="photo add stack tight small dim" @click="add">
      <view class="icon i-camera title" />
      上传{{ noun }}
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
