// Charts, sparklines and bars, as SVG: they follow the theme and the width of the page by themselves.

import { t } from '../../browser/lib/i18n.js';
import { fromShopTime, number, time } from '../../browser/lib/format.js';
import { html, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';

/** Space around the lines, in pixels, without the labels on the left. */
const [TOP, RIGHT, BOTTOM] = [8, 18, 28];
/** Width of a digit, in pixels. */
const LETTER = 7;

/** Returns the width of the longest text, in pixels. A Chinese character is as wide as two digits. @param {string[]} texts */
const widthOf = texts => LETTER * Math.max(1, ...texts.map(text => text.replace(/\p{sc=Han}/gu, '00').length));

/** @param {Series} one @param {number} at */
const tokenOf = (one, at) => one.token ?? (one.past ? 'series-past' : `series-${at + 1}`);

/**
 * Returns the path of a line, which has gaps where values are missing. With `floor`, the path encloses
 * the area below it.
 * @param {(number | null)[]} values @param {(n: number) => number} x @param {(value: number) => number} y
 * @param {{ step?: boolean, floor?: number }} options
 */
function path(values, x, y, { step, floor }) {
  let out = '';
  let begin = -1;
  for (const [n, value] of [...values, null].entries()) {
    if (value !== null) {
      const [left, top] = [x(n).toFixed(1), y(value).toFixed(1)];
      // The line without length shows a point that stands alone.
      if (begin < 0) out += `M${left} ${top}h0`;
      else out += step ? `H${left}V${top}` : `L${left} ${top}`;
      if (begin < 0) begin = n;
    } else if (begin >= 0) {
      if (floor !== undefined) out += `V${floor}H${x(begin).toFixed(1)}Z`;
      begin = -1;
    }
  }
  return out;
}

/**
 * @typedef {{ name: string, values: (number | null)[], token?: string, past?: boolean, fill?: boolean, step?: boolean, bars?: boolean,
 *   band?: (number[] | null)[] }} Series `band` has the lowest and the highest value of each point.
 * @param {{ label: string, at: number[], series: Series[], height?: number, format?: (value: number) => string, clock?: Intl.DateTimeFormatOptions,
 *   periods?: string[], hrefOf?: (n: number) => string | undefined, empty?: string }} props
 * `at` is in seconds; `label` describes the chart in one sentence for screen readers. With the names of
 * `periods`, each value has a column of the same width, and a click on it opens `hrefOf`.
 * `empty` is shown while all values are zero.
 */
export function Chart({
  label,
  at,
  series,
  height = 220,
  format = number,
  clock = { hour: '2-digit', minute: '2-digit' },
  periods,
  hrefOf,
  empty,
}) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  /** The point below the pointer. */
  const [here, setHere] = useState(-1);
  useLayoutEffect(() => {
    const watch = new ResizeObserver(([entry]) => setWidth(Math.round(entry.contentRect.width)));
    if (box.current) watch.observe(box.current);
    return () => watch.disconnect();
  }, []);

  const values = series.flatMap(one => [...one.values, ...(one.band ?? []).flat()].filter(value => value !== null));
  const low = Math.min(0, ...values);
  const high = Math.max(...values, 0) || 1;
  const floor = height - BOTTOM;
  const isEmpty = !values.some(Boolean);
  // Without values, a scale would end at one cent.
  const levels = isEmpty ? [0] : amountTicks(low, high, Math.floor(floor / 44), values.every(Number.isInteger));
  const left = 14 + widthOf(levels.map(level => format(level)));
  const [first, last] = [at[0] ?? 0, at.at(-1) ?? 1];
  const room = width - left - RIGHT;
  const top = Math.max(high * 1.08, levels.at(-1) ?? 0);
  const column = room / at.length;
  /** @param {number} when */
  const across = when => left + (periods ? (at.indexOf(when) + 0.5) * column : ((when - first) / (last - first || 1)) * room);
  const x = (/** @type {number} */ n) => across(at[n]);
  const y = (/** @type {number} */ value) => floor - ((value - low) / (top - low)) * (floor - TOP);
  const labels = room / (24 + widthOf([first, last].map(when => time(when * 1000, clock))));
  const times = periods ? at.filter((_, n) => n % Math.ceil(at.length / labels) === 0) : timeTicks(first, last, labels);

  /** @param {PointerEvent} event */
  const point = event => {
    if (periods) return setHere(Math.floor((event.offsetX - left) / column));
    const when = first + ((event.offsetX - left) / room) * (last - first);
    const after = at.findIndex(one => one >= when);
    const next = after < 0 ? at.length - 1 : after;
    setHere(next > 0 && when - at[next - 1] < at[next] - when ? next - 1 : next);
  };
  const shown = series.map((one, n) => ({ ...one, colour: `var(--${tokenOf(one, n)})`, value: one.values[here] }));
  const isSeen = here >= 0 && shown.some(one => one.value != null);
  const link = isSeen && hrefOf?.(here);
  return html`
    <div
      class="chart"
      role="img"
      aria-label=${isEmpty && empty ? `${label}. ${empty}` : label}
      ref=${box}
      style=${{ minHeight: `${height}px` }}>
      ${width > 0 && html`
        <svg
          width=${width}
          height=${height}
          onPointerMove=${point}
          onPointerDown=${point}
          onPointerLeave=${(/** @type {PointerEvent} */ event) => (periods && event.pointerType === 'touch') || setHere(-1)}
          onPointerUp=${(/** @type {PointerEvent} */ event) =>
            link && event.pointerType === 'mouse' && !event.button && location.assign(link)
          }
          cursor=${link ? 'pointer' : undefined}>
          ${levels.map(level => html`
            <line class="level" x1=${left} x2=${width - RIGHT} y1=${y(level)} y2=${y(level)} />
            <text x=${left - 8} y=${y(level) + 4} text-anchor="end">
              ${format(level)}
            </text>
          `)}
          ${isEmpty && empty && html`
            <text x="50%" y=${floor / 2} text-anchor="middle" style=${{ fontSize: 'var(--text-md)' }}>
              ${empty}
            </text>
          `}
          ${shown.map(({ band, colour }) => {
            const edge = (/** @type {number} */ side) =>
              band?.flatMap((ends, n) => (ends ? `${x(n)},${y(ends[side])}` : [])) ?? [];
            return (
              band && html`<polygon points=${[...edge(0), ...edge(1).reverse()].join(' ')} style=${{ fill: colour, opacity: 0.16 }} />`
            );
          })}
          ${times.map(when => html`
            <text x=${across(when)} y=${height - 9} text-anchor="middle">
              ${time(when * 1000, clock)}
            </text>
          `)}
          ${shown.map(({ values: all, colour, fill, step, past, bars }) =>
            bars ? html`
              <path
                d=${all.map((value, n) => (value ? `M${x(n)} ${y(0)}V${y(value)}` : '')).join('')}
                style=${{ stroke: colour, strokeWidth: Math.min(column * 0.64, 56) }}
              />
            ` : html`
              ${fill && html`<path d=${path(all, x, y, { step, floor: y(0) })} style=${{ fill: colour, opacity: 0.08 }} />`}
              <path class="curve" d=${path(all, x, y, { step })} data-past=${past} style=${{ stroke: colour }} />
            `,
          )}
          ${isSeen && html`
            <line class="level" x1=${x(here)} x2=${x(here)} y1=${TOP} y2=${floor} />
            ${shown.map(
              ({ value, colour }) => value != null && html`<circle cx=${x(here)} cy=${y(value)} r="4" style=${{ fill: colour }} />`,
            )}
          `}
        </svg>
      `}
      ${isSeen && html`
        <div
          class="tip"
          style=${{
            top: '8px',
            left: `${x(here)}px`,
            transform: `translateX(${x(here) > width / 2 ? 'calc(-100% - 10px)' : '10px'})`,
          }}>
          <b>${periods?.[here] ?? time(at[here] * 1000, { ...clock, weekday: clock.day ? 'short' : undefined })}</b>
          ${shown.map(
            ({ name, value, colour, band }) =>
              value != null && html`
                <span>
                  <i style=${{ background: colour }}></i>
                  ${name} <b>${format(value)}</b>
                  ${band?.[here] && ` (${band[here].map(end => format(end)).join(' – ')})`}
                </span>
              `,
          )}
        </div>
      `}
    </div>
  `;
}

/** @param {{ of: [name: string, token: string][] }} props */
export const Legend = ({ of }) => html`
  <div class="legend">
    ${of.map(([name, token]) => html`
      <span>
        <i style=${{ background: `var(--${token})` }}></i>
        ${name}
      </span>
    `)}
  </div>
`;

/** @param {{ of: number[], token?: string }} props */
export function Spark({ of, token = 'series-1' }) {
  const [low, high] = [Math.min(...of), Math.max(...of)];
  const points = of.map(
    (value, n) => `${((n / (of.length - 1)) * 80).toFixed(1)},${(30 - ((value - low) / (high - low || 1)) * 27).toFixed(1)}`,
  );
  return html`
    <svg class="spark" viewBox="0 0 80 32" preserveAspectRatio="none" aria-hidden="true" style=${{ stroke: `var(--${token})` }}>
      <polyline points=${points.join(' ')} vector-effect="non-scaling-stroke" stroke-linejoin="round" />
    </svg>
  `;
}

/**
 * Parts of a whole as bars, which are easier to compare than the slices of a pie chart. Pass the
 * largest part first.
 * @param {{ of: { name: any, value: number, shown: any, href?: string }[], token?: string }} props
 */
export const Bars = ({ of, token = 'series-1' }) => {
  const most = Math.max(...of.map(one => one.value), 1);
  return html`
    <ul class="bars" aria-label=${t('Breakdown')}>
      ${of.map(one => html`
        <li>
          <span class="cut">${one.href ? html`<a href=${one.href}>${one.name}</a>` : one.name}</span>
          <span class="end">${one.shown}</span>
          <span class="bar">
            ${one.value > 0 && html`<i style=${{ width: `${(one.value / most) * 100}%`, background: `var(--${token})` }}></i>`}
          </span>
        </li>
      `)}
    </ul>
  `;
};

/** Distances between round times, in seconds: from a second to four weeks. */
const SPANS = [
  1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800, 2_419_200,
];

/** @param {number} from @param {number} to @param {number} step */
const multiples = (from, to, step) => {
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.max(0, Math.floor(to / step) - first + 1) }, (_, n) => (first + n) * step);
};

/**
 * Returns at most about `most` round numbers between two others.
 * @param {number} low @param {number} high @param {number} most @param {boolean} [whole]
 */
export function amountTicks(low, high, most, whole = false) {
  const rough = (high - low) / Math.max(1, most);
  const unit = 10 ** Math.floor(Math.log10(rough));
  const step = unit * ([1, 2, 5].find(factor => factor * unit >= rough) ?? 10);
  return multiples(low, high, whole ? Math.max(1, step) : step);
}

/**
 * Returns at most about `most` round times between two others, in seconds.
 * @param {number} from @param {number} to @param {number} most
 */
export function timeTicks(from, to, most) {
  const step = SPANS.find(span => (to - from) / span <= most) ?? SPANS[SPANS.length - 1];
  // Midnight is that of the shop, whose time differs from UTC by whole minutes.
  const ahead = 60 * Math.round((from - fromShopTime(new Date(from * 1000).toISOString().slice(0, 19)) / 1000) / 60);
  return multiples(from + ahead, to + ahead, step).map(when => when - ahead);
}
