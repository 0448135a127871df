<script setup lang="ts">
import { ref } from 'vue';
import AppSheet from '@/components/AppSheet.vue';
import AppTick from '@/components/AppTick.vue';
import CouponCard from '@/components/CouponCard.vue';
import { toast, useAction } from '@/lib/page';
import { t } from '@/lib/texts';
import { tryCode, type Trial } from './coupon-trials';
import { cart, changeCart } from './purchase';

const props = defineProps<{ trials: Trial[] }>();
const emit = defineEmits<{ close: [] }>();
const action = useAction();
const typed = ref('');

const isForShipping = (code: string) =>
  props.trials.some(({ coupon }) => coupon.code === code && coupon.type === 'FREE_SHIPPING');

async function use(coupon_codes: string[]) {
  await changeCart({ coupon_codes });
  emit('close');
}

/** A coupon replaces the others, but one for the goods goes with one for shipping. */
async function choose(code: string) {
  const { fault } = code ? await tryCode(cart.value!, code) : { fault: t('Please enter a coupon code.') };
  if (fault) toast(fault);
  else await use([code, ...cart.value!.coupon_codes.filter(other => isForShipping(other) !== isForShipping(code))]);
}
</script>

<template>
  <AppSheet :title="t('Choose a coupon')" @close="emit('close')">
    <view class="stack">
      <view class="row">
        <view class="search row grow" :aria-label="t('Coupon code')">
          <input v-model="typed" class="input" :maxlength="64" :placeholder="t('Enter a coupon code')" />
        </view>
        <button class="btn main small" @click="action.run(() => choose(typed.trim()))">{{ t('Apply') }}</button>
      </view>
      <view v-for="one in trials" :key="one.coupon.code" @click="action.run(() => choose(one.coupon.code))">
        <CouponCard :coupon="one.coupon" :fault="one.fault">
          <AppTick v-if="!one.fault" :checked="!!cart?.coupon_codes.includes(one.coupon.code)" />
        </CouponCard>
      </view>
    </view>
    <template #footer>
      <button class="btn" @click="action.run(() => use([]))">{{ t('Use no coupon') }}</button>
    </template>
  </AppSheet>
</template>
