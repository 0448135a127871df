<!-- Inputs for the merchant's own fields. An empty one has the value null. -->
<script setup lang="ts">
import type { StorefrontField } from '@sdk';
import type { FieldValues } from '@/lib/fields';
import { t } from '@/lib/texts';
import { hosts } from '@/platform';
import AppTick from './AppTick.vue';

const props = defineProps<{ fields: StorefrontField[]; values: FieldValues }>();
const emit = defineEmits<{ change: [values: FieldValues] }>();

const set = (key: string, value: FieldValues[string]) => emit('change', { ...props.values, [key]: value });
const text = (key: string) => String(props.values[key] ?? '');
const chosen = (key: string) => [props.values[key] ?? []].flat().map(String);

function enter({ key, type }: StorefrontField, event: unknown) {
  const { value } = (event as WechatMiniprogram.Input).detail;
  set(key, type === 'integer' && /^-?\d+$/.test(value) ? Number(value) : value || null);
}

/** Alipay's `picker` has no dates. */
const hasDateSheet = !!hosts.alipay;

function pickDate({ key, earliest, latest }: StorefrontField) {
  hosts.alipay?.datePicker({
    currentDate: text(key) || earliest || undefined,
    startDate: earliest ?? undefined,
    endDate: latest ?? undefined,
    success: ({ date }) => set(key, date),
    fail() {},
  });
}

function toggle({ key, type }: StorefrontField, choice: string) {
  const others = chosen(key).filter(one => one !== choice);
  if (chosen(key).includes(choice)) set(key, others.length ? others : null);
  else set(key, type === 'choices' ? [...others, choice] : choice);
}
</script>

<template>
  <view>
    <view v-for="field in fields" :key="field.key" class="cell">
      <view class="label">
        {{ field.label }}
        <text v-if="field.required" class="bad">*</text>
      </view>
      <view class="grow" :aria-label="field.label">
        <view v-if="field.type === 'boolean'" class="row" @click="set(field.key, values[field.key] ? null : true)">
          <view class="grow" />
          <AppTick :checked="!!values[field.key]" />
        </view>
        <view v-else-if="field.choices.length" class="row wrap">
          <view
            v-for="choice in field.choices"
            :key="choice"
            class="chip"
            :class="{ on: chosen(field.key).includes(choice) }"
            @click="toggle(field, choice)">
            {{ field.choice_labels[choice] }}
          </view>
        </view>
        <view v-else-if="field.type === 'date' && hasDateSheet" :class="{ dim: !values[field.key] }" @click="pickDate(field)">
          {{ text(field.key) || t('Choose a date') }}
        </view>
        <picker
          v-else-if="field.type === 'date'"
          mode="date"
          :value="text(field.key) || field.earliest || ''"
          :start="field.earliest ?? '1900-01-01'"
          :end="field.latest ?? '2099-12-31'"
          @change="enter(field, $event)">
          <view :class="{ dim: !values[field.key] }">{{ text(field.key) || t('Choose a date') }}</view>
        </picker>
        <textarea
          v-else-if="field.multiline"
          class="textarea"
          :value="text(field.key)"
          :maxlength="-1"
          @input="enter(field, $event)" />
        <input
          v-else
          class="input"
          :value="text(field.key)"
          :maxlength="-1"
          :placeholder="field.required ? t('Required') : t('Optional')"
          @input="enter(field, $event)" />
        <view v-if="field.help" class="small dim">{{ field.help }}</view>
        <view v-if="field.personalises" class="small dim">{{ t('No right of withdrawal once personalised') }}</view>
      </view>
    </view>
  </view>
</template>
