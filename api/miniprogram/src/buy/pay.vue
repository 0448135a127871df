<!-- The cashier and its result. With `now`, it starts the payment that the buyer has chosen at the checkout. -->
<script setup lang="ts">
import { computed, ref, watch } from 'vue';
import AppCountdown from '@/components/AppCountdown.vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import GiftCardSheet from '@/components/GiftCardSheet.vue';
import SubscribeButton from '@/components/SubscribeButton.vue';
import { call, hasStatus, requireSession } from '@/lib/api';
import { cart, loadCart } from '@/lib/cart';
import { dateTime, money } from '@/lib/format';
import { go, replace } from '@/lib/navigation';
import { copy, useAction, usePage } from '@/lib/page';
import { loadCustomer } from '@/lib/session';
import { t } from '@/lib/texts';
import { payByCard } from './gift-cards';
import MethodList from './MethodList.vue';
import { chosenMethod, isTransfer, usableMethods } from './methods';
import { askProvider, payOrder } from './paying';

async function load({ no = '' }) {
  requireSession();
  const read = () => call('GET /orders/{order_no}', { path: { order_no: no } });
  // A closed shop shows no settings, but its orders can still be paid.
  const unlessClosed = (error: unknown) => (hasStatus(error, 403) ? undefined : Promise.reject(error));
  const [order, settings] = await Promise.all([read(), call('GET /storefront/checkout').catch(unlessClosed), loadCustomer()]);

  // Only a cart lists the shop's own methods.
  if ((order.payment_provider ?? 'gift_card') === 'gift_card') await loadCart().catch(unlessClosed);

  // A sheet can fail, and the program can be closed, after the money has left.
  const openId = order.open_payment_ids?.slice(-1)[0];
  return { settings, order: openId ? await askProvider(openId).then(read) : order };
}

const action = useAction();
const page = usePage(load, () => action.isBusy);
const wantedMethod = ref<string>();
const asksForCard = ref(false);

const order = computed(() => page.data?.order);
const isBalance = computed(() => order.value?.status === 'AWAITING_BALANCE');
const isDue = computed(
  () => /^(CREATED|PAYING|AWAITING_BALANCE)$/.test(order.value?.status ?? '') && !order.value?.payment_in_transit,
);
const due = computed(() => order.value?.amount_due ?? order.value?.totals.grand_total);
const deadline = computed(() => (isBalance.value ? order.value?.deadlines?.balance_until : order.value?.expire_time));
const isHeld = computed(() => (order.value?.payment_provider ?? 'balance') === 'balance');
const instant = computed(() => page.data?.settings?.payment_methods ?? [order.value?.payment_provider ?? '']);
const own = computed(() => cart.value?.own_payment_methods ?? []);
// Only an order for gift cards has no method yet. No presale is paid in cash.
const later = computed(() => {
  const { payment_provider, payments, replaces } = order.value ?? {};
  if (replaces || (payment_provider ?? 'gift_card') !== 'gift_card') return [];

  const builtIn = (page.data?.settings?.later_payment_methods ?? []).filter(id => isTransfer(id) || !payments?.length);
  return [...builtIn, ...own.value.map(one => one.code).filter(isTransfer)];
});
const methods = computed(() => usableMethods([...instant.value, ...later.value], due.value, own.value, isHeld.value));
const method = computed(() =>
  due.value?.amount ? chosenMethod(methods.value, wantedMethod.value ?? order.value?.payment_provider) : 'balance',
);

const transfer = computed(() => {
  if (!order.value || !isTransfer(order.value.payment_provider)) return '';

  const { payment_instructions, short_no, order_no } = order.value;
  const account = payment_instructions ?? page.data?.settings?.bank_details ?? t('Please ask the shop for its bank details.');
  return `${account}\n${t('Reference: {no}', { no: short_no ?? order_no })}`;
});

const result = computed(() => {
  const { status, status_text, payment_status, payments } = order.value ?? {};
  const balance = status === 'DEPOSIT_PAID' && payments?.[1];
  if (balance)
    return {
      isGood: true,
      title: t('Deposit paid'),
      text: t('Please pay the balance of {amount} between {from} and {until}.', {
        amount: money(balance.amount),
        from: dateTime(balance.from!),
        until: dateTime(balance.until!),
      }),
    };
  if (status === 'CONFIRMED') return { isGood: true, title: t('Order placed'), text: t('Please pay on delivery.') };

  const hasEnded = /CANCELLED|CLOSED|REFUND/.test(status ?? '');
  if (payment_status === 'PAID' && !hasEnded)
    return { isGood: true, title: t('Payment successful'), text: t('Thank you. The shop will handle your order soon.') };
  return { title: status_text, text: t('There is nothing to pay for this order now.') };
});

async function pay() {
  if (!method.value) return;
  if (later.value.includes(method.value)) {
    await call('POST /payments', { body: { order_no: order.value!.order_no, provider: method.value } });
    return page.reload();
  }

  const failure = await payOrder(order.value!, method.value).catch(error => error);
  await page.reload();
  if (failure && isDue.value) throw failure;
}

watch(order, first => {
  const isAsChosen = (first?.payment_provider ?? 'balance') === method.value || !due.value?.amount;
  // In the checkout, the buyer has agreed to pay only the deposit.
  if (page.query.now && isDue.value && !isBalance.value && isAsChosen) action.run(pay);
  page.query.now = undefined;
});
</script>

<template>
  <AppScreen :page="page">
    <template v-if="order && due && isDue">
      <view v-if="page.query.short" class="notice">
        {{ t('Your gift cards were not fully applied. Please check the amount to pay.') }}
      </view>
      <view class="summary stack centre">
        <view class="dim">
          {{ isBalance ? t('Balance to pay') : order.payments?.length ? t('Deposit to pay') : t('Amount to pay') }}
        </view>
        <AppPrice :value="due" :size="38" />
        <view v-if="deadline && !order.replaces" class="small dim">
          {{ t('Time left to pay') }}
          <AppCountdown :until="deadline" @end="page.reload()" />
        </view>
      </view>
      <view v-if="transfer" class="card stack">
        <view class="title">{{ t('Bank details') }}</view>
        <view class="as-typed">{{ transfer }}</view>
      </view>
      <MethodList v-else-if="due.amount" :methods="methods" :chosen="method" @choose="wantedMethod = $event" />
      <view v-if="due.amount && page.data?.settings?.takes_gift_cards" class="card row" @click="asksForCard = true">
        <view class="grow">{{ t('Use a gift card') }}</view>
        <view class="icon dim i-chevron-right" />
      </view>
      <GiftCardSheet
        v-if="asksForCard"
        is-paying
        @choose="card => action.run(() => payByCard(order!.order_no, card).then(page.reload))"
        @close="asksForCard = false" />
      <view class="bar">
        <button class="btn" @click="replace('/orders/detail', { no: order?.order_no })">{{ t('Order details') }}</button>
        <button v-if="transfer" class="btn main grow" @click="copy(transfer)">{{ t('Copy bank details') }}</button>
        <button v-else class="btn main grow" :class="{ off: !method }" :loading="action.isBusy" @click="action.run(pay)">
          {{ action.isBusy ? t('Confirming…') : t('Pay now') }}
        </button>
      </view>
    </template>
    <view v-else-if="order" class="card stack">
      <view class="summary stack centre">
        <view class="mark icon" :class="result.isGood ? 'accent i-circle-check' : 'dim i-info'" />
        <view class="title">{{ result.title }}</view>
        <view class="dim">{{ result.text }}</view>
      </view>
      <SubscribeButton
        v-if="result.isGood"
        :scenes="order.status === 'DEPOSIT_PAID' ? ['order.reminder'] : ['order.shipped', 'order.cancelled', 'refund.succeeded']"
        :label="t('Get order updates')" />
      <view class="row">
        <button class="btn grow" @click="go('/pages/home/index')">{{ t('Keep shopping') }}</button>
        <button class="btn main grow" @click="replace('/orders/detail', { no: order?.order_no })">{{ t('View order') }}</button>
      </view>
    </view>
  </AppScreen>
</template>

<style scoped>
.summary {
  padding: 36px 20px 24px;
}
.mark {
  margin: 0 auto;
  font-size: 52px;
}
</style>
