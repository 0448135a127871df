<script setup lang="ts">
import type { Address, PaymentMethod, QuoteLine } from '@sdk';
import { computed, ref } from 'vue';
import AddressLines from '@/components/AddressLines.vue';
import AddressSheet from '@/components/AddressSheet.vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppStepper from '@/components/AppStepper.vue';
import BillTotals from '@/components/BillTotals.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import { call, hasStatus } from '@/lib/api';
import { replace } from '@/lib/navigation';
import { useAction, usePage } from '@/lib/page';
import { usePreview } from '@/lib/preview';
import { explain } from '@/lib/reasons';
import { t } from '@/lib/texts';
import { platform } from '@/platform';
import { QUANTITY_MAX, agentPath } from './own';
import { quoteRestock } from './restocks';
import VariantSheet from './VariantSheet.vue';

const action = useAction();
const lines = ref<QuoteLine[]>([]);
const address = ref<Address>();
const sheet = ref<'variants' | 'addresses'>();
const methodId = ref<string>();
const payment = ref<PaymentMethod>();

const paymentNames = () => ({ [platform?.name ?? '']: platform?.title, balance: t('Wallet'), bank_transfer: t('Bank transfer') });

const page = usePage(async () => {
  const [book, checkout] = await Promise.all([call('GET /me/addresses'), call('GET /storefront/checkout')]);
  const payments = [...checkout.payment_methods, checkout.bank_details && 'bank_transfer'].filter(
    id => paymentNames()[id],
  ) as PaymentMethod[];

  address.value ??= (book.data.find(one => one.is_default) ?? book.data[0])?.address;
  payment.value ??= payments[0];
  return { addresses: book.data, payments };
});

function purchase() {
  const items = lines.value.map(({ sku_id, quantity }) => ({ sku_id, quantity }));
  return items.length && address.value ? { items, address: address.value } : undefined;
}
const quotes = usePreview(purchase, quoteRestock);
const quote = computed(() => quotes.data?.find(one => one.shipping_method?.id === methodId.value) ?? quotes.data?.[0]);

const priceOf = (line: QuoteLine) => (quote.value?.lines.find(one => one.sku_id === line.sku_id) ?? line).unit_price;

function shortageOf({ sku_id }: QuoteLine): string | undefined {
  const shortage = quote.value?.shortages.find(one => one.sku_id === sku_id);
  return shortage && t('Not enough stock: only {n} left', { n: shortage.available });
}

function add(line: QuoteLine) {
  if (lines.value.every(one => one.sku_id !== line.sku_id)) lines.value.push({ ...line });
  sheet.value = undefined;
}

function setQuantity(line: QuoteLine, quantity: number) {
  line.quantity = quantity;
  lines.value = lines.value.filter(one => one.quantity);
}

async function submit() {
  const wanted = purchase();
  if (!wanted) throw new Error(address.value ? t('Please add items') : t('Please choose a delivery address'));
  if (!quote.value) return quotes.reload();

  const { totals, shipping_method } = quote.value;
  const body = {
    ...wanted,
    shipping_method_id: shipping_method?.id,
    payment_provider: payment.value,
    expected_total: totals.grand_total,
  };
  try {
    const order = await call('POST /agents/{agent_id}/restocks', { path: await agentPath(), body });
    replace('/buy/pay', { no: order.order_no, now: '1' });
  } catch (error) {
    if (hasStatus(error, 409)) quotes.reload();
    throw error;
  }
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view class="card" @click="sheet = 'addresses'">
        <AddressLines :address="address"><view class="icon i-chevron-right dim" /></AddressLines>
      </view>
      <view class="card stack">
        <GoodsLine
          v-for="line in lines"
          :key="line.sku_id"
          :name="line.name"
          :picture="line.picture"
          :note="shortageOf(line)"
          :price="priceOf(line)">
          <AppStepper :value="line.quantity" :min="0" :max="QUANTITY_MAX" @change="setQuantity(line, $event)" />
        </GoodsLine>
        <button class="btn soft" @click="sheet = 'variants'">{{ t('Add items') }}</button>
        <view class="small dim centre">{{ t('You pay agent prices. Items enter your stock when you confirm receipt.') }}</view>
      </view>
      <view class="card cells">
        <view class="cell wrap">
          <view class="grow">{{ t('Payment method') }}</view>
          <view v-for="id in page.data.payments" :key="id" class="chip" :class="{ on: id === payment }" @click="payment = id">
            {{ paymentNames()[id] }}
          </view>
        </view>
        <view v-if="quote?.shipping_method" class="cell wrap">
          <view class="grow">{{ t('Delivery method') }}</view>
          <view
            v-for="(one, at) in quotes.data"
            :key="at"
            class="chip"
            :class="{ on: one === quote }"
            @click="methodId = one.shipping_method?.id">
            {{ one.shipping_method?.name }}
          </view>
        </view>
      </view>
      <view v-if="quote" class="card"><BillTotals :bill="quote" /></view>
      <view class="bar">
        <view v-if="quote" class="grow">
          {{ t('Total') }}
          <AppPrice :value="quote.totals.grand_total" />
        </view>
        <view v-else class="grow small bad">{{ quotes.error ? explain(quotes.error) : '' }}</view>
        <button class="btn main" :class="{ off: action.isBusy || !quote }" @click="action.run(submit)">
          {{ t('Place order') }}
        </button>
      </view>
      <VariantSheet v-if="sheet === 'variants'" @choose="add" @close="sheet = undefined" />
      <AddressSheet
        v-if="sheet === 'addresses'"
        :addresses="page.data.addresses"
        @choose="address = $event"
        @close="sheet = undefined" />
    </template>
  </AppScreen>
</template>
