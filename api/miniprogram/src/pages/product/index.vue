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
import { dateTime, money, styledHtml } from '@/lib/format';
import { go } from '@/lib/navigation';
import { toast, usePage } from '@/lib/page';
import { momentsCard, useShare } from '@/lib/share';
import { shop } from '@/lib/shop';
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
  const deliveries = variant.value?.deliveries?.map(
    ({ name, delivery_days: days }) => `${name} ${days.min}–${days.max} 个工作日`,
  );
  return [
    { name: '配送', value: variant.value?.availability === 'BACKORDER' ? '暂时缺货，到货后发出' : deliveries?.join('；') },
    { name: '退货', value: withdrawal_exception && `${withdrawal_exception === 'SEALED' ? '拆封后' : ''}不支持无理由退货` },
    ...attributes.map(({ label, name, value }) => ({ name: label ?? name, value })),
    ...shownFields(fieldsOn('product'), fields),
    ...shownFields(fieldsOn('variant'), variant.value?.fields),
    { name: '生产商', value: manufacturer && `${manufacturer.name}，${manufacturer.postal_address}` },
    { name: '注意事项', value: safety_warnings },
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
    toast('已加入购物车');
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
        <view class="title">限时秒杀</view>
        <view class="grow small">剩余 {{ variant.flash_sale.units_left }} 件</view>
        <view v-if="variant.flash_sale.ends_at">
          距结束
          <AppCountdown :until="variant.flash_sale.ends_at" @end="page.reload()" />
        </view>
      </view>
      <view v-if="variant?.presale" class="sale">
        <view class="title">预售 · 定金 {{ money(variant.presale.deposit) }}，尾款 {{ money(variant.presale.balance) }}</view>
        <view class="small">
          {{ dateTime(variant.presale.balance_starts_at) }} 至 {{ dateTime(variant.presale.balance_ends_at) }} 付尾款
        </view>
        <view class="small">
          {{ variant.presale.missed === 'REFUND' ? '逾期未付尾款，定金退回' : '取消订单或逾期未付尾款，定金不退' }}
        </view>
      </view>

      <view class="card stack">
        <view v-if="variant" class="row">
          <AppPrice :value="variant.price" :size="26" />
          <text v-if="variant.regular_price" class="small dim struck">{{ money(variant.regular_price) }}</text>
          <text v-if="variant.is_before_tax" class="small dim">不含税</text>
        </view>
        <view v-if="promotions.length" class="row tight wrap">
          <text v-for="name in promotions" :key="name" class="tag">{{ name }}</text>
        </view>
        <view class="row">
          <view class="title grow">{{ product.title }}</view>
          <button class="bare" open-type="share">
            <view class="tool dim">
              <view class="icon i-share-2" />
              分享
            </view>
          </button>
        </view>
      </view>

      <view class="card cells">
        <view v-if="page.data.coupons.length" class="cell" @click="sheet = 'COUPONS'">
          <view class="label dim">领券</view>
          <view class="grow">
            <text class="tag">{{ page.data.coupons[0].name }}</text>
          </view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-if="variant?.options.length" class="cell" @click="sheet = 'ADD'">
          <view class="label dim">已选</view>
          <view class="grow">{{ variant.options.join('，') }}</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <view v-for="(fact, at) in facts" :key="at" class="cell top">
          <view class="label dim">{{ fact.name }}</view>
          <view class="grow as-typed">{{ fact.value }}</view>
        </view>
      </view>
      <view v-if="product.rating" class="card stack">
        <view class="row" @click="go('/pages/product/reviews', { id: product.id })">
          <view class="title grow">评价（{{ product.rating.count }}）</view>
          <view class="accent">{{ product.rating.average.toFixed(1) }} 分</view>
          <view class="icon dim i-chevron-right" />
        </view>
        <ReviewItem v-if="page.data.review" :review="page.data.review" />
      </view>
      <view v-if="product.description_html" class="card">
        <view class="title">商品介绍</view>
        <rich-text :nodes="styledHtml(product.description_html)" />
      </view>

      <view class="bar">
        <view class="tool" @click="go('/pages/home/index')">
          <view class="icon i-store" />
          店铺
        </view>
        <button v-if="platform?.name === 'wechat'" class="bare" open-type="contact">
          <view class="tool">
            <view class="icon i-headset" />
            客服
          </view>
        </button>
        <view v-else-if="shop?.contact?.phone" class="tool" @click="phone">
          <view class="icon i-headset" />
          客服
        </view>
        <view class="tool" aria-label="查看购物车" @click="go('/pages/cart/index')">
          <view class="icon i-shopping-cart" />
          购物车
          <view v-if="lines.length" class="badge">{{ lines.length }}</view>
        </view>
        <button v-if="!isOrderable" class="btn grow off">
          {{ product.availability === 'SOLD_OUT' ? '已售罄' : '暂不销售' }}
        </button>
        <template v-else>
          <button v-if="!variant?.presale" class="btn soft grow" @click="sheet = 'ADD'">加入购物车</button>
          <button class="btn main grow" @click="sheet = 'BUY'">{{ variant?.presale ? '支付定金' : '立即购买' }}</button>
        </template>
      </view>

      <AppSheet v-if="sheet === 'COUPONS'" title="领取优惠券" @close="sheet = undefined">
        <CouponOffers :coupons="page.data.coupons" @change="page.reload()" />
        <view v-if="!page.data.coupons.length" class="card dim centre">已全部领取，结算时自动使用</view>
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
  padding: 0;
  font-size: 14px;
}
</style>
