<script setup lang="ts">
import type { Address } from '@sdk';
import { reactive, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppTick from '@/components/AppTick.vue';
import { call } from '@/lib/api';
import { addressText, regionOf } from '@/lib/format';
import { back } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
import { t } from '@/lib/texts';
import AreaSheet from './AreaSheet.vue';
import { chosenAddressId } from './chosen-address';
import { readPasted } from './pasted-address';

const form = reactive<Address>({
  name: '',
  phone: '',
  country: 'CN',
  region: null,
  city: '',
  district: '',
  line1: '',
  line2: '',
  postal_code: '',
  company: '',
});
const isDefault = ref(false);
const isPicking = ref(false);
const pasted = ref('');
const action = useAction();

async function load({ id }: { id?: string }) {
  const { data } = await call('GET /me/addresses');
  const saved = data.find(one => one.id === id);
  if (saved) Object.assign(form, saved.address, { line1: `${saved.address.line1} ${saved.address.line2}`.trim(), line2: '' });
  isDefault.value = saved?.is_default ?? !data.length;
  return { id: saved?.id, knownIds: data.map(one => one.id) };
}
// A buyer who copies a street from a chat returns to what they have typed.
const page = usePage(load, () => true);

function setArea([province, city, district = '']: string[]) {
  Object.assign(form, { country: 'CN', region: regionOf(province), city, district, postal_code: '' });
  isPicking.value = false;
}

function recognise() {
  const found = readPasted(pasted.value);
  if (!found) return toast(t('No city was found. Please fill in the form above.'));

  setArea(found.area);
  Object.assign(form, { name: found.name || form.name, phone: found.phone || form.phone, line1: found.line1 });
  toast(t('Filled in. Please check.'));
}

async function save() {
  const needed = [
    { value: form.name, request: t('Please enter the recipient.') },
    { value: form.phone, request: t('Please enter a mobile number.') },
    { value: form.city, request: t('Please choose the area.') },
    { value: form.line1, request: t('Please enter the street address.') },
  ];
  const missing = needed.find(({ value }) => !value.trim());
  if (missing) return toast(missing.request);

  const digits = form.phone.replace(/[^\d+]/g, '');
  const isMainlandMobile = form.country === 'CN' && digits.startsWith('1');
  if (isMainlandMobile && digits.length !== 11) return toast(t('The mobile number must have 11 digits.'));

  const { id, knownIds } = page.data!;
  const body = { address: form, is_default: isDefault.value };
  const book = await (id
    ? call('PUT /me/addresses/{address_id}', { path: { address_id: id }, body })
    : call('POST /me/addresses', { body }));
  chosenAddressId.value = id ?? book.data.find(one => !knownIds.includes(one.id))?.id;
  back();
}

async function remove() {
  if (!(await confirm(t('Delete this address?')))) return;

  await call('DELETE /me/addresses/{address_id}', { path: { address_id: page.data!.id! } });
  back();
}
</script>

<template>
  <AppScreen :page="page">
    <view class="card cells">
      <view class="cell">
        <view class="label">{{ t('Recipient') }}</view>
        <input v-model="form.name" class="input" :maxlength="40" :placeholder="t('Name')" />
      </view>
      <view class="cell" :aria-label="t('Mobile number')">
        <view class="label">{{ t('Mobile number') }}</view>
        <input v-model="form.phone" class="input" :maxlength="24" :placeholder="t('Add any prefix, e.g. +852')" />
      </view>
      <view class="cell" @click="isPicking = true">
        <view class="label">{{ t('Area') }}</view>
        <view class="grow" :class="{ dim: !form.city }">
          {{ addressText({ region: form.region, city: form.city, district: form.district }) || t('Province, city, district') }}
        </view>
        <view class="icon dim i-chevron-right" />
      </view>
      <view class="cell">
        <view class="label">{{ t('Street address') }}</view>
        <input v-model="form.line1" class="input" :maxlength="100" :placeholder="t('Street, building, number')" />
      </view>
      <view class="cell" :aria-label="t('Postal code')">
        <view class="label">{{ t('Postal code') }}</view>
        <input v-model="form.postal_code" class="input" :maxlength="16" :placeholder="t('Optional')" />
      </view>
      <view class="cell">
        <view class="label">{{ t('Company') }}</view>
        <input v-model="form.company" class="input" :maxlength="100" :placeholder="t('Optional')" />
      </view>
    </view>
    <view class="card row between" @click="isDefault = !isDefault">
      <text>{{ t('Make default address') }}</text>
      <AppTick :checked="isDefault" />
    </view>
    <view class="card stack" :aria-label="t('Whole address')">
      <textarea
        v-model="pasted"
        class="textarea"
        :maxlength="300"
        :placeholder="t('Paste a whole address in Chinese to fill in the form')" />
      <button v-if="pasted" class="btn soft" @click="recognise">{{ t('Fill in') }}</button>
    </view>
    <view class="bar">
      <button v-if="page.data?.id" class="btn" @click="action.run(remove)">{{ t('Delete') }}</button>
      <button class="btn main grow" :loading="action.isBusy" @click="action.run(save)">{{ t('Save') }}</button>
    </view>
    <AreaSheet v-if="isPicking" @choose="setArea" @close="isPicking = false" />
  </AppScreen>
</template>
