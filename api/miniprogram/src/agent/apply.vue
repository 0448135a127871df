<script setup lang="ts">
import { reactive } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import EmptyState from '@/components/EmptyState.vue';
import SubscribeButton from '@/components/SubscribeButton.vue';
import { call, requireSession } from '@/lib/api';
import { replace } from '@/lib/navigation';
import { useAction, usePage } from '@/lib/page';
import { invitation, loadCustomer } from '@/lib/session';
import { t } from '@/lib/texts';
import RateTable from './RateTable.vue';

const action = useAction();
const form = reactive({ name: '', application: '' });

const page = usePage(async () => {
  requireSession();
  const agent = (await loadCustomer())?.agent_id ? await call('GET /me/agent') : undefined;
  if (agent?.status === 'ACTIVE' || agent?.status === 'INACTIVE') return void replace('/agent/index');

  const [rates, offer, referrer] = await Promise.all([
    call('GET /config/commission'),
    call('GET /agents/invitation', { query: { invite_code: invitation.value } }),
    call('GET /me/referrer'),
  ]);
  form.name ||= agent?.name ?? '';
  return { agent, rates, offer, inviter: referrer.referrer_name ?? offer.agent_name };
});

async function apply() {
  const name = form.name.trim();
  if (!name) throw new Error(t('Please enter a display name'));

  const invite_code = page.data?.offer.is_valid ? invitation.value : undefined;
  await call('POST /me/agent', { body: { name, application: form.application.trim(), invite_code } });
  await page.reload();
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view v-if="page.data.agent?.status === 'REJECTED'" class="notice">
        {{ t('Your last application was declined: {reason}', { reason: page.data.agent?.reason }) }}
      </view>
      <template v-if="page.data.agent?.status === 'APPLIED'">
        <EmptyState
          icon="i-clock"
          :text="t('Application sent. The shop will review it.')"
          :button="t('Check again')"
          @act="page.reload()" />
        <view class="subscribe"><SubscribeButton :scenes="['agent.reviewed']" :label="t('Notify me of the decision')" /></view>
      </template>
      <EmptyState
        v-else-if="!page.data.offer.applications_open"
        icon="i-gem"
        :text="t('The shop is not taking new agents at the moment')" />
      <template v-else>
        <view class="hero row">
          <view class="grow">
            <view class="headline">{{ t('Share and earn') }}</view>
            <view>{{ t('Earn a commission when friends order through your link') }}</view>
          </view>
          <view class="icon figure i-gem" />
        </view>
        <RateTable :rates="page.data.rates" />
        <view class="card cells">
          <view v-if="page.data.inviter" class="cell">
            <view class="label">{{ t('Invited by') }}</view>
            <view class="grow">{{ page.data.inviter }}</view>
          </view>
          <view class="cell">
            <view class="label">{{ t('Display name') }}</view>
            <input v-model="form.name" class="input" :placeholder="t('Friends see this name')" />
          </view>
          <view class="cell">
            <textarea
              v-model="form.application"
              class="textarea"
              :maxlength="200"
              :placeholder="t('About you and where you will promote us (optional)')" />
          </view>
        </view>
        <view class="bar">
          <button class="btn main grow" :class="{ off: action.isBusy }" @click="action.run(apply)">
            {{ t('Send application') }}
          </button>
        </view>
      </template>
    </template>
  </AppScreen>
</template>

<style scoped>
.subscribe {
  margin: 0 72px;
}
</style>
