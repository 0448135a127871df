// Inputs that follow the API's request schemas. A page gives a field its place and its words:
//
//   ${input('flag_rate_bps', t('Share of a buyer’s orders with cases'), { help })}

import { requests } from '../lib/declarations.js';
import { fieldFault } from '../lib/faults.js';
import { html } from '../../browser/lib/ui.js';
import { Check, Period, Select, Text } from '../../browser/components/fields.js';
import { Choices, Count, Minor, Percent, Rows } from './inputs.js';

/**
 * `max` limits a number, the characters of a text or the rows of a list. `nullable`: an empty input is `null`.
 * @typedef {{ kind?: keyof typeof INPUTS, choices?: string[], max?: number, nullable?: boolean }} Declaration
 * @typedef {{ method: 'PATCH' | 'PUT', fields: Record<string, Declaration> }} DeclaredRequest
 * @typedef {import('./form.js').Bound} Bound
 * @typedef {ReturnType<typeof withInputs>} Editor
 */

/**
 * `options` labels and orders the choices. `box` shows a checkbox instead of a switch. The rest goes to the component.
 * @typedef {{ help?: any, placeholder?: string, options?: (string | undefined)[][], box?: boolean, [more: string]: any }} InputProps
 */

const INPUTS = {
  text: Text,
  period: Period,
  count: Count,
  money: Minor,
  percent: Percent,
  ppm: (/** @type {InputProps} */ props) => html`<${Percent} places=${4} ...${props} />`,
  switch: (/** @type {InputProps} */ { box, ...props }) => html`<${Check} look=${box ? undefined : 'switch'} ...${props} />`,
  choice: Select,
  choices: Choices,
  rows: Rows,
};

/**
 * Returns the message for a value above its limit. Unlike `maxlength`, this never cuts a pasted text.
 * Lower limits are left to the API, because a value breaks them while it is typed.
 * @param {string} path @param {unknown} value @param {Declaration} declaration
 */
function excess(path, value, { kind, max = Infinity }) {
  const error = { pointer: `/${path}`, message: '', values: { max: String(max) } };
  if (typeof value === 'number' && value > max) return fieldFault({ ...error, key: 'must be from {min} to {max}' }, value);

  const isTooLong = kind === 'text' && [...String(value ?? '').trim()].length > max;
  if (isTooLong) return fieldFault({ ...error, key: 'must have at most {max} characters' });
}

/** Returns the props by which an input follows its declaration. @param {Bound} bound @param {Declaration} declaration */
function adapted({ value, onInput }, { kind, max, nullable }) {
  if (kind === 'rows') return { rowsMax: max };
  if (kind === 'text' && nullable) return { onInput: (/** @type {string} */ text) => onInput(text || null) };
  if (kind === 'period' && nullable)
    return { value: value ?? 'd', onInput: (/** @type {string} */ text) => onInput(/\d/.test(text) ? text : null) };
}

/** A choice without a label is shown by its code. @param {string[]} choices @param {InputProps['options']} options */
function labelled(choices, options = []) {
  const unlabelled = choices.filter(choice => !options.some(([code]) => code === choice));
  return [...options.filter(([code = '']) => choices.includes(code)), ...unlabelled.map(code => [code, code])];
}

/**
 * Adds `input` to an editor, and makes its `field` follow the declarations.
 * @param {ReturnType<typeof import('./edit.js').useEditor>} editor @param {string[]} endpoints
 */
export function withInputs(editor, ...endpoints) {
  /** @param {string} path @returns {Declaration} */
  const declarationOf = path => {
    const general = path.replace(/\/\d+/g, '/*');
    return endpoints.map(endpoint => requests[endpoint]?.fields[general]).find(Boolean) ?? {};
  };

  /** @type {import('./form.js').Binder} */
  const field = (path, label) => {
    const bound = editor.field(path, label);
    const declaration = declarationOf(path);
    return { ...bound, ...adapted(bound, declaration), fault: bound.fault ?? excess(path, bound.value, declaration) };
  };

  /** @param {string} path @param {string} label @param {InputProps} props */
  const input = (path, label, props = {}) => {
    const { kind = 'text', choices } = declarationOf(path);
    const options = choices ? labelled(choices, props.options) : props.options;
    // Time zones and countries are texts to the API.
    const Input = kind === 'text' && options ? Select : INPUTS[kind];
    return html`<${Input} ...${field(path, label)} ...${props} options=${options} />`;
  };

  return { ...editor, field, input };
}
