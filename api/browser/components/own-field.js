// The input of an own field or of a theme's setting. The storefront uses it too. An empty value is `null`.

import { fieldText } from '../lib/field-text.js';
import { t } from '../lib/i18n.js';
import { html } from '../lib/ui.js';
import { Check, Parsed, Select, Text } from './fields.js';

/**
 * @typedef {{ key: string, type: string, label: string, help?: string | null, required?: boolean, min?: number | null,
 *   max?: number | null, multiline?: boolean, choices?: string[], choice_labels?: Record<string, string>,
 *   earliest?: string | null, latest?: string | null, has_surcharge?: boolean }} Definition
 * @typedef {Record<string, any>} Values
 */

/** A key such as `constructor` must not find a member of all objects. @param {Values | null | undefined} all @param {string} key */
export const valueIn = (all, key) => (all && Object.hasOwn(all, key) ? all[key] : null);

/** Text that is no whole number becomes the value, so that the API rejects it. @param {string} text */
function readInteger(text) {
  const plain = text.normalize('NFKC').trim();
  return /^-?\d{1,15}$/.test(plain) ? Number(plain) || 0 : plain || null;
}

/**
 * The API checks the value. `Picture` is the input for pictures, which only the console has.
 * @param {{ field: Definition, value: any, onChange: (value: any) => void, error?: string, Picture?: any }} props
 */
export function OwnFieldInput({ field, value = null, onChange, error, Picture = Text }) {
  const { key, type, label, help, required, multiline, choices = [] } = field;
  const onInput = (/** @type {any} */ next) => onChange(next === '' || next === false ? null : next);
  const props = { label, help, value, onInput, fault: error, name: `fields.${key}`, 'aria-required': required || undefined };

  if (type === 'text') return html`<${Text} ...${props} dir="auto" lines=${multiline ? 3 : undefined} />`;
  if (type === 'date') return html`<${Text} ...${props} type="date" min=${field.earliest} max=${field.latest ?? '9999-12-31'} />`;
  if (type === 'boolean') return html`<${Check} ...${props} aria-invalid=${error ? 'true' : undefined} />`;
  if (type === 'picture') return html`<${Picture} ...${props} />`;
  if (type === 'integer') {
    // The numeric keyboard of iOS has no minus.
    const inputmode = (field.min ?? -1) < 0 ? 'text' : 'numeric';
    const show = (/** @type {unknown} */ number) => String(number ?? '');
    return html`<${Parsed} ...${props} inputmode=${inputmode} show=${show} read=${readInteger} />`;
  }

  /** @type {string[]} */
  const chosen = [value || []].flat();
  // A choice that is no longer offered stays until it is removed.
  const options = [...new Set([...choices, ...chosen])].map(one => [one, valueIn(field.choice_labels, one) ?? one]);
  if (type === 'choice') return html`<${Select} ...${props} value=${value ?? ''} options=${[['', '–'], ...options]} />`;

  /** @param {string} one */
  const toggle = one => {
    const next = chosen.includes(one) ? chosen.filter(other => other !== one) : [...chosen, one].sort();
    onChange(next.length ? next : null);
  };
  return html`
    <div class="field" role="group" aria-label=${label}>
      <span class="label">${label}</span>
      ${options.map(([one, text]) => html`
        <${Check}
          key=${one}
          label=${text}
          value=${chosen.includes(one)}
          aria-invalid=${error ? 'true' : undefined}
          onInput=${() => toggle(one)}
        />
      `)}
      ${(error || help) && html`<p class=${error ? 'fault' : 'help'}>${error || help}</p>`}
    </div>
  `;
}

/** @param {{ fields: Definition[], values?: Values, onChange: (values: Values) => void, errors?: Values, Picture?: any }} props */
export const OwnFieldInputs = ({ fields, values, onChange, errors, Picture }) =>
  fields.map(field => html`
    <${OwnFieldInput}
      key=${field.key}
      field=${field}
      value=${valueIn(values, field.key)}
      error=${valueIn(errors, field.key)}
      onChange=${(/** @type {any} */ value) => onChange({ ...values, [field.key]: value })}
      Picture=${Picture}
    />
  `);

/** @param {Definition} field */
function allowedDays({ earliest, latest }) {
  const shown = (/** @type {string} */ day) => ({ day: fieldText('date', day) });
  const limits = [earliest && t('Earliest: {day}', shown(earliest)), latest && t('Latest: {day}', shown(latest))];
  return limits.filter(Boolean).join(' · ');
}

/** Returns a field whose help tells buyers its limits. @param {Definition} field @returns {Definition} */
export function withHints(field) {
  const { help, type, required, max, has_surcharge } = field;
  const hints = [
    help,
    !required && type !== 'boolean' && t('Optional'),
    type === 'text' && t('Up to {max} characters', { max: max ?? '' }),
    allowedDays(field),
    has_surcharge && t('May cost extra'),
  ];
  return { ...field, help: hints.filter(Boolean).join(' · ') };
}

/** @param {Definition} field @param {string | undefined} code */
function advice(field, code) {
  const { type, min, max } = field;
  const limits = { min: min ?? '', max: max ?? '' };
  if (code === 'REQUIRED') return t('Please fill this in');
  if (code === 'WRONG_LENGTH') return t('Use {min} to {max} characters', limits);
  return type === 'integer'
    ? t('Enter a whole number from {min} to {max}', limits)
    : allowedDays(field) || t('This is not correct');
}

/**
 * Returns advice for buyers, by the keys of the rejected fields.
 * @param {Definition[]} fields @param {{ pointer: string, code?: string }[]} [errors] @returns {Record<string, string>}
 */
export function ownFieldFaults(fields, errors = []) {
  const rejected = fields.flatMap(field => {
    const error = errors.find(one => one.pointer.endsWith(`/fields/${field.key}`));
    return error ? [[field.key, advice(field, error.code)]] : [];
  });
  return Object.fromEntries(rejected);
}
