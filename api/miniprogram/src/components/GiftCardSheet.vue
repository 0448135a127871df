<!-- Shows the balance for a code. With `isPaying`, the buyer can then use the card. -->
<script setup lang="ts">
import type { GiftCardBalance } from '@sdk';
import { ref } from 'vue';
import { call, hasStatus } from '@/lib/api';
import { useAction } from '@/lib/page';
import AppSheet from './AppSheet.vue';
import GiftCardFace from './GiftCardFace.vue';

defineProps<{ isPaying?: boolean }>();
const emit = defineEmits<{ close: []; choose: [card: GiftCardBalance] }>();
const action = useAction();
const typed = ref('');
const card = ref<GiftCardBalance>();

async function check() {
  const code = typed.value.replace(/[\s-]/g, '').toUpperCase();
  card.value = undefined;
  try {
    card.value = { ...(await call('POST /gift-cards/balance', { body: { code } })), code };
  } catch (error) {
    throw hasStatus(error, 404, 422) ? new Error('卡密不正确，请检查后重试') : error;
  }
}

function choose() {
  emit('choose', card.value!);
  emit('close');
}
</script>

<template>
  <AppSheet title="礼品卡" @close="emit('close')">
    <view class="stack">
      <view class="row">
        <view class="search row grow" aria-label="卡密">
          <input v-model="typed" class="input" :maxlength="100" placeholder="输入卡密" />
        </view>
        <button class="btn small" @click="action.run(check)">查询</button>
      </view>
      <GiftCardFace v-if="card" :card="card">
        <button v-if="isPaying && !card.obstacle" class="btn main small" @click="choose">抵扣</button>
      </GiftCardFace>
    </view>
  </AppSheet>
</template>
