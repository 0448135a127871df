<script setup lang="ts">
import type { Address } from '@sdk';
import { reactive, ref } from 'vue';
import AppScreen from '@/components/AppScreen.vue';
import AppTick from '@/components/AppTick.vue';
import { call } from '@/lib/api';
import { addressText, regionOf } from '@/lib/format';
import { back } from '@/lib/navigation';
import { confirm, toast, useAction, usePage } from '@/lib/page';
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
  if (!found) return toast('未识别到城市，请在上方填写');

  setArea(found.area);
  Object.assign(form, { name: found.name || form.name, phone: found.phone || form.phone, line1: found.line1 });
  toast('已填入，请核对');
}

async function save() {
  const needed = { 收货人: form.name, 手机号: form.phone, 所在地区: form.city, 详细地址: form.line1 };
  const missing = Object.entries(needed).find(([, value]) => !value.trim());
  if (missing) return toast(`请填写${missing[0]}`);

  const digits = form.phone.replace(/[^\d+]/g, '');
  const isMainlandMobile = form.country === 'CN' && digits.startsWith('1');
  if (isMainlandMobile && digits.length !== 11) return toast('手机号应为 11 位数字');

  const { id, knownIds } = page.data!;
  const body = { address: form, is_default: isDefault.value };
  const book = await (id
    ? call('PUT /me/addresses/{address_id}', { path: { address_id: id }, body })
    : call('POST /me/addresses', { body }));
  chosenAddressId.value = id ?? book.data.find(one => !knownIds.includes(one.id))?.id;
  back();
}

async function remove() {
  if (!(await confirm('删除这个地址？'))) return;

  await call('DELETE /me/addresses/{address_id}', { path: { address_id: page.data!.id! } });
  back();
}
</script>

<template>
  <AppScreen :page="page">
    <view class="card cells">
      <view class="cell">
        <view class="label">收货人</view>
        <input v-model="form.name" class="input" :maxlength="40" placeholder="姓名" />
      </view>
      <view class="cell" aria-label="手机号">
        <view class="label">手机号</view>
        <input v-model="form.phone" class="input" :maxlength="24" placeholder="港澳台号码请加区号，如 +852" />
      </view>
      <view class="cell" @click="isPicking = true">
        <view class="label">所在地区</view>
        <view class="grow" :class="{ dim: !form.city }">
          {{ addressText({ region: form.region, city: form.city, district: form.district }) || '省、市、区' }}
        </view>
        <view class="icon dim i-chevron-right" />
      </view>
      <view class="cell">
        <view class="label">详细地址</view>
        <input v-model="form.line1" class="input" :maxlength="100" placeholder="街道、小区、门牌号" />
      </view>
      <view class="cell">
        <view class="label">公司</view>
        <input v-model="form.company" class="input" :maxlength="100" placeholder="选填" />
      </view>
    </view>
    <view class="card row between" @click="isDefault = !isDefault">
      <text>设为默认地址</text>
      <AppTick :checked="isDefault" />
    </view>
    <view class="card stack" aria-label="整段地址">
      <textarea v-model="pasted" class="textarea" :maxlength="300" placeholder="粘贴整段收货信息，自动填写" />
      <button v-if="pasted" class="btn soft" @click="recognise">识别</button>
    </view>
    <view class="bar">
      <button v-if="page.data?.id" class="btn" @click="action.run(remove)">删除</button>
      <button class="btn main grow" :loading="action.isBusy" @click="action.run(save)">保存</button>
    </view>
    <AreaSheet v-if="isPicking" @choose="setArea" @close="isPicking = false" />
  </AppScreen>
</template>
