// The table of all list pages. Search, filters, sorting and pagination are part of the URL, so "back"
// returns to the same rows. Rows contain real links: they can be opened in a new tab and reached by
// keyboard, and their text can be copied.

import { useResource } from '../lib/api.js';
import { home, major, minor, money, number, withLocalPoint } from '../../browser/lib/format.js';
import { colon, t } from '../../browser/lib/i18n.js';
import { useKeys } from '../lib/keys.js';
import { href, restoredScroll, route, setQuery } from '../../browser/lib/router.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { Check } from '../../browser/components/fields.js';
import { Item, Menu } from './menu.js';
import { AsOfNote, TabRow } from './page.js';
import { Empty, Fault, Ghost } from './state.js';
import { useSteadyRows } from './steady.js';

/**
 * @typedef {{ id: string, label: string, cell: (row: any) => any, end?: boolean, tight?: boolean, cut?: boolean, width?: string, sort?: string[],
 *   off?: boolean, phone?: 'title' | 'end' | 'sub' | 'state' }} Column
 *   `sort`: the values of the parameter `sort` for this column, in the order of clicks.
 *   `off`: hidden by default. `phone`: position in the two-line rows on phones, which omit columns
 *   without it.
 * @typedef {{ id: string, label: string, options?: [value: string, label: any][], type?: 'date' | 'number' | 'money' | 'exact' | 'one',
 *   chooser?: any }} Filter
 *   `one`: a single choice, sent as `id`. A filter of type `exact` is set by links from other pages or by its `chooser`, and can be removed here.
 *   Ranges are sent as `id_gte` and `id_lte`, choices as `id_in`. Money is in minor units, as in the API.
 * @typedef {{ label: string, query: Record<string, string>, count?: number }} View
 */

/**
 * @param {{ id: string, path: string, columns: Column[], filters?: Filter[], views?: View[], search?: string, link?: (row: any) => string | undefined, fixed?: object,
 *   sort?: string, rowKey?: string | ((row: any) => string), actions?: (rows: any[], clear: () => void, all?: number) => any, empty?: any, limit?: number, label: string, count?: boolean,
 *   tools?: any, noMatch?: any, searchAs?: string, searchText?: (typed: string) => string, onOpen?: (row: any) => void, offersAll?: boolean }} props
 *   `fixed`: parameters that are not part of the URL. `count`: asks for the number of all rows.
 *   `searchAs`: the parameter of the API that takes the text of the search. `onOpen`: opens a row that has no `link`.
 *   `searchText`: the part of the typed text that may appear in a URL.
 *   `noMatch`: replaces the advice for filters that no row matches. `offersAll`: all matching rows can be selected, and
 *   `actions` then gets their number.
 */
export function DataTable({
  id,
  path,
  columns,
  filters = [],
  views = [],
  search,
  searchAs = 'q',
  searchText,
  link,
  onOpen,
  fixed = {},
  sort,
  rowKey = 'id',
  actions,
  empty,
  noMatch,
  limit = 50,
  label,
  count = true,
  tools,
  offersAll,
}) {
  const { query } = route.value;
  // The server rejects parameters that it does not know.
  const names = ['q', 'sort', 'cursor', ...filters.flatMap(filterNames), ...views.flatMap(view => Object.keys(view.query))];
  const asked = Object.fromEntries(names.filter(name => query[name]).map(name => [name === 'q' ? searchAs : name, query[name]]));
  const {
    data,
    error,
    loading,
    old,
    asked: turn,
  } = useResource(path, {
    limit,
    sort,
    ...asked,
    count: count ? 'estimated' : undefined,
    ...fixed,
  });
  const [hidden, setHidden] = useHidden(id, columns);
  const [picked, setPicked] = useState(/** @type {Set<string>} */ (new Set()));
  // The selection that stands for all matching rows, until it is changed.
  const [whole, setWhole] = useState(/** @type {Set<string> | null} */ (null));
  const [here, setHere] = useState(-1);
  const [isPointedAt, setPointedAt] = useState(false);
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (picked.size) setPicked(new Set());
    setHere(-1);
  }, [JSON.stringify(query)]);

  const keyOf = typeof rowKey === 'string' ? (/** @type {any} */ row) => row[rowKey] : rowKey;
  const isHeld = isPointedAt || picked.size > 0 || here >= 0 || isInUse(box.current);
  const {
    rows,
    page,
    button: update,
  } = useSteadyRows(/** @type {any[]} */ (data?.data ?? []), data, keyOf, {
    isHeld,
    asked: turn + JSON.stringify([path, asked, fixed]),
  });
  const shown = columns.filter(column => !hidden.has(column.id));
  const isFiltered = names.some(name => !['sort', 'cursor'].includes(name) && query[name]);
  /** Names that the search field and the filters set, without those of a view. */
  const own = ['q', ...filters.flatMap(filterNames)];
  const total = offersAll ? data?.count?.value : undefined;
  const all = whole === picked ? total : undefined;
  const pickAll = () => {
    const keys = new Set(rows.map(row => keyOf(row)));
    setPicked(keys);
    setWhole(keys);
  };
  const clear = () => setPicked(new Set());
  /** @param {any} row */
  const pick = row => {
    const next = new Set(picked);
    next.delete(keyOf(row)) || next.add(keyOf(row));
    setPicked(next);
  };
  /** @param {number} step */
  const move = step => {
    const next = Math.max(0, Math.min(rows.length - 1, here + step));
    setHere(next);
    box.current?.querySelectorAll('tbody tr')[next]?.scrollIntoView({ block: 'nearest' });
  };
  useKeys({
    j: () => move(1),
    k: () => move(-1),
    x: () => actions && rows[here] && pick(rows[here]),
    '/': () => box.current?.querySelector('input')?.focus(),
    Enter: () => rows[here] && (link ? (location.hash = link(rows[here]) ?? location.hash) : onOpen?.(rows[here])),
  });

  /** @param {any} row @param {number} at */
  const line = (row, at) => html`
    <tr
      key=${keyOf(row)}
      class=${at === here ? 'here' : ''}
      data-open=${!!(link ?? onOpen) || undefined}
      aria-selected=${actions ? picked.has(keyOf(row)) : undefined}
      onClick=${(/** @type {MouseEvent} */ event) => open(event, () => onOpen?.(row))}
      onAuxClick=${(/** @type {MouseEvent} */ event) => event.button === 1 && open(event)}>
      ${actions && html`
        <td class="tight pick">
          <input type="checkbox" aria-label=${t('Select')} checked=${picked.has(keyOf(row))} onChange=${() => pick(row)} />
        </td>
      `}
      ${shown.map((column, place) => html`
        <td
          key=${column.id}
          data-phone=${column.phone}
          class=${[column.end && 'end', column.tight && 'tight', column.cut && 'cut'].filter(Boolean).join(' ')}
          style=${column.width && { width: column.width }}>
          ${link && place === 0 ? html`
            <a class="row" href=${link(row)}>
              ${column.cell(row)}
            </a>
          ` : (
            column.cell(row)
          )}
        </td>
      `)}
    </tr>
  `;

  return html`
    <section class="card list" data-picks=${actions ? '' : undefined} ref=${box} aria-label=${label}>
      ${views.length > 0 && html`
        <${TabRow} label=${t('Views')}>
          ${views.map(view => {
            const on = views.every(other =>
              Object.keys(other.query).every(name => (view.query[name] ?? '') === (query[name] ?? '')),
            );
            return html`
              <a href=${href(route.value.path, view.query)} aria-current=${on ? 'page' : undefined}>
                ${view.label}
                ${view.count ? html`<span class="count">${number(view.count)}</span>` : ''}
              </a>
            `;
          })}
        <//>
      `}
      <div class="list-tools" data-line=${views.length > 0 || undefined}>
        ${picked.size > 0 ? html`
          <b class="nowrap">${t('{n} selected', { n: all ?? picked.size })}</b>
          ${actions?.(
            rows.filter(row => picked.has(keyOf(row))),
            clear,
            all,
          )}
          ${!all && total > picked.size && html`
            <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${pickAll}>
              ${t('Select all {n} that match', { n: total })}
            </button>
          `}
          <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${clear}>
            ${t('Clear')}
          </button>
        ` : html`
          ${!search && !filters.length && html`<h2>${label}</h2>`}
          ${search && html`<${SearchField} placeholder=${search} textOf=${searchText} />`}
          <div class="chips">
            ${filters.map(filter => html`
              <${FilterChip} key=${filter.id} filter=${filter} />
            `)}
            ${own.some(name => query[name]) && html`
              <button
                type="button"
                class="btn"
                data-kind="quiet"
                data-size="s"
                onClick=${() => setQuery(Object.fromEntries([...own, 'cursor', 'from'].map(name => [name, undefined])))}>
                ${t('Clear')}
              </button>
            `}
          </div>
          <div class="end">
            ${update}
            ${tools}
            <${ColumnMenu} columns=${columns} hidden=${hidden} onChange=${setHidden} />
          </div>
        `}
      </div>
      ${error ? html`
        <${Fault} error=${error} />
      ` : html`
        <div class="table-box" data-old=${old || undefined} aria-busy=${loading}>
          <table class="table as-cards">
            <thead>
              <tr>
                ${actions && html`
                  <th class="tight pick">
                    <input
                      type="checkbox"
                      aria-label=${t('Select all on this page')}
                      checked=${rows.length > 0 && picked.size === rows.length}
                      onChange=${() => setPicked(picked.size === rows.length ? new Set() : new Set(rows.map(row => keyOf(row))))}
                    />
                  </th>
                `}
                ${shown.map(column => html`
                  <${Head} key=${column.id} column=${column} sort=${query.sort ?? sort} />
                `)}
              </tr>
            </thead>
            <tbody onPointerMove=${() => setPointedAt(true)} onPointerLeave=${() => setPointedAt(false)}>
              ${!data &&
                Array.from({ length: 12 }, (_, n) => html`
                  <tr key=${n}>
                    ${actions && html`<td />`}
                    ${shown.map((column, at) => html`
                      <td data-phone=${column.phone} class=${column.end && 'end'}>
                        <${Ghost} width=${[70, 45, 85, 60][(n + at) % 4]} />
                      </td>
                    `)}
                  </tr>
                `)}
              ${rows.slice(0, FIRST_ROWS).map(line)}
              <${AfterPaint}>${() => rows.slice(FIRST_ROWS).map((row, at) => line(row, at + FIRST_ROWS))}<//>
            </tbody>
          </table>
          ${data &&
            !rows.length &&
            (isFiltered
              ? noMatch || html`
                  <${Empty}
                    icon="search"
                    title=${t('No results match these filters')}
                    action=${
                      html`<a class="btn" href=${href(route.value.path)}>
                        ${t('Clear filters')}
                      </a>`
                    }>
                    ${t('Remove a filter or try a shorter search term.')}
                  <//>
                `
              : (empty ?? html`<${Empty} title=${t('Nothing here yet')} />`))}
        </div>
        ${(rows.length > 0 || data?.has_more) && html`<${Pager} data=${page} size=${rows.length} />`}
      `}
    </section>
  `;
}

/** Whether moving the rows would disturb: the list is scrolled, has the focus or selected text, or a dialog is open. @param {HTMLElement | null} list */
function isInUse(list) {
  const body = list?.querySelector('tbody');
  const selection = getSelection();
  return (
    !!body &&
    (body.getBoundingClientRect().top < 0 ||
      !!document.querySelector('dialog[open]') ||
      !!body.querySelector(':focus-visible, [aria-expanded="true"]') ||
      (selection?.isCollapsed === false && body.contains(selection.anchorNode)))
  );
}

/** Rows in the first paint: one screenful. Rendering all 50 at once would take about 50% longer. */
const FIRST_ROWS = 20;

/**
 * Renders its content right after the first paint, or immediately if "back" needs the full height of
 * the page to restore the scroll position.
 * @param {{ children: () => any }} props
 */
function AfterPaint({ children }) {
  const [ready, setReady] = useState(restoredScroll() > 0);
  useLayoutEffect(() => {
    // An effect alone may run before the paint if the page is slow.
    requestAnimationFrame(() => setTimeout(() => setReady(true)));
  }, []);
  return ready && children();
}

/**
 * Turns a click on a row into a click on its link, unless text is selected or the click hit another
 * control.
 * @param {MouseEvent} event
 * @param {() => void} [withoutLink]
 */
function open(event, withoutLink) {
  const target = /** @type {HTMLElement} */ (event.target);
  if (target.closest('a, button, input, label') || getSelection()?.toString()) return;
  const anchor = target.closest('tr')?.querySelector('a.row');
  if (!anchor) withoutLink?.();
  anchor?.dispatchEvent(
    new MouseEvent('click', {
      bubbles: true,
      cancelable: true,
      ctrlKey: event.ctrlKey || event.button === 1,
      metaKey: event.metaKey,
      shiftKey: event.shiftKey,
    }),
  );
}

/** @param {{ column: Column, sort?: string }} props */
function Head({ column, sort = '' }) {
  const ways = column.sort ?? [];
  const at = ways.indexOf(sort);
  const down = sort.startsWith('-');
  return html`
    <th
      scope="col"
      class=${[column.end && 'end', column.tight && 'tight'].filter(Boolean).join(' ')}
      aria-sort=${at < 0 ? undefined : down ? 'descending' : 'ascending'}>
      ${ways.length ? html`
        <button
          type="button"
          onClick=${() => setQuery({ sort: ways[(at + 1) % ways.length], cursor: undefined, from: undefined })}>
          ${column.label}
          ${at >= 0 && html`<${Icon} name=${down ? 'arrow-down' : 'arrow-up'} size="s" />`}
        </button>
      ` : (
        column.label
      )}
    </th>
  `;
}

/** @param {{ placeholder: string, textOf?: (typed: string) => string }} props */
export function SearchField({ placeholder, textOf = typed => typed }) {
  const [text, setText] = useState(route.value.query.q ?? '');
  const timer = useRef(0);
  useEffect(() => setText(route.value.query.q ?? ''), [route.value.query.q]);
  /** @param {string} value */
  const change = value => {
    setText(value);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setQuery({ q: textOf(value), cursor: undefined, from: undefined }), 180);
  };
  return html`
    <div class="joined search">
      <${Icon} name="search" size="s" />
      <input
        class="input"
        data-size="s"
        type="search"
        aria-label=${placeholder}
        placeholder=${placeholder}
        value=${text}
        onInput=${(/** @type {any} */ event) => change(event.target.value)}
      />
    </div>
  `;
}

/** @param {Filter} filter */
const filterNames = ({ id, options, type }) =>
  type === 'exact' || type === 'one' ? [id] : options ? [`${id}_in`] : [`${id}_gte`, `${id}_lte`];

/** @param {{ filter: Filter }} props */
function FilterChip({ filter }) {
  const { query } = route.value;
  const [low, high] = filterNames(filter);
  /** @param {Record<string, any>} change */
  const change = change => setQuery({ ...change, cursor: undefined, from: undefined });

  if (filter.options) {
    const chosen = new Set((query[low] ?? '').split(',').filter(Boolean));
    const names = filter.options.filter(([value]) => chosen.has(value)).map(([, label]) => label);
    return html`
      <${Menu}
        look="chip"
        on=${chosen.size > 0}
        label=${
          chosen.size ? html`
            ${filter.label}
            ${colon()}
            <b>
              ${names[0]}
              ${names.length > 1 ? ` +${names.length - 1}` : ''}
            </b>
          ` : html`
            <${Icon} name="plus" size="s" />
            ${filter.label}
          `
        }>
        <div class="pad">
          ${filter.options.map(([value, label]) => html`
            <${Check}
              label=${label}
              value=${chosen.has(value)}
              onInput=${(/** @type {boolean} */ on) => {
                const next = new Set(filter.type === 'one' ? [] : chosen);
                if (on) next.add(value);
                else next.delete(value);
                change({ [low]: [...next].join(',') });
              }}
            />
          `)}
        </div>
      <//>
    `;
  }
  if (filter.type === 'exact')
    return !query[low] ? (
      filter.chooser
    ) : html`
      <button type="button" class="chip" data-on title=${t('Remove')} onClick=${() => change({ [low]: undefined })}>
        ${filter.label}
        <${Icon} name="x" size="s" />
      </button>
    `;
  const isMoney = filter.type === 'money';
  const amount = (/** @type {string} */ text) => ({ amount: Number(text), currency: home.value });
  const show = (/** @type {string} */ text) => (isMoney ? money(amount(text)) : text);
  const said = [query[low] && `≥ ${show(query[low])}`, query[high] && `≤ ${show(query[high])}`].filter(Boolean).join(', ');
  return html`
    <${Menu}
      look="chip"
      on=${!!said}
      label=${
        said ? html`
          ${filter.label}
          ${colon()}
          <b>${said}</b>
        ` : html`
          <${Icon} name="plus" size="s" />
          ${filter.label}
        `
      }>
      <div class="pad">
        ${[
          [low, t('From')],
          [high, t('To')],
        ].map(([name, label]) => html`
          <label class="tiny faint">
            ${label}
            <input
              class="input"
              data-size="s"
              type=${filter.type === 'date' ? 'date' : 'text'}
              inputmode=${filter.type === 'date' ? undefined : 'decimal'}
              value=${isMoney && query[name] ? withLocalPoint(major(amount(query[name]))) : (query[name] ?? '')}
              onChange=${(/** @type {any} */ event) =>
                change({ [name]: isMoney ? minor(event.target.value, home.value) : event.target.value })
              }
            />
          </label>
        `)}
      </div>
    <//>
  `;
}

/**
 * The hidden columns, saved per table in this browser.
 * @param {string} id @param {Column[]} columns @returns {[Set<string>, (next: Set<string>) => void]}
 */
function useHidden(id, columns) {
  const place = `agora.columns.${id}`;
  const [hidden, set] = useState(() => {
    const saved = localStorage.getItem(place);
    return new Set(
      saved === null ? columns.filter(column => column.off).map(column => column.id) : saved.split(',').filter(Boolean),
    );
  });
  return [
    hidden,
    next => {
      localStorage.setItem(place, [...next].join(','));
      set(next);
    },
  ];
}

/** @param {{ columns: Column[], hidden: Set<string>, onChange: (next: Set<string>) => void }} props */
function ColumnMenu({ columns, hidden, onChange }) {
  const [compact, setCompact] = useState(document.documentElement.dataset.density === 'compact');
  return html`
    <span class="not-phone">
      <${Menu} kind="quiet" size="s" shape="square" title=${t('Columns and density')} label=${html`<${Icon} name="sliders-horizontal" />`}>
        <div class="head">${t('Columns')}</div>
        <div class="pad">
          ${columns.slice(1).map(column => html`
            <${Check}
              label=${column.label}
              value=${!hidden.has(column.id)}
              onInput=${(/** @type {boolean} */ on) => {
                const next = new Set(hidden);
                if (on) next.delete(column.id);
                else next.add(column.id);
                onChange(next);
              }}
            />
          `)}
        </div>
        <hr />
        <div class="pad">
          <${Check}
            look="switch"
            label=${t('Compact rows')}
            value=${compact}
            onInput=${(/** @type {boolean} */ on) => {
              setCompact(on);
              document.documentElement.dataset.density = on ? 'compact' : '';
              localStorage.setItem('agora.density', on ? 'compact' : '');
            }}
          />
        </div>
        <hr />
        <${Item} icon="rotate-ccw" onClick=${() => onChange(new Set(columns.filter(column => column.off).map(column => column.id)))}>
          ${t('Reset to default')}
        <//>
      <//>
    </span>
  `;
}

/**
 * Pages are read by cursor, so no row is repeated or skipped when new ones arrive.
 * @param {{ data: any, size: number }} props
 */
function Pager({ data, size }) {
  const from = Number(route.value.query.from ?? 0);
  const total = data.count && (data.count.exact ? number(data.count.value) : t('about {n}', { n: data.count.value }));
  return html`
    <div class="card-foot">
      <span>
        ${total
          ? t('{from}–{to} of {total}', { from: from + 1, to: from + size, total })
          : t('{from}–{to}', { from: from + 1, to: from + size })}
      </span>
      <${AsOfNote} index=${data.as_of_index} />
      <span class="btn-row push">
        <button type="button" class="btn" data-size="s" disabled=${from === 0} onClick=${() => history.back()}>
          <${Icon} name="chevron-left" size="s" />
          ${t('Previous')}
        </button>
        <button
          type="button"
          class="btn"
          data-size="s"
          disabled=${!data.has_more}
          onClick=${() => {
            setQuery({ cursor: data.next_cursor, from: from + size }, { replace: false });
            scrollTo(0, 0);
          }}>
          ${t('Next')}
          <${Icon} name="chevron-right" size="s" />
        </button>
      </span>
    </div>
  `;
}
