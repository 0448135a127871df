// The options of a product, with their values as chips.

import { OPTIONS_MAX, VARIANTS_MAX } from '../../lib/declarations.js';
import { split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { AddButton, Group } from '../../components/inputs.js';
import { Item, Menu } from '../../components/menu.js';
import { ActionDialog } from '../../components/overlay.js';
import * as matrix from './matrix.js';

/** @typedef {{ of: matrix.Matrix, make: matrix.Maker, onInput: (next: matrix.Matrix) => void, fault: (pointer: string) => string | undefined }} Props */

/** @param {Props} props */
export function Options(props) {
  const { of, make, onInput } = props;
  const missing = matrix.missing(of).length;
  return html`
    <div class="card-part stack">
      ${of.options.map((_, at) => html`
        <${Option} key=${at} at=${at} ...${props} />
      `)}
      <div class="btn-row">
        ${of.options.length < OPTIONS_MAX && html`
          <${AddButton} onClick=${() => onInput(matrix.addOption(of))}>
            ${of.options.length ? t('Add another option') : t('Add options such as size or colour')}
          <//>
        `}
        ${missing > 0 && matrix.kept(of.variants).length + missing <= VARIANTS_MAX && html`
          <${AddButton} onClick=${() => onInput(matrix.addMissing(of, make))}>
            ${t('Add {n} missing combination|Add {n} missing combinations', { n: missing })}
          <//>
        `}
      </div>
    </div>
  `;
}

/** @param {Props & { at: number }} props */
function Option({ of, at, make, onInput, fault }) {
  const [text, setText] = useState('');
  const [refusal, refuse] = useState('');
  const [renaming, rename] = useState('');
  const name = of.options[at] || t('Option {n}', { n: at + 1 });
  const values = matrix.valuesOf(matrix.kept(of.variants), at);
  const add = () => {
    const typed = split(text.replace(/[、；]/g, ','));
    if (!typed.length) return;
    let next = of;
    for (const value of typed) {
      next = matrix.addValue(next, at, value, make);
      const n = matrix.kept(next.variants).length;
      if (n > VARIANTS_MAX)
        return refuse(
          t('“{value}” would make {n} variants, and {max} are possible. Remove some, or make a second product.', {
            value,
            n,
            max: VARIANTS_MAX,
          }),
        );
    }
    setText('');
    onInput(next);
  };
  /** @param {string} value @param {number} n */
  const chip = (value, n) => html`
    <${Menu}
      key=${value}
      look="chip"
      on
      label=${
        html`
          <span class="cut">${value}</span>
          <${Icon} name="chevron-down" size="s" />
        `
      }>
      <${Item} icon="pencil" onClick=${() => rename(value)}>
        ${t('Rename')}
      <//>
      <${Item} icon="arrow-left" disabled=${!n} onClick=${() => onInput(matrix.moveValue(of, at, value, values[n - 1]))}>
        ${t('Move to the left')}
      <//>
      <${Item} icon="arrow-right" disabled=${!values[n + 1]} onClick=${() => onInput(matrix.moveValue(of, at, value, values[n + 1]))}>
        ${t('Move to the right')}
      <//>
      <${Item} icon="trash-2" tone="bad" onClick=${() => onInput(matrix.removeValue(of, at, value))}>
        ${t('Remove')}
      <//>
    <//>
  `;
  const wrong = refusal || fault(`/options/${at}/values`);
  return html`
    <div class="option-row">
      <${Text}
        label=${t('Option {n}', { n: at + 1 })}
        placeholder=${at ? t('such as Colour') : t('such as Size')}
        value=${of.options[at]}
        fault=${fault(`/options/${at}`)}
        onInput=${(/** @type {string} */ next) => onInput({ ...of, options: of.options.with(at, next) })}
      />
      <${Group} label=${t('Values')} fault=${wrong}>
        <div class="option-values">
          ${values.map(chip)}
          <input
            class="input"
            enterkeyhint="enter"
            aria-label=${t('Add a value to {name}', { name })}
            aria-invalid=${wrong ? 'true' : undefined}
            placeholder=${values.length ? t('Add a value') : t('Separate them with commas.')}
            value=${text}
            onInput=${(/** @type {any} */ event) => {
              setText(event.target.value);
              refuse('');
            }}
            onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && !event.isComposing && add()}
            onBlur=${add}
          />
        </div>
      <//>
      <span class="nowrap">
        ${of.options.length > 1 && html`
          <${Tool}
            kind="quiet"
            icon="arrow-up"
            label=${t('Move {name} up', { name })}
            disabled=${!at}
            onClick=${() => onInput(matrix.moveOption(of, at, at - 1))}
          />
        `}
        <${Tool}
          kind="quiet"
          icon="trash-2"
          label=${t('Remove {name}', { name })}
          onClick=${() => onInput(matrix.removeOption(of, at))}
        />
      </span>
      ${renaming && html`
        <${Rename}
          value=${renaming}
          values=${values}
          onClose=${() => rename('')}
          onInput=${(/** @type {string} */ to) => onInput(matrix.renameValue(of, at, renaming, to))}
        />
      `}
    </div>
  `;
}

/** @param {{ value: string, values: string[], onInput: (value: string) => void, onClose: () => void }} props */
function Rename({ value, values, onInput, onClose }) {
  const [text, setText] = useState(value);
  const isTaken = text.trim() !== value && values.includes(text.trim());
  const run = () => {
    onInput(text.trim());
    onClose();
  };
  return html`
    <${ActionDialog}
      title=${t('Rename')}
      note=${t('The variants keep their SKUs, prices and stock.')}
      verb=${t('Rename')}
      ready=${!!text.trim() && !isTaken}
      onRun=${run}
      onClose=${onClose}>
      <${Text} autofocus label=${t('Name')} value=${text} fault=${isTaken ? t('This is there twice') : undefined} onInput=${setText} />
    <//>
  `;
}
