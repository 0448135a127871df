<script setup lang="ts">
import { computed, reactive } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppTick from '@/components/AppTick.vue';
import FactRows from '@/components/FactRows.vue';
import OwnFields from '@/components/OwnFields.vue';
import { call } from '@/lib/api';
import { checkedValues, shownFields, type FieldValues } from '@/lib/fields';
import { go } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
import { customer, isLinked, signOut } from '@/lib/session';
import { t } from '@/lib/texts';
import { platform } from '@/platform';

const action = useAction();
const form = reactive({ name: '', phone: '', wantsOffers: false, values: {} as FieldValues, password: '' });
const platformTitle = computed(() => platform?.title);

const page = usePage(
  async () => {
    const [profile, fields, referrer, hasIdentity] = await Promise.all([
      call('GET /me/profile'),
      call('GET /storefront/fields', { query: { on: 'customer' } }),
      call('GET /me/referrer'),
      isLinked(),
    ]);
    Object.assign(form, {
      name: profile.name,
      phone: profile.phone,
      wantsOffers: !!profile.accepts_sms_marketing,
      values: profile.fields ?? {},
    });

    return { profile, fields: fields.data, inviter: referrer.referrer_name, isLinked: hasIdentity };
  },
  () => true,
);

const fieldsWith = (access: string) => page.data?.fields.filter(field => field.access === access) ?? [];
const facts = computed(() => [
  [t('E-mail'), page.data?.profile.email],
  [platformTitle.value, platform && (page.data?.isLinked ? t('Linked') : t('Not linked'))],
  [t('Invited by'), page.data?.inviter],
  ...shownFields(fieldsWith('PUBLIC'), form.values).map(({ name, value }) => [name, value]),
]);

async function save() {
  const name = form.name.trim();
  if (!name) throw new Error(t('Enter a nickname'));

  const values = checkedValues(fieldsWith('BUYER'), form.values);
  const fields: FieldValues = {};
  for (const { key } of fieldsWith('BUYER')) fields[key] = values[key] ?? null;

  // A consent that was never given or refused stays unknown.
  const isDecided = form.wantsOffers || page.data?.profile.accepts_sms_marketing;
  const accepts_sms_marketing = isDecided ? form.wantsOffers : undefined;
  customer.value = await call('PATCH /me/profile', { body: { name, phone: form.phone.trim(), fields, accepts_sms_marketing } });
  await page.reload();
  toast(t('Saved'));
}

async function link() {
  await platform?.link(form.password || undefined);
  await page.reload();
}

async function leave() {
  if (!(await confirm(t('Sign out?')))) return;

  await signOut();
  go('/pages/account/index');
}
</script>

<template>
  <AppScreen :page="page">
    <template v-if="page.data">
      <view class="card cells">
        <view class="cell" :aria-label="t('Nickname')">
          <view class="label">{{ t('Nickname') }}</view>
          <input v-model="form.name" class="input" />
        </view>
        <view class="cell">
          <view class="label">{{ t('Contact phone') }}</view>
          <input v-model="form.phone" class="input" :placeholder="t('Optional')" />
        </view>
        <OwnFields :fields="fieldsWith('BUYER')" :values="form.values" @change="form.values = $event" />
        <view class="cell between" @click="form.wantsOffers = !form.wantsOffers">
          {{ t('Get offers by SMS') }}
          <AppTick :checked="form.wantsOffers" />
        </view>
      </view>
      <view class="card stack">
        <FactRows :facts="facts" />
        <template v-if="platformTitle && !page.data.isLinked">
          <view v-if="!page.data.profile.needs_password" class="cell">
            <input v-model="form.password" class="input" password :placeholder="t('Enter your account password')" />
          </view>
          <button class="btn soft" @click="action.run(link)">{{ t('Link {platform}', { platform: platformTitle }) }}</button>
        </template>
      </view>
      <view class="card cells">
        <view class="cell between" @click="action.run(leave)">
          {{ t('Sign out') }}
          <view class="icon i-chevron-right dim" />
        </view>
        <view class="cell between" @click="go('/account/erase')">
          {{ t('Delete account') }}
          <view class="icon i-chevron-right dim" />
        </view>
      </view>
      <view class="bar">
        <button class="btn main grow" :class="{ off: action.isBusy }" @click="action.run(save)">{{ t('Save') }}</button>
      </view>
    </template>
  </AppScreen>
</template>
