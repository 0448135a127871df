<script setup lang="ts">
import type { Address, Order } from '@sdk';
import { computed, ref } from 'vue';
import AddressLines from '@/components/AddressLines.vue';
import AddressSheet from '@/components/AddressSheet.vue';
import AppCountdown from '@/components/AppCountdown.vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import BillTotals from '@/components/BillTotals.vue';
import ContactButton from '@/components/ContactButton.vue';
import FactRows from '@/components/FactRows.vue';
import GiftCardFace from '@/components/GiftCardFace.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import { call, requireSession } from '@/lib/api';
import { dateTime, money } from '@/lib/format';
import { go } from '@/lib/navigation';
import { copy, toast, useAction, usePage } from '@/lib/page';
import { usePolling } from '@/lib/polling';
import { t } from '@/lib/texts';
import { caseStanding, kindOf, kindsFor } from './aftersales';
import { loadParcels } from './parcels';
import { hasEnded, hasShipped, isDue, lineNote, standingOf } from './status';
import OrderFapiao from './OrderFapiao.vue';
import OrderInvoices from './OrderInvoices.vue';
import OrderActions from './OrderActions.vue';

async function loadBilling(order_no: string) {
  // A closed shop shows no settings, but still its orders.
  const settings = await call('GET /storefront/checkout').catch(() => undefined);
  return settings?.collects_fapiao ? call('GET /orders/{order_no}/billing', { path: { order_no } }) : undefined;
}

const page = usePage(async ({ no: order_no = '' }) => {
  requireSession();
  const path = { order_no };
  const query = { order_no, limit: 200 };
  const order = await call('GET /orders/{order_no}', { path });

  const mayMove = !hasShipped(order) && !hasEnded(order) && order.status !== 'ON_HOLD';
  const mayHaveCase = hasShipped(order) || (order.payment_status === 'PAID' && !hasEnded(order) && !order.replaces);
  const [parcels, refunds, cases, returnable, addresses, billing, invoices, reviewable, cards] = await Promise.all([
    loadParcels(order),
    call('GET /refunds', { query }),
    order.aftersales && call('GET /aftersales', { query }),
    mayHaveCase ? call('GET /orders/{order_no}/returnable', { path }) : undefined,
    mayMove ? call('GET /me/addresses') : undefined,
    loadBilling(order_no),
    call('GET /invoices', { query }),
    hasShipped(order) ? call('GET /orders/{order_no}/reviewable', { path }) : undefined,
    order.has_gift_cards ? call('GET /orders/{order_no}/gift-cards', { path }) : undefined,
  ]);
  return {
    order,
    parcels,
    refunds: refunds.data.filter(one => one.status !== 'REJECTED'),
    cases: cases?.data,
    returnable,
    addresses: addresses?.data,
    billing,
    invoices: invoices.data,
    cards: cards?.data ?? [],
    reviewable: reviewable?.products ?? [],
  };
});
usePolling(
  page,
  () => page.data?.refunds.some(one => one.status !== 'SUCCEEDED') || page.data?.cards.some(one => !one.last_characters),
);

const action = useAction();
const isMoving = ref(false);
const order = computed(() => page.data?.order);
const payBy = computed(() => order.value?.deadlines?.[order.value.status === 'AWAITING_BALANCE' ? 'balance_until' : 'pay_by']);
const mayRequest = computed(() => page.data?.returnable && kindsFor(page.data.returnable, page.data.order).length > 0);
const linked = computed(() =>
  [order.value?.adds_to ?? order.value?.replaces?.order_no ?? [], order.value?.additions ?? []].flat(),
);
const needsBankAccount = computed(() =>
  page.data?.refunds.some(refund => refund.payouts.some(one => one.by_hand && one.status !== 'SUCCEEDED')),
);

function factsOf({ created_at, receipts, deadlines, shipping_method, note, field_entries = [] }: Order) {
  const times = [
    [t('Ordered on'), created_at],
    [t('Paid on'), receipts?.[0]?.time],
    [t('Balance due from'), deadlines?.balance_from],
    [t('Balance due by'), deadlines?.balance_until],
    [t('Receipt auto-confirmed on'), deadlines?.confirm_at],
    [t('Returns until'), page.data?.returnable?.until],
  ];
  return [
    ...times.map(([label, time]) => [label, time && dateTime(time)]),
    [t('Delivery method'), shipping_method?.name],
    [t('Your note'), note],
    ...field_entries.map(({ label, text }) => [label, text]),
  ];
}

const move = (address: Address) =>
  action.run(async () => {
    await call('POST /orders/{order_no}/address', { path: { order_no: page.query.no ?? '' }, body: { address } });
    await page.reload();
    toast(t('Address changed'));
  });
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data && order">
      <view class="hero row">
        <view class="grow">
          <view class="headline">{{ standingOf(order, page.data.refunds).label }}</view>
          <view v-if="isDue(order) && payBy && !order.replaces">
            <view>
              {{ t('Time remaining') }}
              <AppCountdown :until="payBy" @end="page.reload()" />
            </view>
            <view>{{ t('Unpaid orders are then cancelled') }}</view>
          </view>
          <view v-else>{{ standingOf(order, page.data.refunds).text }}</view>
        </view>
        <view class="icon figure" :class="standingOf(order).icon" />
      </view>
      <view v-if="order.address?.line1" class="card cells">
        <view
          v-for="(parcel, at) in page.data.parcels"
          :key="at"
          class="cell"
          @click="go('/orders/tracking', { no: order.order_no })">
          <view class="icon i-truck accent" />
          <view class="grow">
            <view class="accent clamp">{{ parcel.steps[0].title }} {{ parcel.steps[0].text }}</view>
            <view class="small dim">{{ parcel.carrier }} {{ parcel.number }}</view>
          </view>
          <view class="icon i-chevron-right dim" />
        </view>
        <view class="cell">
          <view class="grow"><AddressLines :address="order.address" /></view>
          <button v-if="page.data.addresses" class="btn small" @click="isMoving = true">{{ t('Change') }}</button>
        </view>
      </view>
      <view v-for="one in page.data.cases" :key="one.id" class="card row" @click="go('/orders/case', { id: one.id })">
        <view class="grow">{{ kindOf(one).label }}</view>
        <view class="accent">{{ caseStanding(one).label }}</view>
        <view class="icon i-chevron-right dim" />
      </view>
      <view v-if="page.data.reviewable.length" class="card row" @click="go('/orders/review', { no: order.order_no })">
        <view class="grow">{{ t('Product reviews') }}</view>
        <view class="accent">{{ page.data.reviewable.every(one => one.review) ? t('View reviews') : t('Review items') }}</view>
        <view class="icon i-chevron-right dim" />
      </view>
      <view class="card stack">
        <GoodsLine
          v-for="(line, at) in order.lines"
          :key="at"
          :name="line.name"
          :picture="line.picture"
          :note="lineNote(line)"
          :price="line.unit_price">
          <text class="dim">×{{ line.quantity }}</text>
        </GoodsLine>
        <BillTotals :bill="order" />
      </view>
      <view v-if="page.data.refunds.length || order.refund_due" class="card stack">
        <view v-for="refund in page.data.refunds" :key="refund.id" class="row">
          <view class="grow">
            <view v-if="refund.status !== 'SUCCEEDED'">{{ t('Refund in progress') }}</view>
            <view v-else>{{ refund.cause === 'CHARGEBACK' ? t('Charged back') : t('Refund complete') }}</view>
            <view class="small dim">{{ dateTime(refund.created_at) }}</view>
            <view v-if="refund.payouts.some(one => one.debt_minor)" class="small dim">
              {{ t('Part of it was offset against commission that you owed back') }}
            </view>
          </view>
          <AppPrice :value="refund.amount" :size="16" />
        </view>
        <view v-if="order.refund_due && !page.data.refunds.length">
          {{ t('Refund due: {amount}', { amount: money(order.refund_due) }) }}
        </view>
        <view v-if="needsBankAccount" class="small dim">
          {{ t('The shop pays this refund by transfer. Please give it your account details.') }}
        </view>
      </view>
      <view v-for="no in linked" :key="no" class="card row between" @click="go('/orders/detail', { no })">
        {{ t('View related order') }}
        <view class="icon i-chevron-right dim" />
      </view>
      <view class="card stack">
        <view class="row" @click="copy(order.short_no ?? order.order_no)">
          <view class="dim">{{ t('Order no.') }}</view>
          <view class="grow right">{{ order.short_no ?? order.order_no }}</view>
          <view class="tag">{{ t('Copy') }}</view>
        </view>
        <FactRows :facts="factsOf(order)" />
      </view>
      <OrderFapiao v-if="page.data.billing" :billing="page.data.billing" @change="page.reload()" />
      <view v-for="(card, at) in page.data.cards" :key="at" class="card">
        <GiftCardFace :card="card">
          <button v-if="card.code" class="btn small" @click="copy(card.code)">{{ t('Copy the code') }}</button>
        </GiftCardFace>
      </view>
      <OrderInvoices v-if="page.data.invoices.length" :invoices="page.data.invoices" />
      <ContactButton />
      <view class="bar flush-right">
        <button v-if="mayRequest" class="btn small" @click="go('/orders/request', { no: order.order_no })">
          {{ t('Return or refund') }}
        </button>
        <OrderActions :order="order" @change="page.reload()" />
      </view>
      <AddressSheet
        v-if="isMoving && page.data.addresses"
        :addresses="page.data.addresses"
        @choose="move"
        @close="isMoving = false" />
    </template>
  </AppScreen>
</template>
