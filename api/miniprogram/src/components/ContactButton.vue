<!-- Opens WeChat's chat with the shop. Elsewhere it offers the shop's telephone or e-mail address. -->
<script setup lang="ts">
import { computed } from 'vue';
import { copy } from '@/lib/page';
import { shop } from '@/lib/shop';
import { t } from '@/lib/texts';
import { hosts } from '@/platform';

const hasChat = !!hosts.wechat;
const phoneNumber = computed(() => shop.value?.contact?.phone ?? '');
const email = computed(() => shop.value?.contact?.email ?? '');
const dial = () => uni.makePhoneCall({ phoneNumber: phoneNumber.value, fail() {} });
</script>

<template>
  <view v-if="hasChat || phoneNumber || email" class="ways card row wrap">
    <button v-if="hasChat" class="bare row tight" open-type="contact">
      <view class="icon i-headset accent" />
      {{ t('Chat with us') }}
    </button>
    <view v-if="phoneNumber" class="row tight" @click="dial">
      <view class="icon i-phone accent" />
      {{ t('Call us') }}
    </view>
    <view v-else-if="email" class="row tight" @click="copy(email)">
      <view class="icon i-mail accent" />
      {{ t('Copy our e-mail address') }}
    </view>
  </view>
</template>

<style scoped>
.ways {
  justify-content: space-around;
}
</style>
