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
const couponNames = computed(() => quote.value?.promotions.flatMap(one => (one.coupon_code ? nameOf(one.code) : [])).join('、'));
const noteOf = (line: QuoteLine) => (line.gift ? '赠品' : line.field_entries?.map(one => `${one.label}：${one.text}`).join('；'));

const notices = computed(() => {
  const obstacles = warningsOf(cart.value).filter(
    ({ code }) => code !== 'LOW_STOCK' && (code !== 'NOT_DELIVERABLE' || page.data?.address),
  );
  const missed = quote.value?.rejected.filter(one => one.code && /CUSTOMER_LIMIT|EXHAUSTED|^GIFT/.test(one.reason)) ?? [];
  const refused = method.value ? [] : (cart.value?.unavailable_payment_methods ?? []);
  const texts = [
    ...obstacles.map(one => `${cart.value?.lines.find(line => line.sku_id === one.sku_id)?.name ?? ''} ${one.text}`),
    ...missed.map(one => `“${nameOf(one.code!)}”超出限额或无法提供，本单不享受`),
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
  if (needsAddress.value && !address) return toast('请先添加收货地址');
  if (!quote.value || !(method.value || isFree.value)) return toast(notices.value[0] ?? '暂无可用的支付方式');

  if (needsTick) {
    if (!(await confirm(`我已阅读并同意${terms.map(one => `《${one.title}》`).join('')}`))) return;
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
  const names = excepted.map(one => `“${one.title}”${one.withdrawal_exception === 'SEALED' ? '（拆封后）' : ''}`);
  if (names.length && !(await confirm(`${names.join('、')}不支持无理由退货，确认购买？`))) return;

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
        <view v-else class="grow title">添加收货地址</view>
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
          <view class="label">配送方式</view>
          <view class="grow row wrap flush-right">
            <view
              v-for="one in cart.shipping_methods"
              :key="one.code"
              class="chip"
              :class="{ on: one.shipping_method_id === cart.shipping_method_id }"
              @click="action.run(() => changeCart({ shipping_method_id: one.shipping_method_id }))">
              {{ one.name }} {{ one.payable.amount ? money(one.payable) : '免运费' }}
            </view>
          </view>
        </view>
        <view class="cell" @click="chooseCoupon">
          <view class="label">优惠券</view>
          <view class="grow right" :class="couponNames ? 'accent' : 'dim'">{{ couponNames || '未使用' }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-if="page.data.settings.collects_fapiao" class="cell" @click="sheet = 'FAPIAO'">
          <view class="label">发票</view>
          <view class="grow right" :class="{ dim: !fapiao }">{{ fapiao?.title ?? '不开发票' }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <OwnFields :fields="asked" :values="values" @change="values = $event" />
        <view class="cell">
          <view class="label">买家留言</view>
          <input v-model="note" class="input" :maxlength="200" placeholder="选填，给商家留言" />
        </view>
      </view>

      <view v-if="quote" class="card stack">
        <view class="row between">
          <text>商品金额</text>
          <text>{{ money(quote.totals.items) }}</text>
        </view>
        <view v-if="cart.needs_shipping" class="row between">
          <text>运费</text>
          <text>{{ quote.shipping ? money(quote.totals.shipping) : '待确定' }}</text>
        </view>
        <view v-if="quote.totals.discount.amount" class="row">
          <text>优惠</text>
          <text class="grow small dim">{{ quote.promotions.map(one => nameOf(one.code)).join('、') }}</text>
          <text class="accent">-{{ money(quote.totals.discount) }}</text>
        </view>
        <view v-if="!quote.prices_include_tax && quote.totals.tax.amount" class="row between">
          <text>税费</text>
          <text>{{ money(quote.totals.tax) }}</text>
        </view>
        <view v-if="balance" class="row">
          <text>尾款</text>
          <text class="grow small dim">{{ dateTime(balance.from!) }} 起支付</text>
          <text>{{ money(balance.amount) }}</text>
        </view>
      </view>
      <view v-if="cards.payable?.amount" class="card stack">
        <view class="row" @click="sheet = 'GIFT_CARD'">
          <view class="grow">使用礼品卡</view>
          <view v-if="cards.covered" class="accent">-{{ money({ ...cards.payable, amount: cards.covered }) }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <GiftCardFace v-for="card in cards.entered" :key="card.code!" :card="card">
          <button class="btn small" @click="cards.remove(card)">移除</button>
        </GiftCardFace>
        <view v-if="cards.covered && cart?.deposit_refundable === false" class="small dim">取消订单或逾期未付尾款，定金不退</view>
      </view>
      <MethodList v-if="quote && !isFree" :methods="methods" :chosen="method" @choose="wantedMethod = $event" />
      <view v-if="page.data.consent" class="card row small">
        <view
          v-if="page.data.consent.mode === 'CHECKBOX'"
          class="row"
          @click="acceptedTerms = hasAccepted ? undefined : page.data?.consent?.revision">
          <AppTick :checked="hasAccepted" />
          <text>我已阅读并同意</text>
        </view>
        <text v-else class="dim">提交订单即表示同意</text>
        <view class="grow accent">
          <text v-for="one in page.data.terms" :key="one.id" @click="go('/pages/page/index', { slug: one.slug })">
            《{{ one.title }}》
          </text>
        </view>
      </view>

      <view class="bar">
        <view class="grow">
          <template v-if="due">
            {{ balance ? '定金：' : '应付：' }}
            <AppPrice :value="due" :size="22" />
          </template>
        </view>
        <button class="btn main" :loading="action.isBusy" @click="action.run(submit)">提交订单</button>
      </view>
      <CouponSheet v-if="sheet === 'COUPONS'" :trials="page.data.trials" @close="sheet = undefined" />
      <GiftCardSheet
        v-if="sheet === 'GIFT_CARD'"
        is-paying
        @choose="card => action.run(async () => cards.add(card))"
        @close="sheet = undefined" />
      <FapiaoSheet v-if="sheet === 'FAPIAO'" :value="fapiao" @choose="setFapiao" @close="sheet = undefined" />
      <AppSheet v-if="admittedAt" title="正在排队" @close="back">
        <view class="card centre">
          请留在本页，
          <AppCountdown :until="admittedAt" />
          后自动提交订单
        </view>
      </AppSheet>
    </template>
    <EmptyState
      v-else
      icon="i-receipt-text"
      text="没有待结算的商品，订单可能已经提交"
      button="查看我的订单"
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
