<script setup lang="ts">
import type { FapiaoTitle, QuoteLine } from '@sdk';
import { computed, reactive, ref } from 'vue';
import AppCountdown from '@/components/AppCountdown.vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import AppTick from '@/components/AppTick.vue';
import EmptyState from '@/components/EmptyState.vue';
import FapiaoSheet from '@/components/FapiaoSheet.vue';
import GiftCardFace from '@/components/GiftCardFace.vue';
import GiftCardSheet from '@/components/GiftCardSheet.vue';
import GoodsLine from '@/components/GoodsLine.vue';
import OwnFields from '@/components/OwnFields.vue';
import { hasStatus } from '@/lib/api';
import { warningsOf } from '@/lib/cart';
import { checkedValues, type FieldValues } from '@/lib/fields';
import { addressText, dateTime, money } from '@/lib/format';
import { back, go, replace } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
import { reasonText } from '@/lib/reasons';
import { invitation } from '@/lib/session';
import { formats, isChinese, labelled, listed, t, withSemicolons } from '@/lib/texts';
import CouponSheet from './CouponSheet.vue';
import { useGiftCards } from './gift-cards';
import MethodList from './MethodList.vue';
import { chosenMethod, usableMethods } from './methods';
import { prepareOrder, useOrdering } from './ordering';
import { cart, changeCart } from './purchase';

const sheet = ref<'COUPONS' | 'FAPIAO' | 'GIFT_CARD'>();
const hasChosenCoupon = ref(false);
const wantedMethod = ref<string>();
const values = ref<FieldValues>({});
const fapiao = ref<FapiaoTitle>();
const note = ref('');
const acceptedTerms = ref<string>();

const action = useAction();
const cards = reactive(useGiftCards());
const { admittedAt, place } = useOrdering();
const page = usePage(
  ({ id = '' }) => prepareOrder(id, !hasChosenCoupon.value),
  () => action.isBusy,
);

const quote = computed(() => cart.value?.quote);
const total = computed(() => quote.value?.totals.grand_total);
const first = computed(() => quote.value?.payments[0]?.amount ?? total.value);
const due = computed(() => first.value && { ...first.value, amount: first.value.amount - cards.covered });
const balance = computed(() => quote.value?.payments[1]);
const isFree = computed(() => (cards.covered ? due : total).value?.amount === 0);
const needsAddress = computed(() => cart.value?.has_goods_to_ship || cart.value?.needs_country);
const methods = computed(() => usableMethods(cart.value?.payment_methods ?? [], due.value, cart.value?.own_payment_methods));
const method = computed(() => chosenMethod(methods.value, wantedMethod.value));
const asked = computed(() => page.data?.fields.filter(field => cart.value?.asked_fields?.includes(field.key)) ?? []);
const hasAccepted = computed(() => acceptedTerms.value === page.data?.consent?.revision);
const nameOf = (code: string) => quote.value?.promotion_names[code] ?? code;
const couponNames = computed(() =>
  listed(quote.value?.promotions.flatMap(one => (one.coupon_code ? nameOf(one.code) : [])) ?? []),
);
const titleOf = ({ title }: { title: string }) => t('“{title}”', { title });

function noteOf(line: QuoteLine) {
  if (line.gift) return t('Gift');

  const entries = line.field_entries?.map(one => labelled(one.label, one.text));
  return entries?.length ? withSemicolons(entries) : undefined;
}

const notices = computed(() => {
  const obstacles = warningsOf(cart.value).filter(
    ({ code }) => code !== 'LOW_STOCK' && (code !== 'NOT_DELIVERABLE' || page.data?.address),
  );
  const missed = quote.value?.rejected.filter(one => one.code && /CUSTOMER_LIMIT|EXHAUSTED|^GIFT/.test(one.reason)) ?? [];
  const refused = method.value ? [] : (cart.value?.unavailable_payment_methods ?? []);
  const texts = [
    ...obstacles.map(one => `${cart.value?.lines.find(line => line.sku_id === one.sku_id)?.name ?? ''} ${one.text}`),
    ...missed.map(one =>
      t('“{name}” has reached its limit or is unavailable, so it does not apply to this order.', { name: nameOf(one.code!) }),
    ),
    ...refused.flatMap(one => reasonText(one) ?? []),
  ];
  return Array.from(new Set(texts));
});

const chooseAddress = () => go(page.data?.address ? '/buy/addresses' : '/buy/address', { choose: '1' });

function chooseCoupon() {
  hasChosenCoupon.value = true;
  sheet.value = 'COUPONS';
}

function setFapiao(title?: FapiaoTitle) {
  fapiao.value = title;
  sheet.value = undefined;
}

async function submit() {
  const { address, consent, terms, excepted } = page.data!;
  const needsTick = consent?.mode === 'CHECKBOX' && !hasAccepted.value;
  if (needsAddress.value && !address) return toast(t('Please add a delivery address first.'));
  if (!quote.value || !(method.value || isFree.value)) return toast(notices.value[0] ?? t('No payment method is available.'));

  if (needsTick) {
    const titles = terms.map(titleOf).join(isChinese() ? '' : formats().comma);
    if (!(await confirm(t('I have read and accept {titles}.', { titles })))) return;
    acceptedTerms.value = consent.revision;
  }

  const chosen = isFree.value ? undefined : method.value;
  const restAfterCards = cards.covered ? due.value : undefined;
  const details = {
    address: needsAddress.value ? address : undefined,
    billing: fapiao.value && { fapiao: fapiao.value },
    fields: checkedValues(asked.value, values.value),
    note: note.value.trim() || undefined,
    payment_provider: cards.provider(chosen),
    expected_total: quote.value.totals.grand_total,
    accepted_terms: acceptedTerms.value,
  };
  const names = excepted.map(({ title: name, withdrawal_exception }) =>
    withdrawal_exception === 'SEALED' ? t('“{name}” (once unsealed)', { name }) : t('“{name}”', { name }),
  );
  if (
    names.length &&
    !(await confirm(t('You cannot return {names} if you change your mind. Buy anyway?', { names: listed(names) })))
  )
    return;

  try {
    const no = await place(
      details,
      excepted.map(one => one.sku_id),
    );
    if (!no) return;

    invitation.value = '';
    const isAsShown = !restAfterCards || (await cards.pay(no, restAfterCards.amount, chosen).catch(() => false));
    replace('/buy/pay', isAsShown ? { no, now: '1' } : { no, short: '1' });
  } catch (error) {
    if (hasStatus(error, 409, 422)) await page.reload();
    throw error;
  }
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data && cart">
      <view v-for="text in notices" :key="text" class="notice">{{ text }}</view>
      <view v-if="needsAddress" class="card row address" @click="chooseAddress">
        <view class="icon title accent i-map-pin" />
        <view v-if="page.data.address" class="grow">
          <view class="title">{{ page.data.address.name }} {{ page.data.address.phone }}</view>
          <view class="dim">{{ addressText(page.data.address) }}</view>
        </view>
        <view v-else class="grow title">{{ t('Add delivery address') }}</view>
        <view class="icon dim i-chevron-right" />
      </view>
      <view v-if="quote" class="card stack">
        <GoodsLine
          v-for="line in quote.lines"
          :key="line.line_id"
          :name="line.name"
          :picture="line.picture"
          :note="noteOf(line)"
          :price="line.unit_price">
          <text class="dim">×{{ line.quantity }}</text>
        </GoodsLine>
      </view>

      <view class="card cells">
        <view v-if="page.data.address && cart.needs_shipping && cart.shipping_methods.length" class="cell">
          <view class="label">{{ t('Delivery method') }}</view>
          <view class="grow row wrap flush-right">
            <view
              v-for="one in cart.shipping_methods"
              :key="one.code"
              class="chip"
              :class="{ on: one.shipping_method_id === cart.shipping_method_id }"
              @click="action.run(() => changeCart({ shipping_method_id: one.shipping_method_id }))">
              {{ one.name }} {{ one.payable.amount ? money(one.payable) : t('Free delivery') }}
            </view>
          </view>
        </view>
        <view class="cell" @click="chooseCoupon">
          <view class="label">{{ t('Coupon') }}</view>
          <view class="grow right" :class="couponNames ? 'accent' : 'dim'">{{ couponNames || t('None applied') }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-if="page.data.settings.collects_fapiao" class="cell" @click="sheet = 'FAPIAO'">
          <view class="label">{{ t('Fapiao') }}</view>
          <view class="grow right" :class="{ dim: !fapiao }">{{ fapiao?.title ?? t('No fapiao') }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <OwnFields :fields="asked" :values="values" @change="values = $event" />
        <view class="cell">
          <view class="label">{{ t('Your note') }}</view>
          <input v-model="note" class="input" :maxlength="200" :placeholder="t('Optional note to the shop')" />
        </view>
      </view>

      <view v-if="quote" class="card stack">
        <view class="row between">
          <text>{{ t('Subtotal') }}</text>
          <text>{{ money(quote.totals.items) }}</text>
        </view>
        <view v-if="cart.needs_shipping" class="row between">
          <text>{{ t('Delivery') }}</text>
          <text>{{ quote.shipping ? money(quote.totals.shipping) : t('Not yet known') }}</text>
        </view>
        <view v-if="quote.totals.discount.amount" class="row">
          <text>{{ t('Discount') }}</text>
          <text class="grow small dim">{{ listed(quote.promotions.map(one => nameOf(one.code))) }}</text>
          <text class="accent">-{{ money(quote.totals.discount) }}</text>
        </view>
        <view v-if="!quote.prices_include_tax && quote.totals.tax.amount" class="row between">
          <text>{{ t('Tax') }}</text>
          <text>{{ money(quote.totals.tax) }}</text>
        </view>
        <view v-if="balance" class="row">
          <text>{{ t('Presale balance') }}</text>
          <text class="grow small dim">{{ t('Payable from {time}', { time: dateTime(balance.from!) }) }}</text>
          <text>{{ money(balance.amount) }}</text>
        </view>
      </view>
      <view v-if="cards.payable?.amount" class="card stack">
        <view class="row" @click="sheet = 'GIFT_CARD'">
          <view class="grow">{{ t('Use a gift card') }}</view>
          <view v-if="cards.covered" class="accent">-{{ money({ ...cards.payable, amount: cards.covered }) }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <GiftCardFace v-for="card in cards.entered" :key="card.code!" :card="card">
          <button class="btn small" @click="cards.remove(card)">{{ t('Remove') }}</button>
        </GiftCardFace>
        <view v-if="cards.covered && cart?.deposit_refundable === false" class="small dim">
          {{ t('If you cancel or do not pay the balance in time, you lose the deposit.') }}
        </view>
      </view>
      <MethodList v-if="quote && !isFree" :methods="methods" :chosen="method" @choose="wantedMethod = $event" />
      <view v-if="page.data.consent" class="card row small">
        <view
          v-if="page.data.consent.mode === 'CHECKBOX'"
          class="row"
          @click="acceptedTerms = hasAccepted ? undefined : page.data?.consent?.revision">
          <AppTick :checked="hasAccepted" />
          <text>{{ t('I have read and accept:') }}</text>
        </view>
        <text v-else class="dim">{{ t('By ordering, you accept:') }}</text>
        <view class="grow accent">
          <text v-for="one in page.data.terms" :key="one.id" @click="go('/pages/page/index', { slug: one.slug })">
            {{ `${titleOf(one)} ` }}
          </text>
        </view>
      </view>

      <view class="bar">
        <view class="grow">
          <template v-if="due">
            {{ labelled(balance ? t('Deposit') : t('Due now'), '') }}
            <AppPrice :value="due" :size="22" />
          </template>
        </view>
        <button class="btn main" :loading="action.isBusy" @click="action.run(submit)">{{ t('Place order') }}</button>
      </view>
      <CouponSheet v-if="sheet === 'COUPONS'" :trials="page.data.trials" @close="sheet = undefined" />
      <GiftCardSheet
        v-if="sheet === 'GIFT_CARD'"
        is-paying
        @choose="card => action.run(async () => cards.add(card))"
        @close="sheet = undefined" />
      <FapiaoSheet v-if="sheet === 'FAPIAO'" :value="fapiao" @choose="setFapiao" @close="sheet = undefined" />
      <AppSheet v-if="admittedAt" :title="t('You are in the queue')" @close="back">
        <view class="card centre">
          <view>{{ t('Stay on this page. Your order will be placed automatically.') }}</view>
          <view>
            {{ t('Time left') }}
            <AppCountdown :until="admittedAt" />
          </view>
        </view>
      </AppSheet>
    </template>
    <EmptyState
      v-else
      icon="i-receipt-text"
      :text="t('Nothing to check out. Your order may already be placed.')"
      :button="t('View my orders')"
      @act="replace('/orders/list')" />
  </AppScreen>
</template>

<style scoped>
.address {
  padding: 18px 14px;
  background: #fff repeating-linear-gradient(-45deg, #f08a84 0 14px, #fff 0 20px, #7fb0f0 0 34px, #fff 0 40px) bottom / 100% 3px
    no-repeat;
}
</style>
