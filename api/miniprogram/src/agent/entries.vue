<script setup lang="ts">
import type { AgentStatement, BalanceEntry } from '@sdk';
import { ref, shallowRef } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call } from '@/lib/api';
import { money } from '@/lib/format';
import { useTabs } from '@/lib/tabs';
import { t } from '@/lib/texts';
import MonthSums from './MonthSums.vue';
import { agentPath } from './own';
import RecordRow from './RecordRow.vue';

const causeNames = (): Record<BalanceEntry['cause'], string> => ({
  RELEASED: t('Commission released'),
  REVERSED: t('Commission reversed'),
  WITHDRAWAL_REQUESTED: t('Withdrawal requested'),
  WITHDRAWAL_RETURNED: t('Withdrawal returned'),
  WITHDRAWN: t('Withdrawal paid'),
  ADJUSTED: t('Adjusted by the shop'),
  SET_OFF: t('Set off against commission owed'),
});

const tabsOf = () => [{ label: t('All') }, { label: t('Monthly statement'), isMonthly: true }];

/** The shop's time zone decides which month is the present one. */
const presentMonth = ref<string>();
const statement = shallowRef<AgentStatement>();
let month: string | undefined;

const { tabs, list, current, select } = useTabs(tabsOf, async ({ isMonthly }, cursor, { currency }) => {
  const path = await agentPath();
  if (!isMonthly) return call('GET /agents/{agent_id}/balance/entries', { path, query: { cursor, currency } });

  const read = await call('GET /agents/{agent_id}/statement', { path, query: { cursor, currency, month } });
  presentMonth.value ??= read.month;
  if (read.month === (month ?? read.month)) statement.value = read;
  return read;
});

function show(chosen: string) {
  month = chosen;
  select(current.value);
}

/** A withdrawal changes the balance only when it is paid. */
const valueOf = ({ change, amount }: BalanceEntry) =>
  change.amount ? (change.amount > 0 ? '+' : '') + money(change) : `(${money(amount)})`;
</script>

<template>
  <TabRow :tabs="tabs" :current="current" @select="select" />
  <AppScreen :page="list">
    <MonthSums
      v-if="statement && tabs[current].isMonthly"
      :statement="statement"
      :is-latest="statement.month === presentMonth"
      @choose="show" />
    <view v-for="one in list.data" :key="one.id" class="card">
      <RecordRow
        :title="causeNames()[one.cause]"
        :at="one.booked_at"
        :value="valueOf(one)"
        :state="t('New balance {amount}', { amount: money(one.balance) })"
        :note="one.reason" />
    </view>
    <ListEnd :list="list" :empty="t('No transactions yet')" />
  </AppScreen>
</template>
