// What the pages for buying have in common: how they start, links, forms, and the state of requests.

import { Icon } from '../../browser/components/basic.js';
import { clock, home, zone } from '../../browser/lib/format.js';
import { selectArea, t } from '../../browser/lib/i18n.js';
import { orderPrefixes } from '../../browser/lib/orders.js';
import { html, render, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Problem, customer } from './api.js';
import { guestOrders, memory } from './memory.js';
import { explain } from './reasons.js';

home.value = document.body.dataset.currency ?? '';
// Buyers read deadlines in their own time zone.
zone.value = new Intl.DateTimeFormat().resolvedOptions().timeZone;
const ownWords = JSON.parse(document.querySelector('[data-words]')?.getAttribute('data-words') ?? '{}');
// In release 0.8, withdrawals shared these words with the filter of prices.
for (const key of ['Minimum', 'Maximum']) ownWords[`${key} per withdrawal`] ??= ownWords[key];
const translated = selectArea('storefront', ownWords);

/**
 * Returns the `start` that `shop.js` calls. The element's data attributes become the props.
 * @param {(props: any) => unknown} Content
 */
export const starter = Content => async (/** @type {HTMLElement} */ element) => {
  await translated;
  if (element.dataset.prefixes) orderPrefixes.value = element.dataset.prefixes.split(' ');
  element.replaceChildren();
  render(html`<${Content} ...${{ ...element.dataset }} />`, element);
};

/** Returns the address of a page, in the language that this one names. @param {string} path @param {Record<string, string>} [query] */
export function link(path, query = {}) {
  const given = new URLSearchParams(location.search).get('lang');
  const search = String(new URLSearchParams(given ? { ...query, lang: given } : query));
  return search ? `${path}?${search}` : path;
}

/** Runs requests, and keeps whether one is in flight and why the latest one failed. */
export function useAction() {
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const [isBusy, setBusy] = useState(false);
  const running = useRef(0);
  /** @param {() => Promise<unknown>} task */
  const run = async task => {
    running.current += 1;
    setBusy(true);
    setProblem(null);
    try {
      await task();
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      setProblem(error);
    } finally {
      running.current -= 1;
      setBusy(running.current > 0);
    }
  };
  /** Returns an event handler that ignores a double click. @param {() => Promise<unknown>} task */
  const on = task => (/** @type {UIEvent} */ event) => {
    event.preventDefault();
    // After a fast response, the second click would hit the next step, such as paying the balance.
    const isSecondClick = event.detail > 1;
    if (!running.current && !isSecondClick) run(task);
  };
  return { isBusy, problem, run, on, dismiss: () => setProblem(null) };
}

/** Renders the result of `load`, also after "back" has restored the page. @param {{ load: () => Promise<any>, children: (loaded: any) => unknown }} props */
export function Loaded({ load, children }) {
  const [loaded, setLoaded] = useState(/** @type {{ value: unknown } | null} */ (null));
  const { problem, run } = useAction();
  const attempt = () => run(async () => setLoaded({ value: await load() }));
  useEffect(() => {
    const restored = (/** @type {PageTransitionEvent} */ event) => event.persisted && location.reload();
    attempt();
    addEventListener('pageshow', restored);
    return () => removeEventListener('pageshow', restored);
  }, []);
  if (loaded) return children(loaded.value);
  if (!problem)
    return html`
      <p class="empty" aria-busy="true">
        ${t('Loading…')}
      </p>
    `;
  return html`
    <${Notice} tone="bad" text=${explain(problem)}>
      <button type="button" onClick=${attempt}>
        ${t('Try again')}
      </button>
    <//>
  `;
}

/** @param {{ tone?: 'good' | 'warn' | 'bad', text: string, children?: any }} props */
export const Notice = ({ tone, text, children }) => html`
  <div class="banner" data-tone=${tone} role=${tone === 'bad' ? 'alert' : 'status'}>
    <${Icon} name=${tone === 'good' ? 'check' : tone ? 'circle-alert' : 'info'} />
    <p>${text}</p>
    ${children}
  </div>
`;

/** @param {{ of: Problem | null }} props */
export const Failure = ({ of }) => of && html`<${Notice} tone="bad" text=${explain(of)} />`;

/** Links to the order that was recently placed in this browser, if the visitor may still open it. */
function LatestOrder() {
  const latest = memory.latestOrder.get();
  if (!latest || latest.until <= Date.now()) return null;

  const mayOpen = latest.customerId ? latest.customerId === customer.value?.id : guestOrders().some(one => one.no === latest.no);
  return (
    mayOpen && html`
      <${Notice} text=${t('You recently placed an order.')}>
        <a href=${link(`/o/${latest.no}`)}>${t('View order')}</a>
      <//>
    `
  );
}

export const EmptyCart = () => html`
  <${LatestOrder} />
  <div class="empty">
    <${Icon} name="shopping-cart" />
    <h1>${t('Your cart is empty')}</h1>
    <div class="btn-row">
      <a class="btn" data-kind="main" data-size="l" href=${link('/')}>
        ${t('See all products')}
      </a>
    </div>
  </div>
`;

/** Minutes and seconds until a time, by the shop's clock. @param {{ until: number }} props */
export function Countdown({ until }) {
  const [now, setNow] = useState(clock);
  useEffect(() => {
    const timer = setInterval(() => setNow(clock()), 1_000);
    return () => clearInterval(timer);
  }, []);
  const seconds = Math.max(0, Math.floor((until - now) / 1_000));
  return html`<span class="clock" role="timer">${`${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`}</span>`;
}
