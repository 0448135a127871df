// The tabs of the account and of the agents' portal. The fragment of the address names the open one.

import { html, useEffect, useState } from '../../browser/lib/ui.js';

export function useFragment() {
  const [fragment, setFragment] = useState(location.hash);
  useEffect(() => addEventListener('hashchange', () => setFragment(location.hash)), []);
  return fragment;
}

/** A phone has no room for all tabs. Only their row scrolls, not the page. */
function showCurrentTab() {
  const tab = document.querySelector('.tabs [aria-current]');
  if (!tab) return;
  const { left, width } = tab.getBoundingClientRect();
  tab.parentElement?.scrollBy(left + (width - innerWidth) / 2, 0);
}

/** @param {{ label: string, current: string, tabs: { hash: string, label: string, count?: number }[] }} props */
export function Tabs({ label, current, tabs }) {
  useEffect(showCurrentTab, [current, String(tabs.map(tab => tab.count))]);
  return html`
    <nav class="tabs" aria-label=${label}>
      ${tabs.map(tab => html`
        <a href=${tab.hash} aria-current=${tab.hash === current ? 'page' : undefined}>
          ${tab.label}
          ${!!tab.count && html`<span class="count">${tab.count}</span>`}
        </a>
      `)}
    </nav>
  `;
}
