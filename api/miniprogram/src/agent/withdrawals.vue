<script setup lang="ts">
import type { Withdrawal } from '@sdk';
import AppScreen from '@/components/AppScreen.vue';
import ListEnd from '@/components/ListEnd.vue';
import SubscribeButton from '@/components/SubscribeButton.vue';
import { call } from '@/lib/api';
import { money } from '@/lib/format';
import { confirm, toast, useAction, useList } from '@/lib/page';
import { usePolling } from '@/lib/polling';
import { t } from '@/lib/texts';
import { hosts } from '@/platform';
import { payoutChannels } from './channels';
import { agentPath } from './own';
import RecordRow from './RecordRow.vue';

const stateNames = (): Record<Withdrawal['status'], string> => ({
  REQUESTED: t('In review'),
  APPROVED: t('Awaiting payout'),
  PAYING: t('Payout under way'),
  PAID: t('Money received'),
  REJECTED: t('Declined'),
  FAILED: t('Payout failed'),
  CANCELLED: t('Request cancelled'),
});

const list = useList(async cursor => call('GET /withdrawals', { query: { ...(await agentPath()), cursor } }));
const poll = usePolling(list, () => list.data?.some(one => one.status === 'PAYING'));
const action = useAction();

const titleOf = ({ channel, account }: Withdrawal) =>
  t('Withdrawal to {method} {number}', {
    method: payoutChannels()[channel].label,
    number: (channel !== 'wechat' && account?.number) || '',
  });

function noteOf({ status, reason, closed_by, fee, payout }: Withdrawal): string {
  if (status === 'FAILED' && !closed_by)
    return t('The WeChat transfer failed or was not confirmed in time. The money is back in your balance.');
  if (['FAILED', 'REJECTED', 'CANCELLED'].includes(status)) {
    return reason ? t('The money is back in your balance. Reason: {reason}', { reason }) : t('The money is back in your balance');
  }
  return fee.amount ? t('Fee {fee}, you receive {amount}', { fee: money(fee), amount: money(payout) }) : '';
}

async function take({ id }: Withdrawal, step: 'cancel' | 'confirm-account', question: string) {
  if (!(await confirm(question))) return;

  await action.run(() => call(`POST /withdrawals/{withdrawal_id}/${step}`, { path: { withdrawal_id: id }, body: {} }));
  await list.reload();
}

function confirmAccount(one: Withdrawal) {
  const account = [one.account?.name, one.account?.bank, one.account?.number].filter(Boolean).join(' ');
  return take(
    one,
    'confirm-account',
    t('Someone requested this withdrawal for you. Is {account} your own account?', { account }),
  );
}

/** WeChat's `success` only means that its page was shown. The shop learns whether the money has arrived. */
function collect({ mchId, appId, package: details }: Record<string, string>) {
  if (!hosts.wechat || appId !== BUILD.appId)
    return toast(t('Confirm the transfer in WeChat, in the official account or mini program where you requested it.'));
  if (!hosts.wechat.requestMerchantTransfer) return toast(t('Update WeChat to confirm the transfer'));

  const fail = ({ errMsg }: { errMsg: string }) =>
    errMsg.includes('cancel') || toast(t('Could not open the transfer. Please try again.'));
  hosts.wechat.requestMerchantTransfer({ mchId, appId, package: details, success: poll, fail });
}
</script>

<template>
  <AppScreen :page="list">
    <view v-for="one in list.data" :key="one.id" class="card stack">
      <RecordRow
        :title="titleOf(one)"
        :at="one.created_at"
        :value="money(one.amount)"
        :state="one.action ? t('Awaiting your confirmation') : stateNames()[one.status]"
        :note="noteOf(one)" />
      <template v-if="one.status === 'REQUESTED'">
        <view class="row flush-right">
          <button class="btn small" @click="take(one, 'cancel', t('Cancel this withdrawal request?'))">
            {{ t('Call off') }}
          </button>
          <button v-if="one.is_account_unconfirmed" class="btn small main" @click="confirmAccount(one)">
            {{ t('Check account') }}
          </button>
        </view>
        <SubscribeButton :scenes="['withdrawal.reviewed']" :label="t('Notify me of the decision')" />
      </template>
      <view v-if="one.action" class="row">
        <view class="small accent grow">{{ t('Confirm within 24 hours, or the money returns to your balance') }}</view>
        <button class="btn small main" @click="collect(one.action)">{{ t('Confirm transfer') }}</button>
      </view>
    </view>
    <ListEnd :list="list" :empty="t('No withdrawals yet')" />
  </AppScreen>
</template>
