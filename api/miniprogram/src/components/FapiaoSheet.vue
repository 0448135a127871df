<script setup lang="ts">
import type { FapiaoTitle } from '@sdk';
import { computed, ref } from 'vue';
import AppSheet from '@/components/AppSheet.vue';
import { toast } from '@/lib/page';
import { t } from '@/lib/texts';

const labels = () => ({
  title: t('Fapiao title'),
  email: t('Recipient e-mail'),
  tax_no: t('Taxpayer number'),
  registered_address: t('Registered address'),
  registered_phone: t('Registered phone'),
  bank_name: t('Bank name'),
  bank_account: t('Bank account number'),
});
/** Each kind needs the first `inputs` of the labels. */
const KINDS = [
  { name: () => t('Personal'), holder: 'PERSON', kind: 'ORDINARY', inputs: 2 },
  { name: () => t('Business'), holder: 'COMPANY', kind: 'ORDINARY', inputs: 3 },
  { name: () => t('Special VAT'), holder: 'COMPANY', kind: 'SPECIAL', inputs: 7 },
] as const;

const props = defineProps<{ value?: FapiaoTitle }>();
const emit = defineEmits<{ close: []; choose: [title: FapiaoTitle | undefined] }>();
const chosen = ref(KINDS.find(one => one.holder === props.value?.holder && one.kind === props.value.kind) ?? KINDS[0]);
const form = ref<Record<string, string | null>>({ ...props.value });
const inputs = computed(() =>
  Object.entries(labels())
    .map(([key, label]) => ({ key, label }))
    .slice(0, chosen.value.inputs),
);

function save() {
  const texts = Object.fromEntries(inputs.value.map(({ key }) => [key, form.value[key]?.trim() ?? '']));
  const missing = inputs.value.find(({ key }) => !texts[key]);
  if (missing) toast(t('Please fill in: {name}', { name: missing.label }));
  else emit('choose', { ...texts, title: texts.title, holder: chosen.value.holder, kind: chosen.value.kind });
}
</script>

<template>
  <AppSheet :title="t('Fapiao details')" @close="emit('close')">
    <view class="cell wrap">
      <view
        v-for="one in KINDS"
        :key="one.inputs"
        class="chip"
        :class="{ on: one.inputs === chosen.inputs }"
        @click="chosen = one">
        {{ one.name() }}
      </view>
    </view>
    <view v-for="one in inputs" :key="one.key" class="cell" :aria-label="one.label">
      <view class="label">{{ one.label }}</view>
      <input v-model="form[one.key]" class="input" :placeholder="t('Required')" />
    </view>
    <template #footer>
      <view class="row">
        <button class="btn grow" @click="emit('choose', undefined)">{{ t('No fapiao') }}</button>
        <button class="btn main grow" @click="save">{{ t('OK') }}</button>
      </view>
    </template>
  </AppSheet>
</template>
