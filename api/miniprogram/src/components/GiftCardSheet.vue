<!-- Shows the balance for a code. With `isPaying`, the buyer can then use the card. -->
<script setup lang="ts">
import type { GiftCardBalance } from '@sdk';
import { ref } from 'vue';
import { call, hasStatus } from '@/lib/api';
import { useAction } from '@/lib/page';
import { t } from '@/lib/texts';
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
    throw hasStatus(error, 404, 422) ? new Error(t('This code is not correct. Please check it and try again.')) : error;
  }
}

function choose() {
  emit('choose', card.value!);
  emit('close');
}
</script>

<template>
  <AppSheet :title="t('Gift card')" @close="emit('close')">
    <view class="stack">
      <view class="row">
        <view class="search row grow" :aria-label="t('Gift card code')">
          <input v-model="typed" class="input" :maxlength="100" :placeholder="t('Enter the card code')" />
        </view>
        <button class="btn small" @click="action.run(check)">{{ t('Check') }}</button>
      </view>
      <GiftCardFace v-if="card" :card="card">
        <button v-if="isPaying && !card.obstacle" class="btn main small" @click="choose">{{ t('Redeem') }}</button>
      </GiftCardFace>
    </view>
  </AppSheet>
</template>
