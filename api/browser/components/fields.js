// Form fields. The storefront uses them too, so they depend on neither the router nor the API client.

import { t } from '../lib/i18n.js';
import { html, useEffect, useId, useState } from '../lib/ui.js';
import { digits, major, minor, periods, withLocalPoint } from '../lib/format.js';
import { Icon } from './basic.js';

/** @param {{ label: string, help?: any, fault?: string, unseen?: boolean, children: (id: string, props: object) => any }} props */
export function Field({ label, help, fault, unseen, children }) {
  const id = useId();
  const about = fault || help ? `${id}-about` : undefined;
  return html`
    <div class="field">
      <label for=${id} class=${unseen && 'unseen'}>
        ${label}
      </label>
      ${children(id, { id, 'aria-invalid': fault ? 'true' : undefined, 'aria-describedby': about })}
      ${fault ? html`
        <p class="fault" id=${about}>
          <${Icon} name="circle-alert" size="s" />
          ${fault}
        </p>
      ` : (
        help && html`
          <p class="help" id=${about}>
            ${help}
          </p>
        `
      )}
    </div>
  `;
}

/** @param {{ label: string, value: any, onInput: (value: string) => void, help?: any, fault?: string, unseen?: boolean, icon?: string, unit?: string, [more: string]: any }} props */
export const Text = ({ label, value, onInput, help, fault, unseen, icon, unit, lines, ...more }) => html`
  <${Field} ...${{ label, help, fault, unseen }}>
    ${(/** @type {string} */ _, /** @type {object} */ props) => {
      const input = lines ? html`
        <textarea
          class="input"
          rows=${lines}
          ...${props}
          ...${more}
          value=${value ?? ''}
          onInput=${(/** @type {any} */ event) => onInput(event.target.value)}></textarea>
      ` : html`
        <input
          class="input"
          ...${props}
          ...${more}
          value=${value ?? ''}
          onInput=${(/** @type {any} */ event) => onInput(event.target.value)}
        />
      `;
      return icon || unit ? html`
        <div class="joined">
          ${icon && html`<${Icon} name=${icon} size="s" />`}
          ${input}
          ${unit && html`<span class="unit">${unit}</span>`}
        </div>
      ` : (
        input
      );
    }}
  <//>
`;

/**
 * A field for a value that is typed as text, such as a list. The text stays as it was typed, as long as
 * it stands for the current value.
 * @param {{ label: string, value: any, show: (value: any) => string, read: (text: string) => any, onInput: (value: any) => void, [more: string]: any }} props
 */
export function Parsed({ value, show, read, onInput, ...more }) {
  const [text, setText] = useState(show(value));
  const isSame = JSON.stringify(read(text)) === JSON.stringify(value);
  useEffect(() => {
    if (!isSame) setText(show(value));
  }, [isSame]);
  /** @param {string} next */
  const change = next => {
    setText(next);
    onInput(read(next));
  };
  return html`<${Text} value=${text} onInput=${change} ...${more} />`;
}

/** @param {{ label: string, value: string, onInput: (value: string) => void, options: [value: string, label: string][], help?: any, fault?: string, unseen?: boolean, [more: string]: any }} props */
export const Select = ({ label, value, onInput, options, help, fault, unseen, ...more }) => html`
  <${Field} ...${{ label, help, fault, unseen }}>
    ${(/** @type {string} */ _, /** @type {object} */ props) => html`
      <select
        class="input"
        ...${props}
        ...${more}
        value=${value}
        onChange=${(/** @type {any} */ event) => onInput(event.target.value)}>
        ${options.map(([option, text]) => html`
          <option value=${option} selected=${option === value}>
            ${text}
          </option>
        `)}
      </select>
    `}
  <//>
`;

/** @param {{ label: any, help?: any, value: boolean, onInput: (value: boolean) => void, look?: 'switch', [more: string]: any }} props */
export const Check = ({ label, help, fault, value, onInput, look, ...more }) => html`
  <label class="check">
    <input
      type="checkbox"
      class=${look}
      role=${look}
      checked=${!!value}
      ...${more}
      onChange=${(/** @type {any} */ event) => onInput(event.target.checked)}
    />
    <span>
      ${label}
      ${(fault || help) && html`<span class=${fault ? 'help bad' : 'help'}>${fault || help}</span>`}
    </span>
  </label>
`;

/**
 * Turns "12.5" into 1250 minor units. Too many decimals are an error; amounts are never rounded. The
 * amount is missing while the field is empty or wrong.
 * @param {{ label: string, value: import('../types').Money, onInput: (value: import('../types').Money) => void, help?: any, fault?: string, unseen?: boolean, [more: string]: any }} props
 */
export function Amount({ label, value, onInput, fault, ...more }) {
  const places = digits(value.currency);
  const shown = value.amount === undefined ? '' : withLocalPoint(major(value));
  const [text, setText] = useState(shown);
  const amount = minor(text, value.currency);
  useEffect(() => {
    // Somebody else has changed the amount, or the edits were discarded.
    if (amount !== value.amount) setText(shown);
  }, [value.amount]);
  const isLong = /[.,]\d+\s*$/.test(text);
  const wrong =
    amount === undefined && text.trim()
      ? isLong
        ? t('{currency} allows up to {n} decimals', { currency: value.currency, n: places })
        : t('Enter an amount such as 12.50')
      : '';
  /** @param {string} next */
  const change = next => {
    setText(next);
    // Without a valid amount, nothing can be saved: the API requires one.
    onInput({ ...value, amount: /** @type {any} */ (minor(next, value.currency)) });
  };
  return html`
    <${Text}
      label=${label}
      value=${text}
      onInput=${change}
      fault=${wrong || fault}
      inputmode="decimal"
      unit=${value.currency}
      placeholder=${withLocalPoint(major({ ...value, amount: 0 }))}
      ...${more}
    />
  `;
}

/**
 * A period as the API writes it, such as "15m", entered as a number and a unit.
 * @param {{ label: string, value: string, onInput: (value: string) => void, help?: any, fault?: string, [more: string]: any }} props
 */
export function Period({ label, value, onInput, ...more }) {
  const [, count, unit] = /^(\d*)([a-z]+)$/.exec(value) ?? ['', '', 'm'];
  const units = Object.entries(periods());
  return html`
    <${Field} label=${label} ...${more}>
      ${(/** @type {string} */ _, /** @type {object} */ props) => html`
        <div class="line">
          <input
            class="input"
            type="number"
            min="1"
            inputmode="numeric"
            ...${props}
            value=${count}
            onInput=${(/** @type {any} */ event) => onInput(`${Math.trunc(Math.abs(event.target.value)) || ''}${unit}`)}
          />
          <select
            class="input"
            aria-label=${t('Unit')}
            value=${unit}
            onChange=${(/** @type {any} */ event) => onInput(`${count}${event.target.value}`)}>
            ${units.map(([name, show]) => html`
              <option value=${name} selected=${name === unit}>
                ${show(Number(count) || 0).replace(/^[\d,.]+\s*/, '')}
              </option>
            `)}
            ${!units.some(([name]) => name === unit) && html`
              <option value=${unit} selected>
                ${unit}
              </option>
            `}
          </select>
        </div>
      `}
    <//>
  `;
}

/**
 * `eager`: a valid number counts while it is typed, not only when the field is left.
 * @param {{ value: number, onInput: (value: number) => void, min?: number, max?: number, label: string, eager?: boolean }} props
 */
export function Stepper({ value, onInput, min = 0, max = 999, label, eager }) {
  // A response that renders the page again must not replace what is being typed.
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  const type = (/** @type {any} */ { target }) => {
    setTyped(target.value);
    if (eager && target.value && target.validity.valid) onInput(Number(target.value));
  };
  const commit = (/** @type {any} */ { target }) => {
    setTyped(null);
    onInput(Math.min(max, Math.max(min, Math.trunc(target.value) || min)));
  };

  return html`
    <span class="stepper" role="group" aria-label=${label}>
      <button type="button" aria-label=${t('Decrease')} disabled=${value <= min} onClick=${() => onInput(value - 1)}>
        <${Icon} name="minus" size="s" />
      </button>
      <input
        type="number"
        inputmode="numeric"
        aria-label=${label}
        min=${min}
        max=${max}
        value=${typed ?? value}
        onInput=${type}
        onChange=${commit}
        onBlur=${() => setTyped(null)}
      />
      <button type="button" aria-label=${t('Increase')} disabled=${value >= max} onClick=${() => onInput(value + 1)}>
        <${Icon} name="plus" size="s" />
      </button>
    </span>
  `;
}

/** @param {{ value: string, onInput: (value: string) => void, options: [value: string, label: any][], label: string }} props */
export const Segments = ({ value, onInput, options, label }) => html`
  <span class="segments" role="group" aria-label=${label}>
    ${options.map(([option, text]) => html`
      <button type="button" aria-pressed=${option === value} onClick=${() => onInput(option)}>
        ${text}
      </button>
    `)}
  </span>
`;
