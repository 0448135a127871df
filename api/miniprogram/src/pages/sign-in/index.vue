<!-- Nothing about the buyer is sent before they have agreed. Customers of the website can use their account there. -->
<script setup lang="ts">
import { computed, reactive, ref } from 'vue';
import AppCountdown from '@/components/AppCountdown.vue';
import AppScreen from '@/components/AppScreen.vue';
import AppTick from '@/components/AppTick.vue';
import { call, hasStatus, now } from '@/lib/api';
import { back, go } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
import { beginSession } from '@/lib/session';
import { shop } from '@/lib/shop';
import { isChinese, listed, t } from '@/lib/texts';
import { platform } from '@/platform';

const labels = (): Record<string, string> => ({
  PLATFORM: t('Sign in with {name}', { name: platform?.title }),
  SMS: t('Sign in by SMS'),
  EMAIL: t('Sign in by e-mail'),
});
const consent = () => t('I agree that the shop uses my account ID and delivery details to process orders.');
const quoted = (title: string) => t('“{title}”', { title });
const resendIn = (n: number) => t('Resend in {n} s', { n });

const page = usePage(async () => {
  const [methods, pages] = await Promise.all([call('GET /auth/methods'), call('GET /storefront/pages')]);
  const ways = [
    { name: 'PLATFORM', isOffered: platform?.offersSignIn(methods) },
    { name: 'SMS', isOffered: methods.sms_countries.length > 0 },
    { name: 'EMAIL', isOffered: true },
  ];
  return {
    ways: ways.filter(one => one.isOffered),
    terms: pages.data.filter(({ role }) => role === 'TERMS' || role === 'PRIVACY'),
  };
});
const action = useAction();
const form = reactive({ phone: '', code: '', email: '', password: '' });
const hasAgreed = ref(false);
const chosen = ref(0);
const challenge = ref<string>();
const resendAt = ref('');
const way = computed(() => page.data?.ways[chosen.value]);

async function withConsent(work: () => Promise<void>) {
  const titles = page.data?.terms.map(one => quoted(one.title)) ?? [];
  const question = titles.length
    ? t('I agree that the shop uses my account ID and delivery details to process orders, and I have read {titles}.', {
        titles: isChinese() ? titles.join('') : listed(titles),
      })
    : consent();
  hasAgreed.value ||= await confirm(question);
  if (!hasAgreed.value) return;

  await platform?.privacy?.ask();
  await work();
}

async function sendCode() {
  const sent = await call('POST /auth/sms-code', { body: { phone: form.phone } });
  challenge.value = sent.challenge;
  resendAt.value = new Date(now() + sent.resend_in * 1_000).toISOString();
  toast(t('Code sent'));
}

function identify() {
  const { phone, code, email, password } = form;
  if (platform && way.value?.name === 'PLATFORM') return platform.signIn();
  if (way.value?.name === 'SMS')
    return call('POST /auth/sms-login', { body: { phone, code, challenge: challenge.value, session: 'token' } });

  const sent = call('POST /auth/customer/login', { body: { email: email.trim(), password, session: 'token' } });
  return sent.catch(error =>
    Promise.reject(hasStatus(error, 400, 401) ? new Error(t('Wrong e-mail address or password')) : error),
  );
}

async function signIn() {
  await beginSession(await identify());
  back();
}
</script>

<template>
  <AppScreen :page="page">
    <view v-if="page.data && way" class="card stack panel">
      <view class="centre">
        <image v-if="shop?.look?.icon_url" class="logo" :src="shop.look.icon_url" />
        <view v-else class="logo icon accent i-store" />
        <view class="title">{{ shop?.name }}</view>
        <view class="dim">{{ t('Sign in to order, claim coupons and see your orders') }}</view>
      </view>
      <view v-if="way.name === 'SMS'">
        <view class="cell"><input v-model="form.phone" class="input" type="number" :placeholder="t('Mobile number')" /></view>
        <view class="cell">
          <input v-model="form.code" class="input" type="number" :maxlength="6" :placeholder="t('SMS code')" />
          <view v-if="resendAt" class="dim">
            <AppCountdown :until="resendAt" :in-seconds="resendIn" @end="resendAt = ''" />
          </view>
          <view v-else class="accent" @click="action.run(() => withConsent(sendCode))">
            {{ challenge ? t('Resend') : t('Send code') }}
          </view>
        </view>
      </view>
      <view v-if="way.name === 'EMAIL'">
        <view class="cell"><input v-model="form.email" class="input" :placeholder="t('E-mail')" /></view>
        <view class="cell"><input v-model="form.password" class="input" password :placeholder="t('Password')" /></view>
      </view>
      <view class="stack">
        <button class="btn main" :loading="action.isBusy" @click="action.run(() => withConsent(signIn))">
          {{ labels()[way.name] }}
        </button>
        <button class="btn" @click="back">{{ t('Not now') }}</button>
      </view>
      <view class="row top small" @click="hasAgreed = !hasAgreed">
        <view :aria-label="t('Accept the terms')"><AppTick :checked="hasAgreed" /></view>
        <view class="grow dim">
          <text>{{ consent() }}</text>
          <text
            v-for="one in page.data.terms"
            :key="one.id"
            class="accent"
            @click.stop="go('/pages/page/index', { slug: one.slug })">
            {{ ' ' + quoted(one.title) }}
          </text>
          <text v-if="platform?.privacy" class="accent" @click.stop="platform?.privacy?.open()">
            {{ ' ' + quoted(t('Mini program privacy guide')) }}
          </text>
        </view>
      </view>
      <view class="row dim centre">
        <template v-for="(one, at) in page.data.ways" :key="one.name">
          <view v-if="at !== chosen" class="grow" @click="chosen = at">{{ labels()[one.name] }}</view>
        </template>
      </view>
    </view>
  </AppScreen>
</template>

<style scoped>
.panel {
  gap: 28px;
  padding: 56px 22px 28px;
}
.logo {
  display: block;
  width: 64px;
  height: 64px;
  margin: 0 auto 14px;
  border-radius: 14px;
}
</style>
