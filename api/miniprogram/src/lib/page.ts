// What every page does: loading its data, paging through a list, and running a buyer's action once.

import { onLoad, onPullDownRefresh, onReachBottom, onShow } from '@dcloudio/uni-app';
import { shallowReactive, watch } from 'vue';
import { hasStatus, session } from './api';
import { prepareTexts } from './language';
import { decoded, go, type Query } from './navigation';
import { explain } from './reasons';
import { loadShop } from './shop';
import { languageTag, t } from './texts';

/** WeChat cuts a toast off after two lines. A Chinese character is as wide as two letters. */
const TOAST_LETTERS_MAX = 44;
/** WeChat shows no dialog with a longer button. */
const BUTTON_CHARS_MAX = 4;
/** Pages that are read at once while a filter leaves them nearly empty. */
const SHORT_PAGES_MAX = 5;
const SCREENFUL_ITEMS = 8;

export type Loaded<T> = { data?: T; error?: unknown; query: Query; reload(): Promise<void> };
export type Listed<T> = Loaded<T[]> & { hasMore: boolean; more(): Promise<void> };
export type ListPage<T> = { data: T[]; has_more?: boolean; next_cursor?: string | null };

const button = (text: string) => text.slice(0, BUTTON_CHARS_MAX);

export function toast(title: string): void {
  const fits = title.replace(/[\u2e80-\uffff]/g, '..').length <= TOAST_LETTERS_MAX;
  // uni-app passes `confirmText` on under a name that Alipay's alert does not read.
  const names = { confirmText: button(t('OK')), buttonText: t('OK') };
  if (fits) uni.showToast({ title, icon: 'none', duration: 2_500 });
  else uni.showModal({ title: t('Notice'), content: title, showCancel: false, ...names });
}

export async function confirm(content: string): Promise<boolean> {
  const buttons = { confirmText: button(t('Yes, go on')), cancelText: button(t('No, go back')) };
  return !!(await uni.showModal({ title: t('Notice'), content, ...buttons })).confirm;
}

export function copy(data: string): void {
  uni.setClipboardData({
    data,
    success: () => toast(t('Copied')),
    fail: () => toast(t('To copy, allow access to the clipboard')),
  });
}

/** Loads each time that the page is shown, unless it `isKept`. Only the latest request counts. */
export function usePage<T>(load: (query: Query) => Promise<T>, isKept = () => false): Loaded<T> {
  const page: Loaded<T> = shallowReactive({ data: undefined, error: undefined, query: {}, reload });
  let latest = 0;
  let customerId = session.value?.customerId;

  async function reload() {
    const turn = ++latest;
    page.error = undefined;
    try {
      await prepareTexts();
      if (turn !== latest) return;

      // Legal pages are readable while the shop is closed.
      const [data] = await Promise.all([load(page.query), loadShop().catch(() => {})]);
      if (turn === latest) page.data = data;
    } catch (error) {
      if (turn !== latest) return;
      page.error = error;
      if (hasStatus(error, 401, 404)) page.data = undefined;
    }
  }

  onLoad((query = {}) => Object.keys(query).forEach(name => (page.query[name] = decoded(query[name]))));
  onShow(() => {
    if (customerId && customerId !== session.value?.customerId) page.data = undefined;
    customerId = session.value?.customerId;
    if (!page.data || !isKept()) reload();
  });
  watch(languageTag, () => latest && reload(), { flush: 'sync' });
  onPullDownRefresh(() => reload().then(() => uni.stopPullDownRefresh()));
  return page;
}

/** Reads on when the buyer reaches the bottom. A buyer who returns to a continued list keeps their place. */
export function useList<T>(load: (cursor: string | undefined, query: Query) => Promise<ListPage<T>>): Listed<T> {
  let place: { cursor?: string; isBusy?: boolean; isContinued?: boolean } = {};

  async function read(from: typeof place): Promise<T[]> {
    const items: T[] = [];
    let { cursor } = from;
    for (let pages = 0; pages < SHORT_PAGES_MAX && items.length < SCREENFUL_ITEMS; pages += 1) {
      const next = await load(cursor, list.query);
      items.push(...next.data);
      cursor = (next.has_more && next.next_cursor) || undefined;
      if (!cursor) break;
    }

    from.cursor = cursor;
    list.hasMore = !!place.cursor;
    return items;
  }

  async function more() {
    const from = place;
    if (!from.cursor || from.isBusy) return;

    from.isBusy = from.isContinued = true;
    const items = await read(from).catch(error => toast(explain(error)));
    if (items && from === place) list.data = list.data?.concat(items);
    from.isBusy = false;
  }

  const page = usePage(
    () => read((place = {})),
    () => !!place.isContinued,
  );
  const list: Listed<T> = Object.assign(page, { hasMore: false, more });
  onReachBottom(more);
  return list;
}

/** `run` ignores taps while it is busy, and tells the buyer why the work has failed. */
export function useAction() {
  const action = shallowReactive({ isBusy: false, run });

  async function run(work: () => unknown): Promise<void> {
    if (action.isBusy) return;

    action.isBusy = true;
    try {
      await work();
    } catch (error) {
      if (hasStatus(error, 401) && !session.value) go('/pages/sign-in/index');
      else toast(explain(error));
    }
    action.isBusy = false;
  }
  return action;
}
