// The side bar: the search, and all operations by subject.

import { Icon } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useMemo, useRef, useState } from '../../browser/lib/ui.js';
import { searchOf } from './search.js';
import { Method } from './text.js';

/**
 * `here` is the address of the page on display, `tag` that of its resource.
 * @param {{ reference: import('./reference.js').Reference, here: string, tag?: string, isOpen: boolean, onLeave: () => void }} props
 */
export function Navigation({ reference, here, tag, isOpen, onLeave }) {
  const [query, setQuery] = useState('');
  const search = useMemo(() => searchOf(reference), [reference]);
  const bar = useRef(/** @type {HTMLElement | null} */ (null));
  const hits = query.trim() ? search(query) : undefined;
  useEffect(() => {
    /** @param {KeyboardEvent} event */
    const focus = event => {
      const isTyping = event.target instanceof Element && event.target.closest('input, textarea, dialog');
      if (!(event.key === '/' && !isTyping) && !(event.key === 'k' && (event.ctrlKey || event.metaKey))) return;
      event.preventDefault();
      bar.current?.querySelector('input')?.select();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  useEffect(() => bar.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest' }), [here, isOpen]);

  /** @param {KeyboardEvent} event */
  const press = event => {
    /** @type {HTMLElement[]} */
    const stops = [...(bar.current?.querySelectorAll('input, a') ?? [])].filter(one => one instanceof HTMLElement);
    const at = stops.indexOf(/** @type {HTMLElement} */ (event.target));
    if (event.isComposing) return;
    if (event.key === 'Enter' && at === 0 && hits) stops[1]?.click();
    if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
    event.preventDefault();
    stops[at + (event.key === 'ArrowDown' ? 1 : -1)]?.focus();
  };
  /** @param {string} href */
  const to = href => ({ href, 'aria-current': href === here ? 'page' : undefined });

  const contents = () => html`
    <a ...${to('#/')}>${t('Introduction')}</a>
    <a ...${to('#/errors')}>${t('Errors')}</a>
    <a ...${to('#/events')}>${t('Event types')}</a>
    ${reference.subjects.map(({ title, resources }) => html`
      <h2>${t(title)}</h2>
      ${resources.map(({ name, title, operations }) => html`
        <a ...${to(`#/resources/${name}`)}>
          ${t(title)}
          <${Icon} name=${name === tag ? 'chevron-down' : 'chevron-right'} size="s" />
        </a>
        ${name === tag &&
          operations.map(one => html`
            <a class="below" ...${to(`#/operations/${one.id}`)} onClick=${onLeave}>
              <${Method} of=${one.method} />
              ${one.deprecated ? html`<s>${one.title}</s>` : one.title}
            </a>
          `)}
      `)}
    `)}
  `;
  return html`
    <nav class="contents" ref=${bar} data-open=${isOpen || undefined} aria-label=${t('Contents')} onKeyDown=${press}>
      <div class="joined">
        <${Icon} name="search" size="s" />
        <input
          class="input"
          type="search"
          aria-label=${t('Search')}
          placeholder=${t('Path, field or error code')}
          autocapitalize="off"
          value=${query}
          onInput=${(/** @type {any} */ event) => setQuery(event.target.value)}
        />
        ${!query && html`<kbd class="unit not-phone">/</kbd>`}
      </div>
      <div class="links">
        ${hits?.length === 0 && html`
          <p class="faint" role="status">
            ${t('Nothing contains all these words.')}
          </p>
        `}
        ${hits?.map(({ href, label, title, note }) => html`
          <a class="hit" ...${to(href)} onClick=${onLeave}>
            <${Method} of=${label} />
            <span class="two-lines">
              <span>${title}</span>
              <small class="faint">${note}</small>
            </span>
          </a>
        `) ?? contents()}
      </div>
    </nav>
  `;
}
