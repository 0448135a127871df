<script setup lang="ts">
import type { InboxItem } from '@sdk';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import { call } from '@/lib/api';
import { dateTime } from '@/lib/format';
import { go } from '@/lib/navigation';
import { useList } from '@/lib/page';
import { t } from '@/lib/texts';

const list = useList(async cursor => {
  const messages = await call('GET /me/notifications', { query: { cursor } });
  const through_index = Math.max(0, ...messages.data.filter(one => !one.is_read).map(one => one.log_index));
  // After a failure, they only stay unread.
  if (through_index) await call('POST /me/notifications/read', { body: { through_index } }).catch(() => {});
  return messages;
});

function open({ scene, order_no }: InboxItem) {
  if (scene.startsWith('withdrawal')) go('/agent/withdrawals');
  else if (/^(commission|balance|agent)/.test(scene)) go('/agent/index');
  else if (order_no) go('/orders/detail', { no: order_no });
}
</script>

<template>
  <AppScreen :page="list">
    <view v-for="message in list.data" :key="message.id" class="card stack tight" @click="open(message)">
      <view class="row">
        <view class="title grow">{{ message.title }}</view>
        <view v-if="!message.is_read" class="tag">{{ t('Unread') }}</view>
      </view>
      <view class="as-typed">{{ message.text }}</view>
      <view class="small dim">{{ dateTime(message.created_at) }}</view>
    </view>
    <ListEnd :list="list" :empty="t('No messages in the last 30 days')" />
  </AppScreen>
</template>
