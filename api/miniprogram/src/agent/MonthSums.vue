<script setup lang="ts">
import type { AgentStatement, Money } from '@sdk';
import { computed } from 'vue';
import AppPrice from '@/components/AppPrice.vue';
import FactRows from '@/components/FactRows.vue';
import { openDocument } from '@/lib/documents';
import { money } from '@/lib/format';
import { withQuery } from '@/lib/navigation';
import { useAction } from '@/lib/page';
import { t } from '@/lib/texts';
import { hosts } from '@/platform';

const props = defineProps<{ statement: AgentStatement; isLatest: boolean }>();
const emit = defineEmits<{ choose: [month: string] }>();
const action = useAction();
const opensWorkbooks = !!hosts.wechat;

const title = computed(() => {
  const [year, month] = props.statement.month.split('-').map(Number);
  return t('{month}/{year}', { month, year });
});

const sums = computed(() => {
  const { opening, released, reversed, withdrawn, adjusted } = props.statement;
  const minus = (sum: Money) => money({ ...sum, amount: -sum.amount });
  return [
    [t('Opening balance'), money(opening)],
    [t('Released commissions'), money(released)],
    [t('Reversed commissions'), minus(reversed)],
    [t('Paid out'), minus(withdrawn)],
    [t('Other adjustments'), money(adjusted)],
  ];
});

function turn(months: number) {
  const first = new Date(`${props.statement.month}-01T00:00:00Z`);
  first.setUTCMonth(first.getUTCMonth() + months);
  emit('choose', first.toISOString().slice(0, 7));
}

function save() {
  const { agent_id, month, currency } = props.statement;
  return openDocument(withQuery(`/agents/${agent_id}/statement`, { month, currency, format: 'xlsx' }), 'xlsx');
}
</script>

<template>
  <view class="card stack">
    <view class="row between">
      <button class="btn small" @click="turn(-1)">{{ t('Previous month') }}</button>
      <view class="title">{{ title }}</view>
      <button class="btn small" :class="{ off: isLatest }" @click="isLatest || turn(1)">{{ t('Next month') }}</button>
    </view>
    <FactRows :facts="sums" />
    <view class="row between">
      {{ t('Closing balance') }}
      <AppPrice :value="statement.closing" />
    </view>
    <button v-if="opensWorkbooks" class="btn soft" :loading="action.isBusy" @click="action.run(save)">
      {{ t('Export to Excel') }}
    </button>
  </view>
</template>
