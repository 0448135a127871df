// Chooses one of the shop's languages, and loads its texts.

import { CHINESE } from '@/generated/texts';
import { hasStatus, readTextFile } from './api';
import { loadShop, shop } from './shop';
import { stored } from './stored';
import { loaded, type Catalogue } from './texts';

const AREA = 'mini-program';

type Listed = { tag: string; name: string; areas: string[] };

export const offered = stored<Listed[]>('languages', []);
/** Empty until the buyer chooses. */
const chosen = stored('language', '');

/** WeChat names Traditional Chinese `zh_TW` or `zh_HK`, and Alipay `zh-Hant` or `zh-HK`. */
function tagOfPhone(): string {
  const tag = (uni.getSystemInfoSync().language ?? '').replace(/_/g, '-');
  if (!/^zh/i.test(tag)) return tag;
  return /^zh-(hant|tw|hk|mo)/i.test(tag) ? 'zh-TW' : CHINESE.tag;
}

function wantedTag(): string {
  const tags = offered.value.map(one => one.tag);
  const own = tagOfPhone();
  const nearest = tags.filter(tag => tag.split('-')[0] === own.split('-')[0]);
  return [chosen.value, own, ...nearest, shop.value?.language ?? ''].find(tag => tags.includes(tag)) ?? 'en';
}

async function readCatalogue(tag: string): Promise<Catalogue> {
  const { language, texts } = await readTextFile<{ language: Catalogue; texts: Catalogue['texts'] }>(`${tag}/${AREA}`);
  return { tag, formats: language.formats, plurals: language.plurals, texts };
}

async function refresh(): Promise<void> {
  // A closed shop does not name its languages, but the buyer must understand that it is closed.
  const unlessClosed = (error: unknown) => hasStatus(error, 403) || Promise.reject(error);
  const [all] = await Promise.all([readTextFile<Listed[]>('languages'), loadShop().catch(unlessClosed)]);
  const isOffered = (tag: string) => tag === CHINESE.tag || (shop.value?.languages.includes(tag) ?? true);
  offered.value = all.filter(({ tag, areas }) => isOffered(tag) && areas.includes(AREA));

  const next = await readCatalogue(wantedTag());
  if (next.tag === wantedTag()) loaded.value = next;
}

let refreshing: Promise<void> | undefined;

/** Refreshes the texts once after each start. It waits only while the phone has none that its owner reads, and never fails. */
export async function prepareTexts(): Promise<void> {
  refreshing ??= refresh().catch(() => (refreshing = undefined));
  if (!loaded.value && tagOfPhone() !== CHINESE.tag) await refreshing;
}

export async function chooseLanguage(tag: string): Promise<void> {
  loaded.value = await readCatalogue(tag);
  chosen.value = tag;
}
