// Fields of rules and settings: optional numbers, times and lists. An empty field is `null`, as in the API.

import { digits, fromShopTime, home, scaled, toShopTime, withLocalPoint } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Icon, Tool } from '../../browser/components/basic.js';
import { Check, Field, Parsed, Select, Text } from '../../browser/components/fields.js';

/** @typedef {import('./form.js').Bound & { help?: any, [more: string]: any }} Props */

/**
 * A number that the API counts in units of its last decimal. Text that is no such number becomes the value,
 * so that the API rejects it: as `null`, a mistyped limit would be saved as no limit.
 * @param {Props & { places: number, padded?: boolean }} props
 */
export function Decimal({ value = null, places, padded, fault, ...more }) {
  const wrong = places ? t('Enter a number with up to {n} decimals', { n: places }) : t('Enter a whole number');
  /** @param {number | string | null} units */
  const show = units => {
    if (typeof units !== 'number') return units ?? '';
    return withLocalPoint(padded ? (units / 10 ** places).toFixed(places) : String(units / 10 ** places));
  };
  const read = (/** @type {string} */ text) =>
    text.trim()
      ? (scaled(
          text.replace(/[０-９．]/g, sign => sign.normalize('NFKC')),
          places,
        ) ?? text)
      : null;
  return html`
    <${Parsed}
      ...${{ value, show, read }}
      inputmode=${places ? 'decimal' : 'numeric'}
      fault=${typeof value === 'string' ? wrong : fault}
      ...${more}
    />
  `;
}

/** @param {Props} props */
export const Count = props => html`<${Decimal} places=${0} ...${props} />`;

/** An amount in minor units. @param {Props} props */
export const Minor = ({ currency = home.value, ...more }) => html`
  <${Decimal} places=${digits(currency)} padded unit=${currency} ...${more} />
`;

/** Basis points, or parts per million with four `places`. @param {Props} props */
export const Percent = props => html`<${Decimal} places=${2} unit="%" ...${props} />`;

/** The code of a rule, in capital letters. @param {Props} props */
export const Code = ({ value, onInput, ...more }) => html`
  <${Text}
    autocapitalize="characters"
    autocomplete="off"
    spellcheck=${false}
    value=${value ?? ''}
    onInput=${(/** @type {string} */ text) =>
      onInput(
        text
          .normalize('NFKC')
          .replace(/\p{DI}/gu, '')
          .toUpperCase() || null,
      )
    }
    ...${more}
  />
`;

/** A choice that may be left open. `none` names that option. @param {Props & { none: string, options: string[][] }} props */
export function Optional({ value, onInput, none, options, ...more }) {
  const unlisted = value && !options.some(([one]) => one === value) ? [[value, value]] : [];
  return html`
    <${Select}
      value=${value ?? ''}
      onInput=${(/** @type {string} */ next) => onInput(next || null)}
      options=${[['', none], ...unlisted, ...options]}
      ...${more}
    />
  `;
}

/**
 * A time in the shop's zone. It has two inputs, because browsers report a single one as empty until the
 * time of day is filled in. `end`: a day without a time lasts until midnight.
 * @param {Props & { end?: boolean }} props
 */
export function Moment({ value = null, onInput, end, ...more }) {
  const read = (/** @type {string[]} */ [day, hour]) => {
    if (!day) return null;
    const at = fromShopTime(`${day}T${hour || (end ? '24:00' : '00:00')}`);
    return Number.isNaN(at) ? day : new Date(at).toISOString();
  };
  const show = () => {
    if (!value) return ['', ''];
    const [day, hour] = toShopTime(value);
    return end && hour === '00:00' ? [toShopTime(Date.parse(value) - 1)[0], ''] : [day, hour];
  };
  const [parts, setParts] = useState(show);
  useEffect(() => {
    if (read(parts) !== value) setParts(show());
  }, [value]);
  const change = (/** @type {number} */ at) => (/** @type {any} */ event) => {
    const next = parts.with(at, event.target.value);
    setParts(next);
    onInput(read(next));
  };
  return html`
    <${Field} ...${more}>
      ${(/** @type {string} */ _, /** @type {object} */ props) => html`
        <div class="moment">
          <input class="input" type="date" max="9999-12-31" ...${props} value=${parts[0]} onInput=${change(0)} />
          ${parts[0] && html`<input class="input" type="time" aria-label=${t('Time of day')} value=${parts[1]} onInput=${change(1)} />`}
        </div>
      `}
    <//>
  `;
}

/** Several controls under one label. @param {{ label: string, help?: any, fault?: string, unseen?: boolean, children: any }} props */
export const Group = ({ label, help, fault, unseen, children }) => html`
  <div class="field" role="group" aria-label=${label}>
    ${!unseen && html`<span class="label">${label}</span>`}
    ${children}
    ${fault ? html`
      <p class="fault">
        <${Icon} name="circle-alert" size="s" />
        ${fault}
      </p>
    ` : (
      help && html`<p class="help">${help}</p>`
    )}
  </div>
`;

/** Any number of a few options. @param {Props & { value: string[], options: string[][] }} props */
export const Choices = ({ value, onInput, options, ...more }) => html`
  <${Group} ...${more}>
    <div class="choices">
      ${options.map(([one, label, help]) => html`
        <${Check}
          key=${one}
          label=${label}
          help=${help}
          value=${value.includes(one)}
          onInput=${(/** @type {boolean} */ on) => onInput(on ? [...value, one] : value.toSpliced(value.indexOf(one), 1))}
        />
      `)}
    </div>
  <//>
`;

/** Chosen values; a click removes one. @param {{ value: string[], onInput: (next: string[]) => void, name: (value: string) => string }} props */
export const Chips = ({ value, onInput, name }) =>
  value.map((one, at) => html`
    <button
      type="button"
      class="chip"
      data-on
      key=${one}
      aria-label=${t('Remove {name}', { name: name(one) })}
      onClick=${() => onInput(value.toSpliced(at, 1))}>
      <span class="cut">${name(one)}</span>
      <${Icon} name="x" size="s" />
    </button>
  `);

/** @param {{ onClick: () => void, children: any }} props */
export const AddButton = ({ onClick, children }) => html`
  <button type="button" class="btn" data-size="s" onClick=${onClick}>
    <${Icon} name="plus" size="s" />
    ${children}
  </button>
`;

/**
 * A list whose rows are added and removed. `add` labels the button that appends `blank`.
 * @param {Props & { add?: string | false, blank?: object, min?: number, rowsMax?: number, children: (at: number) => any }} props
 */
export const Rows = ({ value, onInput, add, blank, min = 0, rowsMax = Infinity, children, ...more }) => html`
  <${Group} ...${more}>
    ${[...value.keys()].map(at => html`
      <div class="form-row" key=${at}>
        <div class="inputs">${children(at)}</div>
        <${Tool}
          kind="quiet"
          icon="trash-2"
          label=${t('Remove row {n}', { n: at + 1 })}
          disabled=${value.length <= min}
          onClick=${() => onInput(value.toSpliced(at, 1))}
        />
      </div>
    `)}
    ${add && value.length < rowsMax && html`
      <div>
        <${AddButton} onClick=${() => onInput([...value, blank])}>${add}<//>
      </div>
    `}
  <//>
`;
