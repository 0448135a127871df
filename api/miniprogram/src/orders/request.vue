<script setup lang="ts">
import type { ExchangeChoice, ReturnableLine } from '@sdk';
import { computed, reactive } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppStepper from '@/components/AppStepper.vue';
import EmptyState from '@/components/EmptyState.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import { typedMoney } from '@/lib/amounts';
import { call, requireSession } from '@/lib/api';
import { money } from '@/lib/format';
import { back, replace } from '@/lib/navigation';
import { useAction, usePage } from '@/lib/page';
import { usePreview } from '@/lib/preview';
import { explain } from '@/lib/reasons';
import { labelled, t } from '@/lib/texts';
import { REASON_CHARS_MAX, kindsFor, linesFor, type CaseKind } from './aftersales';
import { photoUploader } from './photos';
import { lineNote } from './status';
import PhotoField from './PhotoField.vue';

/** The least room that the details leave for the chosen reason. */
const CHOSEN_CHARS_MIN = 10;

const page = usePage(
  async ({ no = '' }) => {
    requireSession();
    const path = { order_no: no };
    const [order, returnable] = await Promise.all([
      call('GET /orders/{order_no}', { path }),
      call('GET /orders/{order_no}/returnable', { path }),
    ]);
    return { order, returnable };
  },
  () => true,
);

const action = useAction();
const uploadPhotos = photoUploader();
const form = reactive({ kind: 0, reason: -1, details: '', amount: '', photos: [] as string[] });
const units = reactive<Record<number, number>>({});
const replacements = reactive<Record<number, string>>({});
const kinds = computed(() => (page.data ? kindsFor(page.data.returnable, page.data.order) : []));
const kind = computed<CaseKind | undefined>(() => kinds.value[form.kind]);
const detailsCharsMax = computed(
  () => REASON_CHARS_MAX - Math.max(CHOSEN_CHARS_MIN, ...(kind.value?.reasons ?? []).map(one => labelled(one, '').length)),
);

const lines = computed(() => {
  const all = page.data && kind.value ? linesFor(page.data.returnable, kind.value) : [];
  return all.map(line => ({ ...line, quantity: Math.min(line.max, units[line.line_id] ?? (all.length === 1 ? line.max : 0)) }));
});

function replacementOf({ line_id, sku_id, exchanges }: ReturnableLine): string {
  const stocked = exchanges.filter(one => one.in_stock);
  return replacements[line_id] ?? (stocked.find(one => one.sku_id === sku_id) ?? stocked[0] ?? exchanges[0]).sku_id;
}

const choiceText = ({ name, difference, in_stock }: ExchangeChoice) =>
  [name, difference.amount && t('Difference {amount}', { amount: money(difference) }), !in_stock && t('Out of stock')]
    .filter(Boolean)
    .join(' · ');

function request() {
  const chosen = lines.value.filter(line => line.quantity);
  if (!page.data || !kind.value || !chosen.length) return undefined;

  const { order_no, currency } = page.data.order;
  const { type, shipped, label } = kind.value;
  const amount = type === 'CLAIM' ? typedMoney(form.amount, currency) : undefined;
  if (type === 'CLAIM' && !amount) return undefined;

  const items = chosen.map(line => ({
    line_id: line.line_id,
    quantity: line.quantity,
    exchange_sku_id: type === 'EXCHANGE' ? replacementOf(line) : undefined,
  }));
  return { order_no, type, amount, reason: label, lines: items, shipped: type === 'REFUND_ONLY' ? shipped : undefined };
}
const preview = usePreview(request, body => call('POST /aftersales', { query: { dry_run: true }, body }));

async function submit() {
  const body = request();
  const chosen = kind.value?.reasons[form.reason];
  const details = form.details.trim();
  const reason = chosen && details ? labelled(chosen, details) : chosen || details;
  if (!body)
    throw new Error(kind.value?.type === 'CLAIM' ? t('Choose the items and enter an amount') : t('Choose how many items'));
  if (!reason) throw new Error(t('Choose or enter a reason'));

  const evidence = await uploadPhotos(body.order_no, kind.value?.shipped ? form.photos : []);
  const { id } = await call('POST /aftersales', { body: { ...body, reason, evidence } });
  replace('/orders/case', { id });
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data && kind">
      <view class="card stack">
        <view class="title">{{ t('Case type') }}</view>
        <view class="row wrap">
          <view
            v-for="(one, at) in kinds"
            :key="at"
            class="chip"
            :class="{ on: at === form.kind }"
            @click="Object.assign(form, { kind: at, reason: -1 })">
            {{ one.label }}
          </view>
        </view>
        <view class="small dim">{{ kind.help }}</view>
      </view>
      <view v-for="line in lines" :key="line.line_id" class="card stack">
        <GoodsLine :name="line.name" :picture="line.picture" :note="lineNote(line)" :price="line.unit_value">
          <AppStepper :value="line.quantity" :min="0" :max="line.max" @change="units[line.line_id] = $event" />
        </GoodsLine>
        <view v-if="kind.type === 'EXCHANGE' && line.quantity" class="row wrap">
          <view class="dim">{{ t('Exchange for') }}</view>
          <view
            v-for="one in line.exchanges"
            :key="one.sku_id"
            class="chip"
            :class="{ on: one.sku_id === replacementOf(line) }"
            @click="replacements[line.line_id] = one.sku_id">
            {{ choiceText(one) }}
          </view>
        </view>
      </view>
      <view v-if="kind.type === 'CLAIM'" class="card row">
        <view class="label">{{ t('Amount claimed') }}</view>
        <input v-model="form.amount" class="input" type="digit" :placeholder="t('Enter an amount')" />
      </view>
      <view class="card stack">
        <view class="title">{{ t('Your reason') }}</view>
        <view class="row wrap">
          <view
            v-for="(one, at) in kind.reasons"
            :key="at"
            class="chip"
            :class="{ on: at === form.reason }"
            @click="form.reason = at === form.reason ? -1 : at">
            {{ one }}
          </view>
        </view>
        <textarea
          v-model="form.details"
          class="textarea"
          :maxlength="detailsCharsMax"
          :placeholder="t('More details help the shop to answer sooner')" />
        <PhotoField v-if="kind.shipped" :paths="form.photos" editable @change="form.photos = $event" />
      </view>
      <view class="bar">
        <view class="grow">
          <view v-if="preview.error" class="small bad">{{ explain(preview.error) }}</view>
          <view v-else-if="preview.data?.surcharge.amount">
            {{ t('Extra to pay') }}
            <AppPrice :value="preview.data.surcharge" />
          </view>
          <view v-else-if="preview.data">
            <view>
              {{ t('Estimated refund') }}
              <AppPrice :value="preview.data.amount" />
            </view>
            <view v-if="page.data.order.promotions?.length" class="small dim">
              {{ t('Based on what you paid. Gifts that you keep may be deducted.') }}
            </view>
          </view>
        </view>
        <button class="btn main" :class="{ off: action.isBusy }" @click="action.run(submit)">
          {{ action.isBusy ? t('Submitting…') : t('Send request') }}
        </button>
      </view>
    </template>
    <EmptyState
      v-else
      icon="i-package-open"
      :text="t('Nothing in this order can be returned or refunded. Contact the shop if you have questions.')"
      :button="t('Back')"
      @act="back" />
  </AppScreen>
</template>
