<!-- Asks for the platform's messages about scenes, such as `order.shipped`. It is hidden if none could be sent to this customer. -->
<script setup lang="ts">
import { ref } from 'vue';
import { call } from '@/lib/api';
import { toast, useAction } from '@/lib/page';
import { isLinked } from '@/lib/session';
import { t } from '@/lib/texts';
import { platform } from '@/platform';

/** The number that both platforms accept in one prompt. */
const TEMPLATES_MAX = 3;

const props = defineProps<{ scenes: string[]; label: string }>();
const action = useAction();
const ids = ref<string[]>([]);

async function load() {
  const { data } = await call('GET /me/subscription-templates');
  const own = data.filter(one => one.medium.toLowerCase() === platform?.name && props.scenes.includes(one.scene));
  if (!own.length || !(await isLinked())) return;

  ids.value = Array.from(new Set(own.map(one => one.template_id))).slice(0, TEMPLATES_MAX);
}
load().catch(() => {});

async function subscribe() {
  if (!(await platform?.subscribe(ids.value)))
    return toast(t('Notifications are off. You can turn them on in the settings at the top right.'));

  ids.value = [];
  toast(t('Notifications on'));
}
</script>

<template>
  <button v-if="ids.length" class="btn soft" @click="action.run(subscribe)">{{ label }}</button>
</template>
