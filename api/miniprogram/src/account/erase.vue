<script setup lang="ts">
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ContactButton from '@/components/ContactButton.vue';
import EmptyState from '@/components/EmptyState.vue';
import { call, session } from '@/lib/api';
import { go } from '@/lib/navigation';
import { confirm, useAction, usePage } from '@/lib/page';
import { reasonOf } from '@/lib/reasons';
import { signInAgain } from '@/lib/session';
import { t } from '@/lib/texts';

const effects = () => [
  [
    'i-user-round-x',
    t('Your personal data will be deleted'),
    t('This includes your name, contact details, addresses and case photos, also in your orders.'),
  ],
  [
    'i-ticket',
    t('You will lose your benefits'),
    t('Coupons and points expire, and you can no longer request returns or refunds here.'),
  ],
  [
    'i-file-text',
    t('Some records are kept by law'),
    t('Invoices and recent orders paid by card are kept for the required period.'),
  ],
];

const isErased = ref(false);
const password = ref('');
const page = usePage(() => call('GET /me/profile'));
const action = useAction();

async function erase() {
  if (!(await confirm(t('This cannot be undone. Delete your account?')))) return;

  const send = () => call('POST /me/erase', { body: { current_password: password.value || undefined } });
  await send().catch(error => (reasonOf(error) === 'SIGN_IN_AGAIN' ? signInAgain().then(send) : Promise.reject(error)));
  session.value = null;
  uni.clearStorageSync();
  isErased.value = true;
}
</script>

<template>
  <AppScreen :page="isErased ? undefined : page">
    <EmptyState
      v-if="isErased"
      icon="i-check"
      :text="t('Your account is closed, and your personal data is being deleted')"
      :button="t('Back to home')"
      @act="go('/pages/home/index')" />
    <template v-else-if="page.data">
      <view class="notice">{{ t('First finish your open orders and cases, and settle your balance.') }}</view>
      <view class="card cells">
        <view v-for="effect in effects()" :key="effect[0]" class="cell">
          <view class="icon accent title" :class="effect[0]" />
          <view class="grow">
            <view>{{ effect[1] }}</view>
            <view class="small dim">{{ effect[2] }}</view>
          </view>
        </view>
        <view v-if="!page.data.needs_password" class="cell">
          <input v-model="password" class="input" password :placeholder="t('Enter your account password')" />
        </view>
      </view>
      <ContactButton />
      <view class="bar">
        <button class="btn grow" :class="{ off: action.isBusy }" @click="action.run(erase)">
          <text class="bad">{{ t('Delete my account') }}</text>
        </button>
      </view>
    </template>
  </AppScreen>
</template>
