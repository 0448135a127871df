<script setup lang="ts">
import { computed } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppStepper from '@/components/AppStepper.vue';
import AppTick from '@/components/AppTick.vue';
import EmptyState from '@/components/EmptyState.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import { call } from '@/lib/api';
import {
  buyTicked,
  cart,
  isWhole,
  itemOf,
  lines,
  loadCart,
  setQuantity,
  setTicked,
  ticked,
  warningsOf,
  type Line,
} from '@/lib/cart';
import { shownFields } from '@/lib/fields';
import { money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
import { usePreview } from '@/lib/preview';
import { explain } from '@/lib/reasons';
import { labelled, t, withSemicolons } from '@/lib/texts';

const page = usePage(
  async () => (await Promise.all([call('GET /storefront/fields', { query: { on: 'line' } }), loadCart()]))[0].data,
);
const action = useAction();

const partQuote = usePreview(
  () => (page.data && !isWhole.value && ticked.value.length ? { items: ticked.value.map(itemOf) } : undefined),
  body => call('POST /quotes', { body }),
);
const quote = computed(() => (isWhole.value ? cart.value?.quote : partQuote.data));
const totals = computed(() => quote.value?.totals);
/** The quote has the ticked lines, then their fees, then gifts. */
const fees = computed(() => quote.value?.lines.slice(ticked.value.length).filter(line => !line.gift) ?? []);
const warnings = computed(() => warningsOf(cart.value));
const units = computed(() => ticked.value.reduce((sum, line) => sum + line.quantity, 0));
const isAllTicked = computed(() => units.value > 0 && lines.value.every(line => line.isTicked || !line.sellable));

const notice = computed(() => {
  if (!isWhole.value) return partQuote.error ? explain(partQuote.error) : '';
  // The checkout asks for the address.
  return warnings.value.find(one => !one.sku_id && one.code !== 'NOT_DELIVERABLE')?.text;
});

const totalNote = computed(() => {
  if (!totals.value) return '';

  const { discount, shipping } = totals.value;
  if (!discount.amount) return shipping.amount ? t('Incl. delivery') : t('Excl. delivery');

  const amount = money(discount);
  return shipping.amount ? t('{amount} off, incl. delivery', { amount }) : t('{amount} off, excl. delivery', { amount });
});

const noteOf = (line: Line) =>
  withSemicolons(shownFields(page.data ?? [], line.fields).map(one => labelled(one.name, one.value)));
const warningOf = (line: Line) =>
  line.sellable ? warnings.value.find(one => one.sku_id === line.sku_id)?.text : t('No longer available');
const open = (line: Line) => line.product_slug && go('/pages/product/index', { id: line.product_slug, sku: line.sku_id });

/** No tap is ignored, because changes take turns. After a failure, the cart may have changed or have been ordered elsewhere. */
const change = (work: () => Promise<unknown>) =>
  useAction().run(() => work().catch(error => page.reload().then(() => Promise.reject(error))));

async function count(line: Line, quantity: number) {
  if (quantity || (await confirm(t('Delete “{name}”?', { name: line.name })))) await change(() => setQuantity(line, quantity));
}

const toggle = ({ id }: Line) => setTicked(line => (line.id === id ? !line.isTicked : line.isTicked));
const checkOut = () => (units.value ? change(buyTicked) : toast(t('Select items first')));
</script>

<template>
  <AppScreen :page="page">
    <template v-if="lines.length">
      <view v-if="notice" class="notice">{{ notice }}</view>
      <view v-for="line in lines" :key="line.id" class="card row">
        <view class="pick" :aria-label="t('Select {name}', { name: line.name })" @click="toggle(line)">
          <AppTick :checked="line.isTicked" />
        </view>
        <view class="grow">
          <GoodsLine :name="line.name" :picture="line.picture" :note="noteOf(line)" :price="line.unit_price" @open="open(line)">
            <AppStepper v-if="line.sellable" :value="line.quantity" :min="0" @change="count(line, $event)" />
          </GoodsLine>
          <view class="foot row small">
            <text class="grow bad">{{ warningOf(line) }}</text>
            <text class="dim" @click="count(line, 0)">{{ t('Delete') }}</text>
          </view>
        </view>
      </view>
      <view v-for="fee in fees" :key="fee.sku_id" class="card">
        <GoodsLine :name="fee.name" :picture="fee.picture" :price="fee.unit_price">
          <text class="dim">× {{ fee.quantity }}</text>
        </GoodsLine>
      </view>
      <view class="bar">
        <view class="row" @click="setTicked(() => !isAllTicked)">
          <AppTick :checked="isAllTicked" />
          <text>{{ t('Select all') }}</text>
        </view>
        <view class="grow right">
          <template v-if="totals">
            <view>
              {{ labelled(t('Total'), '') }}
              <AppPrice :value="totals.grand_total" />
            </view>
            <view class="small dim">{{ totalNote }}</view>
          </template>
        </view>
        <button class="btn main" :class="{ off: !units }" @click="action.run(checkOut)">
          {{ t('Check out ({n})', { n: units }) }}
        </button>
      </view>
    </template>
    <EmptyState
      v-else
      icon="i-shopping-cart"
      :text="t('Your cart is empty')"
      :button="t('Start shopping')"
      @act="go('/pages/home/index')" />
  </AppScreen>
</template>

<style scoped>
.pick {
  align-self: flex-start;
  margin: 0 -10px;
  padding: 32px 10px;
}
.foot {
  margin: 6px 4px -4px 0;
}
/* The tab bar keeps clear of the phone's lower edge. */
.bar {
  padding-bottom: 8px;
}
</style>
