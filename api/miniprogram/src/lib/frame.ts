// Translates what the platform draws around a page: its title and the tab bar. The package has them in Chinese.

import { watch } from 'vue';
import { CHINESE, TABS, TITLES } from '@/generated/texts';
import { loaded, t } from './texts';

const shownTabs = TABS.map(tab => CHINESE.texts[tab.text]);

export function translateFrame(): void {
  const route = getCurrentPages().slice(-1)[0]?.route ?? '';
  if (TITLES[route]) uni.setNavigationBarTitle({ title: t(TITLES[route]) });

  // WeChat changes the tab bar only while it is visible.
  if (!TABS.some(tab => tab.pagePath === route)) return;
  TABS.forEach((tab, index) => {
    const text = t(tab.text);
    if (text !== shownTabs[index]) uni.setTabBarItem({ index, text, success: () => (shownTabs[index] = text) });
  });
}
watch(loaded, translateFrame);
