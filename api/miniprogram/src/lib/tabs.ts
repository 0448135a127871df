// A list with tabs. The query `tab` selects the first one that is shown.

import { onLoad } from '@dcloudio/uni-app';
import { computed, ref } from 'vue';
import type { Query } from './navigation';
import { useList, type ListPage } from './page';

export function useTabs<Tab, Item>(
  tabsOf: () => Tab[],
  load: (tab: Tab, cursor: string | undefined, query: Query) => Promise<ListPage<Item>>,
) {
  const tabs = computed(tabsOf);
  const current = ref(0);
  const list = useList((cursor, query) => load(tabs.value[current.value], cursor, query));
  onLoad(query => (current.value = tabs.value[Number(query?.tab)] ? Number(query?.tab) : 0));

  function select(at: number): void {
    current.value = at;
    list.data = undefined;
    list.reload();
  }
  return { tabs, list, current, select };
}
