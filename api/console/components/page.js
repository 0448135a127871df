// The page frame, and components that most pages use.

import { curl, heard } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { groupOf, helpTopic, placeHref, placeOf, waitingIn } from '../lib/places.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { isTechnical } from '../lib/technical.js';
import { html, useEffect, useRef } from '../../browser/lib/ui.js';
import { Copy, Icon } from '../../browser/components/basic.js';
import { Index } from './log-entry.js';
import { Menu } from './menu.js';
import { Banner, Fault, Loading, Notices } from './state.js';

/**
 * @param {{ title: any, name?: string, back?: [path: string, label: string], badge?: any, note?: any, actions?: any, call?: Call, object?: string, editNeeds?: string, width?: 'narrow', children: any }} props
 * `name` is the title of the browser tab; `call` is offered as a curl command; `object` is the id whose audit trail is offered.
 * @typedef {{ method?: string, path: string, query?: object, body?: any }} Call
 *   `editNeeds`: the permission without which the forms of the page are disabled.
 */
export function Page({ title, name = title, back, badge, note, actions, call, object, width, editNeeds, children }) {
  useEffect(() => {
    document.title = `${name} · Agora`;
  }, [name]);
  // The browser itself only does this for the first page.
  useEffect(() => /** @type {HTMLElement | null} */ (document.querySelector('main [autofocus]'))?.focus(), []);

  const here = placeOf(route.value.path);
  const group = here && !back ? groupOf(here) : [];
  const index = group.find(place => place.isIndex);
  if (index && index.path !== route.value.path) back = [index.path, t(index.label)];
  return html`
    <div class="page" data-width=${width}>
      ${!index && group.length > 1 && html`<${GroupTabs} of=${group} />`}
      <header class="page-head">
        <div class="page-title">
          ${back && html`
            <a class="back" href=${href(back[0])}>
              <${Icon} name="arrow-left" size="s" />
              ${back[1]}
            </a>
          `}
          <div class="line" data-wrap>
            <h1>${title}</h1>
            ${badge}
          </div>
          ${note && html`<p class="dim small">${note}</p>`}
        </div>
        <div class="btn-row page-actions">
          <${HelpButton} />
          ${object && may('audit:read') && html`
            <a
              class="btn"
              data-kind="quiet"
              data-shape="square"
              href=${href('/audit', { object })}
              aria-label=${t('Audit trail')}
              title=${t('Audit trail')}>
              <${Icon} name="history" />
            </a>
          `}
          ${call && isTechnical() && html`
            <span class="not-phone">
              <${ApiCall} ...${call} />
            </span>
          `}
          ${actions}
        </div>
      </header>
      <${Notices} />
      ${editNeeds && !may(editNeeds) && html`<${Banner} text=${t('Your role can only read this page. An owner can change it.')} />`}
      ${children}
    </div>
  `;
}

/** Links to the places that share an entry of the menu. @param {{ of: import('../lib/places.js').Place[] }} props */
const GroupTabs = ({ of }) => html`
  <${TabRow} label=${t('Pages under {name}', { name: t(of[0].group ?? '') })}>
    ${of.map(place => html`
      <a href=${placeHref(place.path)} aria-current=${place === placeOf(route.value.path) ? 'page' : undefined}>
        ${t(place.label)}
        ${waitingIn([place]) > 0 && html`<span class="count">${waitingIn([place])}</span>`}
      </a>
    `)}
  <//>
`;

/** The manual has topics for all places but the technical ones. */
function HelpButton() {
  const isOpen = helpTopic.value !== null;
  if (placeOf(route.value.path)?.isTechnical) return null;
  return html`
    <button
      type="button"
      class="btn help-button"
      data-kind="quiet"
      data-shape="square"
      aria-label=${t('Help')}
      title=${t('Help')}
      aria-expanded=${isOpen}
      onClick=${() => (helpTopic.value = isOpen ? null : '')}>
      <${Icon} name="circle-help" />
    </button>
  `;
}

/** Names the sides on which a row has hidden tabs. @param {HTMLElement} row */
function markHiddenTabs(row) {
  row.toggleAttribute('data-before', row.scrollLeft > 1);
  row.toggleAttribute('data-after', row.scrollLeft + row.clientWidth < row.scrollWidth - 1);
}

/** A phone has no room for all tabs, so their row scrolls to the current one. @param {{ label: string, children: any }} props */
export function TabRow({ label, children }) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    const row = element.current;
    if (!row) return;
    // It also reports the first sizes, and those after a font or a count has arrived.
    const sizes = new ResizeObserver(() => {
      const [tab, box] = [row.querySelector('[aria-current]')?.getBoundingClientRect(), row.getBoundingClientRect()];
      if (tab) row.scrollBy((tab.left + tab.right - box.left - box.right) / 2, 0);
      markHiddenTabs(row);
    });
    for (const part of [row, ...row.children]) sizes.observe(part);
    return () => sizes.disconnect();
  }, [route.value]);
  return html`
    <nav
      class="tabs"
      ref=${element}
      aria-label=${label}
      onScroll=${(/** @type {any} */ event) => markHiddenTabs(event.currentTarget)}>
      ${children}
    </nav>
  `;
}

/** Links to the pages that share an entry of the navigation. @param {{ of: string[][], label: string, query?: object }} props */
export const Tabs = ({ of, label, query }) => html`
  <${TabRow} label=${label}>
    ${of.map(([to, name]) => html`
      <a href=${href(to, query)} aria-current=${to === route.value.path ? 'page' : undefined}>
        ${name}
      </a>
    `)}
  <//>
`;

/** Stands in for content that is loading, or cannot be loaded. @param {{ error?: any, rows?: number }} props */
export const UnloadedCard = ({ error, rows }) => html`<${Card}>${error ? html`<${Fault} error=${error} />` : html`<${Loading} rows=${rows} />`}<//>`;

/** The page of a resource that is loading, or cannot be loaded. @param {{ back: [path: string, label: string], error?: any }} props */
export const UnloadedPage = ({ back, error }) => html`
  <${Page} width="narrow" title=${back[1]} back=${back}>
    <${UnloadedCard} error=${error} rows=${9} />
  <//>
`;

/** Shows the page's API request as a curl command. @param {Call} props */
export function ApiCall({ method = 'GET', path, query, body }) {
  const command = curl(method, path, { query, body });
  return html`
    <${Menu} kind="quiet" shape="square" title=${t('API call')} label=${html`<${Icon} name="code" />`}>
      <div class="pad">
        <div class="line">
          <b class="mono tiny cut">
            ${method} ${path}
          </b>
          <span class="end">
            <${Copy} text=${command} label=${t('Copy as curl')} />
          </span>
        </div>
        <code class="code">${command}</code>
      </div>
    <//>
  `;
}

/** @param {{ title?: any, note?: any, end?: any, foot?: any, flush?: boolean, children?: any, label?: string }} props `flush`: the content extends to the edges, as tables do. */
export const Card = ({ title, note, end, foot, flush, children, label }) => html`
  <section class="card" aria-label=${label ?? (typeof title === 'string' ? title : undefined)}>
    ${title && html`
      <div class="card-head">
        <h2>${title}</h2>
        ${note && html`<span class="note">${note}</span>`}
        ${end && html`<div class="end">${end}</div>`}
      </div>
    `}
    ${flush ? children : html`<div class=${title ? 'card-body' : 'card-body bare'}>${children}</div>`}
    ${foot && html`<div class="card-foot">${foot}</div>`}
  </section>
`;

/** The log entry and the node that the data comes from. @param {{ index?: number }} props */
export function AsOfNote({ index }) {
  const { node, staleMs } = heard.value;
  return (
    isTechnical() && html`
      <span class="not-phone tiny faint" title=${t('All rows are from the same point in time')}>
        ${t('As of')} <${Index} of=${index ?? heard.value.index} />
        ${node && ` · ${t('node {n}', { n: node })}`}
        ${staleMs > 500 ? ` · ${t('{n} s old', { n: Math.round(staleMs / 1000) })}` : ''}
      </span>
    `
  );
}

/** @param {{ of: [name: any, value: any][], end?: boolean }} props */
export const Pairs = ({ of, end }) => html`
  <dl class="pairs" data-end=${end}>
    ${of.filter(Boolean).map(([name, value]) => html`
      <dt>${name}</dt>
      <dd>${value}</dd>
    `)}
  </dl>
`;

/** @param {{ of: { label: string, note?: any, state: 'done' | 'now' | 'next' }[] }} props */
export const Steps = ({ of }) => html`
  <ol class="steps">
    ${of.map(step => html`
      <li
        key=${step.label}
        data-done=${step.state === 'done' || undefined}
        aria-current=${step.state === 'now' ? 'step' : undefined}>
        <b>${step.label}</b>
        <small>${step.note ?? '\u00a0'}</small>
      </li>
    `)}
  </ol>
`;

/** @param {{ part: number, tone?: string, label?: string }} props */
export const Meter = ({ part, tone, label }) => html`
  <span class="meter" data-tone=${tone} role="img" aria-label=${label ?? `${Math.round(part * 100)}%`}>
    <i style=${{ width: `${Math.min(100, Math.max(0, part * 100))}%` }}></i>
  </span>
`;

/** @param {{ name: any, value: any, href?: string, move?: any, note?: any, tone?: string, spark?: any }} props `href` links to the rows that the figure counts. */
export const Figure = ({ name, value, href: to, move, note, tone, spark }) => {
  const inside = html`
    <span class="name">${name}</span>
    <span class="value">${value}</span>
    <span class="move" data-tone=${tone}>
      ${move && html`
        <b>${move}</b>${' '}
      `}
      ${note}
    </span>
    ${spark}
  `;
  return to ? html`
    <a class="figure" href=${to}>
      ${inside}
    </a>
  ` : html`
    <div class="figure">${inside}</div>
  `;
};
