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
    ['待结算', money({ ...pending, amount: pending.amount + frozen.amount })],
    ['提现中', money(withdrawing)],
    ['累计已提现', money({ ...pending, amount: totals.withdrawn_minor })],
  ];
});

const links = computed(() =>
  [
    { label: '推广海报', icon: 'i-qr-code', path: '/agent/invite', needsActive: true },
    { label: '佣金明细', icon: 'i-coins', path: '/agent/commissions' },
    { label: '收支明细', icon: 'i-receipt-text', path: `/agent/entries?currency=${currency.value}` },
    { label: '提现记录', icon: 'i-wallet', path: '/agent/withdrawals' },
    { label: '我的团队', icon: 'i-users-round', path: '/agent/team' },
    { label: '我的库存', icon: 'i-warehouse', path: '/agent/stock' },
    { label: '我要进货', icon: 'i-package-plus', path: '/agent/restock', needsActive: true },
    { label: '出货记录', icon: 'i-truck', path: '/agent/deliveries' },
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
        有 {{ page.data.unconfirmed }} 笔提现等待你确认，点此处理
      </view>
      <view v-if="!page.data.isActive" class="notice">代理资格已停用，不能再推广和进货，已有的佣金仍可提现。</view>
      <view v-if="page.data.balance.owed.amount" class="notice">
        因订单退款需退回佣金 {{ money(page.data.balance.owed) }}，将从之后的佣金中扣除。
      </view>
      <view class="hero">
        <view class="headline clamp">{{ page.data.agent.name }}</view>
        <view class="small">
          {{ page.data.agent.tier_name ?? '代理' }} · 客户 {{ headcount(page.data.agent.buyers) }} 人 · 团队
          {{ headcount(page.data.agent.team) }} 人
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
            <view class="dim">可提现佣金</view>
            <AppPrice :value="page.data.balance.available" :size="32" />
          </view>
          <button class="btn main" @click="go('/agent/withdraw', { currency })">提现</button>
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
