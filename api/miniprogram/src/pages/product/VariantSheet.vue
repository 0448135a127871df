<!-- Asks for the variant, the own fields and the quantity. -->
<script setup lang="ts">
import type { LineQuote, NewCartLine, StorefrontField, StorefrontProduct, StorefrontVariant } from '@sdk';
import { computed, ref, watch } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppSheet from '@/components/AppSheet.vue';
import AppStepper from '@/components/AppStepper.vue';
import OwnFields from '@/components/OwnFields.vue';
import { call } from '@/lib/api';
import { checkedValues, type FieldValues } from '@/lib/fields';
import { money } from '@/lib/format';
import { useAction } from '@/lib/page';
import { labelled, t, withCommas } from '@/lib/texts';

const TYPING_MS = 300;

const props = defineProps<{
  product: StorefrontProduct;
  variant: StorefrontVariant;
  fields: StorefrontField[];
  submit: (item: NewCartLine) => Promise<void>;
}>();
const emit = defineEmits<{ close: []; choose: [skuId: string] }>();
const action = useAction();
const wanted = ref(1);
const values = ref<FieldValues>({});
const askedKeys = ref<string[]>([]);
const surcharge = ref<LineQuote['surcharge']>();

const asked = computed(() => props.fields.filter(field => askedKeys.value.includes(field.key)));
const limit = computed(() => props.variant.flash_sale?.limit_per_customer ?? props.variant.limit_per_customer);
const most = computed(() =>
  Math.min(props.variant.quantity_max, limit.value ?? Infinity, props.variant.flash_sale?.units_left || Infinity),
);
const quantity = computed(() => Math.max(1, Math.min(wanted.value, most.value)));

/** Each value leads to the variant that keeps most of the other choices. */
const options = computed(() => {
  const likeness = (one: StorefrontVariant) => one.options.filter((value, at) => value === props.variant.options[at]).length;
  const nearest = props.product.variants.slice().sort((a, b) => likeness(b) - likeness(a));
  return props.product.options.map((name, at) => {
    const texts = Array.from(new Set(props.product.variants.map(one => one.options[at])));
    return { name, choices: texts.map(text => ({ text, target: nearest.find(one => one.options[at] === text)! })) };
  });
});

async function findFields() {
  const { sku_id } = props.variant;
  if (!props.fields.length) return;

  const quote = await call('POST /quotes/line', { body: { sku_id } });
  if (sku_id === props.variant.sku_id) askedKeys.value = quote.asked_fields;
}
// `confirm` tries again, and reports a failure.
watch(
  () => props.variant.sku_id,
  () => findFields().catch(() => {}),
  { immediate: true },
);

watch([values, askedKeys], (_, __, onChange) => {
  let isCurrent = true;
  onChange(() => (isCurrent = false));
  setTimeout(async () => {
    if (!isCurrent) return;

    const fields = Object.fromEntries(askedKeys.value.map(key => [key, values.value[key]]));
    const quote = await call('POST /quotes/line', { body: { sku_id: props.variant.sku_id, fields } }).catch(() => undefined);
    if (isCurrent) surcharge.value = quote?.surcharge;
  }, TYPING_MS);
});

async function confirm() {
  if (!most.value) return;

  await findFields();
  await props.submit({
    sku_id: props.variant.sku_id,
    quantity: quantity.value,
    fields: checkedValues(asked.value, values.value),
  });
}
</script>

<template>
  <AppSheet :title="t('Choose options')" @close="emit('close')">
    <view class="row">
      <image class="thumb" :src="(variant.picture ?? product.pictures[0])?.medium_url" mode="aspectFill" />
      <view class="grow stack tight">
        <AppPrice :value="variant.price" :size="24" />
        <view v-if="surcharge?.amount" class="small accent">{{ t('Plus {amount} each', { amount: money(surcharge) }) }}</view>
        <view v-if="variant.units_left" class="small dim">{{ t('Only {n} left', { n: variant.units_left }) }}</view>
        <view class="small dim">{{ labelled(t('Selected'), withCommas(variant.options) || product.title) }}</view>
      </view>
    </view>
    <view v-for="option in options" :key="option.name" class="cell">
      <view class="label">{{ option.name }}</view>
      <view class="grow row wrap">
        <view
          v-for="one in option.choices"
          :key="one.text"
          class="chip"
          :class="{ on: one.target.sku_id === variant.sku_id, off: !one.target.quantity_max }"
          @click="emit('choose', one.target.sku_id)">
          {{ one.text || t('Default') }}
        </view>
      </view>
    </view>
    <OwnFields :fields="asked" :values="values" @change="values = $event" />
    <view class="cell">
      <view class="label">{{ t('Quantity') }}</view>
      <view class="grow small accent">{{ limit ? t('Limit {n} per customer', { n: limit }) : '' }}</view>
      <AppStepper :value="quantity" :max="most" @change="wanted = $event" />
    </view>
    <template #footer>
      <button class="btn main" :class="{ off: !most }" :loading="action.isBusy" @click="action.run(confirm)">
        {{ most ? t('OK') : t('This option is out of stock') }}
      </button>
    </template>
  </AppSheet>
</template>
