<!-- With the query `parent`, the team of that member. -->
<script setup lang="ts">
import type { AgentBuyer, TeamMember } from '@sdk';
import { ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import TabRow from '@/components/TabRow.vue';
import { call } from '@/lib/api';
import { dateTime } from '@/lib/format';
import { go } from '@/lib/navigation';
import type { ListPage } from '@/lib/page';
import { ownInviteCode } from '@/lib/session';
import { useTabs } from '@/lib/tabs';
import { agentPath, headcount } from './own';

const TABS = [
  { label: '下级代理', empty: '你的客户成为代理后，会加入你的团队' },
  { label: '我的客户', empty: '还没有客户，去邀请好友吧' },
];

const parentName = ref<string>();
const { list, current, select } = useTabs(
  TABS,
  async (tab, cursor, { parent, name }): Promise<ListPage<AgentBuyer & Partial<TeamMember>>> => {
    parentName.value = name;
    const path = await agentPath();
    if (tab === TABS[0]) return call('GET /agents/{agent_id}/team', { path, query: { cursor, parent_id: parent } });
    return call('GET /agents/{agent_id}/buyers', { path, query: { cursor } });
  },
);
</script>

<template>
  <view v-if="parentName" class="head dim">{{ parentName }}的下级代理</view>
  <TabRow v-else :tabs="TABS" :current="current" @select="select" />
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
            <text v-if="person.status === 'INACTIVE'" class="tag">已停用</text>
            <text v-else-if="person.tier" class="tag">{{ person.tier_name }}</text>
          </view>
          <view class="small dim">{{ dateTime(person.created_at).slice(0, 10) }} {{ person.id ? '加入' : '注册' }}</view>
        </view>
        <view v-if="person.id" class="small dim right">
          <view>客户 {{ headcount(person.buyers) }} 人</view>
          <view v-if="person.team">团队 {{ headcount(person.team) }} 人</view>
        </view>
        <view v-if="person.team?.value" class="icon i-chevron-right dim" />
      </view>
    </view>
    <ListEnd :list="list" :empty="TABS[current].empty" />
    <view v-if="ownInviteCode" class="bar"><button class="btn main grow" @click="go('/agent/invite')">邀请好友</button></view>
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
