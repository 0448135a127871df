<script setup lang="ts">
import type { PayeeDetails } from '@sdk';
import { computed, reactive, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppTick from '@/components/AppTick.vue';
import EmptyState from '@/components/EmptyState.vue';
import FactRows from '@/components/FactRows.vue';
import { typedMoney } from '@/lib/amounts';
import { ApiError, call, hasStatus } from '@/lib/api';
import { localNumber, money, symbol, typedDecimal } from '@/lib/format';
import { go, replace } from '@/lib/navigation';
import { confirm, useAction, usePage } from '@/lib/page';
import { reasonOf } from '@/lib/reasons';
import { t } from '@/lib/texts';
import { hosts } from '@/platform';
import { limitsOf, payoutChannels, realName, type Channel } from './channels';
import { agentPath, percent } from './own';

const page = usePage(async ({ currency }) => {
  const path = await agentPath();
  const [terms, earlier] = await Promise.all([
    call('GET /agents/{agent_id}/withdrawal-terms', { path, query: { currency } }),
    call('GET /withdrawals'),
  ]);

  // Only inside WeChat can its transfer be confirmed.
  const channels = (Object.keys(payoutChannels()) as Channel[]).filter(
    one => terms.channels.includes(one) && (one !== 'wechat' || hosts.wechat),
  );
  return { terms, channels, paid: earlier.data.filter(one => one.status === 'PAID') };
});

const mayHaveArrived = ref(false);
const action = useAction();
const form = reactive({ amount: '', channel: '', wantsSame: true, name: '', number: '', bank: '' });

const plan = computed(() => {
  if (!page.data?.channels.length) return undefined;

  const { terms, channels, paid } = page.data;
  const channel = channels.find(one => one === (form.channel || paid[0]?.channel)) ?? channels[0];
  const amount = typedMoney(form.amount, terms.currency) ?? { amount: 0, currency: terms.currency };
  const fee = { ...amount, amount: Math.floor((amount.amount * terms.fee_bps) / 10_000) };
  const payout = { ...amount, amount: amount.amount - fee.amount };

  const last = paid.find(one => one.channel === channel && payoutChannels()[channel].fields.length);
  const same = form.wantsSame ? last : undefined;
  const needsName = channel === 'wechat' && amount.amount >= (terms.wechat?.account_name_required_from.amount ?? 0);
  const fields = needsName ? [realName()] : payoutChannels()[channel].fields;
  return { channel, amount, fee, payout, last, same, fields: same ? [] : fields, ...limitsOf(terms, channel) };
});

const fault = computed(() => {
  if (!plan.value?.amount.amount) return t('Enter a valid amount');

  const { amount, min, max } = plan.value;
  if (amount.amount < min.amount) return t('Withdraw at least {amount}', { amount: money(min) });
  return amount.amount > max.amount ? t('You can withdraw up to {amount} now', { amount: money(max) }) : '';
});

async function submit() {
  if (!plan.value || fault.value) throw new Error(fault.value);

  const { amount, channel, payout, fields, same } = plan.value;
  const account: PayeeDetails = {};
  for (const { key, label } of fields) {
    account[key] = form[key].trim();
    if (!account[key]) throw new Error(t('Please fill in “{label}”.', { label }));
  }

  const target = `${payoutChannels()[channel].label} ${(same?.account ?? account).number ?? ''}`.trim();
  if (!(await confirm(t('Withdraw to {account}? You should receive {amount}.', { account: target, amount: money(payout) }))))
    return;

  try {
    const payee = same ? { same_account_as: same.id } : { account };
    await call('POST /withdrawals', {
      body: { amount, channel, ...payee, app_id: channel === 'wechat' ? BUILD.appId : undefined },
    });
    replace('/agent/withdrawals');
  } catch (error) {
    mayHaveArrived.value ||= error instanceof ApiError && error.isUnknown;
    if (reasonOf(error) === 'OPENID')
      return (await confirm(t('Link WeChat first to withdraw to your WeChat balance.'))) && go('/account/profile');
    if (hasStatus(error, 409)) await page.reload();
    throw fault.value ? new Error(fault.value) : error;
  }
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data && plan">
      <view v-if="mayHaveArrived" class="notice" @click="go('/agent/withdrawals')">
        {{ t('Your request may have gone through. Tap to see your withdrawals.') }}
      </view>
      <view class="card stack">
        <view>{{ t('Amount to withdraw') }}</view>
        <view class="cell" :aria-label="t('Amount')">
          <view class="figure">{{ symbol(plan.amount.currency) }}</view>
          <input v-model="form.amount" class="amount input" type="digit" :placeholder="localNumber('0.00')" />
          <view class="accent" @click="form.amount = typedDecimal(plan.max)">{{ t('Withdraw all') }}</view>
        </view>
        <view v-if="form.amount && fault" class="small bad">{{ fault }}</view>
        <view v-else class="small dim">
          {{
            t('{amount} available. Withdraw from {min} to {max} now.', {
              amount: money(page.data.terms.available),
              min: money(plan.min),
              max: money(plan.max),
            })
          }}
        </view>
      </view>
      <view class="card cells">
        <view v-for="one in page.data.channels" :key="one" class="cell" @click="form.channel = one">
          <view class="icon accent" :class="payoutChannels()[one].icon" />
          <view class="grow">{{ payoutChannels()[one].label }}</view>
          <AppTick :checked="one === plan.channel" />
        </view>
      </view>
      <view v-if="plan.last || plan.fields.length" class="card cells">
        <view v-if="plan.last" class="cell between" @click="form.wantsSame = !form.wantsSame">
          {{ t('Same account as last time {number}', { number: plan.last.account?.number }) }}
          <AppTick :checked="form.wantsSame" />
        </view>
        <view v-for="field in plan.fields" :key="field.key" class="cell">
          <view class="label">{{ field.label }}</view>
          <input v-model="form[field.key]" class="input" :maxlength="100" :placeholder="field.hint" />
        </view>
      </view>
      <view class="card stack">
        <FactRows
          :facts="[
            [t('Fee {percent}', { percent: percent(page.data.terms.fee_bps) }), page.data.terms.fee_bps > 0 && money(plan.fee)],
            [t('You receive'), money(plan.payout)],
          ]" />
        <view class="small dim">
          {{
            plan.channel === 'wechat'
              ? t('Once the shop approves, confirm the transfer in Withdrawals within 24 hours.')
              : t('The shop pays after approval. Follow the progress in Withdrawals.')
          }}
        </view>
      </view>
      <view class="bar">
        <button class="btn main grow" :class="{ off: action.isBusy || fault }" @click="action.run(submit)">
          {{ t('Confirm withdrawal') }}
        </button>
      </view>
    </template>
    <EmptyState v-else icon="i-wallet" :text="t('There is no way to withdraw here yet. Please contact the shop.')" />
  </AppScreen>
</template>

<style scoped>
.amount {
  height: 46px;
  font-size: 32px;
  font-weight: 600;
}
</style>
