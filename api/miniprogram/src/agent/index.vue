<script setup lang="ts">
import { computed, ref } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import AppScreen from '@/components/AppScreen.vue';
import LinkGrid from '@/components/LinkGrid.vue';
import { call, requireSession } from '@/lib/api';
import { money } from '@/lib/format';
import { go, replace } from '@/lib/navigation';
import { usePage } from '@/lib/page';
import { loadCustomer } from '@/lib/session';
import { t } from '@/lib/texts';
import { headcount } from './own';
import RateTable from './RateTable.vue';

const currency = ref('');

const page = usePage(async () => {
  requireSession();
  const agent = (await loadCustomer())?.agent_id ? await call('GET /me/agent') : undefined;
  if (agent?.status !== 'ACTIVE' && agent?.status !== 'INACTIVE') return void replace('/agent/apply');

  const [balance, rates, open] = await Promise.all([
    call('GET /agents/{agent_id}/balance', { path: { agent_id: agent.id }, query: { currency: currency.value } }),
    call('GET /config/commission'),
    call('GET /withdrawals', { query: { status_in: 'REQUESTED,PAYING' } }),
  ]);
  const unconfirmed = open.data.filter(one => one.action || one.is_account_unconfirmed).length;
  return { agent, balance, rates, unconfirmed, isActive: agent.status === 'ACTIVE' };
});

const figures = computed(() => {
  if (!page.data) return [];

  const { pending, frozen, withdrawing, totals } = page.data.balance;
  return [
    [t('Pending'), money({ ...pending, amount: pending.amount + frozen.amount })],
    [t('Being paid out'), money(withdrawing)],
    [t('Total paid out'), money({ ...pending, amount: totals.withdrawn_minor })],
  ];
});

const links = computed(() =>
  [
    { label: t('Poster'), icon: 'i-qr-code', path: '/agent/invite', needsActive: true },
    { label: t('Commissions'), icon: 'i-coins', path: '/agent/commissions' },
    { label: t('Statement'), icon: 'i-receipt-text', path: `/agent/entries?currency=${currency.value}` },
    { label: t('Withdrawals'), icon: 'i-wallet', path: '/agent/withdrawals' },
    { label: t('My team'), icon: 'i-users-round', path: '/agent/team' },
    { label: t('My stock'), icon: 'i-warehouse', path: '/agent/stock' },
    { label: t('New restock'), icon: 'i-package-plus', path: '/agent/restock', needsActive: true },
    { label: t('Deliveries'), icon: 'i-truck', path: '/agent/deliveries' },
  ].filter(link => page.data?.isActive || !link.needsActive),
);

function show(code: string) {
  currency.value = code;
  page.reload();
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view v-if="page.data.unconfirmed" class="notice" @click="go('/agent/withdrawals')">
        {{
          t('{n} withdrawal needs your confirmation. Tap to open.|{n} withdrawals need your confirmation. Tap to open.', {
            n: page.data.unconfirmed,
          })
        }}
      </view>
      <view v-if="!page.data.isActive" class="notice">
        {{ t('You are not an active agent, so you cannot invite or restock. You can still withdraw your commissions.') }}
      </view>
      <view v-if="page.data.balance.owed.amount" class="notice">
        {{
          t('You owe {amount} because orders were refunded. Your next commissions settle this.', {
            amount: money(page.data.balance.owed),
          })
        }}
      </view>
      <view class="hero">
        <view class="headline clamp">{{ page.data.agent.name }}</view>
        <view class="small">
          {{ page.data.agent.tier_name ?? t('Agent') }} ·
          {{ t('Buyers: {count}', { count: headcount(page.data.agent.buyers) }) }} ·
          {{ t('Team: {count}', { count: headcount(page.data.agent.team) }) }}
        </view>
      </view>
      <view class="card cells">
        <view v-if="page.data.balance.currencies.some(code => code !== page.data?.balance.currency)" class="cell wrap">
          <view
            v-for="code in page.data.balance.currencies"
            :key="code"
            class="chip"
            :class="{ on: code === page.data.balance.currency }"
            @click="show(code)">
            {{ code }}
          </view>
        </view>
        <view class="cell">
          <view class="grow">
            <view class="dim">{{ t('Available to withdraw') }}</view>
            <AppPrice :value="page.data.balance.available" :size="32" />
          </view>
          <button class="btn main" @click="go('/agent/withdraw', { currency })">{{ t('Withdraw') }}</button>
        </view>
        <view class="cell">
          <view v-for="figure in figures" :key="figure[0]" class="grow centre">
            <view class="title">{{ figure[1] }}</view>
            <view class="small dim">{{ figure[0] }}</view>
          </view>
        </view>
      </view>
      <view class="card"><LinkGrid :links="links" /></view>
      <RateTable v-if="page.data.isActive" :rates="page.data.rates" :tier="page.data.agent.tier" />
    </template>
  </AppScreen>
</template>
