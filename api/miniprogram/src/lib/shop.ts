// The shop's name, look and contact. The last ones are kept, so that a page opens in the right colours.

import type { StorefrontShop } from '@sdk';
import { computed } from 'vue';
import { call } from './api';
import { stored } from './stored';
import { languageTag } from './texts';

const AGE_MS_MAX = 300_000;

export const shop = stored<StorefrontShop | null>('shop', null);
let last = { ms: 0, tag: '' };

export async function loadShop(): Promise<void> {
  const tag = languageTag();
  if (tag === last.tag && Date.now() - last.ms < AGE_MS_MAX) return;

  const read = await call('GET /storefront/shop');
  if (tag !== languageTag()) return;
  shop.value = read;
  last = { ms: Date.now(), tag };
}

export const accent = computed(() => shop.value?.look?.accent_colour ?? BUILD.accent);

export const colours = computed(() => {
  const rgb = [1, 3, 5].map(at => parseInt(accent.value.slice(at, at + 2), 16));
  const isLight = 0.3 * rgb[0] + 0.59 * rgb[1] + 0.11 * rgb[2] > 155;
  const ink = isLight ? rgb.map(part => Math.round(part / 2)) : rgb;
  return `--accent:${accent.value};--accent-ink:rgb(${ink});--tint:rgba(${rgb},0.1);--on-accent:${isLight ? '#1f2329' : '#fff'}`;
});
