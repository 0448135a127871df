<script setup lang="ts">
import type { Address, SavedAddress } from '@sdk';
import { go } from '@/lib/navigation';
import { t } from '@/lib/texts';
import AddressLines from './AddressLines.vue';
import AppSheet from './AppSheet.vue';

defineProps<{ addresses: SavedAddress[] }>();
const emit = defineEmits<{ choose: [address: Address]; close: [] }>();

function choose({ address }: SavedAddress) {
  emit('choose', address);
  emit('close');
}
</script>

<template>
  <AppSheet :title="t('Choose an address')" @close="emit('close')">
    <view v-for="saved in addresses" :key="saved.id" class="cell" @click="choose(saved)">
      <AddressLines :address="saved.address" />
    </view>
    <template #footer>
      <button class="btn soft" @click="go('/buy/address')">{{ t('Add address') }}</button>
    </template>
  </AppSheet>
</template>
