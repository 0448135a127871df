<script setup lang="ts">
import type { Aftersale } from '@sdk';
import { computed, reactive, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import ContactButton from '@/components/ContactButton.vue';
import FactRows from '@/components/FactRows.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import SubscribeButton from '@/components/SubscribeButton.vue';
import { call, requireSession } from '@/lib/api';
import { dateTime, money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { confirm, copy, useAction, usePage } from '@/lib/page';
import { usePolling } from '@/lib/polling';
import { t } from '@/lib/texts';
import { REASON_CHARS_MAX, caseStanding, caseStandings, kindOf } from './aftersales';
import { photoUploader } from './photos';
import { isDue } from './status';
import StepList from './StepList.vue';
import PhotoField from './PhotoField.vue';

const page = usePage(async ({ id = '' }) => {
  requireSession();
  const found = await call('GET /aftersales/{aftersale_id}', { path: { aftersale_id: id } });
  const order_no = found.surcharge.amount && found.replacement_order_no;
  return { ...found, owesSurcharge: !!order_no && isDue(await call('GET /orders/{order_no}', { path: { order_no } })) };
});
usePolling(page, () => page.data?.status === 'REFUNDING');

const action = useAction();
const uploadPhotos = photoUploader();
const form = reactive({ carrier: '', number: '', reason: '', photos: [] as string[] });
const isAppealing = ref(false);
const one = computed(() => page.data);
const photos = computed(() => page.data?.evidence_urls.map(url => url.replace(/^\//, `${BUILD.url}/`)) ?? []);
const can = (step: string) => page.data?.allowed_actions.includes(step);

const stepsOf = ({ history }: Aftersale) =>
  history
    .map(({ status, note, by, at }) => ({
      title: status === 'REQUESTED' ? t('Request sent') : caseStandings()[status].label,
      text: by === 'system' ? '' : note,
      at,
    }))
    .reverse();

const factsOf = (shown: Aftersale) => [
  [t('Case type'), kindOf(shown).label],
  [t('Refund amount'), shown.amount.amount > 0 && money(shown.amount)],
  [t('Price difference'), shown.surcharge.amount > 0 && money(shown.surcharge)],
  [t('Your reason'), shown.reason],
  [t('Return tracking number'), shown.return_parcel?.tracking_no],
];

/** Reloads also after a rejection, because the shop may have decided meanwhile. */
async function take(step: (shown: Aftersale) => Promise<void>) {
  await action.run(() => page.data && step(page.data));
  await page.reload();
}

async function ship({ id }: Aftersale) {
  const body = { carrier: form.carrier.trim(), tracking_no: form.number.trim() };
  if (!body.carrier || !body.tracking_no) throw new Error(t('Enter the carrier and the tracking number'));

  await call('POST /aftersales/{aftersale_id}/buyer-ship', { path: { aftersale_id: id }, body });
}

async function appeal({ id, order_no }: Aftersale) {
  const reason = form.reason.trim();
  if (!reason) throw new Error(t('Enter the reason for your appeal'));

  const evidence = await uploadPhotos(order_no, form.photos);
  await call('POST /aftersales/{aftersale_id}/appeal', { path: { aftersale_id: id }, body: { reason, evidence } });
}

async function cancel({ id }: Aftersale) {
  if (await confirm(t('Withdraw your request?')))
    await call('POST /aftersales/{aftersale_id}/cancel', { path: { aftersale_id: id }, body: {} });
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="one">
      <view class="hero">
        <view class="headline">{{ caseStanding(one).label }}</view>
        <view>{{ caseStanding(one).text }}</view>
        <view v-if="one.deadline && (can('buyer-ship') || can('appeal'))" class="small">
          {{ t('Please act by {time}', { time: dateTime(one.deadline) }) }}
        </view>
      </view>
      <view v-if="can('buyer-ship')" class="card cells">
        <view class="cell">
          <view class="label">{{ t('Return address') }}</view>
          <view class="grow as-typed">{{ one.return_address || t('Ask the shop for it') }}</view>
          <view v-if="one.return_address" class="tag" @click="copy(one.return_address)">{{ t('Copy') }}</view>
        </view>
        <view class="cell">
          <view class="label">{{ t('Carrier') }}</view>
          <input v-model="form.carrier" class="input" :placeholder="t('Such as SF Express')" />
        </view>
        <view class="cell">
          <view class="label">{{ t('Tracking no.') }}</view>
          <input v-model="form.number" class="input" :placeholder="t('Enter the tracking number')" />
        </view>
        <view class="cell">
          <button class="btn main grow" :class="{ off: action.isBusy }" @click="take(ship)">
            {{ t('I’ve sent the parcel') }}
          </button>
        </view>
      </view>
      <view
        v-if="one.replacement_order_no"
        class="card row between"
        @click="go(one.owesSurcharge ? '/buy/pay' : '/orders/detail', { no: one.replacement_order_no })">
        <view class="accent">
          {{
            one.owesSurcharge
              ? t('Pay the difference of {amount} to get your replacement', { amount: money(one.surcharge) })
              : t('View the replacement')
          }}
        </view>
        <view class="icon i-chevron-right dim" />
      </view>
      <view class="card stack">
        <GoodsLine
          v-for="line in one.lines"
          :key="line.line_id"
          :name="line.name"
          :picture="line.picture"
          :note="line.exchange ? t('Exchange for {name}', { name: line.exchange.name }) : ''">
          <text class="dim">×{{ line.quantity }}</text>
        </GoodsLine>
        <FactRows :facts="factsOf(one)" />
        <PhotoField v-if="photos.length" :paths="photos" />
        <SubscribeButton
          v-if="can('cancel')"
          :scenes="['aftersale.updated', 'refund.succeeded']"
          :label="t('Notify me of updates')" />
      </view>
      <view class="card stack">
        <view class="title">{{ t('Case history') }}</view>
        <StepList :steps="stepsOf(one)" />
      </view>
      <ContactButton />
      <view class="bar wrap flush-right">
        <button class="btn small" @click="go('/orders/detail', { no: one.order_no })">{{ t('View order') }}</button>
        <button v-if="can('cancel')" class="btn small" @click="take(cancel)">{{ t('Withdraw request') }}</button>
        <button v-if="can('appeal')" class="btn small main" @click="isAppealing = true">{{ t('Appeal') }}</button>
      </view>
      <AppSheet v-if="isAppealing && can('appeal')" :title="t('Your appeal')" @close="isAppealing = false">
        <view class="stack">
          <textarea
            v-model="form.reason"
            class="textarea"
            fixed
            :maxlength="REASON_CHARS_MAX"
            :placeholder="t('Tell us why. You can appeal only once.')" />
          <PhotoField :paths="form.photos" editable @change="form.photos = $event" />
        </view>
        <template #footer>
          <button class="btn main" :class="{ off: action.isBusy }" @click="take(appeal)">{{ t('Send appeal') }}</button>
        </template>
      </AppSheet>
    </template>
  </AppScreen>
</template>
