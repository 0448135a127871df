<!-- With the query `parent`, the team of that member. -->
<script setup lang="ts">
import type { AgentBuyer, TeamMember } from '@sdk';
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call } from '@/lib/api';
import { day } from '@/lib/format';
import { go } from '@/lib/navigation';
import type { ListPage } from '@/lib/page';
import { ownInviteCode } from '@/lib/session';
import { useTabs } from '@/lib/tabs';
import { t } from '@/lib/texts';
import { agentPath, headcount } from './own';

const tabsOf = () => [
  { label: t('My agents'), empty: t('Buyers who become agents join your team'), isTeam: true },
  { label: t('My buyers'), empty: t('No buyers yet. Invite your friends.') },
];

const parentName = ref<string>();
const { tabs, list, current, select } = useTabs(
  tabsOf,
  async (tab, cursor, { parent, name }): Promise<ListPage<AgentBuyer & Partial<TeamMember>>> => {
    parentName.value = name;
    const path = await agentPath();
    if (tab.isTeam) return call('GET /agents/{agent_id}/team', { path, query: { cursor, parent_id: parent } });
    return call('GET /agents/{agent_id}/buyers', { path, query: { cursor } });
  },
);

function sinceOf({ id, created_at }: AgentBuyer & Partial<TeamMember>): string {
  const date = day(created_at);
  return id ? t('Joined on {date}', { date }) : t('Registered on {date}', { date });
}
</script>

<template>
  <view v-if="parentName" class="head dim">{{ t('Team of {name}', { name: parentName }) }}</view>
  <TabRow v-else :tabs="tabs" :current="current" @select="select" />
  <AppScreen :page="list">
    <view class="card cells">
      <view
        v-for="(person, at) in list.data"
        :key="at"
        class="cell"
        @click="person.team?.value && go('/agent/team', { parent: person.id, name: person.name })">
        <view class="initial accent title centre">{{ Array.from(person.name)[0] }}</view>
        <view class="grow">
          <view>
            {{ person.name }}
            <text v-if="person.status === 'INACTIVE'" class="tag">{{ t('Inactive') }}</text>
            <text v-else-if="person.tier" class="tag">{{ person.tier_name }}</text>
          </view>
          <view class="small dim">{{ sinceOf(person) }}</view>
        </view>
        <view v-if="person.id" class="small dim right">
          <view>{{ t('Buyers: {count}', { count: headcount(person.buyers) }) }}</view>
          <view v-if="person.team">{{ t('Team: {count}', { count: headcount(person.team) }) }}</view>
        </view>
        <view v-if="person.team?.value" class="icon i-chevron-right dim" />
      </view>
    </view>
    <ListEnd :list="list" :empty="tabs[current].empty" />
    <view v-if="ownInviteCode" class="bar">
      <button class="btn main grow" @click="go('/agent/invite')">{{ t('Invite friends') }}</button>
    </view>
  </AppScreen>
</template>

<style scoped>
.initial {
  width: 42px;
  border-radius: 50%;
  background: var(--tint);
  line-height: 42px;
}
</style>
