<script setup lang="ts">
import type { Commission, CommissionStatus } from '@sdk';
import AppScreen from '@/components/AppScreen.vue';
import FactRows from '@/components/FactRows.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call } from '@/lib/api';
import { day, money } from '@/lib/format';
import { useTabs } from '@/lib/tabs';
import { t } from '@/lib/texts';
import { agentPath, levelName, percent } from './own';
import RecordRow from './RecordRow.vue';

const tabsOf = (): { label: string; status?: CommissionStatus }[] => [
  { label: t('All') },
  { label: t('Awaiting delivery'), status: 'PENDING' },
  { label: t('Frozen'), status: 'FROZEN' },
  { label: t('Released'), status: 'AVAILABLE' },
  { label: t('Reversed'), status: 'REVERSED' },
];

const { tabs, list, current, select } = useTabs(tabsOf, async ({ status }, cursor) =>
  call('GET /commissions', { query: { ...(await agentPath()), status, cursor } }),
);

const titleOf = ({ level, rate_bps, customer_name }: Commission) =>
  level ? `${customer_name} · ${levelName(level)} ${percent(rate_bps)}` : levelName(level);

function stateOf({ status, flagged, release_at }: Commission): string {
  if (status === 'REVERSED') return t('Reversed');
  if (status === 'AVAILABLE') return t('Released');
  if (flagged) return t('Shop is checking');
  return release_at ? t('Release expected on {date}', { date: day(release_at) }) : t('Released after order completion');
}

const factsOf = ({ lines, line_names, earned, amount }: Commission) => [
  ...lines.map(line => [line_names[line.line_id - 1], money(line.amount)]),
  [t('Before refund or reversal'), earned.amount > amount.amount && money(earned)],
];
</script>

<template>
  <TabRow :tabs="tabs" :current="current" @select="select" />
  <AppScreen :page="list">
    <view v-for="one in list.data" :key="one.id" class="card stack">
      <RecordRow
        :title="titleOf(one)"
        :at="one.created_at"
        :value="(one.amount.amount ? '+' : '') + money(one.amount)"
        :state="stateOf(one)" />
      <view class="chip"><FactRows :facts="factsOf(one)" /></view>
    </view>
    <ListEnd :list="list" :empty="t('No commissions here yet')" />
  </AppScreen>
</template>
