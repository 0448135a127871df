<script setup lang="ts">
import type { NewCartLine } from '@sdk';
import { onLoad, onShareTimeline } from '@dcloudio/uni-app';
import { computed, ref } from 'vue';
import AppCountdown from '@/components/AppCountdown.vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppSheet from '@/components/AppSheet.vue';
import CouponOffers from '@/components/CouponOffers.vue';
import { call } from '@/lib/api';
import { addToCart, buyNow, lines } from '@/lib/cart';
import { shownFields } from '@/lib/fields';
import { dateTime, localNumber, money, styledHtml } from '@/lib/format';
import { go } from '@/lib/navigation';
import { toast, usePage } from '@/lib/page';
import { momentsCard, useShare } from '@/lib/share';
import { shop } from '@/lib/shop';
import { t, withCommas, withSemicolons } from '@/lib/texts';
import { platform } from '@/platform';
import ReviewItem from './ReviewItem.vue';
import VariantSheet from './VariantSheet.vue';

const page = usePage(async ({ id = '' }) => {
  const [product, fields, coupons] = await Promise.all([
    call('GET /storefront/products/{slug}', { path: { slug: id } }),
    call('GET /storefront/fields'),
    call('GET /storefront/coupons'),
  ]);
  const reviews = product.rating && (await call('GET /storefront/products/{slug}/reviews', { path: { slug: id } }));
  return { product, review: reviews?.data[0], fields: fields.data, coupons: coupons.claimable };
});
const sheet = ref<'ADD' | 'BUY' | 'COUPONS'>();
const skuId = ref<string>();
onLoad(query => (sheet.value = query?.add ? 'ADD' : undefined));

const product = computed(() => page.data?.product);
const variantOf = (id?: string | null) => product.value?.variants.find(one => one.sku_id === id);
const variant = computed(() => variantOf(skuId.value ?? page.query.sku) ?? variantOf(product.value?.default_sku_id));
const isOrderable = computed(() => product.value?.variants.some(one => one.quantity_max));
const promotions = computed(() => variant.value?.included_promotions.concat(variant.value.further_promotions) ?? []);
const fieldsOn = (owner: string) => page.data?.fields.filter(field => field.on === owner) ?? [];

const facts = computed(() => {
  const { attributes = [], fields, manufacturer, safety_warnings, withdrawal_exception } = product.value ?? {};
  const deliveries = variant.value?.deliveries?.map(({ name, delivery_days: days }) =>
    t('{name}: {min}–{max} working days', { name, min: days.min, max: days.max }),
  );
  return [
    {
      name: t('Shipping'),
      value:
        variant.value?.availability === 'BACKORDER' ? t('Out of stock, ships when it arrives') : withSemicolons(deliveries ?? []),
    },
    {
      name: t('Return policy'),
      value:
        withdrawal_exception &&
        (withdrawal_exception === 'SEALED' ? t('No right of withdrawal once unsealed') : t('No right of withdrawal')),
    },
    ...attributes.map(({ label, name, value }) => ({ name: label ?? name, value })),
    ...shownFields(fieldsOn('product'), fields),
    ...shownFields(fieldsOn('variant'), variant.value?.fields),
    { name: t('Manufacturer'), value: manufacturer && withCommas([manufacturer.name, manufacturer.postal_address]) },
    { name: t('Safety information'), value: safety_warnings },
  ].filter(fact => fact.value);
});

useShare(() => ({
  title: product.value?.title,
  imageUrl: product.value?.pictures[0]?.medium_url,
  path: '/pages/product/index',
  query: { id: page.query.id, sku: variant.value?.sku_id },
}));
onShareTimeline(momentsCard);

function enlarge(current: number) {
  uni.previewImage({ current, urls: product.value!.pictures.map(one => one.large_url) });
}

function phone() {
  uni.makePhoneCall({ phoneNumber: shop.value?.contact?.phone ?? '', fail() {} });
}

async function submit(item: NewCartLine) {
  if (sheet.value === 'BUY' || variant.value?.presale) {
    await buyNow(item);
  } else {
    await addToCart(item);
    toast(t('Added to cart'));
  }
  sheet.value = undefined;
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data && product">
      <swiper
        v-if="product.pictures.length"
        class="photo"
        circular
        :indicator-dots="product.pictures.length > 1"
        indicator-active-color="#ffffff">
        <swiper-item v-for="(picture, at) in product.pictures" :key="at">
          <image class="photo" :src="picture.large_url" :aria-label="picture.alt" mode="aspectFill" @click="enlarge(at)" />
        </swiper-item>
      </swiper>
      <view v-if="variant?.flash_sale" class="sale row">
        <view class="title">{{ t('Flash sale') }}</view>
        <view class="grow small">{{ t('{n} left', { n: variant.flash_sale.units_left }) }}</view>
        <view v-if="variant.flash_sale.ends_at">
          {{ t('Ends in') }}
          <AppCountdown :until="variant.flash_sale.ends_at" @end="page.reload()" />
        </view>
      </view>
      <view v-if="variant?.presale" class="sale">
        <view class="title">
          {{
            t('Presale: {deposit} now, {balance} later', {
              deposit: money(variant.presale.deposit),
              balance: money(variant.presale.balance),
            })
          }}
        </view>
        <view class="small">
          {{
            t('Pay the balance from {from} to {until}', {
              from: dateTime(variant.presale.balance_starts_at),
              until: dateTime(variant.presale.balance_ends_at),
            })
          }}
        </view>
        <view class="small">
          {{
            variant.presale.missed === 'REFUND'
              ? t('If you do not pay the balance in time, the deposit is refunded.')
              : t('If you cancel or do not pay the balance in time, you lose the deposit.')
          }}
        </view>
      </view>

      <view class="card stack">
        <view v-if="variant" class="row">
          <AppPrice :value="variant.price" :size="26" />
          <text v-if="variant.regular_price" class="small dim struck">{{ money(variant.regular_price) }}</text>
          <text v-if="variant.is_before_tax" class="small dim">{{ t('plus tax') }}</text>
        </view>
        <view v-if="promotions.length" class="row tight wrap">
          <text v-for="name in promotions" :key="name" class="tag">{{ name }}</text>
        </view>
        <view class="row">
          <view class="title grow">{{ product.title }}</view>
          <button class="bare" open-type="share">
            <view class="tool dim">
              <view class="icon i-share-2" />
              {{ t('Share') }}
            </view>
          </button>
        </view>
      </view>

      <view class="card cells">
        <view v-if="page.data.coupons.length" class="cell" @click="sheet = 'COUPONS'">
          <view class="label dim">{{ t('Offers') }}</view>
          <view class="grow">
            <text class="tag">{{ page.data.coupons[0].name }}</text>
          </view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-if="variant?.options.length" class="cell" @click="sheet = 'ADD'">
          <view class="label dim">{{ t('Selected') }}</view>
          <view class="grow">{{ withCommas(variant.options) }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-for="(fact, at) in facts" :key="at" class="cell top">
          <view class="label dim">{{ fact.name }}</view>
          <view class="grow as-typed">{{ fact.value }}</view>
        </view>
      </view>
      <view v-if="product.rating" class="card stack">
        <view class="row" @click="go('/pages/product/reviews', { id: product.id })">
          <view class="title grow">{{ t('Reviews ({n})', { n: product.rating.count }) }}</view>
          <view class="accent">{{ t('{rating} out of 5', { rating: localNumber(product.rating.average.toFixed(1)) }) }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <ReviewItem v-if="page.data.review" :review="page.data.review" />
      </view>
      <view v-if="product.description_html" class="card">
        <view class="title">{{ t('Description') }}</view>
        <rich-text :nodes="styledHtml(product.description_html)" />
      </view>

      <view class="bar">
        <view class="tool" @click="go('/pages/home/index')">
          <view class="icon i-store" />
          {{ t('Shop') }}
        </view>
        <button v-if="platform?.name === 'wechat'" class="bare" open-type="contact">
          <view class="tool">
            <view class="icon i-headset" />
            {{ t('Help') }}
          </view>
        </button>
        <view v-else-if="shop?.contact?.phone" class="tool" @click="phone">
          <view class="icon i-headset" />
          {{ t('Help') }}
        </view>
        <view class="tool" :aria-label="t('View cart')" @click="go('/pages/cart/index')">
          <view class="icon i-shopping-cart" />
          {{ t('Cart') }}
          <view v-if="lines.length" class="badge">{{ lines.length }}</view>
        </view>
        <button v-if="!isOrderable" class="btn grow off">
          {{ product.availability === 'SOLD_OUT' ? t('Sold out') : t('Not for sale') }}
        </button>
        <template v-else>
          <button v-if="!variant?.presale" class="btn soft grow" @click="sheet = 'ADD'">{{ t('Add to cart') }}</button>
          <button class="btn main grow" @click="sheet = 'BUY'">{{ variant?.presale ? t('Pay deposit') : t('Buy now') }}</button>
        </template>
      </view>

      <AppSheet v-if="sheet === 'COUPONS'" :title="t('Claim coupons')" @close="sheet = undefined">
        <CouponOffers :coupons="page.data.coupons" @change="page.reload()" />
        <view v-if="!page.data.coupons.length" class="card dim centre">
          {{ t('All claimed. They are applied at checkout.') }}
        </view>
      </AppSheet>
      <VariantSheet
        v-else-if="sheet && variant"
        :product="product"
        :variant="variant"
        :fields="fieldsOn('line')"
        :submit="submit"
        @choose="skuId = $event"
        @close="sheet = undefined" />
    </template>
  </AppScreen>
</template>

<style scoped>
.photo {
  width: 100vw;
  height: 100vw;
}
.sale {
  padding: 10px 14px;
  background: var(--accent);
  color: var(--on-accent);
}
.tool {
  position: relative;
  min-width: 32px;
  font-size: 10px;
  text-align: center;
}
.tool .icon {
  margin: 0 auto 1px;
  font-size: 17px;
}
.bar .btn {
  display: flex;
  align-items: center;
  justify-content: center;
  min-height: 42px;
  padding: 0 4px;
  font-size: 14px;
  line-height: 1.15;
}
</style>
